import { setMaxListeners, type EventEmitter } from 'node:events'
import { errorMessage } from '../../../base/error.js'
import { warnAboutClient } from '../../batching/index.js'
import { ignore, type Client, type Duplicate } from './redis-clients.js'

/** The application can select another database at any time, and node-redis does not reveal that. */
const DATABASE_CHECK_INTERVAL_MS = 1_000
/** A proxy can respond to an unsupported command with any error, or can close the connection with its scripts. */
const MAX_FAILED_CHECKS = 3

interface NodeRedisOptions {
  readonly database?: number
  readonly socket?: object
}

/** The parts of node-redis that gyre uses. */
export interface NodeRedis extends EventEmitter {
  readonly isOpen: boolean
  readonly isReady?: boolean
  readonly options?: NodeRedisOptions
  /** The options of a cluster, from version 5. */
  readonly _options?: { readonly defaults?: NodeRedisOptions }
  readonly masters?: readonly { readonly client?: { readonly options?: NodeRedisOptions } }[]
  eval(script: string, options: { keys: string[]; arguments: string[] }): Promise<unknown>
  sendCommand(words: string[]): Promise<unknown>
  /** The form for a cluster. */
  sendCommand(key: string, isReadOnly: boolean, words: string[]): Promise<unknown>
  /** The form for Sentinel. */
  sendCommand(isReadOnly: boolean, words: string[]): Promise<unknown>
  /** Only a cluster has this method. */
  nodeClient(node: unknown): NodeRedis | Promise<NodeRedis>
  /** Clusters and Sentinel clients lack this method, so their options determine their database. */
  select?(database: number): Promise<unknown>
  duplicate(overrides?: object): NodeRedis
  connect(): Promise<unknown>
  /** Version 4 has only `disconnect`. */
  destroy?(): unknown
  disconnect(): unknown
}

export function adaptNodeRedis(client: NodeRedis): Client {
  client.on('error', ignore)
  let database: number | undefined
  let checkAt = client.select === undefined ? Infinity : -Infinity
  /** The checks that have failed although the client was connected, before any check has succeeded. */
  let failedChecks = 0
  const checkDatabase = async (): Promise<void> => {
    const { isReady } = client
    checkAt = Infinity
    try {
      const info = String(await client.sendCommand(['CLIENT', 'INFO']))
      const found = /\bdb=(\d+)/.exec(info)
      if (found === null) return warnIfUnknown('the reply names no database')
      database = Number(found[1])
    } catch (error) {
      const message = errorMessage(error)
      // A server that is not ready yet rejects every command.
      if (isReady && database === undefined && !/^(LOADING|BUSY|MASTERDOWN) /.test(message))
        failedChecks++
      if (/^(NOPERM|ERR) (?!max number)/.test(message) || failedChecks >= MAX_FAILED_CHECKS)
        return warnIfUnknown(message)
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

function sendToPrimaries(client: NodeRedis, words: string[]): Promise<unknown>[] {
  if (client.select !== undefined) return [client.sendCommand(words)]
  if (client.masters === undefined) return [client.sendCommand(false, words)]
  return client.masters.map(async (node) => (await client.nodeClient(node)).sendCommand(words))
}

function duplicateNodeRedis(client: NodeRedis, database: number | undefined): Duplicate {
  const closing = new AbortController()
  const copy = client.duplicate(closableOptions(client, closing.signal)).on('error', ignore)
  const connect = async (): Promise<void> => {
    await copy.connect()
    // The option `database` would not override a database in the URL.
    if (database !== undefined && database !== (copy.options?.database ?? 0))
      await copy.select?.(database)
  }
  return {
    ready: connect(),
    evaluate: (script, keys, args) => evaluateOnNodeRedis(copy, script, keys, args),
    askPrimaries: (words) => Promise.all(sendToPrimaries(copy, words)),
    destroy() {
      closing.abort()
      return copy.destroy === undefined ? copy.disconnect() : copy.destroy()
    },
  }
}

/**
 * Returns the options with which `signal` closes all sockets of a duplicate. Versions 4 and 5 never close a
 * socket that is connecting when the client is closed, and their clusters keep retrying a dead node.
 */
function closableOptions(client: NodeRedis, signal: AbortSignal): object {
  setMaxListeners(0, signal)
  if (client.select !== undefined) return { socket: { ...client.options?.socket, signal } }
  // Version 4 reveals the defaults of a cluster only as the options of its nodes.
  const defaults = client._options
    ? { ...client._options.defaults }
    : client.masters?.find((node) => node.client?.options)?.client?.options
  if (client.masters === undefined || defaults === undefined) return {}
  const { host: _host, port: _port, ...socket } = { ...defaults.socket } as Record<string, unknown>
  const reconnectStrategy = (retries: number): number | false =>
    !signal.aborted && Math.min(50 * retries, 500)
  return { defaults: { ...defaults, socket: { ...socket, signal, reconnectStrategy } } }
}
