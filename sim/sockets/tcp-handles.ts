import type { Server, Socket } from 'node:net'
import {
  ERRNO,
  type Guard,
  Handle,
  type Private,
  privateField,
  systemError,
} from './node-internals.js'
import type { TcpAddress, TcpConnection } from './tcp-connection.js'
import type { TcpStack } from './tcp-network.js'

const http = process.getBuiltinModule('node:http')
const https = process.getBuiltinModule('node:https')
const net = process.getBuiltinModule('node:net')
const { listen: realListen } = net.Server.prototype as Private

type Done = (error?: Error) => void

/** The default of Linux, which applies if a program enables keep-alive without a delay. */
const KEEP_ALIVE_SECONDS = 7_200

/** Stands in for the native handle of a `net.Socket`. Node.js calls the public members. */
class SocketHandle extends Handle {
  reading = false
  bytesRead = 0
  bytesWritten = 0
  connection: TcpConnection | undefined
  onDispose: (() => void) | undefined
  private socket!: Socket & Private
  /** The buffer of the `onread` option. */
  private userBuffer: Uint8Array | undefined
  private connectRequest: Private | undefined
  private blockedWrite: { bytes: Buffer; readonly done: Done } | undefined
  private hasEnded = false
  private isPollDue = false
  private keepAliveUs = Infinity
  private lastActiveMs = 0
  private cancelTimeout: (() => void) | undefined

  /** Redirects the methods that would otherwise need a native handle. */
  adopt(socket: Socket & Private): void {
    this.socket = socket
    this.tcp.network.resources.add(this)
    const { _writeGeneric: deferOrReject } = net.Socket.prototype as Private
    socket._writeGeneric = (isList: boolean, data: Private[], encoding: string, done: Done) => {
      if (socket.connecting || socket._handle !== this) {
        return deferOrReject.call(socket, isList, data, encoding, done)
      }
      socket._pendingData = null
      const parts = isList ? data : [{ chunk: data, encoding } as Private]
      this.write(Buffer.concat(parts.map((one) => Buffer.from(one.chunk, one.encoding))), done)
    }
    socket.resetAndDestroy = () =>
      socket.connecting ? socket.once('connect', () => socket._reset()) : socket._reset()
    this.restartTimeout()
  }

  attach(connection: TcpConnection): void {
    this.connection = connection
    connection.onChange = () => this.tcp.host.when(() => this.enter(() => this.poll()))
  }

  connect(request: Private, address: string, port: number): number {
    const connection = this.tcp.connect(address, port)
    this.connectRequest = request
    this.updateActiveState()
    // The failure takes time, so that a loop of immediate retries cannot stop the clock.
    if (connection === undefined)
      this.after(1, () => request.oncomplete(ERRNO.EHOSTUNREACH, this, request))
    else this.attach(connection)
    return 0
  }

  readonly connect6 = this.connect
  readonly bind = (): number => 0
  readonly bind6 = this.bind

  useUserBuffer(buffer: Uint8Array): void {
    this.userBuffer = buffer
  }

  readStop(): number {
    this.updateActiveState()
    return 0
  }

  readStart(): number {
    if (!this.isPollDue) this.after(0, () => this.poll())
    this.isPollDue = true
    this.updateActiveState()
    return 0
  }

  getsockname(out: object): number {
    Object.assign(out, this.connection?.route.local)
    return 0
  }

  getpeername(out: object): number {
    Object.assign(out, this.connection?.route.remote)
    return 0
  }

  setKeepAlive(isEnabled: boolean, seconds: number): void {
    this.keepAliveUs = isEnabled ? 1e6 * (seconds > 0 ? seconds : KEEP_ALIVE_SECONDS) : Infinity
    this.connection?.keepAlive(this.keepAliveUs)
  }

  /** The result 1 means that the shutdown has finished synchronously. */
  shutdown(): number {
    this.connection?.shutdown()
    return 1
  }

  reset(done: () => void): void {
    if (this.tcp.host.alive) this.connection?.reset()
    this.close(done)
  }

  close(done?: () => void): void {
    const { connection, tcp } = this
    this.isClosed = true
    this.setActive(true)
    this.cancelTimeout?.()
    connection?.close()
    // A crash of the host must still discard the data that has not been sent.
    if (connection?.isSending === false) tcp.connections.delete(connection)
    this.after(0, () => {
      this.setActive(false)
      tcp.network.resources.delete(this)
      this.finishWrite(systemError('write', 'ECANCELED'))
      done?.()
    })
  }

  restartTimeout(): void {
    this.cancelTimeout?.()
    this.cancelTimeout = undefined
    this.noteActivity()
  }

  /** Frees what Node.js holds for the socket, without an event that would run the user's code. */
  dispose(): void {
    const { socket } = this
    this.onDispose?.()
    socket.parser?.remove?.()
    socket.parser?.close?.()
    socket.parser = null
    for (const agent of [http.globalAgent, https.globalAgent] as Private[]) {
      for (const pool of [agent.sockets ?? {}, agent.freeSockets ?? {}]) {
        const name = Object.keys(pool).find((one) => pool[one].includes(socket))
        if (name !== undefined) delete pool[name]
      }
    }
  }

  private updateActiveState(): void {
    const hasRequest = this.connectRequest !== undefined || this.blockedWrite !== undefined
    if (!this.isClosed) this.setActive(hasRequest || (this.reading && !this.hasEnded))
  }

  /** The timer is not moved on every read and write, but checks the deadline when it fires. */
  private noteActivity(): void {
    const { host } = this.tcp
    const { timeout = 0 } = this.socket
    this.lastActiveMs = host.now()
    if (timeout === 0 || this.cancelTimeout !== undefined) return
    const check = (): void => {
      if (this.isClosed || this.socket.timeout !== timeout) return
      const leftMs = this.lastActiveMs + timeout - host.now()
      this.cancelTimeout = leftMs >= 1 ? this.after(leftMs, check) : undefined
      if (leftMs < 1) this.socket.emit('timeout')
    }
    this.cancelTimeout = this.after(timeout, check)
  }

  private write(bytes: Buffer, done: Done): void {
    this.bytesWritten += bytes.length
    this.blockedWrite = { bytes, done }
    this.flush()
    this.updateActiveState()
  }

  private flush(): void {
    const { blockedWrite: write, connection } = this
    if (write === undefined || connection === undefined || this.isClosed) return
    if (connection.error !== undefined) {
      return this.finishWrite(systemError('write', this.hasEnded ? 'EPIPE' : connection.error))
    }
    const length = connection.write(write.bytes)
    if (length > 0) this.noteActivity()
    write.bytes = write.bytes.subarray(length)
    if (write.bytes.length === 0) this.finishWrite()
  }

  private finishWrite(error?: Error): void {
    const write = this.blockedWrite
    this.blockedWrite = undefined
    write?.done(error)
  }

  /** Passes whatever has happened to the connection on to the socket. */
  private poll(): void {
    const { connection, connectRequest: request } = this
    this.isPollDue = false
    if (connection === undefined || connection.state === 'connecting' || this.isClosed) return
    if (request !== undefined) {
      this.connectRequest = undefined
      this.updateActiveState()
      this.noteActivity()
      connection.keepAlive(this.keepAliveUs)
      return request.oncomplete(ERRNO[connection.error ?? ''] ?? 0, this, request, true, true)
    }
    if (this.reading && !this.hasEnded) this.readFrom(connection)
    this.flush()
    this.updateActiveState()
  }

  /** Each chunk gets its own event, because Node.js runs the queued ticks between two reads. */
  private readFrom(connection: TcpConnection): void {
    const { socket } = this
    const bytes = connection.read(this.userBuffer?.length)
    if (bytes === undefined) {
      if (connection.error !== undefined) socket.destroy(systemError('read', connection.error))
    } else if (bytes === null) {
      this.hasEnded = true
      socket.push(null)
      socket.read(0)
    } else {
      this.bytesRead += bytes.length
      this.noteActivity()
      if (connection.isReadable) this.readStart()
      if (!this.push(bytes)) this.reading = false
    }
  }

  /** Returns whether the program accepts more data. */
  private push(bytes: Buffer): boolean {
    const { socket, userBuffer } = this
    if (userBuffer === undefined) return socket.push(bytes)
    userBuffer.set(bytes)
    const result = privateField(socket, /^kBufferCb$/).call(socket, bytes.length, userBuffer)
    this.userBuffer = privateField(socket, /^kBufferGen$/)?.() ?? userBuffer
    return result !== false
  }
}

/** Stands in for the native handle of a `net.Server`. */
class ServerHandle extends Handle {
  declare onconnection: (status: number, handle: SocketHandle) => void
  private readonly address: TcpAddress
  private readonly protocols: readonly string[]
  private stop: () => void = () => {}

  constructor(tcp: TcpStack, guard: Guard, address: TcpAddress, protocols: readonly string[]) {
    super(tcp, guard)
    this.protocols = protocols
    this.address = address
  }

  listen(): number {
    const { tcp, address } = this
    this.stop = tcp.listen(address, this.protocols, (connection) =>
      this.enter(() => this.accept(connection)),
    )
    this.setActive(true)
    return 0
  }

  getsockname(out: object): number {
    Object.assign(out, this.address)
    return 0
  }

  close(): void {
    this.isClosed = true
    this.setActive(false)
    this.stop()
  }

  private accept(connection: TcpConnection): void {
    const handle = new SocketHandle(this.tcp, this.guard)
    handle.attach(connection)
    // Node.js assigns `onread` while it constructs the socket, before any listener can use it.
    const set = (): void => {
      Object.defineProperty(handle, 'onread', { writable: true })
      handle.adopt(privateField(handle, /^owner/))
    }
    this.onconnection(0, Object.defineProperty(handle, 'onread', { set, configurable: true }))
  }
}

export function isSimulated(socket: unknown): boolean {
  return Object(socket)._handle instanceof SocketHandle
}

export function isNative(socket: Socket & Private): boolean {
  return Boolean(socket._handle) && !isSimulated(socket)
}

/** Returns undefined unless the socket is simulated and has started to connect. */
export function connectionOf(socket: Socket & Private): TcpConnection | undefined {
  return socket._handle?.connection
}

/** Returns the private method that replaces a socket's handle, or undefined if Node.js lacks it. */
export function handleSetter(): Private[string] {
  return privateField(net.Socket.prototype, /^kReinitializeHandle$/)
}

/** Prepares a socket, so that the real `connect` method uses the simulated network. */
export function simulateSocket(socket: Socket & Private, tcp: TcpStack, guard: Guard): void {
  const handle = new SocketHandle(tcp, guard)
  socket._peername = null
  handleSetter().call(socket, handle)
  handle.adopt(socket)
}

/** Sets the idle timeout in virtual time. Before `connect`, the timeout is only remembered. */
export function setIdleTimeout(socket: Socket & Private, timeout: number): void {
  Object.assign(socket, { timeout })._handle?.restartTimeout()
}

export function simulateServer(
  server: Server & Private,
  tcp: TcpStack,
  guard: Guard,
  address: TcpAddress,
  protocols: readonly string[],
): void {
  const { address: host, port } = address
  if (tcp.isListening(host, port)) {
    const error = systemError('listen', 'EADDRINUSE', `: address already in use ${host}:${port}`)
    Object.assign(error, { address: host, port })
    return process.nextTick(() => server.emit('error', error))
  }
  realListen.call(server, {
    port,
    // `listen` reads this option after it has rejected an existing handle, and before it creates one.
    get exclusive() {
      server._handle ??= new ServerHandle(tcp, guard, address, protocols)
      return true
    },
  })
  // An HTTP server starts a real interval, which would keep the whole simulation in memory.
  process.nextTick(() => clearInterval(privateField(server, /connectionsCheckingInterval/i)))
}

/** Node.js would take the `Date` header from the real clock. A tunnel of `gyre/http` has no handle. */
export function renderWithVirtualDate(message: Private, render: () => void): void {
  if (!message.sendDate || isNative(Object(message.req?.socket))) return render()
  message.sendDate = false
  render()
  message.sendDate = true
  if (/\r\ndate:/i.test(message._header)) return
  message._header = `${message._header.slice(0, -2)}Date: ${new Date().toUTCString()}\r\n\r\n`
}
