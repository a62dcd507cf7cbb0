import { badOption } from '../../base/error.js'
import {
  type BackedUpLogs,
  MAX_BATCH_LENGTH,
  type NamedPages,
  type SavedPage,
  isExtendedRecord,
} from '../backups/index.js'
import { type EntityRecord, emptyRecord, rowOf } from '../records/entity-record.js'
import { parseRecord, salvageLogs } from '../records/record-parser.js'
import { type StoredLog, isPage, isPageRange, wakeTimeOfLogs } from '../records/stored-logs.js'
import { dropped, emptyLog, logNamed, mapLogs, withDeletion, withRechecks } from './log-changes.js'
import { CONCURRENT_PAGES, type PageStore, forEachPage } from './page-store.js'

/** How long the pages of an import that has not finished are retained. */
const RESERVATION_MS = 86_400_000

/**
 * Exports and imports logs on the owner of their entity. An imported log gets a new id, because the
 * store may hold other pages under the id in the file. The entity's record first reserves that id as a
 * delayed deletion, so an import that fails halfway leaves no pages behind.
 */
export class LogBackups implements BackedUpLogs {
  private readonly pages: PageStore
  private readonly wallMs: () => number

  constructor(pages: PageStore, wallMs: () => number) {
    this.pages = pages
    this.wallMs = wallMs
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
    const { id, from } = range
    await forEachPage(from, from + pages.length, (number) => {
      return this.pages.write(key, id, number, pages[number - from], async () => false)
    })
  }

  reserve(stored: string | undefined, data: string): { stored: string; data: string } {
    const [current, imported] = [readable(stored), parseRecord(data)]
    imported.logs = mapLogs(imported.logs, (log, name) => {
      const { id } = emptyLog()
      const reservation = { id, from: log.from, to: log.to, at: this.wallMs() + RESERVATION_MS }
      const holder = withDeletion(logNamed(current.logs, name) ?? emptyLog(), reservation)
      current.logs = mapLogs({ ...current.logs, [name]: holder }, (one) => one)
      return { ...log, id }
    })
    return { stored: dataOf(current), data: dataOf(imported) }
  }

  merge(stored: string | undefined, data: string): string {
    const old = stored !== undefined && isExtendedRecord(stored) ? readable(stored).logs : undefined
    if (old === undefined && !isExtendedRecord(data)) return data
    const record = parseRecord(data)
    const now = this.wallMs()
    record.logs = mapLogs({ ...old, ...record.logs }, (_, name) => {
      const rest = dropped(withRechecks(logNamed(old, name) ?? emptyLog(), now))
      const log = logNamed(record.logs, name)
      if (log === undefined) return rest
      if (!hasPages(log)) return { ...log, id: rest.id, deletions: rest.deletions }
      const reservation = rest.deletions.find(({ id, at = 0 }) => id === log.id && at > now)
      if (reservation === undefined)
        throw new Error(`the pages of the log "${name}" were not imported`)
      return { ...log, deletions: rest.deletions.filter((one) => one !== reservation) }
    })
    return dataOf(record)
  }

  isSame(stored: string, data: string, comparesPages: boolean): boolean {
    if (stored === data || !isExtendedRecord(stored)) return stored === data
    const comparable = (record: EntityRecord): string => {
      const logs = mapLogs(record.logs, (log) => {
        return { ...log, id: comparesPages && hasPages(log) ? log.id : '', deletions: [] }
      })
      return dataOf({ ...record, logs })
    }
    return comparable(readable(stored)) === comparable(parseRecord(data))
  }

  wakeTimeOf(data: string): number {
    return isExtendedRecord(data) ? wakeTimeOfLogs(parseRecord(data).logs) : Infinity
  }
}

function hasPages({ from, to }: StoredLog): boolean {
  return from < to
}

/** An import may overwrite a damaged record, but must still delete the pages that the record names. */
function readable(data: string | undefined): EntityRecord {
  if (data === undefined) return emptyRecord()
  try {
    return parseRecord(data)
  } catch {
    return { ...emptyRecord(), logs: mapLogs(salvageLogs(data), dropped) }
  }
}

function dataOf(record: EntityRecord): string {
  const { version, receipts } = record
  return rowOf(record, '')?.data ?? JSON.stringify({ format: 1, version, receipts })
}
