import t from 'tap'
import { run } from '../../../sim/index.js'
import { EMPTY_PLAN, type Plan } from '../../../sim/plans/plan.js'
import { runPage } from '../../../sim/report/run-page.js'
import { chartsOf } from '../../../sim/report/charts.js'
import { MessageRecorder } from '../../../sim/report/message-recorder.js'
import { formatNodeList } from '../../../sim/simulate/faults/fault-descriptions.js'
import { TimeSeries } from '../../../sim/runs/time-series.js'

function recorded(plan: Partial<Plan>, kept?: number) {
  let recorder: MessageRecorder | undefined
  const outcome = run({ ...EMPTY_PLAN, nodes: 3, durationMs: 5_000, ...plan }, 1, {
    observers: (world) => [(recorder = new MessageRecorder(world, false, kept))],
  })
  return { outcome, recorder: recorder as MessageRecorder }
}

t.test(
  'the report handles a run without faults, and a violation that names no member',
  async (t) => {
    const { outcome, recorder } = recorded({}, 10)
    t.ok(recorder.messages.length <= 20, 'only the latest messages are retained')
    const calm = runPage(outcome, recorder, { about: { says: 'nothing at all' } })
    t.match(calm, /unnamed, seed 1: pass[^]*without faults[^]*nothing at all/)
    t.notMatch(calm, /What failed|Messages before the failure|Injected faults|Failure detection/)
    const early = { check: 'S1', atMs: 0, observer: 1, subject: -1, what: 'so' }
    const nobody = { ...early, observer: -1 }
    const failed = { ...outcome, verdict: 'gate' as const, violations: [nobody, early, early] }
    const other = { figures: { more: 1 } }
    const report = runPage(failed, recorder, { other })
    t.match(report, /seed 1: failed[^]*What failed[^]*S1[^]*at 0 s: so \(3 times\)[^]*sim replay/)
    t.match(report, /sim replay[^]*without faults/)
    t.notMatch(report, /Messages before the failure|show on timeline/)
    const many = Array.from({ length: 12 }, (_, i) => ({ ...nobody, what: `so ${i}` }))
    const all = runPage({ ...failed, violations: many }, recorder, {})
    t.match(all, /so 9 [^]*and 2 more</)
    t.notMatch(all, 'Messages before the failure')
    t.match(runPage(outcome, recorder, { other: {} }), /<td>trace<\/td>[^]*differs/)
  },
)

t.test('the report mentions undetected deaths and false deaths', async (t) => {
  const alone = recorded({ nodes: 2, faults: [{ kind: 'crash', atMs: 4_900, nodes: [0, 1] }] })
  t.match(
    runPage(alone.outcome, alone.recorder, {}),
    /No member detects the 2 deaths[^]*<td>node 1<\/td><td>4.9 s<\/td><td>0</,
  )
  const groups = [[0], [1, 2]]
  const cut = recorded({ durationMs: 20_000, faults: [{ kind: 'partition', atMs: 500, groups }] })
  const report = runPage(cut.outcome, cut.recorder, {})
  t.match(report, /running members declared faulty<\/td><td>4 times/)
  t.match(report, /partition 0 \| 1–2: 0.5 s to 20 s/)
  const links = recorded({ faults: [{ kind: 'loss', atMs: 500, from: [1] }] })
  t.match(runPage(links.outcome, links.recorder, {}), /loss 1 → all/)
  t.equal(formatNodeList([5, 0, 2, 1]), '0–2, 5')
})

t.test(
  'the report draws the messages before a violation, and labels them if there are few',
  async (t) => {
    const steps = Array.from({ length: 9 }, (_, i) => ({ kind: 'step', atMs: 10 * i, nodes: [0] }))
    const { outcome, recorder } = recorded({ nodes: 3, faults: steps as never })
    const at = (atMs: number, subject: number) => {
      const violations = [{ check: 'R8', atMs, observer: 1, subject, what: 'so' }]
      const { figures } = outcome
      const expect = { bytes: 0, falseDeaths: 0 }
      return runPage(
        { ...outcome, violations, expect, figures: { ...figures, healMs: -1 } },
        recorder,
        {},
      )
    }
    t.match(
      at(700, 2),
      /Messages sent before check R8 failed at node 1 \(concerning node 2\)[^]*name subject[^]*class="kind"/,
    )
    t.match(at(700, 2), /never[^]*: met\)[^]*: exceeded\)/)
    t.equal(at(700, 2).match(/class="fault"/g)?.length, 9)
    t.equal(at(700, 2).match(/<span>step 0</g)?.length, 1, 'a repeated message is drawn in one row')
    const links = Array.from({ length: 70 }, (_, i) => {
      return {
        kind: 'loss',
        atMs: 10 * i,
        from: [i % 12],
        to: [Math.floor(i / 12)],
        with: { rate: 0 },
      }
    })
    const busy = recorded({ nodes: 12, faults: links as never })
    const violations = [{ check: 'S1', atMs: 4_000, observer: 1, subject: -1, what: 'so' }]
    const late = runPage({ ...busy.outcome, violations }, busy.recorder, {})
    t.match(late, /Showing the first 64 of 70[^]*Messages sent before check S1 failed at node 1"/)
    t.notMatch(late, /class="kind"/)
  },
)

t.test('a time series stays bounded in size during a long run', async (t) => {
  const curve = new TimeSeries()
  for (let second = 1; second <= 100_000; second++) curve.add(second, second % 2)
  t.ok(curve.points.length < 2_048 && curve.points.length > 1_000)
  t.ok(curve.points.every(([, value]) => Math.abs(value - 0.5) < 0.01))
  t.ok(curve.points.at(-1)![0] > 99_000)
})

t.test('the charts agree with the figures, and charts without a curve are omitted', async (t) => {
  const cut = recorded({ faults: [{ kind: 'partition', atMs: 500, groups: [[0], [1, 2]] }] })
  const totals = chartsOf(cut.outcome, cut.recorder).health.find(({ title }) =>
    /faulty/.test(title),
  )
  t.equal(totals!.series[0].ys.at(-1), cut.outcome.figures.falseDeaths)

  const few = recorded({
    nodes: 8,
    start: 'empty',
    faults: [{ kind: 'join', atMs: 0, nodes: [1] }],
  })
  const { traffic, health } = chartsOf(few.outcome, few.recorder)
  const { ys } = traffic[0].series[0]
  t.equal(Math.round(ys.reduce((sum, y) => sum + y) / ys.length), few.outcome.figures.bytes)
  t.same(
    health.map(({ title }) => title),
    ['View changes per second'],
  )

  for (const [nodes, charts] of [
    [3, 0],
    [24, 2],
  ]) {
    const { outcome, recorder } = recorded({
      nodes,
      network: { latency: { kind: 'constant', ms: 20 }, loss: 0.2 },
      faults: [{ kind: 'crash', atMs: 500, nodes: [1] }],
    })
    t.equal(chartsOf(outcome, recorder).detection.length, charts)
  }
})
