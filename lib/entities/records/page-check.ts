import type { PageCheck } from '../backups/index.js'
import { type StoredLog, type StoredLogs, isPage } from './stored-logs.js'

/** Verifies that the pages in a backup contain every entry between a log's start and its tail. */
export class PageSequence implements PageCheck {
  /** The logs that lack pages, with the number and the first position of the next page. */
  private readonly pending = new Map<unknown, { log: StoredLog; number: number; first: number }>()
  private readonly checkEntries: (entries: readonly string[], name: string) => void

  constructor(logs: StoredLogs, checkEntries: PageSequence['checkEntries']) {
    this.checkEntries = checkEntries
    for (const [name, log] of Object.entries(logs)) {
      checkEntries(log.tail, name)
      if (log.from < log.to) this.pending.set(name, { log, number: log.from, first: 0 })
    }
  }

  get incompleteLog(): string | undefined {
    return this.pending.keys().next().value as string | undefined
  }

  next(page: Readonly<Record<string, unknown>>): void {
    const name = page.log
    const expected = this.pending.get(name)
    if (expected === undefined)
      throw new Error('the preceding record names no further page of this log')
    if (!isPage(page))
      throw new Error('"first" must be a position, and "entries" a list of strings')
    const { log, number } = expected
    const end = page.first + page.entries.length
    const isLast = number === log.to - 1
    const fitsBefore =
      number === log.from
        ? page.first <= log.start && end === log.firstPageEnd
        : page.first === expected.first
    if (!fitsBefore || (isLast && end !== log.tailStart)) {
      throw new Error('its positions do not fit the log, so entries are missing or out of order')
    }
    this.checkEntries(page.entries, name as string)
    if (isLast) this.pending.delete(name)
    else this.pending.set(name, { log, number: number + 1, first: end })
  }
}
