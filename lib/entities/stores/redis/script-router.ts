import type { EventEmitter } from 'node:events'
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { Evaluate } from '../../../adapters/guards.js'
import { badOption, errorMessage, GyreError } from '../../../base/error.js'
import { formatValue } from '../../../base/option-validation.js'
import { adaptClient, type Client } from './redis-clients.js'

/** A replica rejects scripts immediately, so replacements need a minimum interval. */
const MIN_SPARE_AGE_MS = 250
/** A spare that is not used closes its connections, so that it cannot keep the process alive. */
const MAX_IDLE_MS = 5_000

/** Matches the replies of a server that is not a working primary. */
const WRONG_SERVER = /\b(READONLY|LOADING|MASTERDOWN|CLUSTERDOWN)\b/
/** Matches any error that a server has sent, as opposed to an error of the client. */
const SERVER_REPLY = /^[A-Z]{3,} /

/** All stores that use the same client share its spares. */
const routers = new WeakMap<object, ScriptRouter>()

export function isReadOnlyError(error: unknown): boolean {
  return /\bREADONLY\b/.test(errorMessage(error))
}

/**
 * Returns the function that runs scripts for the `client` or the `evaluate` option. `caller` names the
 * function that received them. A client's connection is replaced if it is silent for `timeoutMs`.
 * @throws GyreError `BAD_OPTION`
 */
export function evaluateOf(options: unknown, caller: string, timeoutMs: number): Evaluate {
  const { client, evaluate } = Object(options) as Record<string, unknown>
  if (client === undefined ? typeof evaluate !== 'function' : evaluate !== undefined) {
    throw badOption(
      `expected either a client of ioredis or node-redis, as in ${caller}({ client }), or a function that runs a Lua script, as in ${caller}({ evaluate: (script, keys, args) => client.eval(script, { keys, arguments: args }) })`,
    )
  }
  if (client === undefined) return evaluate as Evaluate
  const router = routers.get(client as object) ?? createRouter(client)
  return (script, keys, args) => router.run(script, keys, args, timeoutMs)
}

function createRouter(client: unknown): ScriptRouter {
  const adapted = adaptClient(client)
  if (adapted === undefined) {
    throw badOption(
      `client: expected a client, a cluster or a Sentinel client of ioredis or node-redis, got ${typeof client === 'string' ? 'a string' : formatValue(client)}`,
    )
  }
  const router = new ScriptRouter(adapted)
  // A cluster of node-redis emits the second event when it is closed.
  for (const event of ['end', 'disconnect']) (client as EventEmitter).on(event, router.closeSpares)
  routers.set(client as object, router)
  return router
}

/**
 * Runs scripts on the user's client, and replaces a connection that leads to a silent or read-only server.
 *
 * Only a new connection resolves the primary's address again, but the application may be using the client
 * too, so it must stay open. Scripts therefore move to a spare, which is a duplicate of the client that gyre
 * owns. In a cluster, only the scripts for the affected key move, so that other shards are not disturbed.
 */
class ScriptRouter {
  private readonly client: Client
  /** The spare for each key that has failed. A single server has one entry, for the empty string. */
  private readonly spares = new Map<string, Spare>()
  private newest: Spare | undefined

  constructor(client: Client) {
    this.client = client
  }

  async run(script: string, keys: string[], args: string[], timeoutMs: number): Promise<unknown> {
    const { client } = this
    const route = client.isCluster ? keys[0] : ''
    const spare = client.isClosed() ? undefined : this.spares.get(route)
    try {
      return await respondsWithin((spare ?? client).evaluate(script, keys, args), timeoutMs)
    } catch (error) {
      const message = errorMessage(error)
      const isConnectionBad = WRONG_SERVER.test(message) || !SERVER_REPLY.test(message)
      if (isConnectionBad && !client.isClosed() && this.spares.get(route) === spare) {
        this.replace(route, spare)
      }
      throw error
    }
  }

  readonly closeSpares = (): void => {
    for (const spare of this.spares.values()) spare.close()
    this.spares.clear()
  }

  private replace(route: string, failed: Spare | undefined): void {
    if (failed !== undefined && performance.now() - failed.createdAt < MIN_SPARE_AGE_MS) return
    if (this.newest === undefined || this.newest === failed) this.newest = new Spare(this.client)
    this.spares.set(route, this.newest)
    if (![...this.spares.values()].includes(failed as Spare)) failed?.close()
  }
}

/** A duplicate of the user's client, which is connected only while it is being used. */
class Spare {
  readonly createdAt = performance.now()
  private readonly original: Client
  private open: { client: Client; ready: Promise<unknown>; idle: NodeJS.Timeout } | undefined
  private running = 0

  constructor(original: Client) {
    this.original = original
  }

  async evaluate(script: string, keys: string[], args: string[]): Promise<unknown> {
    const open = (this.open ??= this.connect())
    this.running++
    try {
      await open.ready
      return await open.client.evaluate(script, keys, args)
    } finally {
      this.running--
      if (this.open === open) open.idle.refresh()
    }
  }

  close(): void {
    const { open } = this
    if (open === undefined) return
    this.open = undefined
    clearTimeout(open.idle)
    const destroy = async (): Promise<unknown> => open.client.destroy()
    // A client that is destroyed while it is connecting can still open a connection afterwards.
    void Promise.allSettled([destroy(), open.ready.then(destroy)])
  }

  private connect(): NonNullable<Spare['open']> {
    const client = this.original.duplicate()
    const idle = setTimeout(() => this.running === 0 && this.close(), MAX_IDLE_MS).unref()
    return { client, ready: client.connect(), idle }
  }
}

function respondsWithin(response: Promise<unknown>, timeoutMs: number): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      const message = `Redis did not respond within ${Math.round(timeoutMs)} ms, so the script may or may not have run; check the server and the connection to it`
      reject(new GyreError('DEADLINE', message))
    }
    // If the event loop was blocked, the response may be waiting in the socket.
    const timer = setTimeout(() => setImmediate(expire), timeoutMs)
    void response.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
