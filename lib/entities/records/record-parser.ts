import { isCount, isKey, isString, isStrings } from '../calls/call.js'
import {
  type CallerReceipts,
  type EntityRecord,
  FORMAT,
  type OutboxMessage,
  STATE_MEMBER,
  type StoredReceipts,
} from './entity-record.js'
import { CODEC_MARK } from './value-codec.js'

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
  if (!isValid) throw new Error('the record is damaged')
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

function decodeReceipts([
  caller,
  floor,
  expiresAt,
  list,
  finished,
]: StoredReceipts): CallerReceipts {
  return { caller, floor, expiresAt, list, finished, json: undefined }
}
