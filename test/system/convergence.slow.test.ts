import t from 'tap'
import { isSoak } from '../support/soak.js'
import { converge } from './convergence.js'

// The short form has seeds that have shown stale state, reordered messages and an unreported gap.
const SEEDS = isSoak ? Array.from({ length: 100 }, (_, at) => at + 1) : [3, 4, 7, 15, 21]

for (const seed of SEEDS) {
  t.test(
    `a service recovers in time, and nothing ordered goes backwards (seed ${seed})`,
    async (t) => {
      const { problems, times } = await converge(seed)
      t.same(problems, [], JSON.stringify(times))
    },
  )
}
