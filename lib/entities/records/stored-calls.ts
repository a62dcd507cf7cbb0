import { isCount } from '../calls/call.js'
import type { StoredLog, StoredLogs } from './stored-logs.js'

// The outcomes of calls with an id are the entries of a reserved log, and further logs index its pages.
// Whatever stores, exports or deletes logs therefore handles them too, even in release 0.8.0.
// docs/reference/entity-records.md specifies the format.

/** The name of the log of calls, and the start of the names of its index. */
export const CALLS = 'gyre:calls'
/** Every call to the entity reads and writes the tail, and PostgreSQL compresses a row from 2 kB. */
export const CALL_PAGE_LENGTH = 2_048
/**
 * The most pages of calls that one round of background work writes. The rounds can index and remove
 * more than that, so neither falls behind. If calls arrive faster, they wait for the tail to shrink.
 */
export const CALL_PAGES_PER_ROUND = 32
/** How many pages form a segment of the first level of the index. */
export const PAGES_PER_BLOCK = 16
/** How many segments form a segment of the next level. */
export const FAN_OUT = 4

export interface CallLog extends StoredLog {
  /** When the last of the entries expires. */
  readonly expiresAt: number
  /** When the expired entries are next removed. */
  readonly trimAt: number
  /** The index covers the pages before this one. */
  readonly indexedTo: number
}

/** One level of the index. Each entry is a block, and consecutive blocks form a segment. */
export interface IndexLog extends StoredLog {
  /** For each complete segment, the number that follows the last page which the segment covers. */
  readonly ends?: readonly number[] | undefined
}

export function isReservedLog(name: string): boolean {
  return name.startsWith(CALLS)
}

/** Returns undefined if the entity remembers no call. A log that has been dropped has no expiry time. */
export function callLogOf(logs: StoredLogs | undefined): CallLog | undefined {
  const log = logs?.[CALLS] as CallLog | undefined
  return log?.expiresAt === undefined ? undefined : log
}

/** Each search reads these properties, and a new string would first have to be interned. */
const INDEX_NAMES: string[] = []

export function indexName(level: number): string {
  return (INDEX_NAMES[level] ??= `${CALLS}:${level}`)
}

export function indexOf(logs: StoredLogs): IndexLog[] {
  const levels: IndexLog[] = []
  for (let log; (log = logs[indexName(levels.length)]) !== undefined;) levels.push(log)
  return levels
}

export function firstUnindexedPage({ from, indexedTo }: CallLog): number {
  return Math.max(from, indexedTo)
}

/** Returns the lowest level of the index for whose next segment enough has accumulated, if there is one. */
export function levelToExtend(logs: StoredLogs): number | undefined {
  const calls = callLogOf(logs)
  if (calls === undefined || calls.to === 0) return undefined
  if (calls.to - firstUnindexedPage(calls) >= PAGES_PER_BLOCK) return 0
  const full = indexOf(logs).findIndex(({ ends = [] }) => ends.length >= FAN_OUT)
  return full < 0 ? undefined : full + 1
}

/** Returns when calls must next be indexed or removed, or Infinity. */
export function wakeTimeOfCalls(logs: StoredLogs): number {
  return levelToExtend(logs) === undefined ? (callLogOf(logs)?.trimAt ?? Infinity) : 0
}

/** Validates the members that the reserved logs have beyond those of any log. */
export function hasValidCalls(logs: StoredLogs): boolean {
  const calls = callLogOf(logs)
  if (calls === undefined) return true
  return (
    [calls.expiresAt, calls.trimAt, calls.indexedTo].every(isCount) &&
    indexOf(logs).every(({ ends = [] }) => Array.isArray(ends) && ends.every(isCount))
  )
}
