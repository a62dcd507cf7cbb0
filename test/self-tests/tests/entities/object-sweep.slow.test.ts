import t from 'tap'
import { objectCheck } from '../../entities/entity-sweeps.js'
import { OBJECT_PLANTS } from '../../plants/object-plants.js'
import { testBugs, violationOf } from './bug-search.js'

const PARTITION = objectCheck({ store: 'database', events: ['partition'] })

testBugs(OBJECT_PLANTS, {
  'ignores-descent': [PARTITION, /has replaced a newer save|lost the confirmed item/],
})

t.test('large objects in the memory store survive a lost host and a kill', async (t) => {
  const check = objectCheck({ store: 'memory', events: ['lost host', 'kill'], hasLargeList: true })
  t.equal(await violationOf(check, 1), undefined)
})
