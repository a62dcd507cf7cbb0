import { errorMessage } from '../../../base/error.js'
import { invariant } from '../../../base/invariant.js'
import { type Runtime, waitAtMost } from '../../../runtime/index.js'

/**
 * The outcome of one call of a user's hook. If the call failed, `problem` is the text that follows
 * the hook's name in the error message.
 */
export type HookResult<T> =
  | { readonly status: 'done'; readonly value: T }
  | {
      readonly status: 'threw' | 'overdue'
      readonly problem: string
      readonly cause?: unknown
      /**
       * Set if this call was skipped because an earlier call was still running. Resolves when the
       * earlier call finishes.
       */
      readonly blockedBy?: Promise<void>
      /** If the call is still running, a promise that resolves when it finishes. */
      readonly finished?: Promise<void>
    }

/** Lets a call continue beyond `drainMs`. */
export interface Overtime {
  /** Called once, when the call has exceeded `drainMs` and is still awaited. */
  started(): void
  isAwaited(): boolean
}

/** The interval at which a call in overtime checks whether it is still awaited. */
const POLL_MS = 100

/**
 * Calls a user's hooks with a time limit, and never concurrently for the same slot. A call that
 * exceeds the limit keeps running. Later calls for the same slot wait for that call, and are
 * skipped if it does not finish in time.
 */
export class TimedHookRunner {
  private readonly runtime: Runtime
  private readonly drainMs: number
  private readonly running = new Map<number, Promise<void>>()

  constructor(runtime: Runtime, drainMs: number) {
    this.runtime = runtime
    this.drainMs = drainMs
  }

  /**
   * Calls a hook for a slot, and resolves with the outcome. Never rejects. The caller must await
   * the outcome before making another call for the same slot.
   */
  async call<T>(slot: number, hook: () => T, overtime?: Overtime): Promise<HookResult<Awaited<T>>> {
    const { runtime, drainMs, running } = this
    const earlier = running.get(slot)
    if (earlier !== undefined) await waitAtMost(runtime, drainMs, earlier)
    if (running.has(slot)) {
      DEV: invariant(
        earlier !== undefined && running.get(slot) === earlier,
        'the calls for one slot to be made one after another',
      )
      const skipped = 'was skipped because an earlier call is still running'
      return { status: 'overdue', problem: skipped, blockedBy: earlier }
    }
    let result: HookResult<Awaited<T>> | undefined
    const invoke = async (): Promise<void> => {
      try {
        result = { status: 'done', value: await hook() }
      } catch (cause) {
        result = { status: 'threw', problem: `threw: ${errorMessage(cause)}`, cause }
      }
    }
    const call = invoke().then(() => void running.delete(slot))
    running.set(slot, call)
    await waitAtMost(runtime, drainMs, call)
    if (result === undefined && overtime?.isAwaited()) {
      overtime.started()
      while (running.has(slot) && overtime.isAwaited()) await waitAtMost(runtime, POLL_MS, call)
    }
    const problem = `did not finish within drainMs (${drainMs} ms)`
    return result ?? { status: 'overdue', problem, finished: call }
  }
}
