import { AsyncResource } from 'node:async_hooks'
import type { Utf8Stream } from 'node:fs'
import type { AnyFunction, Callback } from '../context/global-replacements.js'
import { currentContext, type ProcessContext } from '../context/process-context.js'
import { guarded } from '../context/stray-errors.js'

// The replacements for the timers of Node.js. Each factory receives the real function, which the
// replacement calls outside a simulation, and to reject invalid arguments.

/**
 * Virtual duration of a `setImmediate`. It is not zero, so that time still advances while code
 * polls in a `setImmediate` loop.
 */
export const IMMEDIATE_MS = 0.01
export const MAX_DELAY_MS: number = 2 ** 31 - 1
/** The numbers of virtual timers start here, far above those of real timers. */
const FIRST_TIMER_ID = 2 ** 40

/** Returns the delay that Node.js uses for `ms`, and emits its warning about an overflow. */
function delayOf(ms: unknown): number {
  const delay = Number(ms)
  if (delay > MAX_DELAY_MS) {
    const message = `${delay} does not fit into a 32-bit signed integer.\nTimeout duration was set to 1.`
    process.emitWarning(message, 'TimeoutOverflowWarning')
  }
  return delay >= 1 && delay <= MAX_DELAY_MS ? delay : 1
}

/** The pending timers of a process whose numbers the program has requested. */
interface NumberedTimers {
  nextId: number
  readonly byId: Map<number, VirtualTimer>
}

const numberedTimers = new WeakMap<ProcessContext, NumberedTimers>()

type TimerKind = 'timeout' | 'interval' | 'immediate'

/** The handle of a virtual timer. It has the same methods as a Node.js `Timeout`. */
class VirtualTimer {
  readonly kind: TimerKind
  private readonly context: ProcessContext
  private readonly delayMs: number
  private readonly call: () => void
  private cancel: () => void
  private isCleared = false
  private isPending = false
  private isReferenced = true
  private id: number | undefined

  constructor(context: ProcessContext, kind: TimerKind, delayMs: number, call: Callback) {
    this.context = context
    this.kind = kind
    this.delayMs = delayMs
    // As in Node.js, the callback runs in the async context in which the timer was set. This
    // preserves the user's `AsyncLocalStorage` values and the simulated process.
    // `AsyncResource.bind` has the same effect, but is much slower.
    const scope = new AsyncResource('gyre')
    const run = guarded(() => call(this))
    this.call = () => scope.runInAsyncScope(run)
    this.cancel = this.start()
  }

  close(): this {
    this.isCleared = true
    this.cancel()
    this.finish()
    return this
  }

  refresh(): this {
    if (this.isCleared) return this
    this.cancel()
    this.cancel = this.start()
    if (this.id !== undefined) this[Symbol.toPrimitive]()
    return this
  }

  ref(): this {
    this.isReferenced = true
    if (this.isPending) this.context.entry?.handles.add(this)
    return this
  }

  unref(): this {
    this.isReferenced = false
    this.context.entry?.handles.delete(this)
    return this
  }

  hasRef(): boolean {
    return this.isReferenced
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.toPrimitive](): number {
    const timers = numberedTimers.get(this.context) ?? { nextId: FIRST_TIMER_ID, byId: new Map() }
    numberedTimers.set(this.context, timers)
    this.id ??= timers.nextId++
    timers.byId.set(this.id, this)
    return this.id
  }

  private start(): () => void {
    this.isPending = true
    if (this.isReferenced) this.ref()
    return this.context.after(this.delayMs, () => {
      if (this.kind === 'interval') this.cancel = this.start()
      else this.finish()
      this.call()
    })
  }

  private finish(): void {
    this.isPending = false
    this.context.entry?.handles.delete(this)
    if (this.id !== undefined) numberedTimers.get(this.context)?.byId.delete(this.id)
  }
}

/** Returns a replacement for `setTimeout`, `setInterval` or `setImmediate`. */
export function virtualTimer(real: AnyFunction, kind: TimerKind): AnyFunction {
  return (callback: Callback, ...rest: unknown[]) => {
    const context = currentContext()
    if (context === undefined || typeof callback !== 'function') return real(callback, ...rest)
    const delayMs = kind === 'immediate' ? IMMEDIATE_MS : delayOf(rest.shift())
    return new VirtualTimer(context, kind, delayMs, (timer) => callback.apply(timer, rest))
  }
}

/** Returns a replacement for `clearTimeout` or `clearInterval`, or else for `clearImmediate`. */
export function virtualClear(real: AnyFunction, isForImmediates: boolean): AnyFunction {
  return (handle: unknown) => {
    const context = typeof handle === 'object' ? undefined : currentContext()
    const timer = (context && numberedTimers.get(context)?.byId.get(Number(handle))) ?? handle
    if (!(timer instanceof VirtualTimer)) real(handle)
    else if ((timer.kind === 'immediate') === isForImmediates) timer.close()
  }
}

interface Abortable {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

/**
 * Returns a replacement for `setTimeout` from `node:timers/promises`. With `fixedMs`, the
 * replacement ignores the requested delay.
 */
export function virtualSleep(real: AnyFunction, fixedMs?: number): AnyFunction {
  return (ms?: number, value?: unknown, options: Abortable = {}) => {
    const context = currentContext()
    if (context === undefined) return real(ms, value, options)
    return new Promise((resolve, reject) => {
      const { signal } = options
      const abort = (): void => {
        cancel()
        context.entry?.handles.delete(abort)
        reject(abortError(signal))
      }
      if (signal?.aborted) return reject(abortError(signal))
      signal?.addEventListener('abort', abort)
      if (options.ref !== false) context.entry?.handles.add(abort)
      const cancel = context.after(fixedMs ?? delayOf(ms), () => {
        context.entry?.handles.delete(abort)
        signal?.removeEventListener('abort', abort)
        resolve(value)
      })
    })
  }
}

/** Creates the same `AbortError` that Node.js uses for an aborted timer. */
export function abortError(
  signal: { readonly reason?: unknown } | undefined,
  message = 'The operation was aborted',
): Error {
  const error = new Error(message, signal?.reason === undefined ? {} : { cause: signal.reason })
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

/** Returns a replacement for `setInterval` from `node:timers/promises`. */
export function virtualIntervalIterator(real: AnyFunction): AnyFunction {
  return (ms?: number, value?: unknown, options?: Abortable) => {
    const context = currentContext()
    return context ? beats(context, ms, value, options ?? {}) : real(ms, value, options)
  }
}

/** The interval keeps running while the consumer works, and the missed beats follow immediately. */
async function* beats(
  context: ProcessContext,
  ms: number | undefined,
  value: unknown,
  { signal, ref }: Abortable,
): AsyncGenerator {
  let pending = 0
  let wake = (): void => {}
  const timer = new VirtualTimer(context, 'interval', delayOf(ms), () => {
    pending++
    wake()
  })
  if (ref === false) timer.unref()
  const abort = (): void => {
    timer.close()
    wake()
  }
  signal?.addEventListener('abort', abort)
  try {
    for (;;) {
      if (signal?.aborted) throw abortError(signal)
      if (pending === 0) await new Promise<void>((resolve) => (wake = resolve))
      for (; pending > 0; pending--) yield value
    }
  } finally {
    timer.close()
    signal?.removeEventListener('abort', abort)
  }
}

/** Returns a replacement for `fs.Utf8Stream`, whose option `periodicFlush` starts an internal timer. */
export function virtualUtf8Stream(real: typeof Utf8Stream): typeof Utf8Stream {
  return new Proxy(real, {
    construct(_, [options], target) {
      const context = currentContext()
      const periodMs = options?.periodicFlush
      if (context === undefined || !(Number.isInteger(periodMs) && periodMs > 0))
        return Reflect.construct(real, [options], target)
      const stream = Reflect.construct(real, [{ ...options, periodicFlush: 0 }], target)
      // A destroyed stream passes an error to the callback instead of throwing it.
      const flush = (): void => stream.flush(() => {})
      const timer = new VirtualTimer(context, 'interval', delayOf(periodMs), flush).unref()
      stream.once('close', () => timer.close())
      return Object.defineProperty(stream, 'periodicFlush', { value: periodMs })
    },
  })
}

export function virtualAbortTimeout(real: typeof AbortSignal.timeout): typeof AbortSignal.timeout {
  return (ms) => {
    const context = currentContext()
    const isValid = typeof ms === 'number' && ms >>> 0 === ms
    if (context === undefined || !isValid) return real.call(AbortSignal, ms)
    const control = new AbortController()
    const why = new DOMException('The operation was aborted due to timeout', 'TimeoutError')
    context.after(
      ms === 0 ? 0 : delayOf(ms),
      AsyncResource.bind(() => control.abort(why)),
    )
    return control.signal
  }
}
