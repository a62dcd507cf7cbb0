import t from 'tap'
import { FAIRNESS_TROUBLES } from '../../../entities/fairness-run.js'
import { violationOf } from '../bug-search.js'

t.test('other tenants do not wait behind a burst in the memory store', async (t) => {
  const seed = FAIRNESS_TROUBLES.length + FAIRNESS_TROUBLES.indexOf('a burst') + 1
  t.equal(await violationOf('entities-fairness', seed), undefined)
})
