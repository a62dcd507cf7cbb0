import { MessageType } from 'socket.io-adapter'
import { badOption } from '../../base/error.js'
import { formatValue } from '../../base/option-validation.js'
import type { NamespaceRouter } from './namespace-router.js'
import { describeTypes } from './value-types.js'

/** The type of a packet that carries an event in the Socket.IO protocol. */
const EVENT_PACKET = 2
/** The events that Socket.IO itself emits on sockets. */
const RESERVED_EVENTS: ReadonlySet<string> = new Set([
  'connect',
  'connect_error',
  'disconnect',
  'disconnecting',
  'newListener',
  'removeListener',
])

/** The clients to which an operation applies. */
interface Selection {
  /** Undefined selects all clients, whereas an empty list selects none. */
  readonly rooms?: readonly string[]
  readonly except: readonly string[]
  readonly flags: { readonly volatile?: boolean; readonly compress?: boolean }
}

/**
 * Sends events and operations to the Socket.IO servers of a cluster, and receives nothing. The
 * methods that select clients return a new emitter.
 */
export class SocketIoEmitter<Events = Record<string, (...args: unknown[]) => void>> {
  private readonly router: NamespaceRouter
  private readonly namespace: string
  private readonly selection: Selection

  /** @internal Use `createEmitter`. */
  constructor(router: NamespaceRouter, namespace: string, selection: Selection) {
    this.router = router
    this.namespace = namespace
    this.selection = selection
  }

  /**
   * Selects a namespace other than `/`.
   * @throws GyreError `BAD_OPTION`
   */
  of(namespace: string): SocketIoEmitter<Events> {
    if (typeof namespace !== 'string') {
      throw badOption(`of: expected the name of a namespace, got ${formatValue(namespace)}`)
    }
    const name = namespace.startsWith('/') ? namespace : `/${namespace}`
    return new SocketIoEmitter(this.router, name, this.selection)
  }

  /**
   * Selects the clients in these rooms, in addition to the rooms that are already selected. If no room
   * is selected, as after `to([])`, an operation reaches nobody.
   */
  to(rooms: string | readonly string[]): SocketIoEmitter<Events> {
    return this.select({ rooms: (this.selection.rooms ?? []).concat(rooms) })
  }

  /** The same as `to`. */
  in(rooms: string | readonly string[]): SocketIoEmitter<Events> {
    return this.to(rooms)
  }

  /** Excludes the clients in these rooms. */
  except(rooms: string | readonly string[]): SocketIoEmitter<Events> {
    return this.select({ except: this.selection.except.concat(rooms) })
  }

  /** Lets the servers drop an event for a client that is not ready to receive it. */
  get volatile(): SocketIoEmitter<Events> {
    return this.select({ flags: { ...this.selection.flags, volatile: true } })
  }

  /** Sets whether the servers may compress an event. */
  compress(compress: boolean): SocketIoEmitter<Events> {
    return this.select({ flags: { ...this.selection.flags, compress } })
  }

  /**
   * Sends an event to the selected clients. Always returns true, as Socket.IO does.
   * @throws GyreError `BAD_OPTION` for a reserved event name or an acknowledgement callback
   */
  emit<Name extends keyof Events & string>(
    event: Name,
    ...args: Events[Name] extends (...args: infer Args) => unknown ? Args : never
  ): boolean {
    const packet = { type: EVENT_PACKET, data: checkEvent(event, args) }
    this.sendToSelected(MessageType.BROADCAST, { packet })
    return true
  }

  /** Adds the selected clients to rooms. */
  socketsJoin(rooms: string | readonly string[]): void {
    this.sendToSelected(MessageType.SOCKETS_JOIN, { rooms: [rooms].flat() })
  }

  /** Removes the selected clients from rooms. */
  socketsLeave(rooms: string | readonly string[]): void {
    this.sendToSelected(MessageType.SOCKETS_LEAVE, { rooms: [rooms].flat() })
  }

  /** Disconnects the selected clients from the namespace, or entirely if `close` is true. */
  disconnectSockets(close: boolean = false): void {
    this.sendToSelected(MessageType.DISCONNECT_SOCKETS, { close })
  }

  /**
   * Emits an event on the namespace of every server, whichever clients are selected.
   * @throws GyreError `BAD_OPTION` for a reserved event name or an acknowledgement callback
   */
  serverSideEmit(event: string, ...args: unknown[]): void {
    this.send(MessageType.SERVER_SIDE_EMIT, { packet: checkEvent(event, args) })
  }

  private select(change: Partial<Selection>): SocketIoEmitter<Events> {
    return new SocketIoEmitter(this.router, this.namespace, { ...this.selection, ...change })
  }

  /** A server treats an empty list of rooms as all clients, so an empty selection is never sent. */
  private sendToSelected(type: MessageType, fields: object): void {
    if (this.selection.rooms?.length === 0) return
    const data = { ...fields, opts: { rooms: [], ...this.selection } }
    // Only the servers know which types their parser preserves.
    this.send(type, type === MessageType.BROADCAST ? describeTypes(data) : data)
  }

  private send(type: MessageType, data: object): void {
    this.router.emit({ type, nsp: this.namespace, data })
  }
}

/** Returns the event name followed by its arguments. */
function checkEvent(event: string, args: readonly unknown[]): unknown[] {
  if (RESERVED_EVENTS.has(event)) {
    throw badOption(`the event name "${event}" is reserved by Socket.IO; choose another name`)
  }
  if (typeof args.at(-1) === 'function') {
    const problem = `"${event}" was not emitted, because an emitter cannot receive acknowledgements`
    throw badOption(`${problem}; remove the callback, or emit the event from a server`)
  }
  return [event, ...args]
}
