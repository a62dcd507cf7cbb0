import { addAbortListener } from 'node:events'
import type { AnyFunction } from '../context/global-replacements.js'
import type { SimulatedCall } from '../context/replaced-properties.js'
import { abortError, MAX_DELAY_MS } from './virtual-timers.js'

// The replacements for `util.debounce` and `util.throttle`. The originals use the internal timers and
// clock of Node.js, whereas these use the global ones, which are virtual in a simulation.

interface PendingCall extends PromiseWithResolvers<unknown> {
  readonly args: unknown[]
}

const callOf = (args: unknown[]): PendingCall => ({ ...Promise.withResolvers(), args })

/** Holds the calls that wait for a timer, and provides the members that both kinds of function have. */
class CallQueue {
  readonly calls: PendingCall[] = []
  private readonly signal: AbortSignal | undefined
  private timer: NodeJS.Timeout | undefined
  private listener: Disposable | undefined
  private isReferenced = true

  constructor(signal: AbortSignal | undefined) {
    this.signal = signal
  }

  get hasTimer(): boolean {
    return this.timer !== undefined
  }

  add(call: PendingCall): void {
    this.calls.push(call)
    const { signal } = this
    this.listener ??= signal && addAbortListener(signal, () => this.cancel(signal.reason))
  }

  take(count = Infinity): PendingCall[] {
    const taken = this.calls.splice(0, count)
    if (this.calls.length > 0) return taken
    this.listener?.[Symbol.dispose]()
    this.listener = undefined
    return taken
  }

  startTimer(ms: number, expire: () => void): void {
    this.stopTimer()
    this.timer = setTimeout(() => {
      this.timer = undefined
      expire()
    }, ms)
    this.setReferenced(this.isReferenced)
  }

  stopTimer(): void {
    clearTimeout(this.timer)
    this.timer = undefined
  }

  cancel(reason: unknown): void {
    this.stopTimer()
    for (const call of this.take()) call.reject(abortError({ reason }))
  }

  /** Returns the function that the program calls instead of `wrapped`. */
  wrap(wrapped: AnyFunction, accept: (args: unknown[]) => Promise<unknown>): AnyFunction {
    const { signal, calls } = this
    const wrapper: AnyFunction = (...args) => {
      return signal?.aborted ? Promise.reject(abortError(signal)) : accept(args)
    }
    Object.defineProperties(wrapper, {
      name: { value: wrapped.name },
      length: { value: wrapped.length },
      pending: { get: () => calls.at(-1)?.promise ?? null },
      pendingCount: { get: () => calls.length },
    })
    const setter = (isReferenced: boolean) => (): AnyFunction => {
      this.setReferenced(isReferenced)
      return wrapper
    }
    return Object.assign(wrapper, { ref: setter(true), unref: setter(false) })
  }

  private setReferenced(isReferenced: boolean): void {
    this.isReferenced = isReferenced
    this.timer?.[isReferenced ? 'ref' : 'unref']()
  }
}

export function virtualDebounce({ args: parameters, real }: SimulatedCall): AnyFunction {
  // The real function validates the arguments.
  real(...parameters)
  const [wrapped, waitMs, { leading, rejectOnCancel, signal } = Object()] = parameters
  const queue = new CallQueue(signal)
  const invoke = (args: unknown[]): Promise<unknown> => {
    return Promise.try(() => wrapped.apply(debounced, args))
  }

  function flush(): void {
    const last = queue.calls.at(-1)
    if (last === undefined) return
    queue.stopTimer()
    const calls = queue.take()
    const result = invoke(last.args)
    for (const call of calls) call.resolve(result)
  }

  const debounced = queue.wrap(wrapped, (args) => {
    const isLeading = leading && !queue.hasTimer
    queue.startTimer(waitMs, flush)
    if (isLeading) return invoke(args)
    // A caller need not handle the rejection of a superseded call.
    queue.calls.at(-1)?.promise.catch(() => {})
    for (const superseded of rejectOnCancel ? queue.take() : [])
      superseded.reject(abortError({}, 'The debounced call was superseded'))
    const call = callOf(args)
    queue.add(call)
    return call.promise
  })
  return Object.assign(debounced, { cancel: (reason: unknown) => queue.cancel(reason), flush })
}

export function virtualThrottle({ args: parameters, real }: SimulatedCall): AnyFunction {
  // The real function validates the arguments.
  real(...parameters)
  const [wrapped, limit, intervalMs, options = {}] = parameters
  const { concurrency = Infinity, maxPending = Infinity, overflow, signal, strict } = options
  const queue = new CallQueue(signal)
  /** The time from which each recent invocation counts towards the limit, with the oldest first. */
  let counted: number[] = []
  let activeCount = 0
  // A real function without any capacity rejects calls with the error of Node.js, and starts no timer.
  const drop = real(() => {}, 1, MAX_DELAY_MS, { overflow: 'drop' })
  void drop()

  /** Returns the time until the limit permits another invocation. */
  function delayMs(): number {
    const now = Math.floor(performance.now())
    while (counted.length > 0 && counted[0] + intervalMs <= now) counted.shift()
    return counted.length < limit ? 0 : counted[0] + intervalMs - now
  }

  const canInvoke = (): boolean => activeCount < concurrency && delayMs() === 0
  const hasImmediateCapacity = (): boolean => {
    return !signal?.aborted && queue.calls.length === 0 && canInvoke()
  }

  function invoke({ args, resolve }: PendingCall): void {
    const now = Math.floor(performance.now())
    // Without `strict`, all invocations of a window expire together with the first.
    counted.push(strict ? now : (counted[0] ?? now))
    activeCount++
    const result = Promise.try(() => wrapped.apply(throttled, args))
    resolve(result)
    result.then(finish, finish)
  }

  function finish(): void {
    activeCount--
    drain()
  }

  function drain(): void {
    while (queue.calls.length > 0 && canInvoke()) invoke(queue.take(1)[0])
    const needsTimer = queue.calls.length > 0 && activeCount < concurrency
    if (needsTimer && !queue.hasTimer) queue.startTimer(delayMs(), drain)
  }

  function cancel(reason: unknown): void {
    counted = []
    queue.cancel(reason)
  }

  const throttled = queue.wrap(wrapped, (args) => {
    const call = callOf(args)
    if (hasImmediateCapacity()) invoke(call)
    else if (overflow === 'drop' || queue.calls.length >= maxPending) return drop()
    else {
      queue.add(call)
      if (!queue.hasTimer) drain()
    }
    return call.promise
  })
  Object.defineProperty(throttled, 'activeCount', { get: () => activeCount })
  return Object.assign(throttled, { cancel, hasImmediateCapacity })
}
