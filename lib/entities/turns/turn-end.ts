import type { Process } from '../../base/load/crash-limit.js'
import type { Failure } from '../calls/failure.js'
import type { Shortage } from '../stores/row-access.js'

/** How a turn has ended. Only the effects of a turn that has `returned` can be committed. */
export type TurnEnd =
  /** The result is encoded. */
  | { readonly kind: 'returned'; readonly result: string }
  /** The method has thrown, could not be started, or has left an error unhandled. */
  | { readonly kind: 'threw'; readonly failure: Failure; readonly isStray?: true }
  /** The method has not repeated a nested change of an earlier attempt, and may have made another one instead. */
  | { readonly kind: 'omitted'; readonly failure: Failure; readonly hasOtherChange: boolean }
  /** A nested call would have repeated a change. The method cannot handle that error. */
  | { readonly kind: 'repeatedChange'; readonly failure: Failure }
  /** The deadline has passed, or the type has closed. */
  | { readonly kind: 'timedOut'; readonly reason: string }
  /** The turn was stopped so that it is repeated. Its caller must count the crash of `lost`. */
  | { readonly kind: 'interrupted'; readonly reason: string; readonly lost: Process | undefined }
  /** A full store has refused a nested call, or a full queue has refused a job. */
  | { readonly kind: 'noRoom'; readonly shortage: Shortage }

/** A method can return before its nested calls have finished, so several ends can compete. */
const PRECEDENCE: Readonly<Record<TurnEnd['kind'], number>> = {
  returned: 0,
  threw: 1,
  omitted: 2,
  repeatedChange: 3,
  timedOut: 4,
  interrupted: 4,
  noRoom: 5,
}

/** Returns the end that decides the outcome. Of two equal kinds, the earlier end does. */
export function decisiveEnd(earlier: TurnEnd | undefined, later: TurnEnd): TurnEnd {
  // A stray error replaces even an error that the method has thrown.
  if (later.kind === 'threw' && later.isStray && earlier?.kind !== 'noRoom') return later
  return earlier && PRECEDENCE[earlier.kind] >= PRECEDENCE[later.kind] ? earlier : later
}
