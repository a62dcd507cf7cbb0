import { GyreError } from '../../../base/error.js'
import { invariant } from '../../../base/invariant.js'
import { truncate } from '../../../base/truncate.js'
import type { RingKey } from '../../../rings/placement/index.js'
import type { Abortable } from '../../../runtime/index.js'
import { enclosingRunIds } from './in-flight-work-tracker.js'
import type { RingDeps } from './ring-deps.js'

/** Maximum number of characters of a key that an error message shows. */
const MAX_SHOWN_KEY_LENGTH = 64

/** Identifies the lock that an exclusive run needs. */
export interface LockRequest {
  readonly locks: KeyLocks
  readonly slot: number
  /** The key to lock, or undefined if `runSlot` locks the slot. */
  readonly key: RingKey | undefined
  /** Maximum queue length for a forwarded request. Undefined for `run` and `runSlot`. */
  readonly queueMax?: number
}

interface Waiter {
  readonly request: LockRequest
  readonly caller: Abortable | undefined
  readonly grant: () => void
  readonly fail: (error: unknown) => void
}

interface Lock {
  /** Waiting runs, oldest first. */
  readonly queue: Set<Waiter>
  /** Name of the run that holds the lock, once that run has started. */
  holder: string | undefined
  /**
   * Cancels the timer that reports a fault if the lock holder blocks other runs for too long.
   * Undefined until a run has to wait for the holder.
   */
  cancelReport: (() => void) | undefined
}

interface KeyLocksDeps extends Pick<RingDeps, 'runtime' | 'notifier' | 'activeRuns'> {
  readonly drainMs: () => number
  /** Name of the ring. */
  readonly ring: string
}

/**
 * First-come, first-served locks for the exclusive runs of one ring. The locks survive a change of
 * the ring's options, because a run can still be in progress after such a change. A lock exists
 * only while it is held.
 */
export class KeyLocks {
  private readonly deps: KeyLocksDeps
  private readonly ring: string
  private readonly locks = new Map<string, Lock>()

  constructor(deps: KeyLocksDeps) {
    const { ring } = deps
    this.deps = deps
    this.ring = ring
  }

  /**
   * Calls `start` once the lock is free, and holds the lock until the promise from `start` settles.
   * `start` receives an `identify` callback, which it must call from inside its run so that nested
   * runs can be recognised.
   * @throws GyreError `BUSY`, `ABORTED`, `DEADLINE`, or the error passed to `evict`
   */
  async hold<T>(
    request: LockRequest,
    caller: Abortable | undefined,
    start: (identify: () => void) => Promise<T>,
  ): Promise<T> {
    const id = idOf(request)
    const held = this.locks.get(id)
    const lock = held ?? { queue: new Set(), holder: undefined, cancelReport: undefined }
    // The lock is recorded before any user code runs, because that code may request the same lock.
    if (held === undefined) this.locks.set(id, lock)
    else await this.wait(lock, request, caller)
    DEV: invariant(
      this.locks.get(id) === lock && lock.holder === undefined,
      'a lock to have one holder at a time',
    )
    try {
      return await start(() => void (lock.holder = enclosingRunIds().at(-1)))
    } finally {
      this.release(id, lock)
    }
  }

  get hasWaiters(): boolean {
    return [...this.locks.values()].some(({ queue }) => queue.size > 0)
  }

  /** Tells the waiting runs for how long a handoff has held back the lock's holder. */
  noteHeld(request: LockRequest, ms: number): void {
    const lock = this.locks.get(idOf(request))
    if (lock === undefined || lock.queue.size === 0) return
    for (const { caller } of lock.queue) caller?.noteHeld?.(ms)
    // The holder is not stuck, so its time starts again.
    this.restartReport(lock, request)
  }

  /** Fails the waiting runs of every slot for which `errorFor` returns an error. */
  evict(errorFor: (slot: number) => GyreError | undefined): void {
    for (const lock of this.locks.values()) {
      for (const waiter of lock.queue) {
        const error = errorFor(waiter.request.slot)
        if (error !== undefined) waiter.fail(error)
      }
      if (lock.queue.size === 0) stopReport(lock)
    }
  }

  /** Returns a description of a lock for use in error messages. */
  describe({ slot, key }: LockRequest): string {
    const text = typeof key === 'object' ? Buffer.from(key).toString() : String(key)
    const what =
      key === undefined ? `slot ${slot}` : `key "${truncate(text, MAX_SHOWN_KEY_LENGTH)}"`
    return `${what} of ring "${this.ring}"`
  }

  private wait(lock: Lock, request: LockRequest, caller: Abortable | undefined): Promise<void> {
    const { queueMax } = request
    if (queueMax !== undefined && lock.queue.size >= queueMax) {
      const why = `${queueMax} requests are already waiting (queueMax)`
      throw this.error('BUSY', request, `is busy: ${why}`)
    }
    const isNested = lock.holder !== undefined && enclosingRunIds().includes(lock.holder)
    // A run inherits the deadline of the request or run that started it, whereas a request has its
    // own deadline. If the lock is held by an enclosing run, the wait may be a deadlock, so every
    // enclosing deadline applies.
    const enclosing = this.deps.activeRuns.callers()
    const inherited = isNested ? enclosing : queueMax === undefined ? enclosing.slice(-1) : []
    const signals = [...(caller ? [caller] : []), ...inherited].map(({ signal }) => signal)
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        lock.queue.delete(waiter)
        for (const signal of signals) signal.removeEventListener('abort', giveUp)
      }
      const fail = (error: unknown): void => {
        leave()
        reject(error)
      }
      const grant = (): void => {
        leave()
        resolve()
      }
      const giveUp = (): void => {
        const signal = signals.find(({ aborted }) => aborted)
        DEV: invariant(signal !== undefined, 'only an abort to end the wait for a lock')
        fail(isNested ? this.deadlocked(request) : this.abandoned(request, signal.reason))
      }
      const waiter = { request, caller, grant, fail }
      if (signals.some(({ aborted }) => aborted)) return giveUp()
      for (const signal of signals) signal.addEventListener('abort', giveUp)
      lock.queue.add(waiter)
      this.scheduleReport(lock, request)
    })
  }

  private release(id: string, lock: Lock): void {
    stopReport(lock)
    lock.holder = undefined
    const [next] = lock.queue
    if (next === undefined) return void this.locks.delete(id)
    next.grant()
    if (lock.queue.size > 0) this.scheduleReport(lock, next.request)
  }

  /**
   * Schedules a fault to be reported if the lock holder is still blocking other runs after
   * `drainMs`. Each holder is reported at most once.
   */
  private scheduleReport(lock: Lock, request: LockRequest): void {
    const { runtime, notifier } = this.deps
    const drainMs = this.deps.drainMs()
    lock.cancelReport ??= runtime.after(drainMs, () => {
      // If the holder's work has not started yet, the holder is waiting for a slot handoff.
      // Handoffs have their own timeouts and fault reports, so just restart the timer.
      if (lock.holder === undefined) return this.restartReport(lock, request)
      const what = `has been locked by the same exclusive run for longer than ${drainMs} ms (drainMs)`
      const hint =
        'check whether that run is stuck or is awaiting a nested exclusive run for the same key'
      notifier.fault(this.error('DEADLINE', request, `${what}; ${hint}`))
    })
  }

  private restartReport(lock: Lock, request: LockRequest): void {
    stopReport(lock)
    this.scheduleReport(lock, request)
  }

  private deadlocked(request: LockRequest): GyreError {
    const what = 'was still locked by the enclosing exclusive run when the caller stopped waiting'
    const hint =
      'the nested run did not start; exclusive runs are not reentrant, so do not await a nested run for the same key'
    return this.error('DEADLINE', request, `${what}, and ${hint}`)
  }

  private abandoned(request: LockRequest, cause: unknown): GyreError {
    const what = 'was still locked when the caller stopped waiting, so the run did not start'
    return this.error('ABORTED', request, what, { cause })
  }

  private error(
    code: 'BUSY' | 'DEADLINE' | 'ABORTED',
    request: LockRequest,
    predicate: string,
    options: ErrorOptions = {},
  ): GyreError {
    const about = { ...options, ring: this.ring, slots: [request.slot] }
    return new GyreError(code, `${this.describe(request)} ${predicate}`, about)
  }
}

function stopReport(lock: Lock): void {
  lock.cancelReport?.()
  lock.cancelReport = undefined
}

/** Returns the map key of a lock. A string and its UTF-8 bytes share one lock. */
function idOf({ slot, key }: LockRequest): string {
  if (key === undefined) return `slot ${slot}`
  return typeof key === 'number' ? `number ${key}` : `key ${Buffer.from(key).toString('latin1')}`
}
