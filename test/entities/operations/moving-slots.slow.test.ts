import t from 'tap'
import {
  backupServiceOf,
  requestPatiently,
  runOperation,
} from '../../../lib/entities/backups/index.js'
import { withLargeRecords } from '../../../lib/entities/backups/part-transfer.js'
import {
  type EntityStore,
  type KeyPage,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { Account, SharedStore, register } from '../../support/accounts.js'
import { rounds } from '../../support/rounds.js'

const KEYS = Array.from({ length: 240 }, (_, index) => `key-${index}`).sort()
const recordOf = (item: string): string => {
  return `{"format":1,"version":1,"receipts":[],"state":{"items":["${item}"]}}`
}

/** A shared store may list only the keys that its member owns. */
function listingOwnKeys(store: EntityStore): EntityStore {
  return {
    shared: true,
    open(context) {
      const table = store.open(context)
      const keys = async (request: never): Promise<KeyPage> => {
        const page = await table.keys(request)
        const { ring } = context
        return { ...page, keys: page.keys.filter((key) => ring.owned.includes(ring.slotOf(key))) }
      }
      return { ...table, keys }
    },
  }
}

const STORES: Record<string, (world: SimulatedWorld, index: number) => EntityStore> = {
  'the memory store': () => memoryStore(),
  'a database': (world, index) => world.node(index).store.entities,
  'a shared store that lists only owned keys': (world, index) => {
    return listingOwnKeys(world.node(index).store.entities)
  },
}

/** Reads one page at a time, and pauses after each for as long as `pause` takes. */
async function readPages(
  read: (cursor?: string) => Promise<KeyPage>,
  pause: (keys: number) => unknown,
): Promise<string[]> {
  const keys: string[] = []
  let cursor: string | undefined
  do {
    const page = await requestPatiently(read.bind(undefined, cursor))
    keys.push(...page.keys)
    cursor = page.cursor
    await pause(page.keys.length)
  } while (cursor !== undefined)
  return keys.sort()
}

const listingOf = (cluster: Cluster) => (cursor?: string) => {
  return runOperation(cluster, 'carts', 'keys', { cursor, limit: 8 }) as Promise<KeyPage>
}

const exportOf = (cluster: Cluster) => async (cursor?: string) => {
  const page = await backupServiceOf(cluster, 'carts').read({ cursor })
  return { keys: page.entities.map(({ key }) => key), cursor: page.cursor }
}

for (const [name, storeOf] of Object.entries(STORES)) {
  for (let seed = 1; seed <= rounds(30, 1); seed++) {
    t.test(`${name} is read exactly once while hosts restart and crash (${seed})`, async (t) => {
      await simulate({ nodes: 4, seed }, async (world) => {
        const [reader, ...hosts] = await world.joinAll()
        const host = (cluster: Cluster, index: number) => {
          const options = { store: storeOf(world, index), ring: { slots: 64 }, env: {} }
          return world.node(index).run(() => entities(cluster, 'carts', Account, options))
        }
        hosts.forEach((cluster, at) => host(cluster, at + 1))
        const options = { host: false, env: {} }
        const carts = world.node(0).run(() => entities(reader, 'carts', Account, options))
        await world.sleep(5_000)
        // An export then needs several pages.
        await Promise.all(KEYS.map((key) => carts.get(key).add('x'.repeat(20_000))))

        let restarts = 0
        const restartAll = async (): Promise<void> => {
          for (const index of [1, 2, 3]) {
            await world.sleep(2_000 + ((seed * 701) % 3_000))
            if ((index + seed) % 3 > 0) await hosts[index - 1].leave()
            world.kill(index)
            await world.sleep(1_500)
            world.start(index)
            const cluster = await world.node(index).join(seed % 2 ? { id: `new-${index}` } : {})
            host(cluster, index)
            await world.until(() => cluster.readiness().ready, 60_000)
            restarts++
          }
        }
        const restarting = restartAll()
        const pause = (keys: number): Promise<void> => world.sleep(keys * 200)
        const scans = [listingOf, exportOf].map((read) => readPages(read(reader), pause))
        t.same(await Promise.all(scans), [KEYS, KEYS])
        t.equal(restarts, 3, 'every host has restarted during the scans')
        await restarting
      })
    })
  }
}

/** Three hosts share a store that lists three keys per page. */
async function withSharedStore(
  body: (cluster: Cluster, store: SharedStore, world: SimulatedWorld) => Promise<void>,
): Promise<void> {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const store = Object.assign(new SharedStore(), { shared: true })
    for (const key of KEYS) store.rows('carts').set(key, { etag: key, data: recordOf(key) })
    await register(clusters, ['carts'], { store })
    await body(clusters[0], store, world)
  })
}

t.test('a shared database is read once, and a prefix reaches it', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const database = world.node(0).store.entities
    let listed = 0
    const store: EntityStore = {
      shared: true,
      acceptsPrefix: true,
      open(context) {
        const table = database.open(context)
        const count = (page: KeyPage): KeyPage => ((listed += page.keys.length), page)
        if (context.type !== 'carts') return table
        return { ...table, keys: (request) => table.keys(request).then(count) }
      },
    }
    const clusters = await world.joinAll()
    const { carts } = await register(clusters, ['carts'], { store })
    await Promise.all(KEYS.map((key) => carts.get(key).add('tea')))
    for (const prefix of ['', 'key-20']) {
      const keys: string[] = []
      listed = 0
      for await (const key of carts.keys({ prefix })) keys.push(key)
      t.same(
        keys.sort(),
        KEYS.filter((key) => key.startsWith(prefix)),
      )
      t.equal(listed, keys.length)
    }
    listed = 0
    t.same([await readPages(exportOf(clusters[0]), () => {}), listed], [KEYS, KEYS.length])
  })
})

t.test('a listing waits for a store that fails briefly', async (t) => {
  await withSharedStore(async (cluster, store, world) => {
    const recoversAt = world.now + 15_000
    store.before = (operation) => {
      if (operation === 'keys' && world.now < recoversAt) throw new Error('the store is down')
    }
    t.same(await readPages(listingOf(cluster), () => {}), KEYS)
  })
})

t.test(
  'a cursor is rejected after a change of the slots, or once the type is closed',
  async (t) => {
    await withSharedStore(async (cluster) => {
      const service = backupServiceOf(cluster, 'carts')
      const { cursor } = await service.read({})
      const saved = JSON.parse(String(Buffer.from(cursor!, 'base64url')))
      const older = Buffer.from(JSON.stringify({ ...saved, slotCount: 8 })).toString('base64url')
      await t.rejects(service.read({ cursor: older }), { code: 'UNOWNED', message: /start again/ })
      await cluster.ring('carts').leave()
      await t.rejects(service.read({ cursor }), { code: 'CLOSED' })
    })
  },
)

t.test('a large record whose transfer is interrupted is read again on its owner', async (t) => {
  const large = { key: 'a', data: '', parts: { id: 'lost', count: 1 } }
  const readWith = (reloaded: object | undefined): Promise<unknown> => {
    const endpoint = {
      read: async () => ({ entities: [large] }),
      async pages({ action, id }: any) {
        if (action === 'reload') return { entity: reloaded }
        if (id === 'lost') throw new Error('the transfer was interrupted')
        return { part: btoa('record') }
      },
    }
    return withLargeRecords(endpoint as never).read({})
  }
  const again = { ...large, parts: { id: 'new', count: 1 } }
  t.match(await readWith(again), { entities: [{ key: 'a', data: 'record' }] })
  t.same(await readWith(undefined), { entities: [], cursor: undefined })
  await t.rejects(readWith(large), /interrupted/)
})
