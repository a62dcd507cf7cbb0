import { parseJson } from '../../base/attempt.js'
import { GyreError } from '../../base/error.js'
import { parseRecord } from '../records/record-parser.js'
import { type Page, type StoredLog, isPage } from '../records/stored-logs.js'
import type { EntityRow, EntityTable } from '../stores/entity-store.js'
import { pageKey } from '../stores/page-rows.js'
import { endOfPage, logNamed } from './log-changes.js'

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
  /** The table of the entities whose records name the pages. */
  readonly records: Pick<EntityTable, 'load'>
  /** Runs an operation of the store with a time limit. */
  readonly run: <T>(operation: () => Promise<T>) => Promise<T>
  readonly newEtag: () => string
  /** Called after the store has confirmed the write of a page. */
  readonly written: () => void
}

/** The positions from `start` to `end - 1`, which are in the page `number` or in a gap that starts there. */
interface Location {
  readonly number: number
  readonly start: number
  readonly end: number
  /** Undefined for a gap, which is a run of pages that are missing or damaged. */
  readonly page?: Page
}

/** Reports pages that the store lacks. Unlike a failure of the store, this condition will not pass. */
export class MissingPageError extends GyreError {
  constructor({ start, end }: Pick<Location, 'start' | 'end'>) {
    const problem = `the part from position ${start} to position ${end - 1} is missing or damaged`
    const advice = `read the other positions, trim the log with { before: ${end} }, or restore the entity from a backup`
    super('BAD_STORE', `${problem}; ${advice}`)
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
    const page = parseJson(row?.data ?? 'null')
    return isPage(page) ? page : undefined
  }

  /**
   * Finds the page or the gap that contains a position. The first and the last page take one load. Missing
   * pages are skipped, because trimmed pages can be deleted during the search.
   */
  async locate(key: string, log: StoredLog, position: number): Promise<Location> {
    const isInFirst = position < log.firstPageEnd
    let [low, start] = isInFirst ? [log.from, position] : [log.from + 1, log.firstPageEnd]
    let [high, end] = [log.to, log.tailStart]
    for (let guesses = 0; low < high; guesses++) {
      const share = (position - start) / (end - start)
      const guess = low + Math.floor((high - low) * (guesses < MAX_INTERPOLATIONS ? share : 0.5))
      let number = guess - 1
      let page: Page | undefined
      while (page === undefined && ++number < high) page = await this.load(key, log.id, number)
      if (page === undefined || page.first > position) [high, end] = [guess, page?.first ?? end]
      else if (endOfPage(page) <= position) [low, start] = [number + 1, endOfPage(page)]
      else return { number, start: page.first, end: endOfPage(page), page }
    }
    const includesFirst =
      low === log.from || (low === log.from + 1 && !(await this.load(key, log.id, log.from)))
    return { number: low, start: includesFirst ? log.start : start, end }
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
    const location = await this.locate(key, log, isBackwards ? end - 1 : start)
    const { number: found, page: anchor } = location
    if (anchor === undefined) throw new MissingPageError(location)
    const pages = [anchor]
    let bytes = 0
    for (let last = anchor; isBackwards ? last.first > start : endOfPage(last) < end;) {
      if (budget && (bytes += bytesOf(wanted(last))) > maxBytes) break
      const page = await this.load(key, log.id, found + (isBackwards ? -1 : 1) * pages.length)
      const position = isBackwards ? last.first - 1 : endOfPage(last)
      if (page === undefined || (isBackwards ? endOfPage(page) - 1 : page.first) !== position) {
        throw new MissingPageError(await this.locate(key, log, position))
      }
      pages.push((last = page))
    }
    if (isBackwards) pages.reverse()
    return pages.flatMap(wanted)
  }

  /**
   * Returns the oldest entry of a log, which may also be in its tail.
   * @throws MissingPageError
   */
  async readFirst(key: string, log: StoredLog): Promise<string> {
    const { start, tail, tailStart } = log
    if (start >= tailStart) return tail[start - tailStart]
    return (await this.read(key, log, start, start + 1))[0]
  }

  /**
   * Stores a page, unless an earlier attempt has stored it. A row with other content stems from commits
   * that the store has lost, for example in a failover. It is replaced if `isCurrent` then confirms the
   * record from which this page was derived. Resolves with the etag of the page's row.
   */
  async write(
    key: string,
    id: string,
    number: number,
    { first, entries }: Page,
    isCurrent: () => Promise<boolean>,
  ): Promise<string> {
    const rowKey = pageKey(key, id, number)
    const row = { etag: this.deps.newEtag(), data: JSON.stringify({ first, entries }) }
    if (await this.commit(rowKey, undefined, row)) return row.etag
    const found = await this.loadRow(rowKey)
    if (found?.data === row.data) {
      if (await this.commit(rowKey, found.etag)) return found.etag
    } else if ((await isCurrent()) && (await this.commit(rowKey, found?.etag, row))) return row.etag
    throw new Error('another member has changed the page')
  }

  /** Returns whether the store still holds the row that `write` has stored. */
  holds(key: string, id: string, number: number, etag: string): Promise<boolean> {
    return this.commit(pageKey(key, id, number), etag)
  }

  /** Returns whether the stored record has trimmed a page or dropped its log, whichever member has written it. */
  async isReleased(key: string, name: string, id: string, number: number): Promise<boolean> {
    const row = await this.deps.run(() => this.deps.records.load(key))
    const log = logNamed(row && parseRecord(row.data).logs, name)
    return log?.id !== id || number < log.from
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

  private async commit(rowKey: string, etag?: string, row?: EntityRow | null): Promise<boolean> {
    const isCommitted = await this.deps.run(() => this.deps.table().commit(rowKey, etag, row))
    if (isCommitted && row) this.deps.written()
    return isCommitted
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
