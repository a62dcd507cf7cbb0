import { createRequire, syncBuiltinESMExports } from 'node:module'
import { promisify } from 'node:util'
import { simulateJoins } from '../../lib/cluster/index.js'
import {
  abortAfter,
  beating,
  clearing,
  dating,
  exiting,
  fill,
  forbidden,
  joining,
  pausing,
  ticking,
  timeout,
  uuid,
  type AnyFunction,
  type Callback,
} from './global-replacements.js'
import { surrounding } from './process-context.js'

// Code that runs in a simulation may call `setTimeout`, `Date.now` or `fetch` as it does in production.
// While a simulation is under way these are replaced: code of a simulated process gets the time of that
// process, and all other code of this program the real one.

/** What `setImmediate` takes, so that code which polls with it comes to an end. */
const SOON_MS = 0.01

const require = createRequire(import.meta.url)
/** The same objects as `import … from 'node:timers'` has, but their properties can be replaced. */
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

/** How many simulations are under way. */
let users = 0
let putBack: (() => void)[] = []

function replace<T extends object, K extends keyof T>(
  of: T,
  key: K,
  make: (real: NonNullable<T[K]>) => unknown,
): void {
  const had = Object.getOwnPropertyDescriptor(of, key)
  const enumerable = had?.enumerable ?? true
  const value = make(of[key] as NonNullable<T[K]>)
  Object.defineProperty(of, key, { value, configurable: true, writable: true, enumerable })
  putBack.push(() => {
    if (had === undefined) delete of[key]
    else Object.defineProperty(of, key, had)
  })
}

/** Replaces the globals until the function that it returns is called. */
export function virtualGlobals(): () => void {
  if (users++ === 0) {
    begin()
    // For good: code of a simulated process may go on after its simulation, and must not join a real cluster.
    simulateJoins(joining)
  }
  let over = false
  return () => {
    if (over) return
    over = true
    if (--users > 0) return
    for (const put of putBack.toReversed()) put()
    putBack = []
    syncBuiltinESMExports()
  }
}

function begin(): void {
  const { timers, promises, crypto, dgram, net } = modules
  const wait = pausing(promises.setTimeout)
  const asPromise = (make: AnyFunction): AnyFunction => {
    return Object.defineProperty(make, promisify.custom, { value: wait })
  }
  for (const of of [globalThis, timers] as Record<string, AnyFunction>[]) {
    replace(of, 'setTimeout', (real) => asPromise(timeout(real, false)))
    replace(of, 'setInterval', (real) => timeout(real, true))
    replace(of, 'setImmediate', (real) => {
      const later = timeout((callback, _ms, ...args) => real(callback, ...args), false, SOON_MS)
      return (callback: Callback, ...args: unknown[]) => later(callback, 0, ...args)
    })
    for (const name of ['clearTimeout', 'clearInterval', 'clearImmediate']) {
      replace(of, name, clearing)
    }
  }
  replace(promises, 'setTimeout', () => wait)
  replace(promises, 'setInterval', (real) => beating(real, wait))
  replace(promises, 'setImmediate', (real) => {
    const soon = pausing((_ms, ...args) => real(...args), SOON_MS)
    return (...args: unknown[]) => soon(0, ...args)
  })
  replace(modules.scheduler, 'wait', (real) => {
    const later = pausing((ms, _value, options) => real.call(modules.scheduler, ms, options))
    return (ms: number, options?: object) => later(ms, undefined, options)
  })
  replace(globalThis, 'Date', dating)
  replace(Date.prototype as { constructor: unknown }, 'constructor', () => Date)
  replace(process, 'hrtime', ticking)
  replace(process, 'exit', exiting)
  replace(globalThis.performance, 'now', (real) => {
    return () => surrounding()?.now() ?? real.call(globalThis.performance)
  })
  replace(Math, 'random', (real) => () => {
    const bits = surrounding()?.random()
    return bits === undefined ? real() : (bits >>> 0) / 2 ** 32
  })
  replace(crypto, 'randomUUID', uuid)
  replace(globalThis.crypto, 'getRandomValues', (real) => (view: ArrayBufferView) => {
    const own = surrounding()
    return own === undefined ? real.call(globalThis.crypto, view as Uint8Array) : fill(view, own)
  })
  replace(globalThis.crypto, 'randomUUID', (real) => uuid(real.bind(globalThis.crypto)))
  replace(AbortSignal, 'timeout', abortAfter)
  replace(globalThis, 'fetch', (real) => {
    return (input: string | URL | Request, init?: RequestInit) => {
      return surrounding()?.fetch(input, init) ?? real(input, init)
    }
  })
  replace(net.Socket.prototype, 'connect', (real) => forbidden('net.connect', real))
  replace(net.Server.prototype, 'listen', (real) => forbidden('net.Server.listen', real))
  replace(dgram.Socket.prototype, 'bind', (real) => forbidden('dgram.bind', real))
  replace(dgram.Socket.prototype, 'send', (real) => forbidden('dgram.send', real))
  syncBuiltinESMExports()
}
