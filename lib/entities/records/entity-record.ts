import { type Failure, isCount, isKey, isString, isStrings } from '../calls/call.js'
import type { EntityRow } from '../stores/entity-store.js'
import { CODEC_MARK } from './value-codec.js'

// docs/reference/entity-records.md specifies the format that this file reads and writes.

const FORMAT = 1
const STATE_MEMBER = ',"state":'

/** The outcome of one call. A null outcome was discarded because the receipts were too large. */
export type Receipt = [seq: number, step: string, outcome: string | Failure | null]

/** The receipts of one caller. */
export interface CallerReceipts {
  readonly caller: string
  floor: number
  expiresAt: number
  readonly list: Receipt[]
  /** Caches the stored form. Whoever changes another field must reset it to undefined. */
  json: string | undefined
}

type StoredReceipts = [caller: string, floor: number, expiresAt: number, list: Receipt[]]

/** A one-way call that is waiting in an outbox. */
export interface OutboxMessage {
  readonly type: string
  readonly key: string
  readonly method: string
  readonly args: readonly string[]
  readonly caller: string
  readonly seq: number
}

export interface Alarm {
  /** When the alarm is due, in milliseconds since the Unix epoch. */
  readonly at: number
  /** The number of consecutive attempts that have failed. */
  readonly failures?: number
  /** The identity from which the nested calls of the current attempt derive their identities. */
  readonly caller?: string
  readonly seq?: number
}

/** Everything that is stored for one entity. */
export interface EntityRecord {
  /** The encoded state, which is empty if the entity has no stored state. */
  state: string
  /** The `version` option of the member that wrote the state. */
  version: number
  alarm: Alarm | undefined
  receipts: CallerReceipts[]
  /** The highest `expiresAt` of the receipts that have been removed, or 0. */
  expiredUpTo: number
  /** The array is replaced instead of modified, so that a commit can remember its contents. */
  outbox: readonly OutboxMessage[]
}

export function emptyRecord(): EntityRecord {
  return { state: '', version: 1, alarm: undefined, receipts: [], expiredUpTo: 0, outbox: [] }
}

/** Converts a record to a row, or to null if there is nothing to store. */
export function rowOf(record: EntityRecord, etag: string): EntityRow | null {
  const { state, version, alarm, receipts, expiredUpTo, outbox } = record
  const wakeAt = wakeTimeOf(record)
  if (state === '' && wakeAt === undefined) return null
  const parts = [`{"format":${FORMAT},"version":${version},"receipts":[`]
  for (const entry of receipts) {
    if (parts.length > 1) parts.push(',')
    parts.push((entry.json ??= encodeReceipts(entry)))
  }
  parts.push(']')
  if (expiredUpTo > 0) parts.push(`,"expiredUpTo":${expiredUpTo}`)
  if (alarm !== undefined) parts.push(',"alarm":', JSON.stringify(alarm))
  if (outbox.length > 0) parts.push(',"outbox":', JSON.stringify(outbox))
  if (state.startsWith(CODEC_MARK)) parts.push(',"encoded":', JSON.stringify(state.slice(1)))
  else if (state !== '') parts.push(STATE_MEMBER, state)
  parts.push('}')
  // Unlike concatenation, `join` creates one flat string, which takes the least memory.
  const data = parts.join('')
  return wakeAt === undefined ? { etag, data } : { etag, data, wakeAt }
}

function encodeReceipts({ caller, floor, expiresAt, list }: CallerReceipts): string {
  return JSON.stringify([caller, floor, expiresAt, list] satisfies StoredReceipts)
}

function decodeReceipts([caller, floor, expiresAt, list]: StoredReceipts): CallerReceipts {
  return { caller, floor, expiresAt, list, json: undefined }
}

/** Returns when the entity must deliver messages, run its alarm or delete its record. */
function wakeTimeOf({ state, alarm, receipts, outbox }: EntityRecord): number | undefined {
  if (outbox.length > 0) return 0
  if (alarm !== undefined) return alarm.at
  if (state !== '' || receipts.length === 0) return undefined
  return receipts.reduce((latest, { expiresAt }) => Math.max(latest, expiresAt), 0)
}

/**
 * Reads the data of a row. The state stays encoded.
 * @throws Error if the record is damaged or has a newer format
 */
export function parseRecord(data: string): EntityRecord {
  // The other members contain users' text only inside strings, where quotes are escaped.
  const stateAt = data.indexOf(STATE_MEMBER)
  const header = JSON.parse(stateAt < 0 ? data : `${data.slice(0, stateAt)}}`)
  const { format, version, alarm, receipts, expiredUpTo = 0, outbox = [], encoded } = header
  if (format !== FORMAT) {
    throw new Error(`the record has format ${format}, but this release of gyre reads ${FORMAT}`)
  }
  const isValid =
    isCount(version) &&
    isCount(expiredUpTo) &&
    (alarm === undefined || isCount(alarm.at)) &&
    receipts.every(isStoredReceipts) &&
    outbox.every(isMessage)
  if (!isValid)
    throw new Error('the record is damaged, because one of its fields is missing or invalid')
  const json = stateAt < 0 ? '' : data.slice(stateAt + STATE_MEMBER.length, -1)
  const state = encoded === undefined ? json : `${CODEC_MARK}${encoded}`
  return { state, version, alarm, receipts: receipts.map(decodeReceipts), expiredUpTo, outbox }
}

function isStoredReceipts([caller, floor, expiresAt, receipts]: StoredReceipts): boolean {
  return isString(caller) && isCount(floor) && isCount(expiresAt) && receipts.every(Array.isArray)
}

function isMessage({ type, key, method, args, caller, seq }: OutboxMessage): boolean {
  return [type, method, caller].every(isString) && isKey(key) && isStrings(args) && isCount(seq)
}
