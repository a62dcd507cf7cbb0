import { AsyncResource } from 'node:async_hooks'
import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'
import { SimError } from '../plans/sim-error.js'
import { currentContext, type ProcessContext } from './process-context.js'

// What stands in for the globals of Node in the code of simulated processes. Each of these is given the real
// function, for all other code.

/** What a virtual `setTimeout` returns: it can do what a `Timeout` of Node can. */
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

/** `leastMs`: with Node, a time-out of 0 takes 1 ms. */
export function virtualTimeout(
  real: AnyFunction,
  isRepeated: boolean,
  minMs: number = 1,
): AnyFunction {
  return function (callback: Callback, ms: number = 0, ...args: unknown[]) {
    const context = currentContext()
    if (context === undefined) return real(callback, ms, ...args)
    const waitMs = Math.max(minMs, ms)
    // As with Node, it runs in the context in which it was set: that of an `AsyncLocalStorage`, and ours.
    const call = AsyncResource.bind(callback)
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

/** `setTimeout` of `node:timers/promises`. */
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

/** What Node's own functions reject with. */
function abortError(signal: AbortSignal | undefined): Error {
  const error = new Error('The operation was aborted', { cause: signal?.reason })
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

/** `setInterval` of `node:timers/promises`. */
export function virtualIntervalIterator(real: AnyFunction, wait: AnyFunction): AnyFunction {
  const beats = async function* (ms?: number, value?: unknown, options?: object): AsyncGenerator {
    for (;;) yield await wait(ms, value, options)
  }
  return (...args) => (currentContext() === undefined ? real(...args) : beats(...args))
}

/** Random bytes: the same for each run with the same seed. */
export function fillRandom<T extends ArrayBufferView>(view: T, context: ProcessContext): T {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
  for (let at = 0; at < bytes.length; at++) bytes[at] = context.random() >>> 24
  return view
}

/** Ending the real process would end the simulation, and all others of a sweep. */
export function forbiddenExit(real: AnyFunction): AnyFunction {
  return (code) => {
    const context = currentContext()
    if (context === undefined) return real.call(process, code)
    throw new SimError(
      'USAGE',
      `${context.name} calls process.exit: in a simulation use world.kill`,
    )
  }
}

/** `process.hrtime`, with `bigint`. */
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

/** A real socket would take real time, while the simulation runs on. */
export function forbiddenSocketCall(what: string, real: AnyFunction): AnyFunction {
  return function (this: unknown, ...args: unknown[]) {
    const context = currentContext()
    if (context === undefined) return real.apply(this, args)
    throw new SimError(
      'USAGE',
      `${context.name} uses a real socket (${what}): in a simulation use fetch, or the cluster's messages`,
    )
  }
}

/** `Date`, but without arguments it is now, in the process whose code runs. */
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
    // Version 4, variant 1 (RFC 9562 §5.4).
    bytes[6] = (bytes[6] & 0x0f) | 0x40
    bytes[8] = (bytes[8] & 0x3f) | 0x80
    return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  }
}

/** How the process whose code is running joins. */
export function currentJoinFunction(): ((options: ClusterOptions) => Promise<Cluster>) | undefined {
  const context = currentContext()
  return context === undefined ? undefined : (options) => context.join(options)
}
