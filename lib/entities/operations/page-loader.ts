import type { EntityRow, EntityTable, KeyPage } from '../stores/entity-store.js'

/** The most keys that an owner requests from its store at a time. */
const MAX_SCANNED_KEYS = 512
const CONCURRENT_LOADS = 64
/** The total length of the records that a page should load. */
const TARGET_LENGTH = 32 * 2 ** 20

/** Where a listing of keys or tasks continues. */
export interface Position {
  /** The cursor of the store. */
  readonly after?: string
}

interface LoadedPage<Item> {
  readonly items: Item[]
  readonly cursor: string | undefined
}

/**
 * Loads the rows for the pages of a listing. A page has a time limit, so the number of its keys follows
 * the size of the latest records.
 */
export class PageLoader {
  private readonly table: Pick<EntityTable, 'load'>
  /** The number of keys that the next page requests. */
  private limit = MAX_SCANNED_KEYS

  constructor(table: Pick<EntityTable, 'load'>) {
    this.table = table
  }

  /**
   * `list` returns the keys to load, among the store's next `limit` keys. A store's cursor cannot point
   * into a page, so `list` is called again with a lower limit if the records prove too large.
   */
  async load<Item>(
    list: (limit: number) => Promise<KeyPage>,
    itemsOf: (key: string, row: EntityRow) => readonly Item[],
  ): Promise<LoadedPage<Item>> {
    const { limit } = this
    const { keys, cursor } = await list(limit)
    const found: (readonly Item[])[] = []
    let length = 0
    const read = async (key: string): Promise<readonly Item[]> => {
      const row = await this.table.load(key)
      length += row?.data.length ?? 0
      return row ? itemsOf(key, row) : []
    }
    while (found.length < keys.length) {
      const group = keys.slice(found.length, found.length + CONCURRENT_LOADS)
      found.push(...(await Promise.all(group.map(read))))
      const fitting = Math.ceil((found.length * TARGET_LENGTH) / length)
      // A store may ignore the limit, so the page starts again only if the limit shrinks.
      if (2 * fitting < Math.min(limit, keys.length - found.length)) {
        this.limit = fitting
        return this.load(list, itemsOf)
      }
    }
    this.limit = Math.min(MAX_SCANNED_KEYS, Math.ceil((limit * TARGET_LENGTH) / length))
    return { items: found.flat(), cursor }
  }
}
