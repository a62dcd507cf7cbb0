import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import { DgramAsPromised, type SocketAsPromised } from 'dgram-as-promised'
import type { Socket as DgramSocket, RemoteInfo, SocketOptions } from 'node:dgram'
import { type Server, type Socket, connect, createServer } from 'node:net'
import { type Endpoint, endpointOf, splitEndpoint } from '../base/endpoint.js'
import { GyreError } from '../base/error.js'
import { MAX_FIRST_MESSAGE_BYTES } from './frames.js'
import { InboundConnectionLimiter, TcpStream } from './tcp-stream.js'
import {
  type Networks,
  type Receiver,
  type Stream,
  StreamRefused,
  StreamUnanswered,
  type Transport,
  type TransportFailures,
  noFailures,
} from './transport.js'

/** Streams that we open ourselves, at one time; more are refused. */
const MAX_OUTBOUND_CONNECTIONS = 1_024
/**
 * Error codes that mean that the host did not answer, perhaps because a router on the way had no route
 * to it. `ENETUNREACH` is not among them: then our own machine has no route.
 */
const UNANSWERED: ReadonlySet<string> = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'EHOSTDOWN'])
/** Error codes that mean that the process, or the system, has no file descriptor left. */
const NO_DESCRIPTOR: ReadonlySet<string> = new Set(['EMFILE', 'ENFILE'])
/** Parsed endpoints kept for sending. */
const MAX_CACHED_ENDPOINTS = 65_536
/**
 * Ports tried where the system chooses: one that is free for TCP may be taken for UDP, or kept by Windows for
 * Hyper-V, WSL or Docker (EACCES).
 */
const PORT_ATTEMPTS = 16

/** Methods that are needed of a UDP socket. */
export interface DatagramSocket {
  on(event: 'message', listener: (bytes: Uint8Array, from: RemoteInfo) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  /** `failed`: how many sends were refused after their `done` was called. */
  on(event: 'failed', listener: (count: number) => void): unknown
  send(
    buffer: Uint8Array,
    offset: number,
    length: number,
    port: number,
    ip: string,
    done: (error?: Error | null) => void,
  ): void
  close(): Promise<void>
}

/** The UDP and TCP sockets, on one port. */
export interface Sockets {
  readonly socket: DatagramSocket
  readonly server: Server
  readonly port: number
}

/**
 * Binds a transport with datagrams over UDP and streams over TCP, both on one port. With port 0 the
 * system chooses a port that is free for TCP; if it is taken for UDP, another one is tried.
 * @throws GyreError `BIND_FAILED`
 */
export async function bindUdp(
  bind: Endpoint,
  open: typeof openSockets = openSockets,
  tries: number = PORT_ATTEMPTS,
): Promise<Transport> {
  const { ip, port } = splitEndpoint(bind)
  try {
    const sockets = await open(ip, port)
    return new UdpTransport(sockets, { endpoint: endpointOf(ip, sockets.port) })
  } catch (error) {
    if (error instanceof GyreError) throw error
    const { code } = error as NodeJS.ErrnoException
    const isTaken = code === 'EADDRINUSE' || code === 'EACCES'
    if (port === 0 && isTaken && tries > 1) return bindUdp(bind, open, tries - 1)
    const sentence = `cannot bind ${bind}: ${explain(code, process.platform)}`
    throw new GyreError('BIND_FAILED', sentence, { cause: error })
  }
}

/** A server for streams. */
export async function openServer(
  ip: string,
  port: number,
): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer().on('connection', refuse)
  return { server, port: await listen(server, ip, port) }
}

/** A connection that comes before anything could serve it would stay open for good. */
function refuse(socket: Socket): void {
  socket.on('error', () => {}).destroy()
}

async function openSockets(ip: string, port: number): Promise<Sockets> {
  const { server, port: bound } = await openServer(ip, port)
  try {
    return { socket: await bindSocket(ip, bound), server, port: bound }
  } catch (error) {
    server.close()
    throw error
  }
}

/** A socket of `node:dgram`, which ends by a promise. */
class NodeUdpSocket implements DatagramSocket {
  readonly socket: DgramSocket
  private readonly promised: SocketAsPromised

  constructor({ promised }: { readonly promised: SocketAsPromised }) {
    this.promised = promised
    this.socket = promised.socket
  }

  on(event: string, listener: never): void {
    this.socket.on(event, listener)
  }

  send(...what: Parameters<DatagramSocket['send']>): void {
    this.socket.send(...what)
  }

  close(): Promise<void> {
    return this.promised.close()
  }
}

class UdpTransport implements Transport {
  readonly endpoint: Endpoint
  readonly failures: TransportFailures = noFailures()
  private readonly socket: DatagramSocket
  private readonly server: Server
  private readonly pool = new SendBufferPool()
  private readonly targets = new ParsedEndpointCache(MAX_CACHED_ENDPOINTS)
  private readonly streams = new Set<TcpStream>()
  private readonly limiter = new InboundConnectionLimiter()
  /** Open streams that we opened ourselves. */
  private opened = 0
  private closing: Promise<void> | undefined
  private networks: Networks | undefined

  constructor({ socket, server }: Sockets, { endpoint }: { readonly endpoint: Endpoint }) {
    this.socket = socket
    this.server = server
    this.endpoint = endpoint
    const onError = (): void => void this.failures.socketErrors++
    socket.on('error', onError)
    socket.on('failed', (count) => void (this.failures.sendsFailed += count))
    server.on('error', onError)
  }

  start(receiver: Receiver): void {
    this.socket.on('message', (bytes, from) => {
      // Drop datagrams from port 0: they cannot be answered, since sending there throws.
      if (from.port > 0 && this.admits(from.address)) receiver.datagram(sourceOf(from), bytes)
    })
    this.server.off('connection', refuse).on('connection', (socket) => {
      if (!this.admits(String(socket.remoteAddress))) return void socket.destroy()
      const stream = this.adopt(socket, MAX_FIRST_MESSAGE_BYTES)
      this.failures.streamsRefused += this.limiter.admit(stream, socket)
      receiver.stream(stream)
    })
  }

  admitOnly(networks: Networks): void {
    this.networks = networks
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const buffer = this.closing === undefined ? this.pool.take(bytes, length) : undefined
    if (buffer === undefined) {
      this.failures.sendsDropped++
      return
    }
    const { ip, port } = this.targets.parse(to)
    const done = (error?: Error | null): void => {
      this.pool.release(buffer)
      if (error) this.failures.sendsFailed++
    }
    try {
      this.socket.send(buffer, 0, length, port, ip, done)
    } catch (error) {
      done(error as Error)
    }
  }

  connect(to: Endpoint, timeoutMs: number): Promise<Stream> {
    const { ip, port } = this.targets.parse(to)
    if (this.closing !== undefined || this.opened >= MAX_OUTBOUND_CONNECTIONS) {
      this.failures.streamsRefused++
      return Promise.reject(new Error('too many streams are open, or the transport is closed'))
    }
    return new Promise((resolve, reject) => {
      const socket = connect({ host: ip, port })
      const stream = this.adopt(socket)
      this.opened++
      socket.once('close', () => void this.opened--)
      let code = 'ETIMEDOUT'
      // If our own process was blocked, the answer may wait to be read: `setImmediate` lets that happen
      // first.
      const end = (): void => void (socket.connecting && socket.destroy())
      const timer = setTimeout(() => setImmediate(end), timeoutMs)
      socket.once('connect', () => {
        clearTimeout(timer)
        resolve(stream)
      })
      socket.once('error', (error: NodeJS.ErrnoException) => void (code = String(error.code)))
      socket.once('close', () => {
        clearTimeout(timer)
        this.failures.streamsUnopened += Number(NO_DESCRIPTOR.has(code))
        reject(connectError(to, code))
      })
    })
  }

  async closeStreams(): Promise<void> {
    this.server.close()
    await Promise.all([...this.streams].map((stream) => stream.finish()))
  }

  close(): Promise<void> {
    this.closing ??= this.closeAll()
    return this.closing
  }

  private admits(address: string): boolean {
    if (this.networks?.has(address) !== false) return true
    this.failures.droppedNetwork++
    return false
  }

  private async closeAll(): Promise<void> {
    for (const stream of this.streams) stream.destroy()
    const closed = new Promise<void>((resolve) => this.server.close(() => resolve()))
    await Promise.all([this.socket.close(), closed])
  }

  private adopt(socket: Socket, firstMessageBytesMax?: number): TcpStream {
    const stream = new TcpStream({ socket }, { firstMessageBytesMax })
    this.streams.add(stream)
    socket.once('close', () => this.streams.delete(stream))
    return stream
  }
}

/** The error for a stream that could not be opened, by the system's error code. */
function connectError(to: Endpoint, code: string): Error {
  if (code === 'ECONNREFUSED') return new StreamRefused(`${to} refuses streams`)
  if (UNANSWERED.has(code)) return new StreamUnanswered(`${to} does not answer`)
  return new Error(`no stream to ${to}: ${code}`)
}

function listen(server: Server, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host, port, ipv6Only: true, exclusive: true }, () => {
      server.removeListener('error', reject)
      resolve((server.address() as { port: number }).port)
    })
  })
}

async function bindSocket(address: string, port: number): Promise<DatagramSocket> {
  const options: SocketOptions = {
    type: address.includes(':') ? 'udp6' : 'udp4',
    ipv6Only: address.includes(':'),
    // Targets are always ip addresses: answering at once saves each send a turn of the event loop.
    lookup: (host, _options, answer) => answer(null, host, host.includes(':') ? 6 : 4),
  }
  const socket = DgramAsPromised.createSocket(options)
  try {
    await socket.bind({ address, port, exclusive: true })
    return new NodeUdpSocket({ promised: socket })
  } catch (error) {
    await socket.close()
    throw error
  }
}

/**
 * The sender's endpoint. The system gives addresses in canonical form already; the zone of an IPv6
 * address is cut off, since it means nothing on other machines.
 */
function sourceOf({ family, address, port }: RemoteInfo): Endpoint {
  const ip = family === 'IPv4' ? address : `[${address.replace(/%.*/, '')}]`
  return `${ip}:${port}` as Endpoint
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use',
  EADDRNOTAVAIL: 'no interface has this address',
  EACCES: 'not permitted',
}

function explain(code = 'unknown', platform: string): string {
  const isReserved = code === 'EACCES' && platform === 'win32'
  return `${isReserved ? RESERVED_BY_WINDOWS : (REASONS[code] ?? 'the system refused')} (${code})`
}

const RESERVED_BY_WINDOWS =
  "Windows keeps the port for itself: choose one outside the ranges of 'netsh int ipv4 show" +
  " excludedportrange protocol=udp'"

/**
 * Datagrams that may wait for the system at one time. Bounds the pool's memory, to 1.4 MB with
 * datagrams of up to 1,400 bytes.
 */
const MAX_PENDING_SENDS = 1_024

/**
 * Buffers for datagrams on their way out. A buffer belongs to the system from `send` until its
 * callback: reusing it earlier would change what goes on the wire.
 */
export class SendBufferPool {
  private readonly free: Buffer[] = []
  private out = 0

  /** A buffer that begins with a copy of the bytes; undefined while too many are in use. */
  take(bytes: Uint8Array, length: number): Buffer | undefined {
    if (this.out === MAX_PENDING_SENDS) return undefined
    this.out++
    const pooled = this.free.pop()
    const buffer = pooled !== undefined && pooled.length >= length ? pooled : newBuffer(length)
    buffer.set(length === bytes.length ? bytes : bytes.subarray(0, length))
    return buffer
  }

  release(buffer: Buffer): void {
    this.out--
    this.free.push(buffer)
  }
}

function newBuffer(length: number): Buffer {
  return Buffer.allocUnsafeSlow(Math.max(1_400, length))
}

/** An endpoint as the sockets want it. */
interface Target {
  readonly ip: string
  readonly port: number
}

/**
 * Keeps endpoints split into ip and port, since the same ones are sent to again and
 * again. Emptied when it holds `most`.
 */
export class ParsedEndpointCache {
  private readonly known = new Map<Endpoint, Target>()
  private readonly capacity: number

  constructor(capacity: number) {
    this.capacity = capacity
  }

  parse(endpoint: Endpoint): Target {
    const known = this.known.get(endpoint)
    if (known !== undefined) return known
    if (this.known.size === this.capacity) this.known.clear()
    const target = splitEndpoint(endpoint)
    this.known.set(endpoint, target)
    return target
  }
}
