import { GyreError, badOption } from '../../base/error.js'
import { type Outcome, isRetry } from '../calls/call.js'
import type { EntitySocket } from '../definition/entity.js'

/** The close code that asks a client to reconnect. */
export const SERVICE_RESTART = 1012
/** The close code after a handler has thrown. */
export const INTERNAL_ERROR = 1011
const MAX_REASON_BYTES = 123

/** An open connection. Its methods take effect immediately, and never throw. */
export interface Connection {
  readonly id: string
  readonly data: unknown
  /** Whether the connection only records the broadcasts for a unit test, so that methods do not see it. */
  readonly isObserver?: boolean
  write(bytes: Uint8Array, isBinary: boolean): void
  close(code: number, reason: string): void
}

export interface SocketEvent {
  readonly connection: Connection
  readonly method: 'onConnect' | 'onMessage' | 'onClose'
  /** The handler's arguments after the socket. */
  readonly args: readonly unknown[]
}

/** The connections of each entity. They do not depend on whether the entity is active. */
export class SocketRegistry {
  /** The connections whose `onConnect` has not been committed. */
  readonly joining: WeakSet<Connection> = new WeakSet()
  private readonly byKey = new Map<string, Set<Connection>>()

  of(key: string): Connection[] {
    return [...(this.byKey.get(key) ?? [])]
  }

  /** Returns the connections that may receive output that does not wait for a commit. */
  accepted(key: string): Connection[] {
    return this.of(key).filter((connection) => !this.joining.has(connection))
  }

  add(key: string, connection: Connection): void {
    this.byKey.set(key, (this.byKey.get(key) ?? new Set<Connection>()).add(connection))
  }

  delete(key: string, connection: Connection): void {
    const connections = this.byKey.get(key)
    if (connections?.delete(connection) && connections.size === 0) this.byKey.delete(key)
  }
}

/** @throws GyreError `BAD_VALUE` */
export function encodeMessage(data: string | Uint8Array): Uint8Array {
  if (data instanceof Uint8Array || (typeof data === 'string' && data.isWellFormed())) {
    return Buffer.from(data)
  }
  const expected = 'a string without lone surrogates, or a Uint8Array'
  throw new GyreError('BAD_VALUE', `expected a socket message to be ${expected}`)
}

/** Holds back what one turn sends to sockets until the turn is committed. */
export class SocketOutput {
  outcome: Outcome = ''
  private readonly registry: SocketRegistry
  private readonly key: string
  /** Returns false if the turn has ended, in which case the action is dropped. */
  private readonly allows: (action: string) => boolean
  private readonly actions: [Connection[], (connection: Connection) => void][] = []
  private readonly handles = new Map<Connection, EntitySocket>()

  constructor(registry: SocketRegistry, key: string, allows: (action: string) => boolean) {
    this.registry = registry
    this.key = key
    this.allows = allows
  }

  /**
   * Returns the arguments of an event's handler. A socket joins the entity at the start of its
   * first turn, so it receives exactly the broadcasts that the state of that turn does not reflect.
   */
  begin({ connection, method, args }: SocketEvent): unknown[] {
    if (method === 'onConnect') {
      this.registry.add(this.key, connection)
      this.registry.joining.add(connection)
      this.actions.push([[connection], () => this.registry.joining.delete(connection)])
    }
    if (method === 'onClose') this.registry.delete(this.key, connection)
    return [this.handleOf(connection), ...args]
  }

  sockets(): EntitySocket[] {
    const clients = this.registry.of(this.key).filter(({ isObserver }) => !isObserver)
    return clients.map((connection) => this.handleOf(connection))
  }

  broadcast(data: string | Uint8Array): void {
    if (this.allows('broadcast')) this.send(this.registry.of(this.key), data)
  }

  /** Runs an action on the connection of a socket when the output is released. */
  defer(socket: EntitySocket, action: (connection: Connection) => void): void {
    const [connection] = [...this.handles].find(([, handle]) => handle === socket) ?? []
    if (connection === undefined) throw badOption('expected a socket of this turn')
    if (this.allows('a method of a socket')) this.actions.push([[connection], action])
  }

  /** Releases the output. If the commit's outcome is unknown, the receivers must reconnect instead. */
  resolve(outcome: Outcome): void {
    for (const [connections, action] of this.actions) {
      for (const connection of connections) {
        if (isRetry(outcome)) connection.close(SERVICE_RESTART, '')
        else action(connection)
      }
    }
  }

  private handleOf(connection: Connection): EntitySocket {
    const handle = this.handles.get(connection) ?? {
      id: connection.id,
      data: connection.data,
      send: (data) => this.send([connection], data),
      close: (code = 1000, reason = '') => this.close(connection, code, reason),
    }
    this.handles.set(connection, handle)
    return handle
  }

  private send(connections: Connection[], data: string | Uint8Array): void {
    if (!this.allows('a method of a socket')) return
    const isBinary = data instanceof Uint8Array
    const bytes = encodeMessage(data)
    this.actions.push([connections, (connection) => connection.write(bytes, isBinary)])
  }

  private close(connection: Connection, code: number, reason: string): void {
    if (!this.allows('a method of a socket')) return
    const isCustom = Number.isInteger(code) && code >= 3_000 && code < 5_000
    const isShort = typeof reason === 'string' && Buffer.byteLength(reason) <= MAX_REASON_BYTES
    if (!(isCustom || code === 1_000 || code === 1_008) || !isShort) {
      const expected = `the code 1000, 1008 or 3000 to 4999, and a reason of at most ${MAX_REASON_BYTES} bytes`
      throw badOption(`socket.close: expected ${expected}`)
    }
    this.actions.push([[connection], () => connection.close(code, reason)])
  }
}
