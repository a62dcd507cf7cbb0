import t from 'tap'
import { type BackupEndpoint, backupServiceOf } from '../../../lib/entities/backups/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { SharedStore, register } from '../../support/accounts.js'

const record = (item: string): string => {
  return `{"format":1,"version":1,"receipts":[],"state":{"items":["${item}"]}}`
}
const KEYS = Array.from({ length: 20 }, (_, index) => `key-${index}`)

/** Runs a test on three members whose store contains one entity for each of `KEYS`. */
async function withService(
  test: (service: BackupEndpoint, store: SharedStore, world: SimulatedWorld) => Promise<void>,
): Promise<void> {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const [clusters, store] = [await world.joinAll(), new SharedStore()]
    for (const key of KEYS) store.rows('carts').set(key, { etag: key, data: record(key) })
    await register(clusters, ['carts'], { store })
    await test(backupServiceOf(clusters[0], 'carts'), store, world)
  })
}

/** Reads all pages, and returns the keys of each. */
async function readAll(service: BackupEndpoint, from?: string): Promise<string[][]> {
  const { entities, cursor } = await service.read({ cursor: from })
  const keys = entities.map(({ key }) => key)
  return cursor === undefined ? [keys] : [keys, ...(await readAll(service, cursor))]
}

t.test('every entity is read once, in pages of bounded size', async (t) => {
  await withService(async (service, store) => {
    t.same((await readAll(service)).flat().toSorted(), KEYS.toSorted())
    const rows = store.rows('carts')
    for (const key of KEYS) rows.set(key, { etag: key, data: record('x'.repeat(300_000)) })
    // This key is listed but has no row, as if it had been deleted after the listing.
    rows.set('key-0', undefined as never)
    const pages = await readAll(service)
    t.same(pages.flat().toSorted(), KEYS.slice(1).toSorted())
    t.equal(Math.max(...pages.map(({ length }) => length)), 1)
  })
})

t.test('reading fails if a store fails or hangs on any member', async (t) => {
  await withService(async (service, store) => {
    for (const failing of ['keys', 'load', 'commit']) {
      store.before = (operation, member) => {
        if (operation === failing && member === 'node-2') throw new Error('no quorum')
      }
      await t.rejects(readAll(service), /member "node-2" cannot read its slots: no quorum/, failing)
    }
    store.before = () => new Promise(() => {})
    await t.rejects(readAll(service), /"node-0" cannot read its slots: the store did not respond/)
  })
})

t.test('reading continues if slots move before their first page', async (t) => {
  await withService(async (service, _store, world) => {
    const { entities, cursor } = await service.read({})
    world.node(2).cluster?.setTraits({ weight: 0 })
    const keys = [...entities.map(({ key }) => key), ...(await readAll(service, cursor)).flat()]
    t.same(keys.toSorted(), KEYS.toSorted())
  })
})

t.test('reading fails if slots move during a page, and the store is not shared', async (t) => {
  await withService(async (service, store, world) => {
    let pages = 0
    store.before = async (operation, member) => {
      if (operation !== 'keys' || member !== 'node-1' || ++pages !== 2) return
      world.node(1).cluster?.setTraits({ weight: 0 })
      await world.sleep(2_000)
    }
    await t.rejects(readAll(service), { code: 'UNOWNED', message: /slots have moved.*start again/ })
    await service.describe()
    t.equal((await readAll(service)).flat().length, KEYS.length, 'a new export is complete')
  })
})

t.test('an import keeps existing entities, and repeating it has no effect', async (t) => {
  await withService(async (service, store) => {
    const rows = store.rows('carts')
    rows.set('destroyed', { etag: 'e', data: '{"format":1,"version":1,"receipts":[]}' })
    rows.set('unreadable', { etag: 'e', data: '{"format":3}' })
    const entities = ['key-0', 'new', 'destroyed', 'unreadable'].map((key) => {
      return {
        key,
        data: record('saved').replace('[],', `[],"alarm":{"at":${2 ** 50}},`),
        wakeAt: 2 ** 50,
      }
    })
    const describe = () =>
      entities.map(({ key }) => [rows.get(key)?.data.includes('saved'), rows.get(key)?.wakeAt])
    t.same(await service.write({ entities, mode: 'create' }), { stored: 2 })
    t.same(
      describe(),
      [false, true, true, false].map((isSaved) => [isSaved, undefined]),
    )
    await service.write({ entities, mode: 'wake' })
    t.same(
      describe().map(([, wakeAt]) => wakeAt),
      [undefined, 2 ** 50, 2 ** 50, undefined],
    )
    const before = new Map(rows)
    for (const mode of ['create', 'wake'] as const) await service.write({ entities, mode })
    t.same(rows, before)
    t.same(await service.write({ entities, mode: 'overwrite' }), { stored: 4 })

    let changes = 0
    store.before = () => rows.set('hot', { etag: `${changes++}`, data: record('hot') })
    const hot = service.write({
      entities: [{ key: 'hot', data: record('cold') }],
      mode: 'overwrite',
    })
    await t.rejects(hot, /cannot import carts\("hot"\): another member has changed/)
    for (const bad of [{}, { entities: [{ key: 'a' }], mode: 'create' }, { entities, mode: 'x' }]) {
      await t.rejects(service.write(bad as never), { code: 'BAD_OPTION' })
    }
  })
})

t.test('only a registered type has a service', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const cluster = await world.join(0)
    t.throws(() => backupServiceOf(cluster, 'carts'), /"carts"; its types are: none/)
    const { carts } = await register([cluster], ['carts', 'stock'], { store: new SharedStore() })
    await carts.close()
    t.throws(() => backupServiceOf(cluster, 'carts'), /its types are: "stock"$/)
  })
})
