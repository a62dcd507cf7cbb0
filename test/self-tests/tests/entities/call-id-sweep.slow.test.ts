import t from 'tap'
import { callIdCheck } from '../../entities/entity-sweeps.js'
import { CALL_ID_PLANTS } from '../../plants/call-id-plants.js'
import { testBugs, violationOf } from './bug-search.js'

const RESTARTS = callIdCheck({ store: 'database', events: ['full restart', 'full restart'] })
const CHANGED = [RESTARTS, /had the outcome .*, and then/] as const

testBugs(CALL_ID_PLANTS, {
  'forgets-paged-ids': CHANGED,
  'forgets-indexed-ids': CHANGED,
  'forgets-thrown-errors': CHANGED,
  'destroys-ids': CHANGED,
  'nests-without-ids': [RESTARTS, /wallet-\d has counted/],
})

for (const store of ['database', 'memory'] as const) {
  t.test(
    `each id has one outcome through a kill, a partition and a deploy (${store})`,
    async (t) => {
      const check = callIdCheck({ store, events: ['kill', 'partition', 'deploy'] })
      t.equal(await violationOf(check, 1), undefined)
    },
  )
}
