import { performance } from 'node:perf_hooks'
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { Socket } from 'node:net'
import { FrameReader, LENGTH_PREFIX_BYTES, frameAll, lengthPrefix } from './frames.js'
import { Arrivals, type Stream } from './transport.js'

/**
 * Time-out of a peer to close its side after the system has taken the last that we sent. Some megabytes can
 * still be on their way to a slow reader, and would be lost.
 */
const CLOSE_MS = 5_000
/** Time without traffic after which the system sends keep-alives, which detect broken streams. */
const KEEP_ALIVE_MS = 60_000
/** Time-out of a peer for all that we sent before we closed. */
const DRAIN_MS = 30_000

/** Bytes that a peer may leave untaken before we wait for it; and before we give it up. */
const HIGH_WATER_BYTES = 1_024 * 1_024
const MAX_BUFFERED_BYTES = 128 * 1_024 * 1_024
/**
 * Messages that are sent in one turn of the event loop are written together, up to about this many bytes:
 * each write costs some microseconds. With 32 KiB, the two sides of 128 small calls would take turns, and
 * answer half as many a second (`npm run bench -- forward`).
 */
const BATCH_BYTES = 8 * 1_024

/** Messages of at least this many bytes are written as they are: a copy would cost more than a write. */
const LARGE_MESSAGE_BYTES = 16 * 1_024

/** A `Stream` over one TCP connection. */
export class TcpStream implements Stream {
  private readonly socket: Socket
  private readonly reader: FrameReader
  private readonly arrivals = new Arrivals()
  private closed = false
  /** Messages that are written next, and their length with frames. */
  private batch: Uint8Array[] = []
  private batchBytes = 0
  /** Resolves once the peer has taken most of it: the same for all who wait. */
  private draining: Promise<void> | undefined
  private finishing: Promise<void> | undefined
  /** How many messages have come; and when the last bytes have. */
  receivedCount = 0
  lastReceivedAt: number = performance.now()
  inUse = false
  isFinished = false

  constructor(
    { socket }: { readonly socket: Socket },
    options: { readonly firstMessageBytesMax: number | undefined },
  ) {
    this.reader = new FrameReader(options.firstMessageBytesMax)
    this.socket = socket
    socket.setNoDelay(true)
    socket.setKeepAlive(true, KEEP_ALIVE_MS)
    socket.on('data', (piece) => this.onData(piece))
    socket.on('end', () => {
      this.isFinished = true
      this.arrivals.end()
    })
    socket.on('close', () => this.arrivals.end())
    // A waiting `receive` returns undefined; the error itself is of no use to its caller.
    socket.on('error', () => this.arrivals.end())
  }

  get peerIp(): string | undefined {
    return this.socket.remoteAddress
  }

  send(message: Uint8Array): void {
    if (this.closed || this.socket.destroyed) return
    if (message.length >= LARGE_MESSAGE_BYTES) return this.writeLong(message)
    if (this.batch.length === 0) setImmediate(this.write)
    this.batch.push(message)
    this.batchBytes += LENGTH_PREFIX_BYTES + message.length
    if (this.batchBytes > BATCH_BYTES) this.write()
  }

  private readonly write = (): void => {
    const { socket, batch: together, batchBytes: togetherBytes } = this
    if (together.length === 0) return
    this.batch = []
    this.batchBytes = 0
    socket.write(frameAll(together, togetherBytes))
    this.enforceBufferLimit()
  }

  private enforceBufferLimit(): void {
    if (this.socket.writableLength > MAX_BUFFERED_BYTES) this.destroy()
  }

  private writeLong(message: Uint8Array): void {
    const { socket } = this
    this.write()
    socket.cork()
    socket.write(lengthPrefix(message))
    socket.write(message)
    socket.uncork()
    this.enforceBufferLimit()
  }

  taken(): Promise<void> | undefined {
    const { destroyed, writableLength } = this.socket
    if (writableLength <= HIGH_WATER_BYTES || destroyed) return undefined
    return (this.draining ??= this.waitForDrain().finally(() => (this.draining = undefined)))
  }

  private async waitForDrain(): Promise<void> {
    const { socket } = this
    while (socket.writableLength > HIGH_WATER_BYTES && !socket.destroyed) {
      await new Promise<void>((resolve) => {
        const done = (): void => {
          socket.off('drain', done)
          socket.off('close', done)
          resolve()
        }
        socket.on('drain', done)
        socket.on('close', done)
      })
    }
  }

  receive(timeoutMs: number): Promise<Uint8Array | undefined> {
    const message = this.arrivals.take(timeoutMs)
    // Read on only once all messages were taken, so that a peer cannot fill our memory.
    if (this.arrivals.size === 0) this.socket.resume()
    return message
  }

  close(): void {
    void this.finish()
  }

  /** Closes, and resolves once the system has all that was sent, or the stream has broken. */
  finish(): Promise<void> {
    return (this.finishing ??= this.end())
  }

  private end(): Promise<void> {
    const { socket } = this
    this.write()
    this.closed = true
    this.arrivals.clear()
    // Discard what still comes. Cut off a peer that does not take what we sent within `DRAIN_MS`, or
    // does not close its side within `CLOSE_MS` after that.
    const cut = (): void => void socket.destroy()
    const drainTimer = setTimeout(cut, DRAIN_MS).unref()
    return new Promise<void>((resolve) => {
      socket.once('close', () => {
        clearTimeout(drainTimer)
        resolve()
      })
      socket.end(() => {
        setTimeout(cut, CLOSE_MS).unref()
        resolve()
      })
      socket.resume()
      if (socket.destroyed) resolve()
    })
  }

  /** Closes at once. */
  destroy(): void {
    this.socket.destroy()
  }

  private onData(piece: Buffer): void {
    if (this.closed) return
    this.lastReceivedAt = performance.now()
    this.reader.push(piece)
    for (let next = this.reader.next(); next !== undefined; next = this.reader.next()) {
      if (next === null) return this.destroy()
      this.receivedCount++
      this.arrivals.put(next)
    }
    if (this.arrivals.size > 0) this.socket.pause()
  }
}

/** Streams that others have opened to us, at one time. */
const MAX_INBOUND_CONNECTIONS = 1_024
/** Time-out of a stream's first message. */
const FIRST_MESSAGE_MS = 1_000

/**
 * Gives places to streams that others open. No member can hold them all: a silent stream is closed
 * soon, and when all places are taken, a new stream replaces the one that is needed least.
 */
export class InboundConnectionLimiter {
  /** Oldest first. */
  private readonly streams = new Map<TcpStream, string>()
  private readonly capacity: number

  constructor(capacity: number = MAX_INBOUND_CONNECTIONS) {
    this.capacity = capacity
  }

  /** A stream has been opened. Returns how many were ended for it. */
  admit(stream: TcpStream, socket: Socket): number {
    const address = String(socket.remoteAddress)
    const timer = setTimeout(() => {
      if (stream.receivedCount === 0) stream.destroy()
    }, FIRST_MESSAGE_MS).unref()
    const gone = this.streams.size < this.capacity ? undefined : this.pickVictim()
    this.streams.set(stream, address)
    socket.once('close', () => {
      clearTimeout(timer)
      this.streams.delete(stream)
    })
    gone?.destroy()
    return gone === undefined ? 0 : 1
  }

  /**
   * The stream that is to make room: one that has said nothing, then one that has said a single thing (which
   * may have been recorded, and played again), then one that is not in use, then any. Of these one from the
   * address with the most streams, and the one that has been silent for longest.
   */
  private pickVictim(): TcpStream {
    const counts = new Map<string, number>()
    for (const address of this.streams.values()) {
      counts.set(address, (counts.get(address) ?? 0) + 1)
    }
    const most = Math.max(...counts.values())
    const ranked = [...this.streams].map(([stream, address]) => {
      const need = stream.inUse ? 3 : Math.min(stream.receivedCount, 2)
      return { stream, rank: 2 * need + (counts.get(address) === most ? 0 : 1) }
    })
    const [pickVictim] = ranked.toSorted((one, other) => {
      return one.rank - other.rank || one.stream.lastReceivedAt - other.stream.lastReceivedAt
    })
    return pickVictim.stream
  }
}
