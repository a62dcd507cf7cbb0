import { sleep } from './helpers.js'

const NAMESPACE = 'staging:'
/** The slow database serves 300 writes or 1,250 reads per second. */
const SLOW_COSTS_MS = { writes: 3.3, reads: 0.8 }

/** A store that a user has written, and that implements only the required methods. */
function customStore() {
  const tables = new Map()
  function open({ type }) {
    if (!tables.has(type)) tables.set(type, new Map())
    const rows = tables.get(type)
    async function list(matches, { cursor = '', limit }) {
      const keys = [...rows.keys()].filter((key) => key > cursor && matches(rows.get(key))).sort()
      return keys.length > limit
        ? { keys: keys.slice(0, limit), cursor: keys[limit - 1] }
        : { keys }
    }
    return {
      load: async (key) => rows.get(key),
      keys: (page) => list(() => true, page),
      due: (now, page) => list(({ wakeAt = Infinity }) => wakeAt <= now, page),
      async commit(key, etag, row) {
        if (rows.get(key)?.etag !== etag) return false
        if (row === null) rows.delete(key)
        else if (row !== undefined) rows.set(key, row)
        return true
      },
    }
  }
  return { open }
}

/** Prefixes the keys of another store, and passes the requests for pages on unchanged. */
export function wrappingStore(inner) {
  const strip = ({ keys, cursor }) => ({
    keys: keys.filter((key) => key.startsWith(NAMESPACE)).map((key) => key.slice(NAMESPACE.length)),
    cursor,
  })
  function open(context) {
    const table = inner.open(context)
    return {
      load: (key) => table.load(NAMESPACE + key),
      commit: (key, ...rest) => table.commit(NAMESPACE + key, ...rest),
      due: (now, page) => table.due(now, page).then(strip),
      keys: (page) => table.keys(page).then(strip),
    }
  }
  return { open }
}

/** Returns a function that returns a node's store, which counts and delays every operation. */
export function storesOf(program, world, recorder) {
  if (['memory', 'full'].includes(program.store)) return () => undefined
  let busyUntil = 0
  function delayMsOf(kind) {
    if (program.store !== 'slow') return kind === 'writes' ? 2 : 1
    if (kind === 'listings') return 5
    busyUntil = Math.max(busyUntil, world.now) + SLOW_COSTS_MS[kind]
    return 5 + busyUntil - world.now
  }
  function meter(table, type) {
    async function serve(kind, operation) {
      recorder.charge(`store ${kind}`)
      // The steady traffic of the write marks must not hide a change to the other rows.
      if (type !== 'gyre:tokens') recorder.charge(`store ${kind} without marks`)
      await sleep(delayMsOf(kind))
      return operation()
    }
    return {
      ...table,
      load: (...args) => serve('reads', () => table.load(...args)),
      due: (...args) => serve('listings', () => table.due(...args)),
      keys: (...args) => serve('listings', () => table.keys(...args)),
      commit(key, etag, row, ...rest) {
        recorder.charge('bytes stored', row?.data.length ?? 0)
        const kind = row === undefined ? 'reads' : 'writes'
        return serve(kind, () => table.commit(key, etag, row, ...rest))
      },
    }
  }
  const custom = customStore()
  return ({ store: { entities: database } }) => {
    const own = { custom, wrapped: wrappingStore(database) }[program.store]
    // Every real database is `shared`, but the author of a custom store can omit the option.
    const shared = own === undefined || program.isShared
    const store = own ?? database
    return { ...store, shared, open: (context) => meter(store.open(context), context.type) }
  }
}
