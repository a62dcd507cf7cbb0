import { GyreError } from '../../base/error.js'
import { invariant } from '../../base/invariant.js'
import { FLAG, type Outcome, type Retry, isRepetitionError } from '../calls/call.js'
import { type Failure, failureOf, withNoEffect } from '../calls/failure.js'
import { hadNoEffect } from '../calls/retry-decision.js'
import { obstacleToDropping } from '../records/dropped-messages.js'
import type { EntityRecord, MessageDraft } from '../records/entity-record.js'
import { MAX_VALUE_BYTES } from '../records/value-codec.js'
import type { Shortage } from '../stores/row-access.js'
import type { Turn } from './turn.js'

const MAX_MESSAGES = 1_024

/** Decides whether a turn that has ended is committed, fails its call, or is repeated. */
export function outcomeOf(turn: Turn, record: EntityRecord, isLeaving: () => boolean): Outcome {
  const { end } = turn
  DEV: invariant(end !== undefined, 'only a turn that has ended to have an outcome')
  if (end.kind === 'noRoom') return refusalOfTurn(turn, end.shortage)
  if (end.kind === 'timedOut') return { retry: end.reason, mayHaveRun: true }
  if (end.kind === 'interrupted') return { retry: end.reason, mayHaveRun: true, lost: end.lost }
  // The next owner can finish the nested call, so even a method that handled the error is repeated.
  if (turn.nested?.hasMetClosedType && isLeaving()) {
    return { retry: 'the owner left during a nested call', mayHaveRun: true }
  }
  const obstacle = turn.obstacle()
  if (obstacle !== undefined) return { retry: obstacle, mayHaveRun: true }
  if (end.kind === 'returned') return outcomeOfResult(turn, record, end.result)
  return outcomeOfFailure(turn, record, end.failure)
}

function outcomeOfFailure(turn: Turn, record: EntityRecord, failure: Failure): Outcome {
  const { call } = turn
  const { message: error } = failure
  const isDurable = (call.flags & FLAG.durable) !== 0
  const isMessage = isDurable && (call.flags & FLAG.message) !== 0
  // Only the method itself may drop a message, and not a shutdown, a limit or a faulty `migrate`.
  if ((isDurable && turn.isHindered) || (isMessage && turn.hasExceededLimit))
    return { retry: error, mayHaveRun: true, hasCrashed: turn.nested?.hasCrashedOthers === true }
  const problem = isMessage && obstacleToDropping(record.dropped, { ...call, error })
  if (!problem) return failure
  // The sender backs off as for a full store, because quick reruns would delay the healthy calls.
  const retry = `the method threw "${error}", and ${problem}`
  return { retry, mayHaveRun: true, isFull: true, isLasting: true }
}

function outcomeOfResult(turn: Turn, record: EntityRecord, result: string): Outcome {
  const { call, messages } = turn
  if (messages === undefined) return result
  const isDurable = (call.flags & FLAG.durable) !== 0
  const isMessage = isDurable && (call.flags & FLAG.message) !== 0
  if (!fitsOutbox(messages)) {
    const failure = failureOf(outboxLimitError(turn.name))
    return isMessage ? { retry: failure.message, mayHaveRun: true } : failure
  }
  if (fitsOutbox([...record.outbox, ...messages], isDurable)) return result
  return { retry: "the entity's outbox is full of undelivered messages", mayHaveRun: true }
}

/**
 * Returns whether the entity remembers this outcome of a turn under the id of its call. A failure that does
 * not stem from the method leaves the id unused, so that a repetition can finish the work.
 */
export function isRemembered(turn: Turn, outcome: string | Failure): boolean {
  const { call, end, nested } = turn
  if (call.callId === undefined) return false
  if (typeof outcome === 'string') return true
  // A method that chooses a new key in each run would change one more entity with every retry.
  if (end?.kind === 'omitted') return end.hasOtherChange && outcome === end.failure
  const isOfMethod = end?.kind === 'threw' && outcome === end.failure
  if (!isOfMethod || isRepetitionError(outcome.properties)) return false
  return !turn.isHindered || (nested !== undefined && outcome.name !== 'GyreError')
}

/** Returns the failure of a turn that has omitted a nested change. An error of the method is its cause. */
export function omissionFailure({ name, end }: Turn): Failure {
  const problem = `${name} was rolled back, because it has omitted a nested call of an earlier attempt, and the change of that call may stay in effect`
  const advice = 'check the entities that it calls, and change them with this.send()'
  const failure = { name: 'GyreError', code: 'CALL_LOST', message: `${problem}; ${advice}` }
  // A failure from the network has a limited number of causes.
  return end?.kind === 'threw'
    ? { ...failure, cause: { ...end.failure, cause: undefined } }
    : failure
}

/** Returns the outcome of a turn that is rolled back, because the memory store has no room for it. */
export function refusalOfTurn(turn: Turn, shortage: Shortage): Failure | Retry {
  if (!shortage.isFull || !turn.mayFail) return retryOfTurn(turn, shortage)
  const { call, nested, effect } = turn
  const detail = nested === undefined ? '' : ' without its nested calls'
  const problem = `${turn.name} was rolled back${detail}, because ${shortage.reason}`
  // A stack would show only gyre, and the log of failures would retain it while memory is short.
  const failure: Failure = { name: 'GyreError', code: 'BUSY', message: problem }
  return hadNoEffect(call, effect) ? withNoEffect(failure) : failure
}

/** Makes the work wait for room outside of its turn. */
export function retryOfTurn({ call, effect }: Turn, { reason, isFull }: Shortage): Retry {
  return {
    retry: reason,
    isLasting: isFull,
    // A turn of 2b62722a gives up whenever its nested call receives this field.
    isFull: isFull || call.chain.length === 0,
    hasWaited: effect !== 'undone',
    mayHaveRun: effect === 'unknown',
  }
}

/**
 * Returns whether these messages fit into one outbox. The reserve doubles the limits, and is for
 * turns that handle a message. Without it, two full outboxes could wait for each other forever.
 */
export function fitsOutbox(
  messages: readonly MessageDraft[],
  mayUseReserve: boolean = false,
): boolean {
  const factor = mayUseReserve ? 2 : 1
  let bytes = 0
  for (const { key, args } of messages) {
    for (const text of [key, ...args]) bytes += Buffer.byteLength(text)
  }
  return messages.length <= MAX_MESSAGES * factor && bytes <= MAX_VALUE_BYTES * factor
}

/** The failure of a turn whose messages would not even fit into an empty outbox. */
function outboxLimitError(call: string): GyreError {
  const limit = `${MAX_MESSAGES} messages or ${MAX_VALUE_BYTES} bytes of keys and arguments`
  const advice = 'send the rest from an alarm'
  return new GyreError('MESSAGE_TOO_LARGE', `${call} sent more than ${limit}; ${advice}`)
}
