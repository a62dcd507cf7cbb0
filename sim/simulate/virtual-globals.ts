import { createRequire, syncBuiltinESMExports } from 'node:module'
import { promisify } from 'node:util'
import { simulateJoins } from '../../lib/cluster/index.js'
import {
  virtualAbortTimeout,
  virtualIntervalIterator,
  virtualClear,
  virtualDate,
  forbiddenExit,
  fillRandom,
  forbiddenSocketCall,
  currentJoinFunction,
  virtualSleep,
  virtualHrtime,
  virtualTimeout,
  virtualUuid,
  type AnyFunction,
  type Callback,
} from './global-replacements.js'
import { currentContext } from './process-context.js'
import { detectRealTimers } from './real-timer-detector.js'
import { guardedEmit, guardedQueue } from './stray-errors.js'

// Replaces globals such as `setTimeout`, `Date` and `fetch` while a simulation is running, so that
// production code runs unchanged. Code in a simulated process gets virtual time, and all other code
// still gets the real functions.

/**
 * Virtual duration of a `setImmediate`. It is not zero, so that time still advances while code
 * polls in a `setImmediate` loop.
 */
const IMMEDIATE_MS = 0.01

const require = createRequire(import.meta.url)
/**
 * The built-in modules are loaded with `require`, because the properties of ES module namespaces
 * are read-only.
 */
const modules = {
  timers: require('node:timers') as Record<string, AnyFunction>,
  promises: require('node:timers/promises') as Record<string, AnyFunction>,
  scheduler: require('node:timers/promises').scheduler as Record<string, AnyFunction>,
  crypto: require('node:crypto') as Record<string, AnyFunction>,
  dgram: require('node:dgram') as { Socket: { prototype: Record<string, AnyFunction> } },
  net: require('node:net') as Record<
    'Socket' | 'Server',
    { prototype: Record<string, AnyFunction> }
  >,
}

/** Number of simulations in progress. The globals are restored when the last one finishes. */
let activeSimulations = 0
let restorers: (() => void)[] = []

function replace<T extends object, K extends keyof T>(
  of: T,
  key: K,
  make: (real: NonNullable<T[K]>) => unknown,
): void {
  const had = Object.getOwnPropertyDescriptor(of, key)
  const enumerable = had?.enumerable ?? true
  const value = make(of[key] as NonNullable<T[K]>)
  Object.defineProperty(of, key, { value, configurable: true, writable: true, enumerable })
  restorers.push(() => {
    if (had === undefined) delete of[key]
    else Object.defineProperty(of, key, had)
  })
}

/** Installs the virtual globals, and returns a function that restores the real ones. */
export function virtualGlobals(): () => void {
  if (activeSimulations++ === 0) {
    installReplacements()
    restorers.push(detectRealTimers())
    // This hook is never removed. Code from a simulated process may outlive its simulation, and
    // must not join a real cluster.
    simulateJoins(currentJoinFunction)
  }
  let over = false
  return () => {
    if (over) return
    over = true
    if (--activeSimulations > 0) return
    for (const put of restorers.toReversed()) put()
    restorers = []
    syncBuiltinESMExports()
  }
}

function installReplacements(): void {
  const { timers, promises, crypto, dgram, net } = modules
  const wait = virtualSleep(promises.setTimeout)
  const asPromise = (make: AnyFunction): AnyFunction => {
    return Object.defineProperty(make, promisify.custom, { value: wait })
  }
  for (const of of [globalThis, timers] as Record<string, AnyFunction>[]) {
    replace(of, 'setTimeout', (real) => asPromise(virtualTimeout(real, false)))
    replace(of, 'setInterval', (real) => virtualTimeout(real, true))
    replace(of, 'setImmediate', (real) => {
      const later = virtualTimeout(
        (callback, _ms, ...args) => real(callback, ...args),
        false,
        IMMEDIATE_MS,
      )
      return (callback: Callback, ...args: unknown[]) => later(callback, 0, ...args)
    })
    for (const name of ['clearTimeout', 'clearInterval', 'clearImmediate']) {
      replace(of, name, virtualClear)
    }
  }
  replace(promises, 'setTimeout', () => wait)
  replace(promises, 'setInterval', (real) => virtualIntervalIterator(real, wait))
  replace(promises, 'setImmediate', (real) => {
    const soon = virtualSleep((_ms, ...args) => real(...args), IMMEDIATE_MS)
    return (...args: unknown[]) => soon(0, ...args)
  })
  replace(modules.scheduler, 'wait', (real) => {
    const later = virtualSleep((ms, _value, options) => real.call(modules.scheduler, ms, options))
    return (ms: number, options?: object) => later(ms, undefined, options)
  })
  replace(globalThis, 'Date', virtualDate)
  replace(Date.prototype as { constructor: unknown }, 'constructor', () => Date)
  replace(process, 'hrtime', virtualHrtime)
  replace(process, 'exit', forbiddenExit)
  replace(process as unknown as Record<string, AnyFunction>, 'emit', guardedEmit)
  replace(process, 'nextTick', guardedQueue)
  replace(globalThis, 'queueMicrotask', guardedQueue)
  replace(globalThis.performance, 'now', (real) => {
    return () => currentContext()?.now() ?? real.call(globalThis.performance)
  })
  replace(Math, 'random', (real) => () => {
    const bits = currentContext()?.random()
    return bits === undefined ? real() : (bits >>> 0) / 2 ** 32
  })
  replace(crypto, 'randomUUID', virtualUuid)
  replace(globalThis.crypto, 'getRandomValues', (real) => (view: ArrayBufferView) => {
    const own = currentContext()
    return own === undefined
      ? real.call(globalThis.crypto, view as Uint8Array)
      : fillRandom(view, own)
  })
  replace(globalThis.crypto, 'randomUUID', (real) => virtualUuid(real.bind(globalThis.crypto)))
  replace(AbortSignal, 'timeout', virtualAbortTimeout)
  replace(globalThis, 'fetch', (real) => {
    return (input: string | URL | Request, init?: RequestInit) => {
      return currentContext()?.fetch(input, init) ?? real(input, init)
    }
  })
  replace(net.Socket.prototype, 'connect', (real) => forbiddenSocketCall('net.connect', real))
  replace(net.Server.prototype, 'listen', (real) => forbiddenSocketCall('net.Server.listen', real))
  replace(dgram.Socket.prototype, 'bind', (real) => forbiddenSocketCall('dgram.bind', real))
  replace(dgram.Socket.prototype, 'send', (real) => forbiddenSocketCall('dgram.send', real))
  syncBuiltinESMExports()
}
