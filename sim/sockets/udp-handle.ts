import { ERRNO, type Guard, Handle, privateField } from './node-internals.js'
import type { TcpAddress } from './tcp-connection.js'
import { LOOPBACK, type TcpStack } from './tcp-network.js'
import { UdpPort } from './udp-port.js'

const MAX_DATAGRAM_BYTES = 65_507
/** The default size of a socket's buffers on Linux. */
const BUFFER_BYTES = 212_992
/** The methods of the native handle that have no effect in a simulation. */
const IGNORED = [
  'dropMembership',
  'dropSourceSpecificMembership',
  'getSendQueueCount',
  'getSendQueueSize',
  'recvStart',
  'recvStop',
  'setBroadcast',
  'setMulticastInterface',
  'setMulticastLoopback',
  'setMulticastTTL',
  'setTTL',
]

type Resolved = (error: unknown, address?: string) => void
export type Lookup = (name: string, family: number, done: Resolved) => void

/** Stands in for the native handle of a `dgram.Socket`. Node.js calls the public members. */
class UdpHandle extends Handle {
  declare onmessage: (length: number, handle: object, bytes?: Buffer, from?: object) => void
  private readonly resolve: Lookup
  private port: UdpPort | undefined

  constructor(tcp: TcpStack, guard: Guard, resolve: Lookup) {
    super(tcp, guard)
    this.resolve = resolve
    for (const name of IGNORED) Reflect.set(this, name, () => 0)
  }

  sharesNetworkWith(other: TcpStack): boolean {
    return this.tcp.network === other.network
  }

  /** The first lookup is for `bind`, which needs the name itself. */
  lookup(name: string, done: Resolved): void {
    if (this.port === undefined) process.nextTick(done, null, name)
    else this.resolve(name || LOOPBACK, 4, done)
  }

  /** Each of the flags `reuseAddr`, `reusePort` and `ipv6Only` lets sockets share a port. */
  bind(name: string, wanted: number | string, flags: number): number {
    const port = new UdpPort(this.tcp, name, Number(wanted) & 0xffff, {
      receive: (bytes, from) => this.report(bytes.length, bytes, { ...from }),
      refused: () => this.report(ERRNO.ECONNREFUSED),
    })
    if (!port.open(flags !== 0)) return ERRNO.EADDRINUSE
    this.port = port
    this.setActive(true)
    return 0
  }

  /** A file descriptor would refer to a real socket. */
  readonly open = (): number => ERRNO.ENOTSUP
  readonly bufferSize = (): number => BUFFER_BYTES

  connect(address: string, port: number): void {
    if (this.port !== undefined) this.port.peer = this.addressOf(address, port)
  }

  disconnect(): void {
    if (this.port !== undefined) this.port.peer = undefined
  }

  getsockname(out: object): number {
    Object.assign(out, this.port?.local)
    return this.port === undefined ? ERRNO.EBADF : 0
  }

  getpeername(out: object): void {
    Object.assign(out, this.port?.peer)
  }

  /** A result above zero means that the datagram has been sent synchronously. */
  send(_request: object, parts: Buffer[], _count: number, port: number, address: string): number {
    const bytes = Buffer.concat(parts)
    if (bytes.length > MAX_DATAGRAM_BYTES) return ERRNO.EMSGSIZE
    this.port?.send(bytes, this.port.peer ?? this.addressOf(address, port))
    return bytes.length + 1
  }

  close(): void {
    this.isClosed = true
    this.setActive(false)
    this.port?.close()
  }

  private addressOf(given: string, port: number): TcpAddress {
    const address = this.tcp.network.lookup(given.replace(/^::ffff:/i, '')) ?? given
    return { address, family: 'IPv4', port }
  }

  private report(lengthOrErrno: number, bytes?: Buffer, from?: object): void {
    if (!this.isClosed) this.enter(() => this.onmessage(lengthOrErrno, this, bytes, from))
  }
}

/** Connects a socket to the simulated network. Returns false if it belongs to another network. */
export function simulateDatagrams(
  socket: object,
  tcp: TcpStack,
  guard: Guard,
  lookup: Lookup,
): boolean {
  const state = privateField(socket, /^state symbol$/)
  const native = state.handle
  // Node.js itself rejects the use of a closed socket.
  if (!native) return true
  if (native instanceof UdpHandle) return native.sharesNetworkWith(tcp)
  if (state.bindState !== 0) return false
  state.handle = new UdpHandle(tcp, guard, lookup)
  for (const key of Object.getOwnPropertySymbols(native)) {
    if (native[key] === socket) state.handle[key] = socket
  }
  if (!native.hasRef()) state.handle.unref()
  native.close()
  return true
}
