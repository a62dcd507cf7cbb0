import t from 'tap'
import {
  atMost,
  deviation,
  median,
  near,
  onlyIf,
  percentile,
  ungated,
  within,
} from '../../experiments/experiment.js'
import { findInjectedBug } from '../../experiments/negative-controls.js'
import { checkExperiments } from './reduced-runs.js'

t.test('result rows pass or fail according to their limits', async (t) => {
  t.match(within('a', 2, 2.05, 0.03), { ok: true, gate: '± 3.000 %', measured: '2.050' })
  t.notOk(within('a', 2, 2.07, 0.03).ok)
  t.notOk(near('a', 0, 0.01, 0.005).ok)
  t.match(atMost('a', 1e-6, 2e-6, 'x'), { ok: false, gate: '≤ 1.00e-6', expected: 'x' })
  t.match(ungated('a', 1_234.5), { ok: true, measured: '1234.5' })
  t.notOk(atMost('a', 1, NaN).ok)
  t.notOk(atMost('a', 1, Math.max()).ok)
  t.same(
    [0.5, 0.99].map((part) => percentile([30, NaN, 4], part)),
    [30, NaN],
  )
  t.equal(median([30, 1, 4]), 4)
  t.equal(deviation([1, 3]), 1)
  t.same([onlyIf(true, 3), onlyIf(false, 3)], [3, NaN])
})

t.test('a sweep finds an injected bug, and finds nothing without a seed', async (t) => {
  t.ok(findInjectedBug('no-refute', 5))
  t.equal(findInjectedBug('no-refute', 0), undefined)
})

// The release check runs the other published experiments.
t.test('the time to the first detection matches the SWIM paper', (t) => {
  return checkExperiments(t, ['swim-2002-first-detection'])
})
