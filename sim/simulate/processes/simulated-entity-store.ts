import type {
  EntityRow,
  EntityStore,
  KeyPage,
  KeyPageRequest,
} from '../../../lib/entities/index.js'

/** The rows of the simulated database, by entity type and key. */
export type EntityRows = Map<string, Map<string, EntityRow>>

/** Returns an entity store that runs each operation on `tables` through `call`. */
export function simulatedEntityStore(
  tables: EntityRows,
  call: <T>(operation: () => T) => Promise<T>,
): EntityStore {
  const store: EntityStore = {
    isKnownToBeShared: true,
    open({ type }) {
      const rows = tables.getOrInsertComputed(type, () => new Map())
      const list = (page: KeyPageRequest, matches: (row: EntityRow) => boolean): KeyPage => {
        const { cursor = '', limit, prefix = '' } = page
        const later: string[] = []
        for (const [key, row] of rows) {
          if (key > cursor && key.startsWith(prefix) && matches(row)) later.push(key)
        }
        const keys = later.sort().slice(0, limit)
        return later.length > limit ? { keys, cursor: keys.at(-1) } : { keys }
      }
      return {
        load: (key) => call(() => rows.get(key)),
        commit: (key, etag, row) => {
          return call(() => {
            if (rows.get(key)?.etag !== etag) return false
            if (row === null) rows.delete(key)
            else if (row !== undefined) rows.set(key, row)
            return true
          })
        },
        due: (now, page) => {
          const { from = -Infinity } = page
          return call(() => list(page, ({ wakeAt = Infinity }) => wakeAt >= from && wakeAt <= now))
        },
        keys: (page) => call(() => list(page, () => true)),
      }
    },
  }
  return { ...store, builtInOpen: store.open }
}
