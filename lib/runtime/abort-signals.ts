import { setMaxListeners } from 'node:events'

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

  constructor(first: Abortable, second: Abortable) {
    this.sources = [first, second]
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
