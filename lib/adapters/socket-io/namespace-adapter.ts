import { randomUUID } from 'node:crypto'
import {
  Adapter,
  type BroadcastOptions,
  ClusterAdapter,
  type ClusterMessage,
  type ClusterResponse,
  MessageType,
  type Room,
} from 'socket.io-adapter'
import { GyreError, badOption, errorMessage } from '../../base/error.js'
import type { MissCheck } from './audience-log.js'
import {
  type NamespaceRouter,
  RESPONSE_FAILED,
  type RoutedAdapter,
  type ServerMessage,
} from './namespace-router.js'
import { describeTypes } from './value-types.js'

/** The parts of a Socket.IO namespace that the adapter uses. */
export interface Namespace {
  readonly name: string
  readonly server: {
    readonly opts: { readonly connectionStateRecovery?: unknown; readonly parser?: unknown }
  }
  use(middleware: (socket: unknown, next: () => void) => void): unknown
}

/** The options of `createAdapter` that a namespace uses. */
export interface AdapterSettings {
  readonly timeoutMs: number
  readonly lossAfterMs: number
}

/** The callbacks of a request to the other servers. */
interface Requester {
  /** Handles a response. Returns whether the member has now responded completely. */
  readonly respond: (response: ClusterResponse, from: string) => boolean
  /** Called for each member that stops, or turns out not to have the namespace. */
  readonly skip?: (member: string) => void
  /** Called when no member is pending any more, or with an error if a response is missing. */
  readonly finish?: (error: GyreError | null) => void
}

interface Request extends Requester {
  readonly pending: Set<string>
  readonly timer: ReturnType<typeof setTimeout>
  /** The calls of `close` that are waiting for this request. */
  readonly onEnd: (() => void)[]
}

interface RemoteSocket {
  readonly rooms: Room[]
}

/** The operations on this server's own sockets. */
const local = Adapter.prototype

/**
 * The adapter of one namespace. `ClusterAdapter` handles the messages from other servers, but the
 * methods that send messages are replaced for two reasons. First, the inherited methods postpone
 * their local effect, so `io.emit` could be overtaken by a later `socket.emit`. Second, they count
 * responses, and therefore cannot stop waiting for a particular server.
 */
export class NamespaceAdapter extends ClusterAdapter implements RoutedAdapter {
  private readonly router: NamespaceRouter
  private readonly settings: AdapterSettings
  private readonly hasCustomParser: boolean
  private readonly pendingRequests = new Map<string, Request>()
  /** The time at which each socket joined its first room, by socket id. */
  private readonly connectedAt = new Map<string, number>()

  constructor(namespace: Namespace, router: NamespaceRouter, settings: AdapterSettings) {
    super(namespace)
    if (namespace.server.opts.connectionStateRecovery) {
      throw badOption("gyre's adapter does not support connectionStateRecovery; remove that option")
    }
    this.router = router
    this.settings = settings
    this.hasCustomParser = namespace.server.opts.parser !== undefined
    router.add(this)
    // A client that connected before the other servers know this one could miss their events.
    const { announcing } = router.links
    if (announcing) namespace.use((_, admit) => void announcing.then(() => admit()))
  }

  /**
   * Waits for the responses to earlier requests, because `io.close` runs the `disconnect` listeners
   * first, and those often call `fetchSockets`.
   */
  override async close(): Promise<void> {
    const awaited = [...this.pendingRequests.values()].filter(({ finish }) => finish !== undefined)
    if (awaited.length > 0) {
      await Promise.all(awaited.map(({ onEnd }) => new Promise<void>((done) => onEnd.push(done))))
    }
    this.router.remove(this)
    this.stopWaiting()
  }

  override addAll(id: string, rooms: Set<Room>): Promise<void> | void {
    if (!this.connectedAt.has(id)) this.connectedAt.set(id, performance.now())
    return super.addAll(id, rooms)
  }

  override delAll(id: string): void {
    this.connectedAt.delete(id)
    super.delAll(id)
  }

  closeClients(hasMissed: MissCheck): void {
    const { name, sockets } = this.nsp
    const now = performance.now()
    const ids = [...this.connectedAt]
      .filter(([id, at]) => hasMissed(name, this.sids.get(id) ?? [], now - at))
      .map(([id]) => id)
    // A client reconnects after its transport has closed, but not after `socket.disconnect()`.
    for (const id of ids) this.guard(() => sockets.get(id)?.conn.close())
  }

  override serverCount(): Promise<number> {
    return Promise.resolve(1 + this.router.links.servers.length)
  }

  override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
    this.share(MessageType.BROADCAST, options, { packet })
    return Promise.resolve(local.broadcast.call(this, packet, options))
  }

  override addSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.share(MessageType.SOCKETS_JOIN, options, { rooms })
    return Promise.resolve(local.addSockets.call(this, options, rooms))
  }

  override delSockets(options: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.share(MessageType.SOCKETS_LEAVE, options, { rooms })
    return Promise.resolve(local.delSockets.call(this, options, rooms))
  }

  override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
    this.share(MessageType.DISCONNECT_SOCKETS, options, { close })
    return Promise.resolve(local.disconnectSockets.call(this, options, close))
  }

  /** Socket.IO expects one call of `onCount` for each server that `serverCount` includes. */
  override broadcastWithAck(
    packet: unknown,
    options: BroadcastOptions,
    onCount: (clients: number) => void,
    onAck: (response: unknown) => void,
  ): void {
    /** The number of acknowledgements that each member has announced but not yet sent. */
    const missing = new Map<string, number>()
    const skip = (member: string): void => void (missing.has(member) || onCount(0))
    const respond = ({ type, data }: ClusterResponse, from: string): boolean => {
      const isCount = type === MessageType.BROADCAST_CLIENT_COUNT
      missing.set(from, isCount ? data.clientCount : missing.get(from)! - 1)
      if (isCount) onCount(data.clientCount)
      else onAck((data as { packet: unknown }).packet)
      return missing.get(from) === 0
    }
    if (options.flags!.local) this.router.links.servers.forEach(skip)
    else {
      const data = { packet, opts: encodeOptions(options) }
      this.request(MessageType.BROADCAST, data, options.flags!.timeout, { respond, skip })
    }
    local.broadcastWithAck.call(this, packet, options, onCount, onAck)
  }

  override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
    const own = local.fetchSockets.call(this, options)
    if (options.flags!.local) return own
    const remote = await this.fetchRemoteSockets(options, {})
    return [await own, remote].flat()
  }

  async allRooms(): Promise<Set<Room>> {
    const own = [...this.rooms.keys()]
    const everyone = { rooms: new Set<Room>(), flags: {} }
    const remote = await this.fetchRemoteSockets(everyone, { isForRooms: true })
    return new Set([own, ...remote.map(({ rooms }) => rooms)].flat())
  }

  override serverSideEmit(packet: unknown[]): Promise<void> {
    const ack = packet.at(-1)
    if (typeof ack === 'function') {
      const responses: unknown[] = []
      this.request(MessageType.SERVER_SIDE_EMIT, { packet: packet.slice(0, -1) }, undefined, {
        respond: (response) => responses.push((response.data as { packet: unknown }).packet) > 0,
        finish: (error) => ack(error, responses),
      })
    } else this.send(MessageType.SERVER_SIDE_EMIT, { packet })
    return Promise.resolve()
  }

  receive(from: string, message: ServerMessage): void {
    const { type, data: { requestId, isForRooms, reason } = {} } = message
    if (type === MessageType.ADAPTER_CLOSE) return this.stopWaitingFor(from, requestId)
    if (type === RESPONSE_FAILED) return this.fail(from, requestId as string, reason as string)
    if (isForRooms) {
      const data = { requestId, sockets: [{ rooms: [...this.rooms.keys()] }] }
      return this.respond(from, MessageType.FETCH_SOCKETS_RESPONSE, data)
    }
    // Using the member id as the server id tells `doPublishResponse` where to send a response.
    this.onMessage(Object.assign(message, { uid: from }) as ClusterMessage)
  }

  stopWaitingFor(member: string, requestId?: string): void {
    for (const id of requestId === undefined ? this.pendingRequests.keys() : [requestId]) {
      const request = this.pendingRequests.get(id)
      if (!request?.pending.has(member)) continue
      this.guard(() => request.skip?.(member))
      this.settle(id, request, member)
    }
  }

  protected override onResponse(response: ClusterResponse): void {
    const { uid: from, data } = response
    const request = this.pendingRequests.get(data.requestId)
    if (!request?.pending.has(from)) return
    if (request.respond(response, from)) this.settle(data.requestId, request, from)
  }

  protected override doPublish(message: ClusterMessage): Promise<string> {
    const { type, data } = message as ServerMessage
    this.router.send(this.messageOf(type, data))
    return Promise.resolve('')
  }

  protected override doPublishResponse(to: string, { type, data }: ClusterResponse): Promise<void> {
    return Promise.resolve(this.respond(to, type, data))
  }

  /** Only the values that travel to or from clients pass through the server's parser. */
  private messageOf(type: MessageType, data: ServerMessage['data']): ServerMessage {
    const isForParser = type === MessageType.BROADCAST || type === MessageType.BROADCAST_ACK
    const hasTypes = isForParser && this.hasCustomParser
    return { type, nsp: this.nsp.name, data: hasTypes ? describeTypes(data as object) : data }
  }

  /** Sends a response, or the reason why it cannot be sent, so that the caller does not time out. */
  private respond(to: string, type: MessageType, data: { readonly requestId?: string }): void {
    let reason = 'it is too large'
    try {
      if (this.router.send(this.messageOf(type, data), to).length > 0) return
    } catch (cause) {
      reason = errorMessage(cause)
      this.report(cause)
    }
    this.router.send(this.messageOf(RESPONSE_FAILED, { requestId: data.requestId, reason }), to)
  }

  /** A broadcast keeps collecting the other acknowledgements until its own timeout. */
  private fail(member: string, requestId: string, reason: string): void {
    const request = this.pendingRequests.get(requestId)
    if (request?.finish === undefined) return
    const message = `the Socket.IO server on "${member}" could not send its response: ${reason}`
    this.finish(requestId, request, new GyreError('HANDLER_FAILED', message))
  }

  /** Rejects instead of omitting the sockets of a server that may still have clients. */
  private fetchRemoteSockets(options: BroadcastOptions, fields: object): Promise<RemoteSocket[]> {
    const { router, settings } = this
    const lostServers = (): string[] => router.links.lostServers(settings.lossAfterMs)
    return new Promise((resolve, reject) => {
      const [lost] = lostServers()
      if (lost !== undefined) return reject(unreachableError(lost))
      const responses: RemoteSocket[][] = []
      const data = { ...fields, opts: encodeOptions(options) }
      this.request(MessageType.FETCH_SOCKETS, data, options.flags!.timeout, {
        respond: (response) => {
          return responses.push((response.data as { sockets: RemoteSocket[] }).sockets) > 0
        },
        skip: (member) => {
          if (!router.canReceive(this)) reject(closedError())
          else if (lostServers().includes(member)) reject(unreachableError(member))
        },
        finish: (error) => (error ? reject(error) : resolve(responses.flat())),
      })
    })
  }

  private send(type: MessageType, data: object): void {
    void this.publishAndReturnOffset({ type, data } as ClusterMessage)
  }

  /** Makes the other servers repeat an operation, unless the operation is local. */
  private share(type: MessageType, options: BroadcastOptions, data: object): void {
    if (!options.flags?.local)
      this.send(type, Object.assign(data, { opts: encodeOptions(options) }))
  }

  private request(
    type: MessageType,
    data: object,
    timeoutMs: number = this.settings.timeoutMs,
    requester: Requester,
  ): void {
    const pending = new Set(this.router.links.servers)
    if (pending.size === 0) return queueMicrotask(() => this.guard(() => requester.finish?.(null)))
    const requestId = randomUUID()
    this.send(type, { ...data, requestId })
    const timer = setTimeout(() => {
      const who = [...pending].map((id) => `"${id}"`).join(', ')
      const message = `the Socket.IO servers on ${who} did not respond within ${timeoutMs} ms`
      this.finish(requestId, request, new GyreError('DEADLINE', message))
    }, timeoutMs)
    const request = { ...requester, pending, timer, onEnd: [] }
    this.pendingRequests.set(requestId, request)
    if (!this.router.canReceive(this)) queueMicrotask(() => this.stopWaiting())
  }

  /** Ends all requests with the responses that they have, because no more can arrive. */
  private stopWaiting(): void {
    for (const [requestId, { pending }] of this.pendingRequests) {
      for (const member of pending) this.stopWaitingFor(member, requestId)
    }
  }

  private settle(requestId: string, request: Request, member: string): void {
    request.pending.delete(member)
    if (request.pending.size === 0) this.finish(requestId, request, null)
  }

  private finish(requestId: string, request: Request, error: GyreError | null): void {
    clearTimeout(request.timer)
    this.pendingRequests.delete(requestId)
    this.guard(() => request.finish?.(error))
    for (const done of request.onEnd) done()
  }

  /** Runs code that calls the application's callbacks. */
  private guard(work: () => void): void {
    try {
      work()
    } catch (cause) {
      this.report(cause)
    }
  }

  private report(cause: unknown): void {
    const message = `a Socket.IO response could not be sent or handled: ${errorMessage(cause)}`
    this.router.report(new GyreError('HANDLER_FAILED', message, { cause }))
  }
}

function unreachableError(member: string): GyreError {
  const problem = `cannot list all sockets, because the Socket.IO server on "${member}" is unreachable and may still have clients`
  const advice = "if its process has ended, run gyre forget, or set the adapter's lossAfterMs"
  return new GyreError('UNREACHABLE', `${problem}; ${advice}`)
}

function closedError(): GyreError {
  const problem = 'cannot list all sockets, because this server has closed or its member has left'
  return new GyreError('CLOSED', `${problem}; call fetchSockets before io.close()`)
}

/** Omits `except` if it is empty, as it usually is, to keep the message short. */
function encodeOptions({ rooms, except, flags }: BroadcastOptions): object {
  return { rooms: [...rooms], except: except?.size ? [...except] : undefined, flags }
}
