import t from 'tap'
import { queueCheck } from '../../entities/entity-sweeps.js'
import { QUEUE_PLANTS } from '../../plants/queue-plants.js'
import { testBugs, violationOf } from './bug-search.js'

const PARTITIONS = queueCheck({ store: 'database', limits: {}, events: ['partition', 'pause'] })

testBugs(QUEUE_PLANTS, {
  'starts-jobs-early': [PARTITIONS, /has started before the store confirmed its turn/],
  'trusts-old-lookahead': [PARTITIONS, /was repeated after a later job|has overtaken/],
})

t.test('jobs keep their order through a deploy, a kill and a partition in memory', async (t) => {
  const check = queueCheck({ store: 'memory', limits: {}, events: ['deploy', 'kill', 'partition'] })
  t.equal(await violationOf(check, 1), undefined)
})
