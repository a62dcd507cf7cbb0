import t from 'tap'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { type KeyPage, memoryStore } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { SharedStore, register } from '../../support/accounts.js'

const DATA = '{"format":1,"version":1,"receipts":[],"state":{"items":[]}}'
const keysOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `key-${i}`)

async function collect(keys: AsyncIterable<string>): Promise<string[]> {
  const all: string[] = []
  for await (const key of keys) all.push(key)
  return all.toSorted()
}

for (const kind of ['memory', 'database']) {
  t.test(`every existing entity in the ${kind} store is listed once`, async (t) => {
    await simulate({ nodes: 3, seed: 1 }, async (world) => {
      const clusters = await world.joinAll()
      const store = kind === 'memory' ? memoryStore() : world.node(0).store.entities
      const { carts } = await register(clusters, ['carts'], { store })
      t.same(await collect(carts.keys()), [])
      const [destroyed, ...keys] = keysOf(800)
      await Promise.all([destroyed, ...keys].map((key) => carts.get(key).add('tea')))
      await carts.get(destroyed).remove()
      await carts.get(keys[0]).remind(Date.now() + 3_600_000)
      await carts.get('only read').list()
      t.same(await collect(carts.keys()), keys.toSorted())
      const matching = keys.filter((key) => key.startsWith('key-7'))
      t.same(await collect(carts.keys({ prefix: 'key-7' })), matching.toSorted())

      const pages: KeyPage[] = []
      do {
        const request = { prefix: 'key-7', limit: 10, cursor: pages.at(-1)?.cursor }
        pages.push((await runOperation(clusters[0], 'carts', 'keys', request)) as KeyPage)
      } while (pages.at(-1)?.cursor !== undefined)
      t.same(pages.flatMap((page) => page.keys).toSorted(), matching.toSorted())
      t.ok(pages.every((page) => page.keys.length <= 10))
    })
  })
}

t.test('a listing reads only as far as its consumer, and responds while it searches', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [clusters, store] = [await world.joinAll(), new SharedStore()]
    for (const key of keysOf(1_500)) store.rows('carts').set(key, { etag: 'e', data: DATA })
    const { carts } = await register(clusters, ['carts'], { store })
    let loads = 0
    store.before = (operation) => (loads += Number(operation === 'load'))
    await carts.keys().next()
    await world.sleep(5_000)
    t.ok(loads > 0 && loads < 600, `${loads} rows were read`)

    store.before = () => world.sleep(400)
    const page = await runOperation(clusters[0], 'carts', 'keys', { prefix: 'rare' })
    t.match(page, { keys: { length: 0 }, cursor: String })
  })
})

t.test('a listing fails instead of omitting keys', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [clusters, store] = [await world.joinAll(), new SharedStore()]
    const rows = store.rows('carts')
    for (const key of keysOf(30)) rows.set(key, { etag: 'e', data: DATA })
    rows.set('damaged', { etag: 'e', data: '{', wakeAt: 2 ** 50 })
    // This key is listed but has no row, as if it had been deleted after the listing.
    rows.set('deleted', undefined as never)
    const { carts } = await register(clusters, ['carts'], { store })
    t.same(await collect(carts.keys({ prefix: 'd' })), ['damaged'])

    store.before = (_, member) => {
      if (member === 'node-1') throw new Error('the store is down')
    }
    await t.rejects(collect(carts.keys()), { code: 'UNOWNED', message: /"node-1" .*store is down/ })
    // The store is not declared as shared, so the cursor of one member is of no use to another.
    let pages = 0
    store.before = async (operation, member) => {
      if (operation !== 'keys' || member !== 'node-1' || ++pages !== 2) return
      clusters[1].setTraits({ weight: 0 })
      await world.sleep(2_000)
    }
    const listing = runOperation(clusters[0], 'carts', 'keys', {})
    await t.rejects(listing, { code: 'UNOWNED', message: /moved.*start again/ })
    t.equal((await collect(carts.keys())).length, 31)

    for (const bad of [{ prefix: 1 }, { failing: 'yes' }, { limit: 1 }, null]) {
      t.throws(() => carts.keys(bad as never), { code: 'BAD_OPTION' })
    }
  })
})

t.test('a listing yields to the event loop, even if the store never does', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const store = new SharedStore()
    for (const key of keysOf(300)) store.rows('carts').set(key, { etag: 'e', data: DATA })
    const { carts } = await register(await world.joinAll(), ['carts'], { store })
    let [pages, mostPages] = [0, 0]
    store.before = (operation) => {
      if (operation !== 'keys') return
      mostPages = Math.max(mostPages, ++pages)
      carts.ring.peers.clock.soon(() => (pages = 0))
    }
    t.equal((await collect(carts.keys())).length, 300)
    t.equal(mostPages, 1)
  })
})
