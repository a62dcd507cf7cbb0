import t from 'tap'
import { OwnershipHistory } from '../../../sim/checks/rings/ownership-history.js'
import { StepCounter } from '../../../sim/checks/step-counter.js'
import { run, simulate } from '../../../sim/index.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { MessageRecorder } from '../../../sim/report/message-recorder.js'
import { ringTimeline } from '../../../sim/report/ring-timeline.js'
import { runPage } from '../../../sim/report/run-page.js'
import { coarsen, nodeRows } from '../../../sim/report/timeline-rows.js'
import { modulePlan, runModule, simulationOf } from '../../../sim/runs/module-run.js'

const CUT = '{ at: 5s, for: 20s, partition: [[0..2], [3, 4]] }'

function scenarioOf(mode: string, timeline: string) {
  const ring = `ring: { slots: 16, mode: ${mode}${mode === 'majority' ? ', voters: 0..4' : ''} }`
  return readScenario(`nodes: 5\nfor: 35s\n${ring}\ntimeline: [${timeline}]`, 'x.yaml')
}

function play(mode: string, timeline: string) {
  let recorder!: MessageRecorder
  const outcome = run(planOf(scenarioOf(mode, timeline), 1), 1, {
    recordsRings: true,
    observers: (world) => [(recorder = new MessageRecorder(world, false))],
  })
  const spans = (counter: StepCounter) => counter.spans(outcome.virtualMs)
  const area = (counter: StepCounter): number => {
    return Math.round(
      spans(counter).reduce((sum, one) => sum + one.count * (one.untilMs - one.fromMs), 0),
    )
  }
  const [history] = outcome.measures.rings
  const ownedAt = (ms: number, ...nodes: number[]): number => {
    const all = nodes.flatMap((node) => spans(history.owned.get(node)!))
    return all.reduce((sum, one) => sum + (one.fromMs <= ms && ms < one.untilMs ? one.count : 0), 0)
  }
  return { outcome, history, area, ownedAt, page: () => runPage(outcome, recorder, {}) }
}

t.test('the history agrees with the figures, and does not change the run', async (t) => {
  for (const [mode, minority] of [
    ['available', 16],
    ['majority', 0],
  ] as const) {
    const { outcome, history, area, ownedAt } = play(mode, CUT)
    const { figures, hash, plan } = outcome
    t.same([area(history.dual), area(history.unowned)], [figures.dualMs, figures.unownedMs])
    t.same([ownedAt(24_000, 0, 1, 2), ownedAt(24_000, 3, 4)], [16, minority], mode)
    t.equal(ownedAt(outcome.virtualMs - 1, 0, 1, 2, 3, 4), 16)
    const plain = run(plan, 1)
    t.same([plain.hash, plain.measures.rings], [hash, []])
  }
})

t.test('a paused owner whose lease has expired is not a second owner', async (t) => {
  const { history, area, ownedAt } = play('majority', '{ at: 8s, for: 20s, stall: 1 }')
  t.same([area(history.dual), ownedAt(27_000, 1), ownedAt(27_000, 0, 2, 3, 4)], [0, 0, 16])
})

t.test("a crash has no duration, and ends the crashed node's view", async (t) => {
  const { page, outcome } = play('available', `${CUT}, { at: 15s, crash: 1 }, { at: 34s, join: 1 }`)
  t.match(
    page(),
    /crash 1: at 15 s[^]*join 1: at 34 s[^]*16 slots, available[^]*two owners: 16 slots/,
  )
  const ends = [...page().matchAll(/node [34]: declared dead by .*? to ([\d.]+) s/g)]
  t.ok(ends.length > 0 && ends.every(([, seconds]) => Number(seconds) < 30))
  outcome.measures.rings.push(
    ...Array.from({ length: 8 }, () => new OwnershipHistory('<img>', 'lease', 1, 0)),
  )
  t.match(page(), /Showing the first 8 of 9 rings/)
  t.notMatch(page(), '<img>')
})

t.test("each ring of a user's simulation has a history", async (t) => {
  const source = `export default { options: { nodes: 2 }, async main(world) {
    for (const one of await world.joinAll()) for (const name of 'ab') one.ring(name, { slots: 8 })
    await world.sleep(5_000)
  } }`
  const path = `${t.testdir({ 'two.mjs': source })}/two.mjs`
  const plan = modulePlan(path, await simulationOf(path), 1)
  const { measures, hash } = await runModule(plan, 1, { recordsRings: true })
  t.match(
    measures.rings.map(({ title, owned }) => [title, owned.size]),
    [
      [/"a"/, 2],
      [/"b"/, 2],
    ],
  )
  t.equal(hash, (await runModule(plan, 1)).hash)
})

t.test('a timeline is bounded, and keeps its peaks', async (t) => {
  const counter = new StepCounter()
  for (let ms = 0; ms < 10_000; ms++) counter.add(ms, (ms % 2 ? -1 : 1) * (ms >> 1 === 77 ? 9 : 1))
  const counts = coarsen(counter.spans(10_000), 10_000).map(({ count }) => count)
  t.same([counts.length, Math.max(...counts)], [500, 9])
  t.match(
    nodeRows(400, () => [], 1),
    /nodes 290–299.*the first 300 of 400/,
  )
  t.match(
    nodeRows(41, () => [], 1),
    /nodes 30–39.*node 40/,
  )
})

t.test('a partition with one group is rejected in a file and in a program', async (t) => {
  const error = /expected at least two groups/
  t.throws(() => scenarioOf('available', '{ at: 1s, partition: [[3, 4]] }'), error)
  await t.rejects(
    simulate({ nodes: 3 }, async (world) => world.partition([[0, 1]])),
    /omits node 2/,
  )
})

function timelineOf(nodes: number, faults: number): string {
  const history = new OwnershipHistory('jobs', 'available', 3, 0)
  for (const slot of [0, 1, 2]) history.add(0, slot % 2, slot)
  const bars = Array.from({ length: faults }, (_, index) => {
    return { fromMs: 100 * index, untilMs: 100 * index + 50, look: 'fault', says: '' }
  })
  return ringTimeline(history, { plan: { nodes }, virtualMs: 2_000 } as never, bars)
}

t.test('the legend of a large cluster explains colours instead of numbers', async (t) => {
  t.match(timelineOf(5, 0), 'The numbers count slots.')
  t.match(timelineOf(100, 0), 'A stronger colour means more slots, up to 2.')
})

t.test('a timeline marks its faults only if there are at most twelve', async (t) => {
  t.match(timelineOf(5, 12), 'Dashed lines mark the faults.')
  t.notMatch(timelineOf(5, 13), 'Dashed lines')
})

t.test('a report lists only the first twenty deaths', async (t) => {
  const scenario = readScenario('nodes: 2\nfor: 5s\ntimeline: [{ at: 1s, crash: 1 }]', 'x.yaml')
  let recorder!: MessageRecorder
  const outcome = run(planOf(scenario, 1), 1, {
    observers: (world) => [(recorder = new MessageRecorder(world, false))],
  })
  const page = () => runPage(outcome, recorder, {})
  const { deaths } = outcome.measures
  deaths.push(...Array(19).fill(deaths[0]))
  t.notMatch(page(), /of \d+ deaths/)
  deaths.push(deaths[0])
  t.match(page(), 'Showing the first 20 of 21 deaths.')
})
