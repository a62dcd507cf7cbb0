import t from 'tap'
import { queueCheck } from '../../entities/entity-sweeps.js'
import { QUEUE_PLANTS } from '../../plants/queue-plants.js'
import { testBugs, violationOf } from './bug-search.js'

const PARTITIONS = queueCheck({ store: 'database', limits: {}, events: ['partition', 'pause'] })
const CRASHES = queueCheck({ store: 'memory', limits: {}, events: ['crashing work'] })
const BILLS = queueCheck({ store: 'database', limits: {}, events: ['kill'], hasBills: true })
const STOP = queueCheck({ store: 'database', limits: {}, events: ['full stop'] })

testBugs(QUEUE_PLANTS, {
  'starts-jobs-early': [PARTITIONS, /has started before the store confirmed its turn/],
  'trusts-old-lookahead': [PARTITIONS, /was repeated after a later job|has overtaken/],
  'awaits-no-backups': [CRASHES, /has overtaken|jobs of key-\d have run instead|has two ids/],
  'keeps-no-errors': [BILLS, /was paid 1 times by wallet, and 1 by card/],
  'aborts-last-jobs': [STOP, /a graceful stop has aborted job|was repeated without a fault/],
})

t.test('jobs keep their order through a deploy, a kill and a partition in memory', async (t) => {
  const check = queueCheck({ store: 'memory', limits: {}, events: ['deploy', 'kill', 'partition'] })
  t.equal(await violationOf(check, 1), undefined)
})
