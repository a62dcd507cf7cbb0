import t from 'tap'
import { orderCheck } from '../../entities/entity-sweeps.js'
import { OPEN_TURN_PLANTS } from '../../plants/open-turn-plants.js'
import { testBugs, violationOf } from './bug-search.js'

const KILLS = orderCheck({ store: 'database', events: ['kill', 'kill', 'kill'] })

testBugs(OPEN_TURN_PLANTS, {
  'lists-no-calls': [KILLS, /money is not conserved/],
  'holds-no-turns': [KILLS, /has overtaken the repetition/],
})

t.test('money is conserved through a kill, a partition and a deploy (memory)', async (t) => {
  const check = orderCheck({ store: 'memory', events: ['kill', 'partition', 'deploy'] })
  t.equal(await violationOf(check, 1), undefined)
})

t.test('no turn fails with CALL_LOST without a fault', async (t) => {
  t.equal(await violationOf(orderCheck({ store: 'database', events: [] }), 1), undefined)
})
