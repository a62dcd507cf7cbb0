import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import type { RingClock, SlotContext } from '../../index.js'
import type { Connection, SocketEvent, SocketTurns } from '../index.js'

/** Reading pauses while this many messages of one client are waiting for their turns. */
const MAX_WAITING_MESSAGES = 4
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
export class ClientConnection implements Connection {
  readonly id: string = randomUUID()
  readonly data: unknown
  /** Resolves once the socket has closed and its last turn has finished. */
  readonly finished: Promise<void>
  private readonly deps: ClientConnectionDeps
  private readonly socket: WebSocket
  private lastTurn: Promise<unknown>
  private waiting = 0
  /** Whether the server has closed the socket. Messages that have not run are then dropped. */
  private isRejected = false
  private hasResponded = true
  private cancelTimer: () => void

  constructor(socket: WebSocket, raw: Duplex, deps: ClientConnectionDeps) {
    this.deps = deps
    this.socket = socket
    this.data = deps.data
    this.cancelTimer = deps.clock.after(deps.pingMs, this.ping)
    const connected = (this.lastTurn = this.run('onConnect'))
    // `ws` closes the socket after an invalid frame, but would throw without a listener.
    socket.on('error', () => this.close(1002, ''))
    raw.on('data', () => (this.hasResponded = true))
    socket.on('message', (bytes: Buffer, isBinary) => this.receive(isBinary ? bytes : `${bytes}`))
    this.finished = new Promise<number>((resolve) => socket.once('close', resolve)).then(
      async (code) => {
        await this.lastTurn
        if (await connected) await this.run('onClose', code)
        this.cancelTimer()
        return deps.turns.forget(deps.key, this)
      },
    )
  }

  write(bytes: Uint8Array, isBinary: boolean): void {
    const { socket } = this
    if (socket.bufferedAmount > this.deps.maxBufferedBytes) socket.terminate()
    else if (socket.readyState === socket.OPEN) socket.send(bytes, { binary: isBinary })
  }

  close(code: number, reason: string): void {
    if (this.isRejected) return
    this.isRejected = true
    this.socket.close(code, reason)
    this.cancelTimer()
    this.cancelTimer = this.deps.clock.after(CLOSE_TIMEOUT_MS, () => this.socket.terminate())
  }

  private receive(message: string | Uint8Array): void {
    if (++this.waiting === MAX_WAITING_MESSAGES) this.socket.pause()
    this.lastTurn = this.lastTurn.then(async () => {
      if (!this.isRejected) await this.run('onMessage', message)
      return --this.waiting === 0 && this.socket.resume()
    })
  }

  private run(method: SocketEvent['method'], ...args: unknown[]): Promise<boolean> {
    const { turns, key, own } = this.deps
    return turns.run(key, { connection: this, method, args }, own)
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
