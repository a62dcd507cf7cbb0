import t from 'tap'
import { LimitTimer } from '../../../sim/checks/limit-timer.js'
import { run, type Outcome } from '../../../sim/index.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { conditionsOf } from '../../../sim/plans/timing-bounds.js'
import { spentOf } from '../../../sim/runs/budget.js'
import { gateViolations } from '../../../sim/runs/outcome.js'
import { shrink } from '../../../sim/runs/shrink.js'

// Tests that a limit passes only if its figure was measured and stayed within the limit.

function play(...lines: string[]): Outcome {
  const scenario = readScenario(['nodes: 3', 'for: 12s', ...lines].join('\n'), 'x.yaml')
  return run(planOf(scenario, 1), 1, { expect: scenario.expect })
}

const messagesOf = ({ violations }: Outcome): string[] => violations.map(({ what }) => what)
const RING = 'ring: { slots: 16 }'

t.test('a limit on a figure that was not measured fails, and names the reason', async (t) => {
  const limits = 'detectionMs: 1m, hangMs: 1m, failoverMs: 1m, votersMs: 1m, inFlightMaxMs: 1m'
  const calm = play(RING, `expect: { ${limits}, moves: 0 }`)
  t.equal(calm.verdict, 'gate')
  t.equal(calm.violations.length, 5)
  t.match(messagesOf(calm), [
    /^detectionMs: expected at most 60 s, but the figure was not measured, because it needs a death/,
    /^hangMs: .* needs a pause/,
    /^failoverMs: .* needs a ring and a death/,
    /^votersMs: .* needs a ring and a change of voters/,
    /^inFlightMaxMs: .* needs a ring and a handoff/,
  ])
  t.match(messagesOf(play('expect: { dualMs: 0ms }')), [/needs a ring;/])
  t.match(gateViolations({}, { detectonMs: 1, restMs: 1 }, 0), [
    { what: /no figure has this name/ },
    { what: /needs a run that finishes/ },
  ])
  t.equal(gateViolations({ bytes: NaN, syncs: 1 }, { bytes: 1, syncs: NaN }, 0).length, 2)
})

t.test('a death is measured during a partition, and if the victim returns', async (t) => {
  for (const timeline of [
    '{ at: 0s, partition: [[0, 1], [2]] }, { at: 11s, kill: 1 }',
    '{ at: 1s, crash: 1 }, { at: 9s, join: 1 }',
  ]) {
    const outcome = play(`timeline: [${timeline}]`, 'expect: { detectionMs: 1ms }')
    t.match(messagesOf(outcome), [/^detectionMs: expected at most 1 ms, got \d/], timeline)
  }
  t.notOk('detectionMs' in play('timeline: [{ at: 1s, restart: 1 }]').figures)
})

t.test('a short pause does not hide an earlier pause that was detected', async (t) => {
  const timeline = 'timeline: [{ at: 1s, for: 8s, stall: 1 }, { at: 11s, for: 10ms, stall: 1 }]'
  t.ok(play(timeline).figures.hangMs > 1_000)
})

t.test('an undetected death exceeds every limit, even beside a detected death', async (t) => {
  const { plan } = play('timeline: [{ at: 1s, kill: 1 }, { at: 11s, crash: 2 }]')
  const slow = { ...plan, settleMs: 1, protocol: { suspicionMult: 60 } }
  const outcome = run(slow, 1, { expect: { detectionMs: 1e9, restMs: 1e9 } })
  t.match(messagesOf(outcome).slice(-2), [/^detectionMs: .*never happened/, /^restMs: .*never/])
})

t.test('the failover is measured in every scenario with a ring and a death', async (t) => {
  const failoverMs = (ring: string, timeline: string): number => {
    return play(`ring: { slots: 16, ${ring} }`, `timeline: [${timeline}]`).figures.failoverMs
  }
  for (const mode of ['available', 'majority', 'lease']) {
    const { figures } = play(
      `ring: { slots: 16, mode: ${mode} }`,
      'timeline: [{ at: 6s, kill: 1 }]',
    )
    t.ok(figures.failoverMs > 100, mode)
    t.ok(Math.abs(figures.failoverMs - figures.unownedMaxMs) <= 1, 'it equals the longest gap')
  }
  const twice = '{ at: 2s, crash: 1 }, { at: 11s, kill: 2 }'
  t.ok(failoverMs('mode: available', twice) > 1_500, 'the longest failover counts')
  t.ok(failoverMs('mode: majority', '{ at: 1s, kill: 1 }') > 1_000, 'unacquired slots count')
  t.equal(failoverMs('mode: majority', '{ at: 6s, kill: [1, 2] }'), -1, 'no quorum remains')
  t.equal(failoverMs('participants: 0..1', '{ at: 6s, kill: 2 }'), 0, 'the victim had no slots')
  t.equal(failoverMs('mode: available', '{ at: 2s, withdraw: 1 }'), undefined, 'nobody died')
})

t.test('a budget ranks a time that never ended above all other times', async (t) => {
  const runs = [5, -1, 7].map((failoverMs) => ({ failoverMs }))
  t.match(spentOf({ failoverMs: { p50: 7, p99: 9, mean: 9 } }, runs), [
    { got: 7, ok: true },
    { got: -1, ok: false },
    { got: -1, ok: false },
  ])
})

t.test('shrinking does not turn an exceeded limit into an unmeasured figure', async (t) => {
  const { plan } = play('timeline: [{ at: 1s, kill: 1 }, { at: 2s, meta: 0 }]')
  const shrunk = await shrink(plan, 1, 'gate', { detectionMs: 1 })
  t.same(
    shrunk.plan.faults.map(({ kind }) => kind),
    ['kill'],
  )
})

t.test('the timing limits allow for faults that use their default delay', async (t) => {
  const { plan } = readScenario('network: { latency: 1ms }', 'x.yaml')
  const faults = [
    { kind: 'jitter', atMs: 0 },
    { kind: 'delay', atMs: 0 },
  ] as const
  t.match(conditionsOf({ ...plan, name: 'x', faults }), { lateMs: 50, oneWayMs: 51 })
})

t.test('a failed limit is dated when it was broken', async (t) => {
  const datesOf = (timeline: string, limits: string): number[] => {
    const { violations, virtualMs } = play(RING, `timeline: [${timeline}]`, `expect: { ${limits} }`)
    return violations.map(({ atMs }) => (atMs === virtualMs ? Infinity : atMs))
  }
  const limits =
    'detectionMs: 100ms, failoverMs: 200ms, unownedMaxMs: 300ms, unownedMs: 0ms, bytes: 1'
  for (const then of ['', ', { at: 11s, join: 1 }']) {
    t.same(datesOf(`{ at: 3s, crash: 1 }${then}`, limits), [3_100, 3_200, 3_300, 3_000, Infinity])
  }
  t.same(datesOf('{ at: 3s, crash: all }', 'failoverMs: 1s'), [4_000])
  t.same(datesOf('{ at: 1s, for: 8s, stall: 1 }', 'hangMs: 1s'), [2_000])
  const [suspected, dead, moved, dual, long, healed, conflict] = datesOf(
    '{ at: 2s, for: 9s, partition: [[0, 1], [2]] }',
    'falseSuspects: 0, falseDeaths: 0, moves: 0, dualMs: 0ms, dualMaxMs: 1s, healMs: 0ms, conflicts: 0',
  )
  t.ok(2_000 < suspected && suspected < dead && dead <= moved && moved < 11_000)
  t.same([dual, long, healed], [moved, moved + 1_000, 11_000])
  t.ok(conflict >= healed && conflict < Infinity)

  const timer = new LimitTimer({ dualMs: 30 })
  timer.period('dualMs', 110, 20)
  t.equal(timer.whenBroken('dualMs'), Infinity)
  timer.period('dualMs', 100, 50)
  t.equal(timer.whenBroken('dualMs'), 120, 'overlapping periods add up')
})
