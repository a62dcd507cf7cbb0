import t from 'tap'
import { Entity, entities } from '../../lib/entities/index.js'
import { objectsOnRing } from '../../lib/objects/index.js'
import { simulate } from '../../sim/index.js'

// Tests live objects that load and save themselves through an entity type.

class Saved extends Entity {
  state = { score: 0 }
  read() {
    return this.state
  }
  write(state) {
    this.state = state
  }
}

const REFUSAL = { code: 'BAD_OPTION', message: /cannot share ring "saved".*a ring of their own/ }

const savedOn = (world, index) =>
  entities(world.node(index).cluster, 'saved', Saved, { store: world.node(index).store.entities })

t.test('objects with close are refused on the ring of an entity type, in either order', (t) =>
  simulate({ nodes: 2 }, async (world) => {
    const [, cluster] = await world.joinAll()
    const options = { open: () => ({}), close() {} }
    const { ring } = savedOn(world, 0)
    t.throws(() => objectsOnRing(ring, options), REFUSAL)
    objectsOnRing(cluster.ring('saved'), options)
    t.throws(() => savedOn(world, 1), REFUSAL)
  }),
)

for (const hasClose of [false, true]) {
  const title = hasClose
    ? 'objects with close on a ring of their own'
    : 'objects without close on the ring of their entity type'
  t.test(`${title} do not delay a leave`, (t) =>
    simulate({ nodes: 2, seed: 1 }, async (world) => {
      const clusters = await world.joinAll()
      const routes = clusters.map((cluster, index) =>
        world.node(index).run(() => {
          const saved = savedOn(world, index)
          const ring = hasClose ? cluster.ring('objects') : saved.ring
          const rooms = objectsOnRing(ring, {
            open: (key) => saved.get(key).read(),
            close: hasClose ? (room, _reason, { key }) => saved.get(key).write(room) : undefined,
          })
          const route = ring.route('score')
          route.handle(({ key }) => rooms.use(key, (room) => ++room.score))
          return route
        }),
      )
      await world.sleep(5_000)
      const play = () => Promise.all([...'abcdefgh'].map((key) => routes[0].forward(key, null)))
      await play()
      const startedAt = world.now
      await clusters[1].leave()
      t.ok(world.now - startedAt < 3_000)
      t.same(new Set(await play()), new Set(hasClose ? [2] : [1, 2]))
    }),
  )
}
