import { setMaxListeners } from 'node:events'
import type { Runtime } from './runtime.js'
import type { IntegerMap } from '../base/integer-map.js'

// Ways to wait that use the runtime's clock, so that they also work in the simulator.

/** Resolves after `ms` milliseconds; with 0, after input that is already waiting has been read. */
export function sleep(runtime: Runtime, ms: number): Promise<void> {
  return new Promise((resolve) => void soonOrAfter(runtime, ms, resolve))
}

/** Resolves when the work has ended, or after `ms` milliseconds. Rejects if the work does first. */
export async function waitAtMost(
  runtime: Runtime,
  ms: number,
  work: Promise<unknown>,
): Promise<void> {
  let cancel!: () => void
  const timeout = new Promise<void>((resolve) => void (cancel = runtime.after(ms, resolve)))
  try {
    await Promise.race([work, timeout])
  } finally {
    cancel()
  }
}

/**
 * Calls `callback` once, after `ms` milliseconds; with 0, on the next turn of the event loop. Returns a
 * function that cancels it.
 */
export function soonOrAfter(
  runtime: Pick<Runtime, 'after' | 'soon'>,
  ms: number,
  callback: () => void,
): () => void {
  if (ms > 0) return runtime.after(ms, callback)
  let cancelled = false
  runtime.soon(() => void (cancelled || callback()))
  return () => void (cancelled = true)
}

/** Runs a job some time after it was requested: once, however many requests come in the meantime. */
export class CoalescingTimer {
  private readonly runtime: Runtime
  private readonly job: () => unknown
  private isScheduled = false
  private isStopped = false
  private cancel: () => void = () => {}

  /** A promise that the job returns is the runtime's, which reports if it is rejected. */
  constructor({ runtime, job }: { readonly runtime: Runtime; readonly job: () => unknown }) {
    this.runtime = runtime
    this.job = job
  }

  /** Schedules the job in `ms` milliseconds, unless it is scheduled already. */
  schedule(ms: number): void {
    if (this.isScheduled || this.isStopped) return
    this.isScheduled = true
    this.cancel = this.runtime.after(ms, () => {
      if (!this.isScheduled) return undefined
      this.isScheduled = false
      return this.job()
    })
  }

  /** Cancels the job, and ignores all further requests. */
  stop(): void {
    this.isStopped = true
    this.isScheduled = false
    this.cancel()
  }
}

/** Work under way that must end in time. */
export interface HasDeadline {
  /** Deadline by the runtime's clock. */
  readonly endsAt: number
}

interface DeadlinesParts<T extends HasDeadline> {
  readonly runtime: Runtime
  /** All things under way. */
  readonly underWay: IntegerMap<T>
  /** Called for each whose time is over; removes it. */
  readonly late: (number: number, one: T) => void
}

/** Shares a timer among many things under way: a timer for each costs more than most of them take. */
export class DeadlineTimer<T extends HasDeadline> {
  private readonly parts: DeadlinesParts<T>
  /** Time at which the timer fires; Infinity: there is none. */
  private timerDueAt = Infinity
  private cancelTimer = (): void => {}

  constructor(parts: DeadlinesParts<T>) {
    this.parts = parts
  }

  /** Sets the timer for one more thing. Call this for each that begins. */
  watch(endsAt: number): void {
    if (endsAt >= this.timerDueAt) return
    this.cancelTimer()
    this.timerDueAt = endsAt
    const { runtime } = this.parts
    this.cancelTimer = runtime.after(Math.max(1, endsAt - runtime.now()), this.expire)
  }

  stop(): void {
    this.cancelTimer()
    this.timerDueAt = Infinity
  }

  private readonly expire = (): void => {
    this.timerDueAt = Infinity
    const { runtime, underWay, late } = this.parts
    const now = runtime.now()
    let next = Infinity
    for (const number of underWay.keys()) {
      const one = underWay.get(number)
      if (one === undefined) continue
      if (one.endsAt <= now) late(number, one)
      else next = Math.min(next, one.endsAt)
    }
    if (next < Infinity) this.watch(next)
  }
}

// Signals that end what is waited for.

/**
 * Has an `AbortSignal`, which may be made only when it is read: to make one takes microseconds, and most work
 * never looks at it.
 */
export interface Abortable {
  readonly signal: AbortSignal
}

/** An `AbortSignal` that is made when it is first asked for. */
export class LazyAbortSignal implements Abortable {
  private isAborted = false
  private reason: unknown
  private controller: AbortController | undefined

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController()
      // Much work may listen to one signal.
      setMaxListeners(0, this.controller.signal)
      if (this.isAborted) this.controller.abort(this.reason)
    }
    return this.controller.signal
  }

  /** Aborts. Only the first reason counts. */
  abort(reason?: unknown): void {
    if (this.isAborted) return
    this.isAborted = true
    this.reason = reason
    this.controller?.abort(reason)
  }
}

/**
 * Aborted as soon as one of two is, until `stop` is called. `AbortSignal.any` leaves something behind at a
 * signal that lives for long, each time.
 */
export class CombinedAbortSignal implements Abortable {
  private readonly sources: readonly Abortable[]
  private controller: AbortController | undefined

  constructor({ one, other }: { readonly one: Abortable; readonly other: Abortable }) {
    this.sources = [one, other]
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController()
      setMaxListeners(0, this.controller.signal)
      for (const { signal } of this.sources) {
        if (signal.aborted) this.controller.abort(signal.reason)
        else signal.addEventListener('abort', this.onAbort)
      }
    }
    return this.controller.signal
  }

  stop(): void {
    if (this.controller === undefined) return
    for (const { signal } of this.sources) signal.removeEventListener('abort', this.onAbort)
  }

  private readonly onAbort = ({ target }: Event): void => {
    this.controller?.abort((target as AbortSignal).reason)
  }
}

/**
 * Exposes another object's `signal`, made when it is first read. A copy made with `...` reads it.
 * Not an accessor in a literal: each time that is evaluated, V8 makes a class of its own for the object.
 */
export abstract class AbortSignalHolder implements Abortable {
  declare readonly signal: AbortSignal
  readonly #of: Abortable

  constructor(of: Abortable) {
    this.#of = of
    Object.defineProperty(this, 'signal', AbortSignalHolder.accessor)
  }

  private static readonly accessor: PropertyDescriptor & ThisType<AbortSignalHolder> = {
    enumerable: true,
    get() {
      return this.#of.signal
    },
  }
}
