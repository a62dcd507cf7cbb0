import t from 'tap'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'

class Counter extends Entity {
  state = 0
}

t.test('the memory store rejects the options of a ring that endanger its data', (t) =>
  simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const open = (name, ring, store = memoryStore()) =>
      world.node(0).run(() => entities(cluster, name, Counter, { store, ring }))
    const batching = { code: 'BAD_OPTION', message: /rejects batchMs 1, .*; remove batchMs/ }
    const hanging = { code: 'BAD_OPTION', message: /rejects hangMs 1999, .* at least 2000/ }
    t.throws(() => open('a', { batchMs: 1 }), batching)
    t.throws(() => open('a', { hangMs: 1_999 }), hanging)
    t.doesNotThrow(() => open('a', { batchMs: 0, hangMs: 2_000 }), 'the edit is accepted')

    const inner = memoryStore()
    const wrapper = { open: (context) => inner.open(context) }
    t.throws(() => open('b', { batchMs: 1 }, wrapper), batching, 'behind a wrapper')
    world.node(0).run(() => cluster.ring('c', { hangMs: 1_999 }))
    t.throws(() => open('c', undefined), hanging, 'on a ring that was opened earlier')
  }),
)
