import { GyreError } from '../../base/error.js'
import { type Page, type StoredLog, isPage } from '../records/stored-logs.js'
import type { EntityRow, EntityTable } from '../stores/entity-store.js'
import { pageKey } from '../stores/page-rows.js'
import { endOfPage } from './log-changes.js'

/** The number of pages that one entity writes, loads or deletes concurrently. */
export const CONCURRENT_PAGES = 16
/** The number of guesses after which a search stops assuming that entries have similar sizes. */
const MAX_INTERPOLATIONS = 3

export type PageTable = Pick<EntityTable, 'load' | 'commit'>

/** Limits a read to the entries at one end of its range. */
export interface ReadBudget {
  readonly maxBytes: number
  readonly isBackwards: boolean
}

interface PageStoreDeps {
  /** Returns the table of pages. It is first called when a page is needed. */
  readonly table: () => PageTable
  /** Runs an operation of the store with a time limit. */
  readonly run: <T>(operation: () => Promise<T>) => Promise<T>
  readonly newEtag: () => string
}

/** Reports a page that the store lacks. Unlike a failure of the store, it will not pass. */
export class MissingPageError extends GyreError {
  constructor(position: number) {
    const problem = `the page that contains the entry at position ${position} is missing or damaged`
    super(
      'BAD_STORE',
      `${problem}; restore the entity from a backup, or trim the log beyond that page`,
    )
  }
}

/** Reads and writes the pages of the logs of one entity type. `key` is always the entity's key. */
export class PageStore {
  private readonly deps: PageStoreDeps

  constructor(deps: PageStoreDeps) {
    this.deps = deps
  }

  /** Resolves with undefined if the page is missing or damaged. */
  async load(key: string, id: string, number: number): Promise<Page | undefined> {
    const row = await this.loadRow(pageKey(key, id, number))
    try {
      const page: unknown = JSON.parse(row?.data ?? 'null')
      return isPage(page) ? page : undefined
    } catch {
      return undefined
    }
  }

  /**
   * Finds the page that contains a position. The first and the last page take one load. Missing pages
   * are skipped, because trimmed pages can be deleted during the search.
   * @throws MissingPageError
   */
  async find(key: string, log: StoredLog, position: number): Promise<[number: number, Page]> {
    const isInFirst = position < log.firstPageEnd
    let [low, lowPosition] = isInFirst ? [log.from, position] : [log.from + 1, log.firstPageEnd]
    let [high, highPosition] = [isInFirst ? log.from + 1 : log.to, log.tailStart]
    for (let guesses = 0; low < high; guesses++) {
      const share = (position - lowPosition) / (highPosition - lowPosition)
      const guess = low + Math.floor((high - low) * (guesses < MAX_INTERPOLATIONS ? share : 0.5))
      let number = guess - 1
      let page: Page | undefined
      while (page === undefined && ++number < high) page = await this.load(key, log.id, number)
      if (page === undefined || page.first > position) {
        ;[high, highPosition] = [guess, page?.first ?? highPosition]
      } else if (endOfPage(page) <= position) [low, lowPosition] = [number + 1, endOfPage(page)]
      else return [number, page]
    }
    throw new MissingPageError(position)
  }

  /**
   * Returns the encoded entries from `start` to `end - 1`, all of which must be in pages. With a budget, no
   * further page is loaded once the entries exceed it.
   * @throws MissingPageError
   */
  async read(
    key: string,
    log: StoredLog,
    start: number,
    end: number,
    budget?: ReadBudget,
  ): Promise<string[]> {
    // The search starts at the newest page if that page is wanted, because its number is known.
    const { isBackwards = end === log.tailStart, maxBytes = Infinity } = budget ?? {}
    const wanted = ({ first, entries }: Page): string[] =>
      entries.slice(Math.max(0, start - first), end - first)
    const [found, anchor] = await this.find(key, log, isBackwards ? end - 1 : start)
    const pages = [anchor]
    let bytes = 0
    for (let last = anchor; isBackwards ? last.first > start : endOfPage(last) < end;) {
      if (budget && (bytes += bytesOf(wanted(last))) > maxBytes) break
      const page = await this.load(key, log.id, found + (isBackwards ? -1 : 1) * pages.length)
      const position = isBackwards ? last.first - 1 : endOfPage(last)
      if (page === undefined || (isBackwards ? endOfPage(page) - 1 : page.first) !== position) {
        throw new MissingPageError(position)
      }
      pages.push((last = page))
    }
    if (isBackwards) pages.reverse()
    return pages.flatMap(wanted)
  }

  /**
   * Stores a page, unless an earlier attempt has stored it. A row with other content stems from commits
   * that the store has lost, for example in a failover. It is replaced if `isCurrent` then confirms the
   * record from which this page was derived.
   */
  async write(
    key: string,
    id: string,
    number: number,
    { first, entries }: Page,
    isCurrent: () => Promise<boolean>,
  ): Promise<void> {
    const rowKey = pageKey(key, id, number)
    const row = { etag: this.deps.newEtag(), data: JSON.stringify({ first, entries }) }
    if (await this.commit(rowKey, undefined, row)) return
    const found = await this.loadRow(rowKey)
    const isStored = await (found?.data === row.data
      ? this.commit(rowKey, found.etag)
      : (await isCurrent()) && this.commit(rowKey, found?.etag, row))
    if (!isStored) throw new Error('another member has changed the page')
  }

  async delete(key: string, id: string, number: number): Promise<void> {
    const rowKey = pageKey(key, id, number)
    const row = await this.loadRow(rowKey)
    if (row === undefined || (await this.commit(rowKey, row.etag, null))) return
    throw new Error('another member has changed the page')
  }

  private loadRow(rowKey: string): Promise<EntityRow | undefined> {
    return this.deps.run(() => this.deps.table().load(rowKey))
  }

  private commit(rowKey: string, etag?: string, row?: EntityRow | null): Promise<boolean> {
    return this.deps.run(() => this.deps.table().commit(rowKey, etag, row))
  }
}

export function bytesOf(entries: readonly string[]): number {
  return entries.reduce((sum, entry) => sum + Buffer.byteLength(entry), 0)
}

/** Calls `work` for the numbers from `from` to `to - 1`. A failure leaves no call in flight. */
export async function forEachPage(
  from: number,
  to: number,
  work: (number: number) => Promise<void>,
): Promise<void> {
  for (let start = from; start < to; start += CONCURRENT_PAGES) {
    const length = Math.min(CONCURRENT_PAGES, to - start)
    await allFinished(Array.from({ length }, (_, index) => work(start + index)))
  }
}

/** Like `Promise.all`, but rejects only once all promises have settled. */
export async function allFinished(promises: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(promises)
  await Promise.all(promises)
}
