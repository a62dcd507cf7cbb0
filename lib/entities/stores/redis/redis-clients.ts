import type { EventEmitter } from 'node:events'
import type { Evaluate } from '../../../adapters/guards.js'
import { errorMessage } from '../../../base/error.js'
import { warnAboutClient } from '../batching/index.js'

/** The application can select another database at any time, and node-redis does not reveal that. */
const DATABASE_CHECK_INTERVAL_MS = 1_000

/** The operations that gyre needs from the user's client, whichever library it comes from. */
export interface Client {
  /** Whether different keys can lead to different servers. */
  readonly isCluster: boolean
  readonly evaluate: Evaluate
  /** Whether the client has been closed, or has not been opened yet. */
  isClosed(): boolean
  /** Whether the client's database is known. Otherwise, a duplicate could use another database. */
  canDuplicate(): boolean
  /** Connects a client with the same options and the same database. */
  duplicate(): Duplicate
}

export interface Duplicate {
  /** Resolves once `evaluate` may be called. */
  readonly ready: Promise<unknown>
  readonly evaluate: Evaluate
  /** Closes the connections without waiting for responses. It can throw or reject. */
  destroy(): unknown
}

interface IoRedis extends EventEmitter {
  readonly isCluster: boolean
  readonly status: string
  readonly options?: { readonly db?: number }
  /** The state of the connection, and that of the lost connection during a reconnect. */
  readonly condition?: { readonly select: number } | null
  readonly prevCondition?: { readonly select: number } | null
  eval(script: string, keyCount: number, keysAndArgs: string[]): Promise<unknown>
  duplicate(...args: unknown[]): IoRedis
  connect(): Promise<unknown>
  disconnect(): void
}

interface NodeRedis extends EventEmitter {
  readonly isOpen: boolean
  readonly options?: { readonly database?: number; readonly socket?: object }
  eval(script: string, options: { keys: string[]; arguments: string[] }): Promise<unknown>
  sendCommand(words: string[]): Promise<unknown>
  /** The form for a cluster. */
  sendCommand(key: string, isReadOnly: boolean, words: string[]): Promise<unknown>
  /** Clusters and Sentinel clients lack this method, so their options determine their database. */
  select?(database: number): Promise<unknown>
  duplicate(overrides?: object): NodeRedis
  connect(): Promise<unknown>
  /** Version 4 has only `disconnect`. */
  destroy?(): unknown
  disconnect(): unknown
}

/** The client reconnects by itself, but an error without a listener ends the process. */
const ignore = (): void => {}

/** Adapts a client of ioredis or node-redis. Returns undefined for any other value. */
export function adaptClient(client: unknown): Client | undefined {
  const found = Object(client) as IoRedis & NodeRedis
  if (typeof found.eval !== 'function' || typeof found.duplicate !== 'function') return undefined
  if (typeof found.status === 'string') return adaptIoRedis(found)
  return typeof found.isOpen === 'boolean' ? adaptNodeRedis(found) : undefined
}

function adaptIoRedis(client: IoRedis): Client {
  const { isCluster } = client.on('error', ignore)
  const configured = (): number | undefined => client.options?.db
  const database = (): number | undefined => {
    return (client.prevCondition ?? client.condition)?.select ?? configured()
  }
  return {
    isCluster,
    evaluate(script, keys, args) {
      // While version 5 reconnects, it queues commands for the database of its options.
      if (client.status !== 'ready' && client.prevCondition && database() !== configured()) {
        return Promise.reject(new Error('the Redis client is not connected'))
      }
      return evaluateOnIoRedis(client, script, keys, args)
    },
    isClosed: () => client.status === 'end',
    canDuplicate: () => true,
    duplicate() {
      const copy = isCluster
        ? client.duplicate([], { lazyConnect: true })
        : client.duplicate({ lazyConnect: true, db: database() })
      return {
        ready: copy.on('error', ignore).connect(),
        evaluate: (script, keys, args) => evaluateOnIoRedis(copy, script, keys, args),
        destroy: () => copy.disconnect(),
      }
    },
  }
}

function evaluateOnIoRedis(
  client: IoRedis,
  script: string,
  keys: string[],
  args: string[],
): Promise<unknown> {
  return client.eval(script, keys.length, keys.concat(args))
}

function adaptNodeRedis(client: NodeRedis): Client {
  client.on('error', ignore)
  let database: number | undefined
  let checkAt = client.select === undefined ? Infinity : -Infinity
  const checkDatabase = async (): Promise<void> => {
    checkAt = Infinity
    try {
      const info = String(await client.sendCommand(['CLIENT', 'INFO']))
      const found = /\bdb=(\d+)/.exec(info)
      if (found === null) return warnIfUnknown('the reply names no database')
      database = Number(found[1])
    } catch (error) {
      if (/^(NOPERM|ERR) (?!max number)/.test(errorMessage(error)))
        return warnIfUnknown(errorMessage(error))
    }
    checkAt = database === undefined ? -Infinity : performance.now() + DATABASE_CHECK_INTERVAL_MS
  }
  const warnIfUnknown = (reason: string): void => {
    if (database !== undefined) return
    warnAboutClient(
      client,
      `a silent or read-only connection of node-redis cannot be replaced, because CLIENT INFO has not revealed its database (${reason}); allow that command, or use ioredis`,
    )
  }
  return {
    isCluster: 'masters' in client,
    evaluate(script, keys, args) {
      if (performance.now() >= checkAt) void checkDatabase()
      return evaluateOnNodeRedis(client, script, keys, args)
    },
    isClosed: () => !client.isOpen,
    canDuplicate: () => client.select === undefined || database !== undefined,
    duplicate: () => duplicateNodeRedis(client, database),
  }
}

function evaluateOnNodeRedis(
  client: NodeRedis,
  script: string,
  keys: string[],
  args: string[],
): Promise<unknown> {
  if (client.destroy !== undefined || !('masters' in client)) {
    return client.eval(script, { keys, arguments: args })
  }
  // In a cluster of version 4, `eval` picks a random node, and loops for ever if the cluster is closed.
  return client.sendCommand(keys[0], false, ['EVAL', script, String(keys.length), ...keys, ...args])
}

function duplicateNodeRedis(client: NodeRedis, database: number | undefined): Duplicate {
  // Without a signal, versions 4 and 5 never close a socket that is connecting when the client is closed.
  const closing = new AbortController()
  const socket = { ...client.options?.socket, signal: closing.signal }
  const copy = client.duplicate(client.select === undefined ? {} : { socket }).on('error', ignore)
  const connect = async (): Promise<void> => {
    await copy.connect()
    // The option `database` would not override a database in the URL.
    if (database !== undefined && database !== (copy.options?.database ?? 0))
      await copy.select?.(database)
  }
  return {
    ready: connect(),
    evaluate: (script, keys, args) => evaluateOnNodeRedis(copy, script, keys, args),
    destroy() {
      closing.abort()
      return copy.destroy === undefined ? copy.disconnect() : copy.destroy()
    },
  }
}
