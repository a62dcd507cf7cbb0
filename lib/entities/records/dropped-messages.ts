import { createHash } from 'node:crypto'
import { truncate } from '../../base/truncate.js'
import { isCount, isString, isStrings } from '../calls/call.js'

// A message whose method has thrown stays in the record of its receiver until an operator acts. It is
// stored among the receipts, which earlier releases retain until they expire, and never deliver.

export const DROPPED_CALLER = 'dropped:'
/** Its entry has expired, so an earlier release rewrites the row, and stops polling it every second. */
export const REWRITE_CALLER = 'dropped:rewrite'
const MAX_MESSAGES = 1_000
/** It is small, because every commit of the entity rewrites the messages. */
export const MAX_BYTES: number = 256 * 1_024
const RETENTION_MS = 7 * 86_400_000
export const MAX_ERROR_LENGTH = 256
/** The size of a stored message beyond its contents. */
const OVERHEAD_BYTES = 42

interface Contents {
  readonly from?: string | undefined
  readonly method: string
  readonly args: readonly string[]
  readonly error: string
}

/** It has the form of a receipt. The outcome is empty, so that it displaces no result of a call. */
export type DroppedMessage = readonly [
  at: number,
  id: string,
  outcome: '',
  bytes: number,
  contents: Contents,
]

/** The object is replaced instead of modified, so that a commit can remember its contents. */
export interface DroppedMessages {
  /** The oldest message comes first. */
  readonly list: readonly DroppedMessage[]
  /** The number of messages that have been discarded at a limit. */
  readonly discarded: number
  /** When the latest message expires, even if it has been discarded. */
  readonly expiresAt: number
}

/** Matches the ids that `messageId` returns. */
export const MESSAGE_ID: RegExp = /^[0-9a-f]{12}$/

/** Returns an id that stays the same when the message is retried or dropped, or the entity moves. */
export function messageId(
  type: string,
  { key, caller, seq }: { readonly key: string; readonly caller: string; readonly seq: number },
): string {
  const identity = JSON.stringify([type, key, caller, seq])
  return createHash('sha256').update(identity).digest('hex').slice(0, 12)
}

/** Appends a message. The commit applies the limits. */
export function withMessage(
  dropped: DroppedMessages | undefined,
  id: string,
  { from, method, args, error }: Contents,
  wallMs: number,
): DroppedMessages {
  const { list = [], discarded = 0, expiresAt = 0 } = dropped ?? {}
  const contents = { from, method, args, error: truncate(error, MAX_ERROR_LENGTH) }
  const bytes = Buffer.byteLength(JSON.stringify(contents)) + OVERHEAD_BYTES
  return {
    list: [...list, [wallMs, id, '', bytes, contents]],
    discarded,
    expiresAt: Math.max(expiresAt, wallMs + RETENTION_MS),
  }
}

/** Removes a message that has been dealt with. Returns the same object if there is no such message. */
export function withoutMessage(dropped: DroppedMessages, id: string): DroppedMessages | undefined {
  if (!dropped.list.some((one) => one[1] === id)) return dropped
  const list = dropped.list.filter((one) => one[1] !== id)
  return list.length > 0 ? { ...dropped, list } : undefined
}

/** Discards and counts messages. Returns the same object if there are none. */
export function discarding(
  dropped: DroppedMessages,
  messages: readonly DroppedMessage[],
): DroppedMessages {
  if (messages.length === 0) return dropped
  const ids = new Set(messages.map(([, id]) => id))
  const list = dropped.list.filter(([, id]) => !ids.has(id))
  return { ...dropped, list, discarded: dropped.discarded + messages.length }
}

/** Returns the messages that exceed a limit. A message that could never fit displaces no other. */
export function excessOf({ list, expiresAt }: DroppedMessages, wallMs: number): DroppedMessage[] {
  let [count, total] = [0, 0]
  return list.toReversed().filter(({ 0: at, 3: bytes }) => {
    if (Math.min(at + RETENTION_MS, expiresAt) <= wallMs || bytes > MAX_BYTES) return true
    return ++count > MAX_MESSAGES || (total += bytes) > MAX_BYTES
  })
}

/** Returns when the first and the latest message were dropped, and when the next message expires. */
export function timesOf({
  list,
  expiresAt,
}: DroppedMessages): Record<'since' | 'at' | 'nextExpiry', number> {
  const at = expiresAt - RETENTION_MS
  const since = list.reduce((earliest, one) => Math.min(earliest, one[0]), at)
  return { since, at, nextExpiry: since + RETENTION_MS }
}

/** Returns the entries that a record adds to its `receipts`. */
export function encodeDropped({ list, discarded, expiresAt }: DroppedMessages): string {
  return `${JSON.stringify([DROPPED_CALLER, discarded, expiresAt, list])},["${REWRITE_CALLER}",0,0,[]]`
}

/** Validates the elements that distinguish a dropped message from another valid receipt. */
export function isDroppedMessage(receipt: unknown): receipt is DroppedMessage {
  const { 3: bytes, 4: contents } = receipt as unknown[]
  const { from = '', method, args, error } = Object(contents)
  return isCount(bytes) && [from, method, error].every(isString) && isStrings(args)
}
