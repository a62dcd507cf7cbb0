import { setMaxListeners } from 'node:events'
import type { Runtime } from './runtime.js'
import type { IntegerMap } from '../base/integer-map.js'

// Ways to wait that use the runtime's clock, so that they also work in the simulator.

/** Resolves after `ms` milliseconds; with 0, after input that is already waiting has been read. */
export function pause(runtime: Runtime, ms: number): Promise<void> {
  return new Promise((resolve) => void soonOrAfter(runtime, ms, resolve))
}

/** Resolves when the work has ended, or after `ms` milliseconds. Rejects if the work does first. */
export async function atMost(runtime: Runtime, ms: number, work: Promise<unknown>): Promise<void> {
  let cancel!: () => void
  const late = new Promise<void>((resolve) => void (cancel = runtime.after(ms, resolve)))
  try {
    await Promise.race([work, late])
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
export class Once {
  private readonly runtime: Runtime
  private readonly job: () => unknown
  private waiting = false
  private stopped = false
  private cancel: () => void = () => {}

  /** A promise that the job returns is the runtime's, which reports if it is rejected. */
  constructor({ runtime, job }: { readonly runtime: Runtime; readonly job: () => unknown }) {
    this.runtime = runtime
    this.job = job
  }

  /** Schedules the job in `ms` milliseconds, unless it is scheduled already. */
  after(ms: number): void {
    if (this.waiting || this.stopped) return
    this.waiting = true
    this.cancel = this.runtime.after(ms, () => {
      if (!this.waiting) return undefined
      this.waiting = false
      return this.job()
    })
  }

  /** Cancels the job, and ignores all further requests. */
  stop(): void {
    this.stopped = true
    this.waiting = false
    this.cancel()
  }
}

/** Work under way that must end in time. */
export interface Due {
  /** Deadline by the runtime's clock. */
  readonly endsAt: number
}

interface DeadlinesParts<T extends Due> {
  readonly runtime: Runtime
  /** All things under way. */
  readonly underWay: IntegerMap<T>
  /** Called for each whose time is over; removes it. */
  readonly late: (number: number, one: T) => void
}

/** Shares a timer among many things under way: a timer for each costs more than most of them take. */
export class Deadlines<T extends Due> {
  private readonly parts: DeadlinesParts<T>
  /** Time at which the timer fires; Infinity: there is none. */
  private nextAt = Infinity
  private stopTimer = (): void => {}

  constructor(parts: DeadlinesParts<T>) {
    this.parts = parts
  }

  /** Sets the timer for one more thing. Call this for each that begins. */
  watch(endsAt: number): void {
    if (endsAt >= this.nextAt) return
    this.stopTimer()
    this.nextAt = endsAt
    const { runtime } = this.parts
    this.stopTimer = runtime.after(Math.max(1, endsAt - runtime.now()), this.look)
  }

  stop(): void {
    this.stopTimer()
    this.nextAt = Infinity
  }

  private readonly look = (): void => {
    this.nextAt = Infinity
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
export class LazySignal implements Abortable {
  private isAborted = false
  private reason: unknown
  private control: AbortController | undefined

  get signal(): AbortSignal {
    if (this.control === undefined) {
      this.control = new AbortController()
      // Much work may listen to one signal.
      setMaxListeners(0, this.control.signal)
      if (this.isAborted) this.control.abort(this.reason)
    }
    return this.control.signal
  }

  /** Aborts. Only the first reason counts. */
  abort(reason?: unknown): void {
    if (this.isAborted) return
    this.isAborted = true
    this.reason = reason
    this.control?.abort(reason)
  }
}

/**
 * Aborted as soon as one of two is, until `stop` is called. `AbortSignal.any` leaves something behind at a
 * signal that lives for long, each time.
 */
export class EitherSignal implements Abortable {
  private readonly both: readonly Abortable[]
  private either: AbortController | undefined

  constructor({ one, other }: { readonly one: Abortable; readonly other: Abortable }) {
    this.both = [one, other]
  }

  get signal(): AbortSignal {
    if (this.either === undefined) {
      this.either = new AbortController()
      setMaxListeners(0, this.either.signal)
      for (const { signal } of this.both) {
        if (signal.aborted) this.either.abort(signal.reason)
        else signal.addEventListener('abort', this.follow)
      }
    }
    return this.either.signal
  }

  stop(): void {
    if (this.either === undefined) return
    for (const { signal } of this.both) signal.removeEventListener('abort', this.follow)
  }

  private readonly follow = ({ target }: Event): void => {
    this.either?.abort((target as AbortSignal).reason)
  }
}

/**
 * Exposes another object's `signal`, made when it is first read. A copy made with `...` reads it.
 * Not an accessor in a literal: each time that is evaluated, V8 makes a class of its own for the object.
 */
export abstract class WithSignal implements Abortable {
  declare readonly signal: AbortSignal
  readonly #of: Abortable

  constructor(of: Abortable) {
    this.#of = of
    Object.defineProperty(this, 'signal', WithSignal.accessor)
  }

  private static readonly accessor: PropertyDescriptor & ThisType<WithSignal> = {
    enumerable: true,
    get() {
      return this.#of.signal
    },
  }
}
