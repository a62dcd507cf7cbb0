import { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { parseEnv } from 'node:util'

const realProcess = process
/** These members belong to the test runner's channel to its parent. */
const HIDDEN = ['send', 'channel', 'connected', 'disconnect', 'mainModule']

/** Like the real `process.env`, the result converts the values that are assigned to strings. */
function environmentOf(given: object): NodeJS.ProcessEnv {
  const env = new Proxy({}, { set: (own, key, value) => Reflect.set(own, key, String(value)) })
  const defined = Object.entries(given).filter(([, value]) => value !== undefined)
  return Object.assign(env, Object.fromEntries(defined))
}

/** Imitates `process.finalization`. Garbage collection is not repeatable, so every object survives. */
function finalizationOf(events: EventEmitter): object {
  const removers = new Map<object, (() => void)[]>()
  const on = (event: string) => (held: object, finalise: (held: object, event: string) => void) => {
    const listener = (): void => finalise(held, event)
    events.once(event, listener)
    removers.getOrInsert(held, []).push(() => events.off(event, listener))
  }
  function unregister(held: object): void {
    for (const remove of removers.get(held) ?? []) remove()
    removers.delete(held)
  }
  return { register: on('exit'), registerBeforeExit: on('beforeExit'), unregister }
}

/**
 * Returns what a simulated process sees as `process`. It has its own listeners and `members`, and
 * reads everything else from the real object, which no assignment can change.
 */
export function processObject(env: object, members: object): NodeJS.Process {
  const events = new EventEmitter()
  const own = Object.assign(events, members, {
    [Symbol.toStringTag]: 'process',
    env: environmentOf(env),
    execArgv: [],
    exitCode: undefined,
    // A parent of 1 means that the process is an orphan.
    ppid: 2,
    stdin: Readable.from([]),
    openStdin: (): Readable => own.stdin.resume(),
    finalization: finalizationOf(events),
    loadEnvFile(file: string = '.env'): void {
      Object.assign(own.env, { ...parseEnv(readFileSync(file, 'utf8')), ...own.env })
    },
  })
  for (const key of Object.keys(realProcess)) {
    if (key in own || HIDDEN.includes(key)) continue
    Object.defineProperty(own, key, {
      configurable: true,
      enumerable: true,
      get: () => Reflect.get(realProcess, key),
      set(value) {
        Object.defineProperty(own, key, { value, writable: true })
      },
    })
  }
  return own as unknown as NodeJS.Process
}
