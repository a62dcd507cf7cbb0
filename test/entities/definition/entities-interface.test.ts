import t from 'tap'
import {
  type Entities,
  Entity,
  type RegisteredEntities,
  entities,
} from '../../../lib/entities/index.js'
import { withMembers } from '../members.js'

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

// The type checker rejects this file if `Entities` gains a required member, which would break the
// test doubles of applications. Add new members to `RegisteredEntities` instead.
t.test('an object with the seven released members implements Entities', (t) =>
  withMembers(1, async ({ clusters }, world) => {
    const store = world.node(0).store.entities
    const real: RegisteredEntities<Counter> = entities(clusters[0], 'counters', Counter, { store })
    const { name, ring, get, keys, inspect, repair, close } = real
    const double: Entities<Counter> = { name, ring, get, keys, inspect, repair, close }
    t.equal(await double.get('a').add(), 1)
  }),
)
