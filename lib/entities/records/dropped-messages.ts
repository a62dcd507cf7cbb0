import { createHash } from 'node:crypto'
import { truncate } from '../../base/truncate.js'
import { isCount, isString, isStrings } from '../calls/call.js'

// A message whose method has thrown stays in the record of its receiver until an operator acts. It is
// stored among the receipts.

export const DROPPED_CALLER = 'dropped:'
/** Release 0.8.0 writes an empty entry of this caller beside the messages. It is ignored. */
export const REWRITE_CALLER = 'dropped:rewrite'
const MAX_MESSAGES = 1_000
/** It is small, because every commit of the entity rewrites the messages. */
export const MAX_BYTES: number = 256 * 1_024
/** How long release 0.8.0 retains a message. */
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
  /** The number of messages that an earlier release has discarded at a limit. */
  readonly discarded: number
  /** When an earlier release lets the latest message expire. */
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

/** Returns why a message must stay in the outbox of its sender instead of being dropped, if it must. */
export function obstacleToDropping(
  dropped: DroppedMessages | undefined,
  contents: Contents,
): string | undefined {
  const list = dropped?.list ?? []
  const { 3: bytes } = entryOf('', contents, 0)
  if (bytes > MAX_BYTES)
    return 'the message is too large to be kept as a dropped message; fix the method, or cancel the message'
  const total = list.reduce((sum, one) => sum + one[3], bytes)
  if (list.length < MAX_MESSAGES && total <= MAX_BYTES) return undefined
  return 'the receiver cannot keep more dropped messages; resend or discard them'
}

/** Appends a message for which `obstacleToDropping` has found room. */
export function withMessage(
  dropped: DroppedMessages | undefined,
  id: string,
  contents: Contents,
  wallMs: number,
): DroppedMessages {
  const { list = [], discarded = 0, expiresAt = 0 } = dropped ?? {}
  return {
    list: [...list, entryOf(id, contents, wallMs)],
    discarded,
    expiresAt: Math.max(expiresAt, wallMs + RETENTION_MS),
  }
}

function entryOf(id: string, { from, method, args, error }: Contents, at: number): DroppedMessage {
  const contents = { from, method, args, error: truncate(error, MAX_ERROR_LENGTH) }
  return [at, id, '', Buffer.byteLength(JSON.stringify(contents)) + OVERHEAD_BYTES, contents]
}

/** Removes a message that has been dealt with. Returns the same object if there is no such message. */
export function withoutMessage(dropped: DroppedMessages, id: string): DroppedMessages | undefined {
  if (!dropped.list.some((one) => one[1] === id)) return dropped
  const list = dropped.list.filter((one) => one[1] !== id)
  return list.length > 0 ? { ...dropped, list } : undefined
}

/** Returns when the first and the latest message were dropped. */
export function timesOf({ list, expiresAt }: DroppedMessages): Record<'since' | 'at', number> {
  const at = expiresAt - RETENTION_MS
  return { since: list.reduce((earliest, one) => Math.min(earliest, one[0]), at), at }
}

/** Returns the entry that a record adds to its `receipts`. */
export function encodeDropped({ list, discarded, expiresAt }: DroppedMessages): string {
  return JSON.stringify([DROPPED_CALLER, discarded, expiresAt, list])
}

/** Validates the elements that distinguish a dropped message from another valid receipt. */
export function isDroppedMessage(receipt: unknown): receipt is DroppedMessage {
  const { 3: bytes, 4: contents } = receipt as unknown[]
  const { from = '', method, args, error } = Object(contents)
  return isCount(bytes) && [from, method, error].every(isString) && isStrings(args)
}
