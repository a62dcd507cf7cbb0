import type { EventEmitter } from 'node:events'
import { ignore, type Client } from './redis-clients.js'

/** The parts of ioredis that gyre uses. */
export interface IoRedis extends EventEmitter {
  readonly isCluster: boolean
  readonly status: string
  readonly options?: { readonly db?: number }
  readonly manuallyClosing?: boolean
  /** The state of the connection, and that of the lost connection during a reconnect. */
  readonly condition?: { readonly select: number } | null
  readonly prevCondition?: { readonly select: number } | null
  eval(script: string, keyCount: number, keysAndArgs: string[]): Promise<unknown>
  duplicate(...args: unknown[]): IoRedis
  connect(): Promise<unknown>
  disconnect(): void
}

export function adaptIoRedis(client: IoRedis): Client {
  const { isCluster } = client.on('error', ignore)
  // If Sentinel announces a failover while the client is connecting, the client ends without being closed.
  let isConnecting = client.status === 'connecting'
  client.on('connecting', () => (isConnecting = true)).on('close', () => (isConnecting = false))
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
    isClosed: () => client.status === 'end' && (!isConnecting || client.manuallyClosing === true),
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
