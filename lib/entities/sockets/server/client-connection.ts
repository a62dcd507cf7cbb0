import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import type { RingClock, SlotContext } from '../../../index.js'
import type { Connection, ReplayPacer, SocketEvent } from '../connection.js'
import type { SocketTurns } from '../socket-turns.js'

/** Reading pauses while this many messages of one client are waiting for their turns. */
const MAX_WAITING_MESSAGES = 4
/** The limits on the messages of one client that are read ahead during a handoff. */
const MAX_HANDOFF_MESSAGES = 16_384
const MAX_HANDOFF_LENGTH = 4 * 2 ** 20
/** The part of `drainMs` in which messages may start. The rest is for the last turn and `onClose`. */
const MESSAGE_SHARE_OF_DRAIN = 0.8
const ABNORMAL_CLOSURE = 1006
/** How long a client has to complete a closing handshake that the server has started. */
const CLOSE_TIMEOUT_MS = 1_000

export interface ClientConnectionDeps {
  readonly turns: SocketTurns
  readonly clock: RingClock
  readonly maxBufferedBytes: number
  readonly pingMs: number
  readonly key: string
  readonly own: SlotContext
  readonly data: unknown
}

/** Connects one WebSocket to its entity. The socket's events run as turns, one after another. */
export class ClientConnection implements Connection, ReplayPacer {
  readonly id: string = randomUUID()
  readonly data: unknown
  readonly pacer: ReplayPacer = this
  readonly maxBufferedBytes: number
  /** Resolves once the socket has closed and its last turn has finished. */
  readonly finished: Promise<void>
  private readonly deps: ClientConnectionDeps
  private readonly socket: WebSocket
  private lastTurn: Promise<unknown>
  /** The number and the total length of the messages that have been read but have not finished. */
  private waiting = 0
  private waitingLength = 0
  /** The moving average of the time from the start of a message's turn to its commit. */
  private paceMs = 0
  /** The time after which no message may start. It is set when a handoff is planned. */
  private cutoffAt = Infinity
  /** Whether the server has closed the socket. Messages that have not run are then dropped. */
  private isRejected = false
  private hasSentClose = false
  /** How much the unsent page of a replay has added to the buffer, if there is such a page. */
  private pageBytes: number | undefined
  private resumeReplay: (() => void) | undefined
  private hasResponded = true
  private cancelTimer: () => void

  constructor(socket: WebSocket, raw: Duplex, deps: ClientConnectionDeps) {
    this.deps = deps
    this.socket = socket
    this.data = deps.data
    this.maxBufferedBytes = deps.maxBufferedBytes
    this.cancelTimer = deps.clock.after(deps.pingMs, this.ping)
    const connected = (this.lastTurn = this.run('onConnect', []))
    // `ws` closes the socket after an invalid frame, but would throw without a listener.
    socket.on('error', () => this.close(1002, ''))
    raw.on('data', () => (this.hasResponded = true))
    // `ws` responds to every ping, and its older versions do not limit the unsent responses.
    socket.on('ping', () => this.limitBuffer())
    deps.own.moving.addEventListener('abort', this.startHandoff)
    socket.on('message', (bytes: Buffer, isBinary) => this.receive(bytes, isBinary))
    this.finished = new Promise<number>((resolve) => socket.once('close', resolve)).then(
      async (code) => {
        const hasUnreadData = code === ABNORMAL_CLOSURE && socket.isPaused
        if (hasUnreadData && this.cutoffAt < Infinity && deps.own.check())
          deps.turns.reportDropped(deps.key)
        await this.lastTurn
        deps.own.moving.removeEventListener('abort', this.startHandoff)
        if (await connected) await this.run('onClose', [code])
        this.cancelTimer()
        return deps.turns.forget(deps.key, this)
      },
    )
  }

  write(bytes: Uint8Array, isBinary: boolean): void {
    const { socket } = this
    this.limitBuffer()
    if (socket.readyState === socket.OPEN) socket.send(bytes, { binary: isBinary })
  }

  hasRoom(resume: () => void): boolean {
    const hasRoom = this.pageBytes === undefined && this.socket.readyState === this.socket.OPEN
    this.resumeReplay = hasRoom ? undefined : resume
    return hasRoom
  }

  writePage(page: readonly (string | Uint8Array)[]): void {
    const { socket } = this
    const before = socket.bufferedAmount
    for (const message of page.slice(0, -1)) socket.send(message)
    socket.send(page[page.length - 1], () => {
      this.pageBytes = undefined
      // The replay for a fast client would otherwise block the event loop until its end.
      if (this.resumeReplay !== undefined) this.deps.clock.after(0, this.resumeReplay)
    })
    this.pageBytes = socket.bufferedAmount - before
  }

  close(code: number, reason: string): void {
    if (code === ABNORMAL_CLOSURE) return this.socket.terminate()
    if (this.hasSentClose) return
    this.hasSentClose = this.isRejected = true
    this.socket.close(code, reason)
    this.cancelTimer()
    this.cancelTimer = this.deps.clock.after(CLOSE_TIMEOUT_MS, () => this.socket.terminate())
  }

  ignoreMessages(): void {
    this.isRejected = true
  }

  private limitBuffer(): void {
    const { socket, pageBytes = 0 } = this
    if (socket.bufferedAmount - pageBytes > this.maxBufferedBytes) socket.terminate()
  }

  /** A text is decoded late, so that the waiting messages of many clients do not fill the heap. */
  private receive(message: Buffer, isBinary: boolean): void {
    this.waiting++
    this.waitingLength += message.length
    if (!this.mayRead()) this.socket.pause()
    this.lastTurn = this.lastTurn.then(async () => {
      if (!this.isRejected) await this.runMessage(isBinary ? message : `${message}`)
      this.waiting--
      this.waitingLength -= message.length
      return this.resumeIfPossible()
    })
  }

  private async runMessage(message: string | Uint8Array): Promise<void> {
    const { turns, key, clock } = this.deps
    const startedAt = clock.now()
    const isCommitted = await this.run('onMessage', [message], this.isPastCutoff)
    this.paceMs += (clock.now() - startedAt - this.paceMs) / 4
    if (!isCommitted && this.isPastCutoff()) turns.reportDropped(key)
  }

  /**
   * A handoff closes the connection, and whatever is unread by then is lost. Reading therefore
   * continues for as long as the messages are expected to be committed in time.
   */
  private mayRead(): boolean {
    const { waiting, cutoffAt } = this
    if (waiting < MAX_WAITING_MESSAGES) return true
    const isSmall = waiting < MAX_HANDOFF_MESSAGES && this.waitingLength < MAX_HANDOFF_LENGTH
    return (
      cutoffAt < Infinity && isSmall && this.deps.clock.now() + waiting * this.paceMs < cutoffAt
    )
  }

  private resumeIfPossible(): void {
    if (this.socket.isPaused && this.mayRead()) this.socket.resume()
  }

  private readonly startHandoff = (): void => {
    const { clock, turns } = this.deps
    this.cutoffAt = clock.now() + MESSAGE_SHARE_OF_DRAIN * turns.drainMs
    this.resumeIfPossible()
  }

  private readonly isPastCutoff = (): boolean => this.deps.clock.now() >= this.cutoffAt

  private async run(
    method: SocketEvent['method'],
    args: unknown[],
    isTooLate?: () => boolean,
  ): Promise<boolean> {
    const { turns, key, own } = this.deps
    const outcome = await turns.run(key, { connection: this, method, args }, own, isTooLate)
    return typeof outcome === 'string'
  }

  /** Detects clients that have vanished without closing their connection. */
  private readonly ping = (): void => {
    const { socket, deps } = this
    if (!this.hasResponded) return socket.terminate()
    // A paused socket cannot read the response.
    this.hasResponded = socket.isPaused
    socket.ping()
    this.cancelTimer = deps.clock.after(deps.pingMs, this.ping)
  }
}
