import type { RingClock } from '../../index.js'
import { CLOSE_CODE, type Connection, DEFAULT_BUFFERED_BYTES } from './connection.js'
import { type Message, pageOf, sizeOf } from './message.js'
import { Queue } from '../../base/queue.js'

/** How long a client may leave a page unread once its entity has closed the socket. */
const CLOSING_MS = 60_000

/** A replay that has its place among a socket's messages. Exactly one method must be called. */
export interface PendingReplay {
  readonly connection: Connection
  /** Sends the first `count` messages, which must not change afterwards. */
  send(messages: readonly Message[], count: number): void
  fail(code: number, reason: string): void
}

interface Step {
  readonly bytes: number
  /** Returns false if the step must continue later. */
  run(): boolean
}

/** Keeps the output for one socket in order while a replay waits for its messages or for the client. */
export class SocketBacklog {
  private readonly connection: Connection
  private readonly clock: RingClock
  private readonly emptied: () => void
  private readonly steps = new Queue<Step>()
  private bytes = 0
  private isClosing = false
  private cancelTimer: (() => void) | undefined

  constructor(connection: Connection, clock: RingClock, emptied: () => void) {
    this.connection = connection
    this.clock = clock
    this.emptied = emptied
  }

  write(bytes: Uint8Array, isBinary: boolean): void {
    this.add(sizeOf(bytes), () => {
      this.connection.write(bytes, isBinary)
      return true
    })
  }

  close(code: number, reason: string): void {
    if (this.isClosing) return
    this.connection.ignoreMessages?.()
    this.add(0, () => {
      this.connection.close(code, reason)
      return true
    })
    this.isClosing = true
    this.resume()
  }

  replay(): PendingReplay {
    let proceed: Step['run'] | undefined
    this.add(sizeOf(''), () => proceed?.() ?? false)
    return {
      connection: this.connection,
      send: (messages, count) => {
        proceed = this.pagesOf(messages, count)
        this.resume()
      },
      fail: (code, reason) => this.abort(code, reason),
    }
  }

  /** Drops everything that is waiting, and all later output. */
  clear(): void {
    this.isClosing = true
    this.steps.clear()
    this.cancelTimer?.()
  }

  private abort(code: number, reason: string): void {
    this.clear()
    this.connection.close(code, reason)
  }

  private add(bytes: number, run: Step['run']): void {
    if (this.isClosing) return
    const maxBytes = this.connection.pacer?.maxBufferedBytes ?? DEFAULT_BUFFERED_BYTES
    if (bytes > 0 && this.bytes > maxBytes) return this.abort(CLOSE_CODE.abnormal, '')
    this.bytes += bytes
    this.steps.push({ bytes, run })
  }

  private pagesOf(messages: readonly Message[], count: number): Step['run'] {
    const { connection } = this
    const { pacer } = connection
    let sent = 0
    return () => {
      while (sent < count && pacer?.hasRoom(this.resume) !== false) {
        const page = pageOf(messages, sent, count)
        sent += page.length
        if (pacer !== undefined) pacer.writePage(page)
        else page.forEach((one) => connection.write(Buffer.from(one), typeof one !== 'string'))
      }
      return sent === count
    }
  }

  private readonly resume = (): void => {
    const { steps } = this
    this.cancelTimer?.()
    for (let step = steps.first; step?.run(); step = steps.first) {
      this.bytes -= step.bytes
      steps.shift()
    }
    if (steps.first === undefined) return this.emptied()
    if (!this.isClosing) return
    this.cancelTimer = this.clock.after(CLOSING_MS, () => this.abort(CLOSE_CODE.abnormal, ''))
  }
}
