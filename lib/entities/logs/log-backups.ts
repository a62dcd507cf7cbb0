import { GyreError, badOption } from '../../base/error.js'
import {
  type BackedUpLogs,
  MAX_BATCH_LENGTH,
  type NamedPages,
  type SavedPage,
} from '../backups/index.js'
import type { EntityRecord } from '../records/entity-record.js'
import { type StoredLog, type StoredLogs, isPage, isPageRange } from '../records/stored-logs.js'
import type { Shortage } from '../stores/row-access.js'
import { dropped, emptyLog, logNamed, mapLogs, withDeletion } from './log-changes.js'
import { CONCURRENT_PAGES, type PageStore, forEachPage } from './page-store.js'

/** How long the pages of an import that has not finished are retained. */
const RESERVATION_MS = 86_400_000

/** Reads and writes the pages of a backup on the owner of their entity. */
export class LogBackups implements BackedUpLogs {
  private readonly pages: PageStore
  private readonly shortageOf: (key: string) => Shortage | undefined

  constructor(pages: PageStore, shortageOf: (key: string) => Shortage | undefined) {
    this.pages = pages
    this.shortageOf = shortageOf
  }

  async readPages(key: string, range: NamedPages): Promise<SavedPage[]> {
    if (!isPageRange(range)) throw badOption('expected the id of a log and a range of its pages')
    const { log, id, from, to } = range
    const saved: SavedPage[] = []
    let length = 0
    while (from + saved.length < to) {
      const group = { length: Math.min(CONCURRENT_PAGES, to - from - saved.length) }
      const loads = Array.from(group, (_, at) => this.pages.load(key, id, from + saved.length + at))
      for (const page of await Promise.all(loads)) {
        if (page === undefined) return saved
        saved.push({ key, log, first: page.first, entries: page.entries })
        length += JSON.stringify(page).length
        if (length > MAX_BATCH_LENGTH) return saved
      }
    }
    return saved
  }

  async writePages(key: string, range: NamedPages, pages: readonly SavedPage[]): Promise<void> {
    if (!isPageRange(range) || !Array.isArray(pages) || !pages.every(isPage)) {
      throw badOption('expected the id of a log, a range of its pages, and their entries')
    }
    const shortage = this.shortageOf(key)
    if (shortage?.isFull)
      throw new GyreError('BUSY', `the pages were not stored, because ${shortage.reason}`)
    const { id, from } = range
    await forEachPage(from, from + pages.length, async (number) => {
      await this.pages.write(key, id, number, pages[number - from], async () => false)
    })
  }
}

/**
 * Gives the imported logs new ids, because the store may hold other pages under the ids in the file. The
 * stored record reserves each id as a delayed deletion, so an import that fails leaves no pages behind.
 */
export function reserveLogs(stored: EntityRecord, imported: EntityRecord, wallMs: number): void {
  imported.logs = mapLogs(imported.logs, (log, name) => {
    const { id } = emptyLog()
    const reservation = { id, from: log.from, to: log.to, at: wallMs + RESERVATION_MS }
    const holder = withDeletion(logNamed(stored.logs, name) ?? emptyLog(), reservation)
    stored.logs = mapLogs({ ...stored.logs, [name]: holder }, (one) => one)
    return { ...log, id }
  })
}

/** Returns the imported logs, with pending deletions for the pages of the stored logs. */
export function mergeLogs(
  stored: StoredLogs | undefined,
  imported: StoredLogs | undefined,
  wallMs: number,
): StoredLogs | undefined {
  return mapLogs({ ...stored, ...imported }, (_, name) => {
    const rest = dropped(logNamed(stored, name) ?? emptyLog())
    const log = logNamed(imported, name)
    if (log === undefined) return rest
    if (!hasPages(log)) return { ...log, id: rest.id, deletions: rest.deletions }
    const reservation = rest.deletions.find(({ id, at = 0 }) => id === log.id && at > wallMs)
    if (reservation === undefined)
      throw new Error(`the pages of the log "${name}" were not imported`)
    return { ...log, deletions: rest.deletions.filter((one) => one !== reservation) }
  })
}

/** Omits what an import changes: the order of the logs, their pending deletions, and optionally their ids. */
export function comparableLogs(logs: StoredLogs | undefined, comparesPages: boolean): string[] {
  const bare = mapLogs(logs, (log) => {
    return { ...log, id: comparesPages && hasPages(log) ? log.id : '', deletions: [] }
  })
  return Object.entries(bare ?? {})
    .map((entry) => JSON.stringify(entry))
    .toSorted()
}

function hasPages({ from, to }: StoredLog): boolean {
  return from < to
}
