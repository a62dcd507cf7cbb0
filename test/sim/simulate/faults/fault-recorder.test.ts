import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { EMPTY_PLAN } from '../../../../sim/plans/plan.js'
import {
  appliedFaults,
  describeFaults,
} from '../../../../sim/simulate/faults/fault-descriptions.js'
import { FaultRecorder } from '../../../../sim/simulate/faults/fault-recorder.js'

const nodes = [0]

t.test('overlapping faults that share their list of nodes keep their own ends', async (t) => {
  const world = { now: 0, up: () => true }
  const recorder = new FaultRecorder(world)
  for (const [name, begins] of [
    ['kill', true],
    ['isolate', true],
    ['isolate', true],
    ['isolate', false],
    ['isolate', false],
  ]) {
    recorder.fault(name, nodes, begins)
    world.now++
  }
  t.same(
    recorder.faultSpans.map(({ untilMs }) => untilMs),
    [Infinity, 3, 4],
  )
})

t.test('recording a fault reads no earlier span', async (t) => {
  const world = { now: 0, up: () => true }
  const recorder = new FaultRecorder(world)
  let reads = 0
  for (const name of ['kill', 'deploy']) recorder.fault(name, nodes, true)
  for (const span of recorder.faultSpans)
    for (const [key, value] of Object.entries(span))
      Object.defineProperty(span, key, { get: () => (reads++, value) })
  world.now++
  recorder.fault('deploy', nodes, true)
  recorder.deploying(1)
  for (const begins of [true, false]) recorder.fault('store', nodes, begins)
  t.same([reads, recorder.faultSpans[2].isWaiting], [0, false])
})

t.test('a summary describes more faults than a call can have arguments', async (t) => {
  const fault = { kind: 'rule', atMs: 1_000 }
  const [applied] = appliedFaults([], {
    plan: EMPTY_PLAN,
    injected: [{ fault, up: [], untilMs: 2_000 }],
  })
  t.same(describeFaults(Array(200_000).fill(applied), EMPTY_PLAN, 5_000), [
    'A custom network rule applies from 1 s to 2 s.',
  ])
})

t.test('the default limit leaves time after hours of faults', async (t) => {
  const durationMs = 7_200_000
  const faults = [{ kind: 'store', atMs: durationMs - 1_000 }]
  const main = (world) => world.healed().then(() => world.sleep(3_000_000))
  await t.resolves(simulate({ nodes: 1, durationMs, faults }, main))
  await t.rejects(simulate({ nodes: 1, durationMs, faults, limitMs: durationMs }, main), /limitMs/)
})

t.test('a stuck test with an endless duration still fails after an hour', async (t) => {
  for (const durationMs of [1e9, Infinity]) {
    const stuck = (world) => world.sleep(4_000_000)
    await t.rejects(simulate({ nodes: 1, durationMs }, stuck), /still waiting at 3600000 ms/)
  }
})
