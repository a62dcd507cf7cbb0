import t from 'tap'
import * as core from '../../../lib/membership/core/index.js'
import type { Check } from '../../../sim/checks/check.js'
import { falseDeathCheck } from '../../../sim/checks/false-death-check.js'
import { sendLimitsCheck } from '../../../sim/checks/robustness-checks.js'
import { suspicionTimeoutCheck } from '../../../sim/checks/suspicion-checks.js'
import { resurrectionCheck } from '../../../sim/checks/view-checks.js'
import type { Observer } from '../../../sim/world/observer.js'

// Each test replays events that a check must report, and then adds the circumstance that excuses them.

const { ABSENT, ALIVE, FAULTY, SUSPECT } = core
const PROTOCOL = core.protocolOptions('lan')

/** Starts a check in a world of two nodes, which changes only when the test changes it. */
function start(check: Check) {
  const rumours = { size: 1, sendsOf: () => 0 }
  const engine = {
    table: { word: () => core.wordOf(5, ALIVE) },
    counters: { verdicts: 0 },
    liveCount: 2,
    inside: { rumours },
  }
  const observers: Observer[] = []
  const world = {
    nodes: 2,
    now: 10_000,
    network: { connects: (): boolean => true },
    truth: {
      up: [1, 1],
      boot: [1, 1],
      leaving: [0, 0],
      stalledUntil: [0, 0],
      runsIn: (): boolean => true,
    },
    running: () => [0],
    engine: () => engine,
    clockOf: () => world.now,
    protocolOf: () => PROTOCOL,
    observe: (observer: Observer) => observers.push(observer),
  }
  const reports: string[] = []
  const running = check.start({ world, report: (name: string) => reports.push(name) } as never)
  const changed = running.changed as (...args: number[]) => void
  return { world, engine, rumours, observers, running, changed, reports }
}

t.test('a verdict after a partition is excused only if the suspect could not refute', async (t) => {
  for (const hasForgottenAccuser of [false, true]) {
    const { world, changed, reports } = start(falseDeathCheck)
    world.network.connects = () => false
    changed(0, 1, ALIVE, SUSPECT)
    if (hasForgottenAccuser) changed(1, 0, FAULTY, ABSENT)
    world.network.connects = () => true
    world.now += 10_000
    changed(0, 1, SUSPECT, FAULTY)
    t.same(reports, hasForgottenAccuser ? [] : ['S25'])
  }
})

for (const check of [falseDeathCheck, suspicionTimeoutCheck]) {
  t.test(`${check.name} excuses a verdict about the process before a restart`, async (t) => {
    for (const hasRestarted of [false, true]) {
      const { world, engine, changed, reports } = start(check)
      world.truth.runsIn = () => !hasRestarted
      changed(0, 1, ALIVE, SUSPECT)
      engine.counters.verdicts++
      changed(0, 1, SUSPECT, FAULTY)
      t.same(reports, hasRestarted ? [] : [check.name])
    }
  })
}

t.test(
  "S6 excuses an early verdict only if the suspect's firewall overlaps the suspicion, its probe or its pause",
  async (t) => {
    const reportsOf = (order: string, node = 1) => {
      const { world, engine, running, changed, reports } = start(suspicionTimeoutCheck)
      for (const step of order.split(' ')) {
        if (step === 'suspect') changed(0, 1, ALIVE, SUSPECT)
        else if (step === 'wait') world.now += 1_000
        else if (step === 'pause') world.truth.stalledUntil[node] = 1_000 * (world.now + 2_000)
        else running.fault?.('refuse', [node], step === 'refuse')
        world.now += 10
      }
      engine.counters.verdicts++
      changed(0, 1, SUSPECT, FAULTY)
      return reports
    }
    t.same(reportsOf('refuse suspect'), [])
    t.same(reportsOf('refuse suspect admit'), [])
    t.same(reportsOf('refuse admit suspect'), [])
    t.same(reportsOf('refuse admit wait suspect'), ['S6'])
    t.same(reportsOf('refuse pause admit wait suspect'), [], 'a pause preserves the evidence')
    t.same(reportsOf('refuse admit pause wait suspect'), ['S6'])
    t.same(reportsOf('refuse pause admit wait wait wait wait suspect'), ['S6'])
    t.same(reportsOf('refuse suspect admit', 0), ['S6'])
  },
)

t.test('a dead member may reappear only if a delay outlasts the tombstone', async (t) => {
  const reportsAfter = (delay: (tracker: Observer) => void, ageMs = PROTOCOL.tombstoneMs) => {
    const { world, observers, changed, reports } = start(resurrectionCheck)
    world.truth.up[1] = 0
    changed(0, 1, SUSPECT, FAULTY)
    delay(observers[0])
    world.now += ageMs
    changed(0, 1, FAULTY, ABSENT)
    changed(0, 1, ABSENT, ALIVE)
    return reports
  }
  const partition = (tracker: Observer) => tracker.fault?.('partition', [0, 1], true)
  const replay = (tracker: Observer) => {
    tracker.touched?.({} as never, { delayUs: 0, copies: [1_000 * PROTOCOL.tombstoneMs] } as never)
  }
  t.same(reportsAfter(Boolean), ['S13'], 'nothing has delayed the record')
  t.same(reportsAfter(partition, PROTOCOL.tombstoneMs - 1), ['S13'], 'the tombstone expired early')
  t.same(reportsAfter(partition), [], 'a partition has delayed the record')
  t.same(reportsAfter(replay), [], 'a datagram was replayed')
})

t.test('invented members raise the rumour budget', async (t) => {
  for (const invented of [0, 1_000]) {
    const { engine, rumours, running, changed, reports } = start(sendLimitsCheck)
    engine.liveCount += invented
    changed(0, 1, ABSENT, ALIVE)
    rumours.sendsOf = () => 2 * core.rumourBudget(PROTOCOL.rumourBudget, 2)
    running.second?.()
    t.equal(reports.includes('S11'), invented === 0)
  }
})
