import { Duplex } from 'node:stream'
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import type { LinkEnd, LinkListener, PeerLink, RingPeers } from '../../index.js'

/**
 * The first byte of a frame. `credit` is followed by a 32-bit number of further bytes that its receiver
 * may send, and `end` closes one direction.
 */
const FRAME = { data: 0, end: 1, credit: 2 } as const
const CREDIT_FRAME_BYTES = 5
/**
 * The credit that each end grants first. Each tunnel has its own, so a stalled reader blocks no other. A
 * larger window would speed up one distant transfer, but ring requests can wait behind all windows.
 */
const WINDOW_BYTES = 128 * 1_024
/** Frequent credit also shows the sender that a slow connection still works. */
const MIN_CREDIT_BYTES = 32 * 1_024
const MAX_DATA_BYTES = 64 * 1_024

/** The code of the error of a tunnel that has ended before all of the peer's data may have arrived. */
export const TUNNEL_LOST = 'ERR_TUNNEL_LOST'

type Callback = (error?: Error | null) => void

/**
 * Makes a link look like a TCP socket to `node:http` and undici, and adds the flow control that a link
 * lacks. The socket emits `connect` when the first frame arrives.
 *
 * If the peer closes the link, the data that has arrived can still be read, and further writes fail. A
 * link that is lost destroys the socket, as a reset does.
 */
export class TunnelSocket extends Duplex {
  readonly listener: LinkListener = {
    receive: (frame) => this.receive(frame),
    closed: (end) => this.onLinkClosed(end),
    retire: () => void (this.isRetired = true),
  }
  /** Whether the tunnel must accept no further requests. See `LinkListener.retire`. */
  isRetired = false
  bytesRead = 0
  bytesWritten = 0
  connecting = true
  /** Undefined while the link is open, and if this end has closed it. */
  linkEnd: LinkEnd | undefined
  private readonly peers: Pick<RingPeers, 'countMalformed'>
  private readonly link: PeerLink
  /** The number of bytes that this end may still send. */
  private credit = 0
  /** The part of the window that the other end may not use until this end grants it. */
  private owedBytes = WINDOW_BYTES
  private pending: { rest: Buffer; readonly done: Callback } | undefined
  private hasPeerEnded = false
  private idleTimer: NodeJS.Timeout | undefined

  constructor(
    peers: Pick<RingPeers, 'countMalformed'>,
    createLink: (listener: LinkListener) => PeerLink,
  ) {
    super({ highWaterMark: MAX_DATA_BYTES })
    this.peers = peers
    this.link = createLink(this.listener)
    this.sendCredit()
  }

  /** undici calls `ref` while it expects data, which is when the peer must be pinged. */
  ref(): this {
    this.link.isAwaiting = true
    return this
  }

  unref(): this {
    this.link.isAwaiting = false
    return this
  }

  setTimeout(ms: number, callback?: () => void): this {
    clearTimeout(this.idleTimer)
    const isEnabled = ms > 0 && !this.destroyed
    this.idleTimer = isEnabled ? setTimeout(() => this.emit('timeout'), ms).unref() : undefined
    if (callback === undefined) return this
    return isEnabled ? this.once('timeout', callback) : this.off('timeout', callback)
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }

  address(): object {
    return {}
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  resetAndDestroy(): this {
    return this.destroy()
  }

  override _read(): void {
    if (this.owedBytes >= MIN_CREDIT_BYTES) this.sendCredit()
  }

  override _writev(chunks: { chunk: Buffer }[], done: Callback): void {
    const rest =
      chunks.length === 1 ? chunks[0].chunk : Buffer.concat(chunks.map((one) => one.chunk))
    this.bytesWritten += rest.length
    this.pending = { rest, done }
    this.sendPending()
  }

  override _final(done: Callback): void {
    this.link.send(Uint8Array.of(FRAME.end))
    done()
  }

  override _destroy(error: Error | null, done: Callback): void {
    clearTimeout(this.idleTimer)
    this.link.close()
    this.finishWrite(error ?? new Error('the tunnel was closed'))
    done(error)
  }

  private receive(frame: Uint8Array): void {
    const [kind] = frame
    const hasCredit = this.owedBytes + frame.length - 1 <= WINDOW_BYTES
    if (kind === FRAME.data && hasCredit && !this.hasPeerEnded) this.receiveData(frame.subarray(1))
    else if (kind === FRAME.end) this.receiveEnd()
    else if (kind === FRAME.credit && frame.length === CREDIT_FRAME_BYTES) {
      this.credit += Buffer.from(frame).readUInt32BE(1)
      this.sendPending()
    } else {
      this.peers.countMalformed()
      return void this.destroy(
        errorOf(TUNNEL_LOST, `member "${this.link.peer}" sent a malformed frame`),
      )
    }
    if (!this.connecting) return
    this.connecting = false
    this.emit('connect')
  }

  private receiveData(bytes: Uint8Array): void {
    this.idleTimer?.refresh()
    this.bytesRead += bytes.length
    this.owedBytes += bytes.length
    // The stream calls `_read` again once it has room, which grants the credit.
    this.push(Buffer.from(bytes))
  }

  private receiveEnd(): void {
    this.hasPeerEnded = true
    this.push(null)
  }

  private onLinkClosed(end: LinkEnd): void {
    this.linkEnd = end
    if (end.reason === 'lost') return void this.destroy(errorOf(TUNNEL_LOST, end.message))
    if (this.connecting) return void this.destroy(new Error(end.message))
    // Both directions are closed, so the socket is finished once its data has been read.
    if (this.readableEnded) return void this.destroy()
    this.once('end', () => this.destroy())
    this.receiveEnd()
    this.sendPending()
  }

  private sendCredit(): void {
    const frame = Buffer.alloc(CREDIT_FRAME_BYTES, FRAME.credit)
    frame.writeUInt32BE(this.owedBytes, 1)
    this.owedBytes = 0
    this.link.send(frame)
  }

  private sendPending(): void {
    const { pending, linkEnd } = this
    if (pending === undefined) return
    if (linkEnd !== undefined) {
      const error = errorOf('EPIPE', linkEnd.message)
      // The error discards unread data, such as an early response to an upload, so the reader goes first.
      return void setImmediate(() => this.finishWrite(error))
    }
    while (pending.rest.length > 0) {
      if (this.credit === 0) return
      const length = Math.min(pending.rest.length, this.credit, MAX_DATA_BYTES)
      const frame = Buffer.allocUnsafe(1 + length)
      frame[0] = FRAME.data
      pending.rest.copy(frame, 1, 0, length)
      pending.rest = pending.rest.subarray(length)
      this.credit -= length
      this.idleTimer?.refresh()
      this.link.send(frame)
    }
    this.finishWrite(null)
  }

  private finishWrite(error: Error | null): void {
    const { pending } = this
    this.pending = undefined
    pending?.done(error)
  }
}

function errorOf(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}
