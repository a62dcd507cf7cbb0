import type { EventEmitter } from 'node:events'
import type { Evaluate } from '../../../adapters/guards.js'

/** The operations that gyre needs from a client, whichever library it comes from. */
export interface Client {
  /** Whether different keys can lead to different servers. */
  readonly isCluster: boolean
  readonly evaluate: Evaluate
  /** Whether the client has been closed, or has not been opened yet. */
  isClosed(): boolean
  /** Returns a client with the same options, which is not connected yet. */
  duplicate(): Client
  connect(): Promise<unknown>
  /** Closes the connections without waiting for responses. It can throw or reject. */
  destroy(): unknown
}

interface IoRedis extends EventEmitter {
  readonly isCluster: boolean
  readonly status: string
  eval(script: string, keyCount: number, keysAndArgs: string[]): Promise<unknown>
  duplicate(...args: unknown[]): IoRedis
  connect(): Promise<unknown>
  disconnect(): void
}

interface NodeRedis extends EventEmitter {
  readonly isOpen: boolean
  eval(script: string, options: { keys: string[]; arguments: string[] }): Promise<unknown>
  duplicate(): NodeRedis
  connect(): Promise<unknown>
  destroy(): unknown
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
  const lazy = { lazyConnect: true }
  return {
    isCluster,
    evaluate: (script, keys, args) => client.eval(script, keys.length, keys.concat(args)),
    isClosed: () => client.status === 'end',
    duplicate: () => adaptIoRedis(isCluster ? client.duplicate([], lazy) : client.duplicate(lazy)),
    connect: () => client.connect(),
    destroy: () => client.disconnect(),
  }
}

function adaptNodeRedis(client: NodeRedis): Client {
  client.on('error', ignore)
  return {
    isCluster: 'masters' in client,
    evaluate: (script, keys, args) => client.eval(script, { keys, arguments: args }),
    isClosed: () => !client.isOpen,
    duplicate: () => adaptNodeRedis(client.duplicate()),
    connect: () => client.connect(),
    destroy: () => client.destroy(),
  }
}
