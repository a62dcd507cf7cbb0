import { type Call, FLAG, type Retry } from './call.js'

// These pure functions decide what follows an attempt that has ended with a `Retry`. Owners and
// callers share them, so that both sides agree on what a call may have done.

/**
 * Why an attempt has no outcome:
 *
 * - `crashed`: A nested call has lost too many owners.
 * - `interrupted`: The owner's response cannot arrive.
 * - `clockBehind`: The call seems too old, and needs a later `startedAt`.
 * - `storeFull`: The memory store has no room for the turn, or the entity has none for a dropped message.
 * - `storeCommitting`: The memory store may have room once other turns have been committed.
 * - `keyFull`, `keyBusy`: The entity has too many calls, or the call has waited behind them for too long.
 * - `ownerFull`, `ownerBusy`: The same, for a limit that all entities of the owner share.
 * - `unavailable`: The store, the record or the code is not ready, and that will not change soon.
 * - `moved`: Another member is believed to own the key.
 * - `transient`: Anything else, such as a handoff or a failed commit.
 */
export type Cause =
  | 'crashed'
  | 'interrupted'
  | 'clockBehind'
  | 'storeFull'
  | 'storeCommitting'
  | 'keyFull'
  | 'keyBusy'
  | 'ownerFull'
  | 'ownerBusy'
  | 'unavailable'
  | 'moved'
  | 'transient'

/**
 * The possible effect of an attempt, in ascending order:
 *
 * - `none`: The method has not started.
 * - `undone`: The method has returned synchronously without a nested call, and was rolled back.
 * - `external`: The method was rolled back, but may have changed a system that gyre cannot see.
 * - `unknown`: The method or its nested calls may have changed entities, or may still do so.
 */
const EFFECTS = ['none', 'undone', 'external', 'unknown'] as const
export type Effect = (typeof EFFECTS)[number]

export interface Refusal {
  readonly cause: Cause
  readonly effect: Effect
}

/** The kind of caller. A `follower` is a message that follows another one, or is no longer wanted. */
export type Role = 'outermost' | 'nested' | 'message' | 'follower'

/**
 * - `fail`: The call returns to whoever has made it. A turn or an outbox then decides how to continue.
 * - `hold`: The call joins the line of its key, of which only the first call backs off.
 * - `redirect`: The call is sent to the new owner.
 * - `backOff`: The call is sent again after a delay.
 */
export type Action = 'fail' | 'hold' | 'redirect' | 'backOff'

/** The series of delays that `RetryLoop` uses. */
export type Pace = 'brief' | 'lasting' | 'overload' | 'rerun'

/** `target` is the member that has received the attempt. */
export function decodeRetry(retry: Retry, target?: string): Refusal {
  return { cause: causeOf(retry, target), effect: effectOf(retry) }
}

function causeOf(retry: Retry, target: string | undefined): Cause {
  const { isLasting } = retry
  if (retry.hasCrashed) return 'crashed'
  if (retry.isInterrupted) return 'interrupted'
  if (retry.startedAt !== undefined) return 'clockBehind'
  if (retry.isFull) return isLasting ? 'storeFull' : 'storeCommitting'
  if (retry.isQueued) return isLasting ? 'keyFull' : 'keyBusy'
  if (retry.isBusy) return isLasting ? 'ownerFull' : 'ownerBusy'
  if (isLasting) return 'unavailable'
  return retry.owner === undefined || retry.owner === target ? 'transient' : 'moved'
}

function effectOf({ mayHaveRun, hasWaited, isFull }: Retry): Effect {
  if (mayHaveRun) return 'unknown'
  if (hasWaited) return 'external'
  return isFull ? 'undone' : 'none'
}

export function decide(cause: Cause, role: Role): Action {
  if (cause === 'crashed' || role === 'follower') return 'fail'
  if (cause === 'moved') return 'redirect'
  if (role === 'outermost') return cause === 'keyFull' || cause === 'keyBusy' ? 'hold' : 'backOff'
  // A turn would hold its entity while the store is full, and only an outbox can wait beyond a deadline.
  return cause === 'storeFull' || cause === 'clockBehind' ? 'fail' : 'backOff'
}

export function paceOf({ cause, effect }: Refusal): Pace {
  // Whatever the cause, a method that has awaited something may have changed another system.
  if ((effect === 'unknown' || effect === 'external') && cause !== 'interrupted') return 'rerun'
  if (cause === 'keyFull' || cause === 'ownerFull') return 'overload'
  return cause === 'storeFull' || cause === 'unavailable' ? 'lasting' : 'brief'
}

/** Returns the effect of two attempts of one call. */
export function combine(one: Effect, other: Effect): Effect {
  return EFFECTS.indexOf(one) > EFFECTS.indexOf(other) ? one : other
}

/** Returns whether a new call would repeat no effect. Nested calls and messages are always repeated. */
export function hadNoEffect({ flags }: Pick<Call, 'flags'>, effect: Effect): boolean {
  return !(flags & FLAG.repeated) && (effect === 'none' || effect === 'undone')
}

/** Returns whether the outermost caller waits for this attempt, and no other attempt can still run. */
export function mayFail({ flags, chain }: Pick<Call, 'flags' | 'chain'>): boolean {
  if (flags & FLAG.message || (flags & FLAG.inDoubt && chain.length > 0)) return false
  return !(flags & (FLAG.repeated | FLAG.inDoubt)) || (flags & FLAG.mayFail) !== 0
}

/** Returns the flags of the next attempt. */
export function flagsAfter(
  call: Pick<Call, 'flags' | 'chain'>,
  { cause, effect }: Refusal,
): number {
  if (effect !== 'unknown') return call.flags
  // The nested calls have had their effects, but the owner has certainly rolled back the turn itself.
  const isOver = cause === 'storeCommitting' && mayFail(call)
  return (call.flags & ~FLAG.mayFail) | FLAG.repeated | FLAG.inDoubt | (isOver ? FLAG.mayFail : 0)
}

/**
 * Returns whether the cause may be a failover of the store. The floors of stored work, and of its nested
 * calls, would then make the receiver reject the work that the store has restored.
 */
export function mayFollowFailover({ cause, effect }: Refusal): boolean {
  return effect === 'unknown' || cause === 'unavailable'
}
