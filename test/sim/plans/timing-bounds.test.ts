import t from 'tap'
import { EMPTY_PLAN } from '../../../sim/plans/plan.js'
import { DEFAULT_RING } from '../../../sim/plans/ring-plan.js'
import * as bounds from '../../../sim/plans/timing-bounds.js'

t.test('the formulas give the values on the guarantees page', async (t) => {
  const valuesOf = (nodes: number, ms: number): number[] => {
    const network = { latency: { kind: 'constant', ms } } as const
    const conditions = bounds.conditionsOf({ ...EMPTY_PLAN, nodes, network })
    const ring = { ...DEFAULT_RING, mode: 'majority' } as const
    const detection = (['kill', 'crash'] as const).map((one) => bounds.detectionMs(one, conditions))
    return [...detection, bounds.failoverMs('kill', conditions, ring)].map(Math.ceil)
  }
  t.same(valuesOf(32, 1), [368, 4_915, 3_033])
  t.same(valuesOf(6, 75), [844, 4_425, 3_255])
  const fast = { ...bounds.conditionsOf({ ...EMPTY_PLAN, nodes: 32 }), oneWayMs: 75, slowestMs: 75 }
  t.ok(
    bounds.detectionMs('kill', { ...fast, slowestMs: 500 }) > bounds.detectionMs('kill', fast),
    'a slow witness delays the detection',
  )
  const network = { latency: { kind: 'exponential', minMs: 0, meanMs: 1 } } as const
  t.equal(bounds.conditionsOf({ ...EMPTY_PLAN, network }).oneWayMs, Infinity)
})
