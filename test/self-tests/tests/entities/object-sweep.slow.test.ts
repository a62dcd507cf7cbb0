import { objectCheck } from '../../entities/entity-sweeps.js'
import { OBJECT_PLANTS } from '../../plants/object-plants.js'
import { testBugs } from './bug-search.js'

const PARTITION = objectCheck({ store: 'database', events: ['partition'] })

testBugs(OBJECT_PLANTS, {
  'ignores-descent': [PARTITION, /has replaced a newer save|lost the confirmed item/],
})
