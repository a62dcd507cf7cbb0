import { AsyncResource } from 'node:async_hooks'
import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'
import { SimError } from '../plans/sim-error.js'
import { currentContext, type ProcessContext } from './process-context.js'
import { guarded } from './stray-errors.js'

// These functions create the replacements for Node.js globals that simulated processes use. Each
// factory receives the real function. Outside a simulation, the replacement simply calls that
// function.

/**
 * The handle returned by the virtual `setTimeout`. It has the same methods as a Node.js `Timeout`.
 */
class VirtualTimer {
  private readonly start: () => () => void
  private stop: () => void

  constructor(start: () => () => void) {
    this.start = start
    this.stop = start()
  }

  close(): this {
    this.stop()
    return this
  }

  refresh(): this {
    this.stop()
    this.stop = this.start()
    return this
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  hasRef(): boolean {
    return true
  }

  [Symbol.dispose](): void {
    this.stop()
  }
}

export type Callback = (...args: unknown[]) => void
// oxlint-disable-next-line typescript/no-explicit-any -- replaces functions of any signature
export type AnyFunction = (...args: any[]) => any

/**
 * Returns a replacement for `setTimeout` or `setInterval`. `minMs` defaults to 1, because Node.js
 * treats a delay of 0 as 1 ms.
 */
export function virtualTimeout(
  real: AnyFunction,
  isRepeated: boolean,
  minMs: number = 1,
): AnyFunction {
  return function (callback: Callback, ms: number = 0, ...args: unknown[]) {
    const context = currentContext()
    if (context === undefined) return real(callback, ms, ...args)
    const waitMs = Math.max(minMs, ms)
    // As in Node.js, the callback runs in the async context in which the timer was set. This
    // preserves the user's `AsyncLocalStorage` values and the simulated process.
    const call = AsyncResource.bind(guarded(callback))
    return new VirtualTimer(() => {
      const next = (): (() => void) => {
        return context.after(waitMs, () => {
          if (isRepeated) cancel = next()
          call(...args)
        })
      }
      let cancel = next()
      return () => cancel()
    })
  }
}

export function virtualClear(real: AnyFunction): AnyFunction {
  return (timer: unknown) => (timer instanceof VirtualTimer ? void timer.close() : real(timer))
}

/** Returns a replacement for `setTimeout` from `node:timers/promises`. */
export function virtualSleep(real: AnyFunction, minMs: number = 1): AnyFunction {
  return (ms: number = 0, value?: unknown, options: { signal?: AbortSignal } = {}) => {
    const context = currentContext()
    if (context === undefined) return real(ms, value, options)
    return new Promise((resolve, reject) => {
      const { signal } = options
      const abort = (): void => {
        cancel()
        reject(abortError(signal))
      }
      if (signal?.aborted) return reject(abortError(signal))
      signal?.addEventListener('abort', abort)
      const cancel = context.after(Math.max(minMs, ms), () => {
        signal?.removeEventListener('abort', abort)
        resolve(value)
      })
    })
  }
}

/** Creates the same `AbortError` that Node.js uses for an aborted timer. */
function abortError(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason })
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

/** Returns a replacement for `setInterval` from `node:timers/promises`. */
export function virtualIntervalIterator(real: AnyFunction, wait: AnyFunction): AnyFunction {
  const beats = async function* (ms?: number, value?: unknown, options?: object): AsyncGenerator {
    for (;;) yield await wait(ms, value, options)
  }
  return (...args) => (currentContext() === undefined ? real(...args) : beats(...args))
}

/** Fills a buffer with pseudorandom bytes that are derived from the simulation's seed. */
export function fillRandom<T extends ArrayBufferView>(view: T, context: ProcessContext): T {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  for (let at = 0; at < bytes.length; at++) bytes[at] = context.random() >>> 24
  return view
}

/**
 * Returns a replacement for `process.exit`. The replacement throws, because exiting the real
 * process would abort the simulation and the rest of a sweep.
 */
export function forbiddenExit(real: AnyFunction): AnyFunction {
  return (code) => {
    const context = currentContext()
    if (context === undefined) return real.call(process, code)
    throw new SimError(
      'USAGE',
      `${context.name} called process.exit, which is not allowed in a simulation; use world.kill() instead`,
    )
  }
}

/** Returns a replacement for `process.hrtime`, including `hrtime.bigint`. */
export function virtualHrtime(real: typeof process.hrtime): typeof process.hrtime {
  const bigint = (): bigint => {
    const context = currentContext()
    return context === undefined ? real.bigint() : BigInt(Math.round(context.now() * 1e6))
  }
  const pair = (since?: [number, number]): [number, number] => {
    if (currentContext() === undefined) return real(since)
    const [seconds, nanos] = since ?? [0, 0]
    const passed = bigint() - BigInt(seconds) * 1_000_000_000n - BigInt(nanos)
    return [Number(passed / 1_000_000_000n), Number(passed % 1_000_000_000n)]
  }
  return Object.assign(pair, { bigint })
}

/**
 * Returns a replacement for a socket method. The replacement throws if it is called inside a
 * simulation, because real sockets work in real time and would make the run nondeterministic.
 */
export function forbiddenSocketCall(what: string, real: AnyFunction): AnyFunction {
  return function (this: unknown, ...args: unknown[]) {
    const context = currentContext()
    if (context === undefined) return real.apply(this, args)
    throw new SimError(
      'USAGE',
      `${context.name} tried to use a real socket (${what}), which is not allowed in a simulation; use fetch or cluster messages instead`,
    )
  }
}

/**
 * Returns a replacement for `Date` that reads the current time from the simulated process's wall
 * clock.
 */
export function virtualDate(RealDate: DateConstructor): DateConstructor {
  const nowMs = (): number => currentContext()?.wallMs() ?? RealDate.now()
  return new Proxy(RealDate, {
    get: (target, key) => (key === 'now' ? nowMs : Reflect.get(target, key)),
    apply: () => new RealDate(nowMs()).toString(),
    construct: (target, args, made) => {
      return Reflect.construct(target, args.length === 0 ? [nowMs()] : args, made) as Date
    },
  })
}

export function virtualAbortTimeout(real: typeof AbortSignal.timeout): typeof AbortSignal.timeout {
  return (ms) => {
    const context = currentContext()
    if (context === undefined) return real.call(AbortSignal, ms)
    const control = new AbortController()
    const why = new DOMException('The operation was aborted due to timeout', 'TimeoutError')
    context.after(
      ms,
      AsyncResource.bind(() => control.abort(why)),
    )
    return control.signal
  }
}

export function virtualUuid(real: AnyFunction): AnyFunction {
  return (...args: unknown[]) => {
    const context = currentContext()
    if (context === undefined) return real(...args)
    const bytes = fillRandom(Buffer.alloc(16), context)
    // Set the version (4) and variant bits of the UUID, as specified in RFC 9562 §5.4.
    bytes[6] = (bytes[6] & 0x0f) | 0x40
    bytes[8] = (bytes[8] & 0x3f) | 0x80
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  }
}

/**
 * Returns the `joinCluster` implementation of the current simulated process, or undefined outside a
 * simulation.
 */
export function currentJoinFunction(): ((options: ClusterOptions) => Promise<Cluster>) | undefined {
  const context = currentContext()
  return context === undefined ? undefined : (options) => context.join(options)
}
