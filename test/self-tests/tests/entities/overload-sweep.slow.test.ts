import t from 'tap'
import { OVERLOAD_CASES, overloadPlan } from '../../entities/overload/overload-plan.js'
import { modulePlan, simulationOf } from '../../../../sim/runs/module-run.js'
import { perform } from '../../../../sim/runs/perform.js'
import { registerSelfTests } from '../../register.js'

registerSelfTests()

const SWEEP = 'entities-overload'
const SEEDS = Array.from({ length: OVERLOAD_CASES }, (_, index) => index + 1)

// The soak runs all combinations.
for (const [resource, event] of [
  ['pool', 'join'],
  ['key', 'kill'],
  ['commits', 'leave'],
]) {
  t.test(`${SWEEP} passes with the bottleneck "${resource}" and a ${event}`, async (t) => {
    const seed = SEEDS.find((one) => {
      const plan = overloadPlan(one)
      return plan.resource === resource && plan.event === event
    }) as number
    const { violations } = await perform(modulePlan(SWEEP, await simulationOf(SWEEP), seed), seed)
    t.same(violations, [])
  })
}
