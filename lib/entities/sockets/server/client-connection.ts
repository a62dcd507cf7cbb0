import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import type { PeerClock, SlotContext } from '../../../index.js'
import { CLOSE_CODE, type Connection, type ReplayPacer, type SocketEvent } from '../connection.js'
import type { SocketHandoff } from '../socket-handoff.js'
import type { SocketTurns } from '../socket-turns.js'

/** Reading pauses while this many messages of one client are waiting for their turns. */
const MAX_WAITING_MESSAGES = 4
/** The limits on the messages of one client that are read ahead during a handoff. */
const MAX_HANDOFF_MESSAGES = 16_384
const MAX_HANDOFF_LENGTH = 4 * 2 ** 20
/** The reasons of `moving` after which this member still owns the slot for a while. */
const PLANNED: ReadonlySet<unknown> = new Set(['moved', 'leave'])
/** How long a client has to complete a closing handshake that the server has started. */
const CLOSE_TIMEOUT_MS = 1_000

export interface ClientConnectionDeps {
  readonly turns: SocketTurns
  readonly clock: PeerClock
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
  private paceMs: number | undefined
  private handoff: SocketHandoff | undefined
  /** Whether the messages that have not run are dropped, because the entity has closed the socket. */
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
        const hasUnreadData = code === CLOSE_CODE.abnormal && socket.isPaused
        if (hasUnreadData && this.handoff && deps.own.check()) deps.turns.reportDropped(deps.key)
        // Without any message to wait for, `onClose` has the usual time limit.
        if (this.waiting === 0 && !this.handoff?.hasRunMessages) this.handoff?.end()
        await this.lastTurn
        deps.own.moving.removeEventListener('abort', this.startHandoff)
        if (await connected) await this.run('onClose', [code])
        this.handoff?.end()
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
    if (code === CLOSE_CODE.abnormal) return this.socket.terminate()
    const dropsMessages = this.waiting > 0 && !this.isRejected
    const isLoss = code === CLOSE_CODE.restart && this.handoff !== undefined && dropsMessages
    this.isRejected = true
    if (isLoss) this.deps.turns.reportDropped(this.deps.key)
    this.sendClose(isLoss ? CLOSE_CODE.messagesLost : code, reason)
    this.resumeIfPossible()
  }

  ignoreMessages(): void {
    this.isRejected = true
  }

  private sendClose(code: number, reason: string): void {
    if (this.hasSentClose) return
    this.hasSentClose = true
    this.socket.close(code, reason)
    this.limitClosing()
  }

  /** A paused socket cannot read the client's response, so the time starts again when it resumes. */
  private limitClosing(): void {
    const { socket, deps } = this
    const terminate = (): void => void (socket.isPaused || socket.terminate())
    this.cancelTimer()
    // After a blocked event loop, timers run before sockets are read, so allow one more read.
    this.cancelTimer = deps.clock.after(CLOSE_TIMEOUT_MS, () => deps.clock.soon(terminate))
  }

  private limitBuffer(): void {
    const { socket, pageBytes = 0 } = this
    if (socket.bufferedAmount - pageBytes > this.maxBufferedBytes) socket.terminate()
  }

  /** A text is decoded late, so that the waiting messages of many clients do not fill the heap. */
  private receive(message: Buffer, isBinary: boolean): void {
    if (this.isRejected) return
    this.waiting++
    this.waitingLength += message.length
    if (!this.mayRead()) this.socket.pause()
    this.lastTurn = this.lastTurn.then(async () => {
      if (!this.isRejected) await this.runMessage(isBinary ? message : `${message}`)
      this.waiting--
      this.waitingLength -= message.length
      const expectedMs = this.socket.isPaused ? Infinity : this.waiting * (this.paceMs ?? 0)
      const mayClose = this.handoff?.finishMessage(this.waiting, expectedMs)
      if (mayClose) this.sendClose(CLOSE_CODE.restart, '')
      return this.resumeIfPossible()
    })
  }

  private async runMessage(message: string | Uint8Array): Promise<void> {
    const { clock } = this.deps
    const startedAt = clock.now()
    await this.run('onMessage', [message], () => this.handoff?.isTooLate === true)
    const durationMs = clock.now() - startedAt
    this.paceMs = (3 * (this.paceMs ?? durationMs) + durationMs) / 4
  }

  /** A handoff reads ahead, because it must know how many messages the client has sent. */
  private mayRead(): boolean {
    const { waiting } = this
    if (waiting < MAX_WAITING_MESSAGES || this.isRejected) return true
    const isSmall = waiting < MAX_HANDOFF_MESSAGES && this.waitingLength < MAX_HANDOFF_LENGTH
    return this.handoff !== undefined && isSmall
  }

  private resumeIfPossible(): void {
    if (!this.socket.isPaused || !this.mayRead()) return
    this.socket.resume()
    if (this.hasSentClose) this.limitClosing()
  }

  private readonly startHandoff = (): void => {
    const { turns, key, own } = this.deps
    if (!PLANNED.has(own.moving.reason)) return this.close(CLOSE_CODE.restart, '')
    this.handoff = turns.startHandoff(key)
    if (this.waiting === 0 || this.isRejected) this.sendClose(CLOSE_CODE.restart, '')
    this.resumeIfPossible()
  }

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
