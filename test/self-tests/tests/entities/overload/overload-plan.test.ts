import t from 'tap'
import { OVERLOAD_CASES, overloadPlan } from '../../../entities/overload/overload-plan.js'

t.test('the first seeds of the overload sweep cover each combination once', async (t) => {
  const plans = Array.from({ length: OVERLOAD_CASES }, (_, index) => overloadPlan(index + 1))
  t.equal(new Set(plans.map((plan) => JSON.stringify(plan))).size, OVERLOAD_CASES)
})
