import t from 'tap'
import { modulePlan, simulationOf } from '../../../../sim/runs/module-run.js'
import { perform } from '../../../../sim/runs/perform.js'
import { rounds } from '../../../support/rounds.js'
import { registerSelfTests } from '../../register.js'

registerSelfTests()

// This test runs only a few seeds. `npm run test:soak` runs 300.

t.test('entities in memory keep their guarantees while the load shifts', async (t) => {
  const name = 'entities-balance'
  for (let seed = 1; seed <= rounds(6, 1); seed++) {
    const { violations } = await perform(modulePlan(name, await simulationOf(name), seed), seed)
    t.same(violations, [], `seed ${seed}`)
  }
})
