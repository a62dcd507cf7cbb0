import { truncate } from '../../base/truncate.js'

import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'

/** A WebSocket close frame with status 1012, "service restart" (RFC 6455, section 5.5.1). */
export const SERVICE_RESTART: Buffer = Buffer.from([0x88, 0x02, 0x03, 0xf4])
/** A WebSocket close frame with status 1011, "internal error". */
const INTERNAL_ERROR = Buffer.from([0x88, 0x02, 0x03, 0xf3])
/** The first byte of a close frame. */
const CLOSE = 0x88

type CloseReason = 'restart' | 'failure'

/** What a client is told when its connection is closed, before and after the handshake. */
const FAREWELLS: Record<CloseReason, { response: string; frame: Buffer }> = {
  restart: {
    response:
      'HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\ncontent-length: 0\r\n\r\n',
    frame: SERVICE_RESTART,
  },
  failure: {
    response:
      'HTTP/1.1 500 Internal Server Error\r\nconnection: close\r\ncontent-length: 0\r\n\r\n',
    frame: INTERNAL_ERROR,
  },
}

const HEAD_END = '\r\n\r\n'
/** The length of a status line up to the end of the status code, as in `HTTP/1.1 101`. */
const STATUS_CHARS = 12

const connections = new WeakMap<Duplex, UpgradedConnection>()

/** Closes an upgraded connection so that its client reconnects. */
export function endUpgraded(socket: Duplex): void {
  const connection = connections.get(socket)
  if (!connection?.isClosedByHandler) connection?.close('restart')
}

/**
 * Closes a WebSocket whose relay is leaving, without a time limit for its owner. Returns false for any other
 * protocol, whose owner might never close its side.
 */
export function endRelayed(socket: Duplex): boolean {
  const connection = connections.get(socket)!
  if (!connection.isWebSocket || socket.destroyed) return false
  connection.awaitsOwner = true
  connection.close('restart')
  return true
}

export function awaitsOwner(socket: Duplex): boolean {
  return connections.get(socket)?.awaitsOwner === true
}

/** Makes a handler responsible for closing its connection when the slot moves or is lost. */
export function leaveClosingToHandler(socket: Duplex): void {
  connections.get(socket)!.isClosedByHandler = true
}

/** Returns whether any part of a response has been written to an upgraded connection. */
export function hasAnswered(socket: Duplex): boolean {
  return connections.get(socket)!.hasAnswered
}

/**
 * Follows the bytes that are written to the client of an upgraded connection, so that the
 * connection can be closed cleanly at any time, whichever library serves it.
 *
 * A WebSocket is closed with the closing handshake of RFC 6455, section 7.1.2. The close frame is
 * inserted between two frames, and the socket stays open until the client has replied. Sending a
 * FIN any earlier would make proxies discard the messages that the client still has in flight.
 */
export class UpgradedConnection {
  isClosedByHandler = false
  /** Whether `endRelayed` has closed the connection. */
  awaitsOwner = false
  readonly isWebSocket: boolean
  private readonly socket: Duplex
  private readonly write: (...args: unknown[]) => boolean
  private readonly closeTimeoutMs: number
  /**
   * Whether the next bytes belong to the HTTP response head, to WebSocket frames, or to another
   * protocol.
   */
  private phase: 'answer' | 'frames' | 'other' = 'answer'
  /** The start of the response, up to and including its status code. */
  private status = ''
  private tail = ''
  /** The bytes of the current frame header that have been written so far. */
  private head: number[] = []
  /** The number of payload bytes of the current frame that have not been written yet. */
  private missing = 0
  /** Whether the application has started to write a close frame. */
  private hasOwnClose = false
  /** The close frame to send after the current frame. Undefined until `close` is called. */
  private closeFrame: Buffer | undefined
  /** Whether the application's writes no longer reach the client. */
  private isMuted = false

  constructor({ headers }: IncomingMessage, socket: Duplex, closeTimeoutMs: number) {
    this.isWebSocket = headers.upgrade?.toLowerCase() === 'websocket'
    this.socket = socket
    this.closeTimeoutMs = closeTimeoutMs
    this.write = socket.write.bind(socket) as (...args: unknown[]) => boolean
    socket.write = this.follow.bind(this) as Duplex['write']
    connections.set(socket, this)
  }

  /**
   * Starts to close the connection, and destroys the socket if the client has not closed its side
   * within `closeTimeoutMs`. The client's data is delivered until then.
   */
  close(reason: CloseReason): void {
    const { socket } = this
    if (this.closeFrame !== undefined || socket.destroyed) return
    this.closeFrame = FAREWELLS[reason].frame
    const cutOff = (): void => void ((this.awaitsOwner && socket.isPaused()) || socket.destroy())
    // After a blocked event loop, timers run before sockets are read, so allow one more read.
    const timer = setTimeout(() => setImmediate(cutOff), this.closeTimeoutMs).unref()
    // The client's response cannot be read while the owner is behind.
    if (this.awaitsOwner) socket.on('resume', () => timer.refresh())
    socket.once('close', () => clearTimeout(timer))
    if (socket.writableEnded) return
    if (this.phase === 'frames') return this.sendCloseIfDue()
    this.isMuted = true
    socket.end(this.status === '' ? FAREWELLS[reason].response : undefined)
    // If the upgrade has not happened, there is no reader that would notice the client's FIN.
    if (!this.status.endsWith('101')) socket.resume()
  }

  get hasAnswered(): boolean {
    return this.status !== ''
  }

  private get isBetweenFrames(): boolean {
    return this.missing === 0 && this.head.length === 0
  }

  private sendCloseIfDue(): void {
    if (!this.isBetweenFrames) return
    this.isMuted = true
    if (!this.hasOwnClose) this.write(this.closeFrame)
  }

  private follow(chunk: string | Uint8Array, ...rest: unknown[]): boolean {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk, rest[0] as 'utf8') : chunk
    if (this.closeFrame === undefined) {
      this.advance(bytes, false)
      return this.write(chunk, ...rest)
    }
    if (!this.isMuted) {
      this.write(bytes.subarray(0, this.advance(bytes, true)))
      this.sendCloseIfDue()
    }
    // A discarded write succeeds, like any write that the client never reads. After a failure,
    // libraries would ignore the client's remaining messages, and not finish the handshake.
    const done = rest.at(-1)
    if (typeof done === 'function') setImmediate(done as () => void)
    return false
  }

  /** Parses written bytes, and returns how many were consumed. */
  private advance(bytes: Uint8Array, stopsAfterFrame: boolean): number {
    let at = this.phase === 'answer' ? this.endOfHead(bytes) : 0
    while (this.phase === 'frames' && at < bytes.length) {
      if (this.missing === 0) {
        this.head.push(bytes[at++])
        if (this.head[0] === CLOSE) this.hasOwnClose = true
        const length = payloadOf(this.head)
        if (length !== undefined) [this.missing, this.head] = [length, []]
      } else {
        const sent = Math.min(this.missing, bytes.length - at)
        this.missing -= sent
        at += sent
      }
      if (stopsAfterFrame && this.isBetweenFrames) break
    }
    return at
  }

  /**
   * Returns the offset just after the head of the final HTTP response, or the chunk's length if the
   * head is incomplete.
   */
  private endOfHead(bytes: Uint8Array): number {
    const part = Buffer.from(bytes).toString('latin1')
    const text = this.tail + part
    const end = text.indexOf(HEAD_END)
    this.status = truncate(this.status + part, STATUS_CHARS)
    const at = end + HEAD_END.length - this.tail.length
    this.tail = text.slice(1 - HEAD_END.length)
    if (end < 0) return bytes.length
    // Skip interim responses such as 103 Early Hints.
    if (/ 1(?!01)/.test(this.status)) {
      this.status = this.tail = ''
      return this.endOfHead(bytes.subarray(at))
    }
    this.phase = this.isWebSocket && this.status.endsWith('101') ? 'frames' : 'other'
    return at
  }
}

/**
 * Returns the payload length in a frame header, or undefined if the header is incomplete. Servers
 * never mask frames (RFC 6455, section 5.1).
 */
function payloadOf([, first, ...longer]: readonly number[]): number | undefined {
  if (first === undefined || first < 126) return first
  if (longer.length < (first === 126 ? 2 : 8)) return undefined
  return longer.reduce((sum, byte) => 256 * sum + byte, 0)
}
