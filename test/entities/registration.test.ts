import * as built from 'gyre/entities'
import t from 'tap'
import { runOperation } from '../../lib/entities/backups/index.js'
import * as source from '../../lib/entities/index.js'
import { type Cluster, GyreError } from '../../lib/index.js'
import { simulate } from '../../sim/index.js'

// The tests run the source code, so the built package is a second copy of gyre.
const second = built as unknown as typeof source
const OTHER_COPY = { code: 'BAD_OPTION', message: /another copy of gyre/ }

function counterOf({ Entity }: typeof source) {
  return class extends Entity {
    state = 0
    add(): number {
      return ++this.state
    }
  }
}

function register(copy: typeof source, cluster: Cluster, options = {}, name = 'counters') {
  return copy.entities(cluster, name, counterOf(copy), { store: copy.memoryStore(), ...options })
}

/** Returns what a registration can change. */
function registrationsOf(cluster: Cluster): object {
  const { rings, adapters } = cluster.status()
  const listeners = cluster.eventNames().map((name) => [name, cluster.listenerCount(name)])
  const reports = adapters?.map(({ name }) => name)
  return { rings: rings.map(({ name }) => name), parts: cluster.self.rings, reports, listeners }
}

t.test('a second copy cannot register entities, and destroys nothing', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [first, other] = await world.joinAll()
    const counters = world.node(0).run(() => {
      return register(source, first, { store: source.memoryStore({ minMembers: 1 }) })
    })
    const addAll = () => Promise.all([...'abcdefghij'].map((key) => counters.get(key).add()))
    await addAll()
    const before = registrationsOf(first)
    t.throws(() => register(second, first), OTHER_COPY)
    t.throws(() => register(second, first, { host: false }, 'others'), OTHER_COPY)
    t.throws(() => register(source, first), { message: /already registered.*globalThis/ })
    await world.sleep(1_000)
    t.same(registrationsOf(first), before)
    world.node(1).run(() => register(source, other))
    await world.sleep(10_000)
    t.same(new Set(await addAll()), new Set([2]))
    t.ok(first.readiness().ready)
  })
})

t.test('the parts of an entity type must come from one copy', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    t.throws(
      () =>
        source.entities(cluster, 'counters', counterOf(second), { store: source.memoryStore() }),
      OTHER_COPY,
    )
    t.throws(() => register(source, cluster, { store: second.memoryStore() }), OTHER_COPY)
    const foreign = register(second, cluster)
    class Mixed extends source.Entity {
      state = 0
      tell(): void {
        this.send(foreign, 'a').add()
      }
    }
    await t.rejects(source.testEntity(Mixed).stub.tell(), OTHER_COPY)
    class Logging extends source.Entity {
      state = 0
      log = new second.EntityLog(this, 'log')
      read(): void {}
    }
    await t.rejects(source.testEntity(Logging).stub.read(), OTHER_COPY)
  })
})

t.test('one copy can register entities on the cluster of another', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const counters = world.node(0).run(() => register(second, cluster))
    t.equal(await counters.get('a').add(), 1)
    t.match(await runOperation(cluster, 'counters', 'inspect', { key: 'a' }), { state: 1 })
    t.throws(() => counters.get(''), GyreError as never)
  })
})

t.test('a registration that throws has no effect, and can be repeated at once', async (t) => {
  const fail = (): never => {
    throw new Error('no database')
  }
  const mistakes = [
    [{ store: { open: fail } }, /no database/],
    [{ store: { open: async () => ({}) } }, /expected store.open to return a table/],
    [
      { store: { open: (context: never) => (source.memoryStore().open(context), fail()) } },
      /no data/,
    ],
    [{ ring: { slots: -1 } }, /slots/],
  ] as const
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    await world.node(0).run(async () => {
      let before = registrationsOf(cluster)
      t.throws(() => register(source, cluster, mistakes[0][0]), /no database/)
      const remove = cluster.handle('gyre:entities', () => {})
      t.throws(() => register(source, cluster), /already has a handler/)
      remove()
      t.same(registrationsOf(cluster), before)

      // The first memory store adds the listeners that all types of the member share.
      await register(source, cluster, {}, 'earlier').close()
      before = registrationsOf(cluster)
      for (const [options, message] of mistakes) {
        t.throws(() => register(source, cluster, options), message)
        t.same(registrationsOf(cluster), before, String(message))
      }
      t.throws(() => register(source, Promise.resolve(cluster) as never), /await joinCluster/)

      const ring = cluster.ring('own')
      await ring.settled()
      t.throws(() => register(source, cluster, mistakes[0][0], 'own'), /no database/)
      t.throws(() => register(source, cluster, mistakes[0][0]), /no database/)
      const counters = register(source, cluster)
      await world.sleep(5_000)
      t.equal(await counters.get('a').add(), 1)
      t.equal(ring.owned.length, ring.slots, 'a ring that was open before keeps its slots')
    })
  })
})
