import { errorMessage } from '../../base/error.js'
import { truncate } from '../../base/truncate.js'
import type { ClusterRing } from '../../index.js'
import { limitStoreTime } from '../backups/index.js'
import type { PageStore } from '../logs/page-store.js'
import { parseRecord } from '../records/record-parser.js'
import { isReservedLog } from '../records/stored-calls.js'
import { type StoredLog, endOf } from '../records/stored-logs.js'
import type { EntityRow } from '../stores/entity-store.js'
import { withoutMark } from './entity-details.js'

const MAX_ENTRIES = 10
const MAX_ENTRY_LENGTH = 500
const BUDGET = { maxBytes: 65_536, isBackwards: true }
/** An operator must be able to inspect an entity whose pages do not load. */
const TIMEOUT_MS = 2_000

/** The newest entries of a log as shortened text, oldest first. */
interface LogEnd {
  readonly entries: readonly string[]
  /** Why the preceding entries could not be read. */
  readonly error?: string
}

/** Reads the end of each log in a readable row, by the log's name. The user's codec does not run. */
export async function readLogEnds(
  ring: ClusterRing,
  pages: PageStore,
  key: string,
  row: EntityRow,
): Promise<Record<string, LogEnd>> {
  const logs = Object.entries({ ...parseRecord(row.data).logs })
  const ends = logs
    .filter(([name]) => !isReservedLog(name))
    .map(async ([name, log]) => {
      return [name, await readEnd(ring, pages, key, log)] as const
    })
  return Object.fromEntries(await Promise.all(ends))
}

async function readEnd(
  ring: ClusterRing,
  pages: PageStore,
  key: string,
  log: StoredLog,
): Promise<LogEnd> {
  const start = Math.max(log.start, endOf(log) - MAX_ENTRIES)
  const entries = log.tail.slice(Math.max(0, start - log.tailStart)).map(shortenEntry)
  if (start >= log.tailStart) return { entries }
  try {
    const older = await limitStoreTime(
      ring,
      pages.read(key, log, start, log.tailStart, BUDGET),
      TIMEOUT_MS,
    )
    return { entries: [...older.map(shortenEntry), ...entries] }
  } catch (error) {
    return { entries, error: errorMessage(error) }
  }
}

export function shortenEntry(entry: string): string {
  const text = withoutMark(entry)
  return text.length > MAX_ENTRY_LENGTH
    ? `${truncate(text, MAX_ENTRY_LENGTH).toWellFormed()}…`
    : text
}
