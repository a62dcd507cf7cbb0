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

/**
 * Returns what a simulated process sees as `process`. It has its own listeners and `members`, and
 * reads everything else from the real object, which no assignment can change.
 */
export function processObject(env: object, members: object): NodeJS.Process {
  const own = Object.assign(new EventEmitter(), members, {
    [Symbol.toStringTag]: 'process',
    env: environmentOf(env),
    execArgv: [],
    exitCode: undefined,
    stdin: Readable.from([]),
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
