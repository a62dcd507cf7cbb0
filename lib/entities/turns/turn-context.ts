import { AsyncLocalStorage } from 'node:async_hooks'
import { userContext } from '../../base/user-context.js'
import type { EntityClient } from '../client/entity-client.js'

/** What happens to an error that escapes from the async context of a turn. */
export type StrayVerdict = 'contained' | 'fatal'

/** A call from the function of a task, without its arguments. */
export interface TaskCall {
  readonly type: string
  readonly client: EntityClient
  /** The type's `callIdTtlMs`. */
  readonly ttlMs: number
  readonly key: string
  readonly method: string
  readonly callId: string | undefined
}

export interface TaskCalls {
  send(call: TaskCall, args: readonly string[], trace: string | undefined): Promise<unknown>
}

/** The part of a turn that its async context exposes. */
export interface TurnScope {
  /** Present while the function of a task is running. */
  readonly taskCalls?: TaskCalls | undefined
  /** `isObserved` marks a rejection that goes to a listener of the application instead of crashing. */
  judgeStrayError(error: unknown, isRejection: boolean, isObserved: boolean): StrayVerdict
}

/** The last stray error of a turn or a task. Node.js can raise one error through several events. */
export interface JudgedError {
  readonly error: unknown
  readonly verdict: StrayVerdict
  readonly isObserved: boolean
}

/** Whether an earlier verdict still applies. An observed rejection can later be thrown, and crash. */
export function isJudged(last: JudgedError, error: unknown, isObserved: boolean): boolean {
  return last.error === error && (isObserved || !last.isObserved)
}

/** The turn that has started the current code. The turn may have ended since. */
export const turns: AsyncLocalStorage<TurnScope | undefined> = new AsyncLocalStorage()

/**
 * Runs `work` outside the current turn, and returns its result. Use it for code that serves other
 * callers too, such as the batch of a DataLoader. Entity calls that `work` starts are ordinary calls
 * instead of nested calls, and its stray errors are not contained.
 *
 * @example
 * const user = await outsideTurn(() => loader.load(id))
 */
export function outsideTurn<T>(work: () => T): T {
  return turns.getStore() === undefined ? work() : turns.run(undefined, work)
}

/**
 * Returns a promise that settles in the current async context. If nobody handles its rejection, the
 * stray error is then attributed to the turn or the task that has made the call.
 */
export function inCallersContext<T>(result: Promise<T>): Promise<T> {
  return turns.getStore() === undefined ? result : result.then((value) => value)
}

userContext.add(outsideTurn)
