import type { EventEmitter } from 'node:events'
import { badOption } from '../../../base/error.js'
import { ignore, type Client } from './redis-clients.js'

/** The parts of ioredis that gyre uses. */
export interface IoRedis extends EventEmitter {
  readonly isCluster: boolean
  readonly status: string
  readonly options?: {
    readonly db?: number
    readonly sentinels?: unknown
    readonly failoverDetector?: boolean
  }
  readonly manuallyClosing?: boolean
  /** The state of the connection, and that of the lost connection during a reconnect. */
  readonly condition?: { readonly select: number } | null
  readonly prevCondition?: { readonly select: number } | null
  eval(script: string, keyCount: number, keysAndArgs: string[]): Promise<unknown>
  call(...words: string[]): Promise<unknown>
  /** Only a cluster has this method. */
  nodes(role: 'master'): IoRedis[]
  duplicate(...args: unknown[]): IoRedis
  connect(): Promise<unknown>
  disconnect(): void
}

/**
 * Rejects a client that would stay with the old primary after a failover. Accepts any other value.
 * @throws GyreError `BAD_OPTION`
 */
export function checkFailoverDetector(client: unknown, caller: string): void {
  const { sentinels, failoverDetector } = (client as IoRedis | undefined)?.options ?? {}
  if (!sentinels || failoverDetector) return
  throw badOption(
    `${caller}: the Sentinel client cannot be used, because it would keep writing to the old primary after a failover, and those writes would be lost; pass failoverDetector: true to new Redis()`,
  )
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
        askPrimaries: (words) =>
          Promise.all((isCluster ? copy.nodes('master') : [copy]).map((one) => one.call(...words))),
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
