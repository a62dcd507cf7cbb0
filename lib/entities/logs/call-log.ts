import { hash32String } from '../../base/hash.js'
import { CALL_ID_LENGTH } from '../calls/call-id.js'
import { type Call, entityName } from '../calls/call.js'
import { type Failure, withoutStacks } from '../calls/failure.js'
import { OTHER_ARGUMENTS } from '../records/receipts.js'
import {
  CALLS,
  CALL_PAGES_PER_ROUND,
  CALL_PAGE_LENGTH,
  type CallLog,
  callLogOf,
  isReservedLog,
} from '../records/stored-calls.js'
import { ENTRY_OVERHEAD, type StoredLogs } from '../records/stored-logs.js'
import { CODEC_MARK } from '../records/value-codec.js'
import {
  type LogsChange,
  dropped,
  edited,
  emptyLog,
  endOfPage,
  mapLogs,
  withoutPagesBefore,
} from './log-changes.js'
import { CONCURRENT_PAGES, type PageStore } from './page-store.js'

// An entry consists of `CODEC_MARK`, which makes it opaque to an import, the digest of the call's id, a
// hash of its method and arguments, its expiry time in base 36, its kind, and its outcome.

const ID_AT = CODEC_MARK.length
const REQUEST_AT = ID_AT + CALL_ID_LENGTH
const EXPIRY_AT = REQUEST_AT + 7
const KIND_AT = EXPIRY_AT + 9
const OUTCOME_AT = KIND_AT + 1
/** A `read` is a nested call that has inherited its id and changed no entity. It may run again with other arguments. */
const KIND = { call: ':', read: '?' } as const
/** Precedes an error. No encoded value starts with this character. */
const FAILURE_MARK = '!'
/** Expired entries stay for this share of their lifetime, so that one write removes many of them. */
const TRIM_DELAY_SHARE = 1 / 24
const MAX_REMOVED_PAGES = 2 * CALL_PAGES_PER_ROUND

/** What an entity remembers about a call that has an id. */
interface FinishedCall {
  readonly call: Call
  readonly outcome: string | Failure
  readonly hasChanged: boolean
}

/** Returns the logs with the outcome of a call that has an id. */
export function withCall(
  logs: StoredLogs | undefined,
  { call, outcome, hasChanged }: FinishedCall,
  wallMs: number,
  ttlMs: number,
): StoredLogs {
  const expiresAt = Math.ceil(wallMs) + ttlMs
  const expiry = inBase36(expiresAt, KIND_AT - EXPIRY_AT)
  const kind = call.inheritedTtlMs === undefined || hasChanged ? KIND.call : KIND.read
  const entry = [CODEC_MARK, call.callId, requestOf(call), expiry, kind, textOf(outcome)].join('')
  const log = callLogOf(logs) ?? {
    ...(logs?.[CALLS] ?? emptyLog()),
    expiresAt,
    trimAt: trimTimeOf(expiresAt, ttlMs),
    indexedTo: 0,
    pageLength: CALL_PAGE_LENGTH,
  }
  const tail = log.tail.slice()
  tail.push(entry)
  const next: CallLog = { ...log, tail, expiresAt: Math.max(expiresAt, log.expiresAt) }
  return { ...logs, [CALLS]: next }
}

/** Returns how much `withCall` adds to a log. */
export function lengthOfCall(outcome: string | Failure): number {
  return ENTRY_OVERHEAD + OUTCOME_AT + textOf(outcome).length
}

export function idOf(entry: string): string {
  return entry.slice(ID_AT, REQUEST_AT)
}

/** An id that has expired can be used again, so a log can contain an id several times. */
export function findEntry(
  entries: readonly string[],
  call: Call,
  wallMs: number,
): string | undefined {
  const callId = call.callId as string
  const first = callId.charCodeAt(0)
  for (let at = 0; at < entries.length; at++) {
    const entry = entries[at]
    if (entry.charCodeAt(ID_AT) !== first || !entry.startsWith(callId, ID_AT)) continue
    if (expiryOf(entry) > wallMs && (!isRead(entry) || hasRequest(entry, call))) return entry
  }
  return undefined
}

export function isRead(entry: string): boolean {
  return entry[KIND_AT] === KIND.read
}

/** Returns the response to a call whose id has this entry. */
export function repeatedOutcome(entry: string, type: string, call: Call): string | Failure {
  if (hasRequest(entry, call)) {
    const text = entry.slice(OUTCOME_AT)
    return text[0] === FAILURE_MARK ? JSON.parse(text.slice(1)) : text
  }
  if (call.inheritedTtlMs !== undefined) return OTHER_ARGUMENTS
  const problem = `${entityName(type, call.key)}.${call.method}() was not run, because its callId has been used with another method or other arguments`
  const message = `${problem}; give each request its own id, and repeat a request unchanged`
  return { name: 'GyreError', code: 'CALL_ID_REUSED', message }
}

/** Returns the change that removes the oldest entries if they have expired, and schedules the next one. */
export async function removeExpiredCalls(
  pages: PageStore,
  key: string,
  log: CallLog,
  wallMs: number,
  ttlMs: number,
): Promise<LogsChange> {
  const changing = (change: (current: CallLog) => CallLog): LogsChange => {
    return (logs) => {
      const current = callLogOf(logs)
      if (current?.id !== log.id) return logs
      if (current.expiresAt > wallMs) return { ...logs, [CALLS]: change(current) }
      return mapLogs(logs, (one, name) => (isReservedLog(name) ? dropped(one) : one))
    }
  }
  // If all entries have expired, the logs are dropped without reading their pages.
  const end = log.expiresAt > wallMs ? log.to : log.from
  for (let first = log.from; first < end; first += CONCURRENT_PAGES) {
    const length = Math.min(CONCURRENT_PAGES, end - first)
    const loads = Array.from({ length }, (_, at) => pages.load(key, log.id, first + at))
    for (const [at, page] of (await Promise.all(loads)).entries()) {
      if (page === undefined) continue
      const number = first + at
      const expiresAt = Math.max(...page.entries.map(expiryOf))
      if (expiresAt <= wallMs && number < log.from + MAX_REMOVED_PAGES) continue
      return changing((current) => ({
        ...(withoutPagesBefore(current, number, endOfPage(page)) as CallLog),
        start: Math.max(current.start, page.first),
        trimAt: trimTimeOf(expiresAt, ttlMs),
      }))
    }
  }
  const live = log.tail.findIndex((entry) => expiryOf(entry) > wallMs)
  const start = log.tailStart + (live < 0 ? log.tail.length : live)
  return changing((current) => ({
    ...(edited(current, [], Math.max(current.start, start)) as CallLog),
    trimAt: trimTimeOf(live < 0 ? current.expiresAt : expiryOf(log.tail[live]), ttlMs),
  }))
}

function trimTimeOf(expiresAt: number, ttlMs: number): number {
  return expiresAt + Math.ceil(TRIM_DELAY_SHARE * ttlMs)
}

/** An entry that an edit has damaged is treated as expired. */
function expiryOf(entry: string): number {
  return Number.parseInt(entry.slice(EXPIRY_AT, KIND_AT), 36) || 0
}

function hasRequest(entry: string, call: Call): boolean {
  return entry.startsWith(requestOf(call), REQUEST_AT)
}

function requestOf({ method, args }: Call): string {
  let hash = hash32String(method, 0)
  for (const text of args) hash = hash32String(text, hash + 1)
  return inBase36(hash >>> 0, EXPIRY_AT - REQUEST_AT)
}

/** `toString` is much faster for small integers, so the last five digits are converted separately. */
function inBase36(value: number, length: number): string {
  const [high, low] = [Math.floor(value / 36 ** 5) | 0, (value % 36 ** 5) | 0]
  return high.toString(36).padStart(length - 5, '0') + low.toString(36).padStart(5, '0')
}

function textOf(outcome: string | Failure): string {
  if (typeof outcome === 'string') return outcome
  return FAILURE_MARK + JSON.stringify(withoutStacks(outcome))
}
