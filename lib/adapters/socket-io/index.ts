/**
 * A Socket.IO adapter that connects servers directly through a gyre cluster, without a broker.
 * @module
 */
import type { Adapter } from 'socket.io-adapter'
import { badOption } from '../../base/error.js'
import { checkOption, checkOptionNames } from '../../base/option-validation.js'
import type { Cluster } from '../../index.js'
import { SocketIoEmitter } from './emitter.js'
import { type Namespace, NamespaceAdapter } from './namespace-adapter.js'
import { NamespaceRouter } from './namespace-router.js'

export type { SocketIoEmitter } from './emitter.js'

/** The adapter of a namespace, which is `io.of(name).adapter`. */
export interface SocketIoAdapter extends Adapter {
  /**
   * Returns the rooms of this namespace on all servers, including the room of each socket's id.
   * @throws GyreError `DEADLINE`, `UNREACHABLE`, `CLOSED`
   */
  allRooms(): Promise<Set<string>>
}

/** Options of `createAdapter`. */
export interface SocketIoAdapterOptions {
  /**
   * Servers exchange events only if their adapters have the same name, so give each Socket.IO
   * application in a cluster its own name. The name has 1 to 100 bytes.
   * @default 'default'
   */
  readonly name?: string | undefined
  /**
   * How long `fetchSockets`, `allRooms` and `serverSideEmitWithAck` wait for the other servers, in
   * milliseconds. `io.timeout(ms).fetchSockets()` overrides it. The range is 1 to 3,600,000.
   * @default 5,000
   */
  readonly timeoutMs?: number | undefined
  /**
   * The time after which `fetchSockets` and `allRooms` omit a faulty server instead of failing with
   * `UNREACHABLE`, in milliseconds. If that server is only partitioned, the results then lack its
   * clients. The range is 0 to 86,400,000.
   * @default the calls fail until the server returns, exits, restarts or is forgotten
   */
  readonly lossAfterMs?: number | undefined
}

const MAX_NAME_BYTES = 100
const CALL_TIMEOUT = { range: [1, 3_600_000], whole: false, default: 5_000 } as const
const LOSS_DELAY = { range: [0, 86_400_000], whole: false } as const

/**
 * Creates an adapter for one Socket.IO server. Events then reach the clients of every member that
 * uses the adapter. A client that may have missed an event is disconnected, and then reconnects.
 * As with other adapters, a broadcast to a parent namespace covers only the child namespaces that
 * exist on the emitting server.
 *
 * @example
 * io.adapter(createAdapter(cluster))
 *
 * @throws GyreError `BAD_OPTION`
 */
export function createAdapter(
  cluster: Cluster,
  options: SocketIoAdapterOptions = {},
): (namespace: object) => SocketIoAdapter {
  checkOptionNames({ name: true, timeoutMs: true, lossAfterMs: true }, options, 'createAdapter')
  const { timeoutMs = CALL_TIMEOUT.default, lossAfterMs } = options
  if (lossAfterMs !== undefined) checkOption('lossAfterMs', LOSS_DELAY, lossAfterMs)
  checkOption('timeoutMs', CALL_TIMEOUT, timeoutMs)
  const router = routerOf('createAdapter', cluster, options.name)
  // Socket.IO calls this function with `new`, so it cannot be an arrow function.
  return function (namespace) {
    return new NamespaceAdapter(namespace as Namespace, router, {
      timeoutMs,
      lossAfterMs: lossAfterMs ?? Infinity,
    })
  }
}

/**
 * Creates an emitter, with which a member that has no Socket.IO server sends events to the clients
 * of all servers. `name` must match the name of their adapters. `Events` optionally maps the event
 * names to their listeners, as in Socket.IO's own types.
 *
 * @example
 * createEmitter(cluster).to('lobby').emit('progress', 0.5)
 *
 * @throws GyreError `BAD_OPTION`
 */
export function createEmitter<Events = Record<string, (...args: unknown[]) => void>>(
  cluster: Cluster,
  options: Pick<SocketIoAdapterOptions, 'name'> = {},
): SocketIoEmitter<Events> {
  checkOptionNames({ name: true }, options, 'createEmitter')
  const router = routerOf('createEmitter', cluster, options.name)
  router.links.watch()
  return new SocketIoEmitter(router, '/', { except: [], flags: {} })
}

function routerOf(caller: string, cluster: Cluster, name: string = 'default'): NamespaceRouter {
  if (typeof (cluster as Partial<Cluster> | undefined)?.orderedSender !== 'function') {
    throw badOption(`${caller}: expected a cluster; pass the result of \`await joinCluster()\``)
  }
  if (typeof name !== 'string' || name === '' || Buffer.byteLength(name) > MAX_NAME_BYTES) {
    throw badOption(`name: expected a string of 1 to ${MAX_NAME_BYTES} bytes`)
  }
  return NamespaceRouter.of(cluster, name)
}
