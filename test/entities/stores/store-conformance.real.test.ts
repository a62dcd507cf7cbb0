import t from 'tap'
import {
  entityStoreTests,
  type EntityRow,
  type EntityStore,
  type EntityTable,
  type KeyPage,
  type KeyPageRequest,
} from '../../../lib/entities/index.js'

// Shows that the conformance suite accepts a correct store, and that each of its tests detects a bug.

type Rows = Map<string, EntityRow>
/** Replaces methods of a correct table with faulty ones. */
type Bug = (table: EntityTable, rows: Rows) => Partial<EntityTable>

function page(keys: string[], { cursor = '', limit }: KeyPageRequest): KeyPage {
  const rest = keys.filter((key) => key > cursor).sort()
  return { keys: rest.slice(0, limit), ...(rest.length > limit && { cursor: rest[limit - 1] }) }
}

function dueKeys(rows: Rows, now: number): string[] {
  return [...rows].filter(([, { wakeAt = Infinity }]) => wakeAt <= now).map(([key]) => key)
}

function pageByOffset(keys: string[], { cursor = '0', limit }: KeyPageRequest): KeyPage {
  const end = Number(cursor) + limit
  return { keys: keys.slice(end - limit, end), ...(end < keys.length && { cursor: String(end) }) }
}

function mapStore(bug: Bug = () => ({}), nameOf = (type: string): string => type): EntityStore {
  const types = new Map<string, Rows>()
  return {
    open({ type }) {
      const rows: Rows = types.get(nameOf(type)) ?? new Map()
      types.set(nameOf(type), rows)
      const table: EntityTable = {
        load: async (key) => rows.get(key),
        async commit(key, etag, row) {
          if (rows.get(key)?.etag !== etag) return false
          if (row === null) rows.delete(key)
          else if (row !== undefined) rows.set(key, row)
          return true
        },
        due: async (now, request) => page(dueKeys(rows, now), request),
        keys: async (request) => page([...rows.keys()], request),
      }
      return { ...table, ...bug(table, rows) }
    },
  }
}

/** Creates a store that changes each row before it writes the row. */
const altering = (alter: (row: EntityRow, old?: EntityRow) => EntityRow): EntityStore => {
  return mapStore((table, rows) => ({
    commit: (key, etag, row) => table.commit(key, etag, row && alter(row, rows.get(key))),
  }))
}

/** Creates a store that does not compare the etag if `skips` returns true. */
const skipping = (
  skips: (etag: string | undefined, row: EntityRow | null | undefined, old?: EntityRow) => boolean,
): EntityStore => {
  return mapStore((table, rows) => ({
    commit(key, etag, row) {
      const old = rows.get(key)
      return table.commit(key, skips(etag, row, old) ? old?.etag : etag, row)
    },
  }))
}

/** Compares the etag and writes the row in two steps. */
const inTwoSteps = (table: EntityTable, rows: Rows): EntityTable['commit'] => {
  return async (key, etag, row) => {
    return (await table.commit(key, etag)) && table.commit(key, rows.get(key)?.etag, row)
  }
}

/** Each bug, with the beginning of the name of the test that must detect it. */
const BUGS: Readonly<Record<string, readonly [test: string, store: EntityStore]>> = {
  'a wake time of zero is dropped': [
    'a committed row',
    altering(({ wakeAt, ...row }) => (wakeAt ? { ...row, wakeAt } : row)),
  ],
  'an old wake time is retained': ['a committed row', altering((row, old) => ({ ...old, ...row }))],
  'an insert overwrites a row': ['a write succeeds', skipping((etag) => etag === undefined)],
  'an update creates a missing row': ['a write succeeds', skipping((_etag, _row, old) => !old)],
  'a comparison always succeeds': ['a commit without', skipping((_, row) => row === undefined)],
  'a delete ignores the etag': ['a delete', skipping((_, row) => row === null)],
  'the comparison and the write are separate steps': [
    'exactly one of several',
    mapStore((table, rows) => ({ commit: inTwoSteps(table, rows) })),
  ],
  'commits are serialised only within a member': [
    'exactly one of two',
    mapStore((table, rows) => {
      const commit = inTwoSteps(table, rows)
      const queues = new Map<string, Promise<boolean>>()
      return {
        commit(...args) {
          const last = (queues.get(args[0]) ?? Promise.resolve()).then(() => commit(...args))
          queues.set(args[0], last)
          return last
        },
      }
    }),
  ],
  'all commits in a batch get the result of the last one': [
    'concurrent commits',
    mapStore((table) => {
      let last: Promise<boolean>
      return { commit: (...args) => (last = table.commit(...args)).then(() => last) }
    }),
  ],
  'keys are case-insensitive': [
    'keys and data',
    mapStore((table) => ({
      load: (key) => table.load(key.toLowerCase()),
      commit: (key, ...rest) => table.commit(key.toLowerCase(), ...rest),
    })),
  ],
  'JSON is reformatted': [
    'keys and data',
    altering((row) => ({ ...row, data: JSON.stringify(JSON.parse(row.data)) })),
  ],
  'large data is truncated': [
    'a row can contain',
    altering((row) => ({ ...row, data: row.data.slice(0, 65_535) })),
  ],
  'types share their rows': ['entity types', mapStore(undefined, () => '')],
  'due() excludes the current time': [
    'due() lists',
    mapStore((table) => ({ due: (now, request) => table.due(now - 1, request) })),
  ],
  'due() includes the future': [
    'due() lists',
    mapStore((table) => ({ due: (now, request) => table.due(now + 1, request) })),
  ],
  'due() excludes its lower bound': [
    'due() with a lower bound',
    mapStore((_, rows) => ({
      due: async (now, at) =>
        page(
          dueKeys(rows, now).filter((key) => rows.get(key)?.wakeAt !== at.from),
          at,
        ),
    })),
  ],
  'due() pages by offset': [
    'paging',
    mapStore((_, rows) => ({ due: async (now, at) => pageByOffset(dueKeys(rows, now), at) })),
  ],
  'keys() pages by offset': [
    'paging',
    mapStore((_, rows) => ({ keys: async (at) => pageByOffset([...rows.keys()], at) })),
  ],
  'keys() never ends': [
    'paging',
    mapStore(() => ({ keys: async () => ({ keys: [], cursor: '' }) })),
  ],
  'comparisons use a cache': [
    'a commit is immediately',
    mapStore((table) => {
      const written = new Set<string | undefined>()
      return {
        async commit(key, etag, row) {
          if (row) written.add(row.etag)
          return (row === undefined && written.has(etag)) || table.commit(key, etag, row)
        },
      }
    }),
  ],
}

t.test('a correct store passes, and its tables are closed', async (t) => {
  let open = 0
  const store = mapStore(() => {
    open++
    return { close: () => void open-- }
  })
  await Promise.all(entityStoreTests(() => store).map(({ name, run }) => t.resolves(run(), name)))
  t.equal(open, 0)
})

t.test('each planted bug is detected, and each test detects a bug', async (t) => {
  const unused = new Set(entityStoreTests(mapStore).map(({ name }) => name))
  const checks = Object.entries(BUGS).map(([bug, [beginning, store]]) => {
    const test = entityStoreTests(() => store).find(({ name }) => name.startsWith(beginning))!
    unused.delete(test.name)
    return t.rejects(test.run(), { code: 'ERR_ASSERTION' }, bug)
  })
  await Promise.all(checks)
  t.same([...unused], [])
})

t.test('a store that hangs fails its test', async (t) => {
  const never = (): Promise<never> => new Promise(() => {})
  const store = mapStore(() => ({ load: never, close: never }))
  const [first] = entityStoreTests(() => store, { timeoutMs: 500 })
  await t.rejects(first.run(), { code: 'DEADLINE' })
})

t.test('the options of the suite are validated and applied', async (t) => {
  t.throws(() => entityStoreTests(mapStore() as never), { message: /^createStore: / })
  t.throws(() => entityStoreTests(mapStore, { share: true } as object), { message: /shared\?/ })
  const separate = entityStoreTests(mapStore, { shared: false })
  t.equal(separate.length, entityStoreTests(mapStore).length - 2)
})
