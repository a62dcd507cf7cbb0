import t from 'tap'
import { fairnessCheck } from '../../../entities/entity-sweeps.js'
import { FAIRNESS_TROUBLES } from '../../../entities/fairness-run.js'
import { FAIRNESS_PLANTS } from '../../../plants/fairness-plants.js'
import { testBugs, violationOf } from '../bug-search.js'

// Each search also runs its trouble without the bug. `npm run test:soak -- entities-fairness` runs 300 seeds.

testBugs(FAIRNESS_PLANTS, {
  'trusts-failing-runners': [fairnessCheck('a failing worker'), /have failed for good/],
  'never-forgives-runners': [fairnessCheck('poisoned inputs'), /healthy tasks have not completed/],
  'ignores-task-groups': [fairnessCheck('a burst'), /the other tenants have waited/],
  'counts-rare-crashes': [fairnessCheck('rare crashes'), /a feed is (delayed|reported)/],
  'trusts-isolated-owners': [fairnessCheck('an isolated host'), /healthy runs were discarded/],
  'reports-limited-runs': [fairnessCheck('long tasks'), /healthy tasks are reported/],
})

t.test('other tenants do not wait behind a burst in the memory store', async (t) => {
  const seed = FAIRNESS_TROUBLES.length + FAIRNESS_TROUBLES.indexOf('a burst') + 1
  t.equal(await violationOf('entities-fairness', seed), undefined)
})
