import { GyreError } from '../../base/error.js'
import type { NamesOf } from '../../base/option-validation.js'
import { MAX_CALL_BODY_BYTES, checkBody } from './message.js'
import { OrderedSession, type OrderedSessionDeps, WINDOW_BYTES } from './ordered-session.js'

/** Options for `Cluster.orderedSender`. */
export interface OrderedSenderOptions {
  /**
   * The sender fails with `DEADLINE` if messages are waiting and the receiver has not finished
   * handling any of them for this many milliseconds. The range is 1,000 to 3,600,000.
   * @default 30,000
   */
  readonly timeoutMs?: number | undefined
  /**
   * Called once if the sender fails.
   * @default The error is emitted as a `fault` event.
   */
  readonly onError?: ((error: GyreError) => void) | undefined
}

export const ORDERED_SENDER_NAMES: NamesOf<OrderedSenderOptions> = {
  timeoutMs: true,
  onError: true,
}
export const ORDERED_SENDER_ROWS = {
  timeoutMs: { range: [1_000, 3_600_000], whole: false, default: 30_000 },
} as const

/**
 * Sends messages on one topic to one member, as returned by `Cluster.orderedSender`. The member
 * handles the messages one at a time, in order and without duplicates or gaps, even if the
 * connection breaks. If a message cannot be handled, the sender fails and discards all later
 * messages.
 */
export interface OrderedSender<T = Uint8Array> {
  /**
   * The number of messages that the receiver is known to have handled. After a failure, the
   * receiver may also have handled some of the following messages.
   */
  readonly handled: number
  /**
   * Queues a message of up to 8 MiB. The promise resolves when there is room for the next message,
   * so await it to send at the receiver's pace. It rejects if the sender fails in the meantime, but
   * never causes an unhandled rejection.
   *
   * @throws GyreError `MESSAGE_TOO_LARGE`, `BAD_OPTION`, `CLOSED`, `BUSY` if 64 MiB are already
   * queued, or the error with which the sender has failed. These errors are thrown synchronously,
   * and the message is not sent.
   */
  send(message: T): Promise<void>
  /**
   * Resolves when the receiver has handled all messages that were sent before this call.
   * @throws GyreError `MESSAGES_LOST`, `NO_HANDLER`, `HANDLER_FAILED`, `DEADLINE`
   */
  flush(): Promise<void>
  /** Like `flush`, but also rejects further messages and frees the receiver's resources. */
  close(): Promise<void>
}

/** This limit is reached only if the application does not await `send`. */
const MAX_QUEUED_BYTES = 64 * 1_024 * 1_024
const RESOLVED = Promise.resolve()

export interface OrderedQueueDeps extends OrderedSessionDeps {
  /** Throws if this member may no longer send messages. */
  readonly assertCanSend: () => void
  readonly counters: { messagesSent: number }
  /** The queues of this member that hold messages. */
  readonly active: Set<OrderedQueue>
  readonly onError: (error: GyreError) => void
}

/** Admits the messages of an ordered sender to its session, and makes the callers wait. */
export class OrderedQueue implements OrderedSender {
  private readonly deps: OrderedQueueDeps
  private readonly session: OrderedSession
  private sent = 0
  private room: Deferred | undefined
  /** The callers of `flush`, by the number of messages that they wait for, in ascending order. */
  private readonly flushes = new Map<number, Deferred>()
  private error: GyreError | undefined
  private isClosed = false

  constructor(deps: OrderedQueueDeps) {
    this.deps = deps
    this.session = new OrderedSession(deps, {
      isAwaited: () => this.flushes.size > 0,
      progressed: () => this.wakeCallers(),
      failed: (error) => this.fail(error),
    })
  }

  get handled(): number {
    return this.session.handled
  }

  send(body: Uint8Array): Promise<void> {
    this.checkCanQueue(body)
    if (this.sent++ === this.handled) this.deps.active.add(this)
    this.deps.counters.messagesSent++
    this.session.add(Buffer.from(body))
    return this.session.bytes < WINDOW_BYTES ? RESOLVED : (this.room ??= deferred()).promise
  }

  async flush(): Promise<void> {
    if (this.error !== undefined) throw this.error
    if (this.sent === this.handled) return
    const flushed = this.flushes.getOrInsertComputed(this.sent, deferred)
    this.session.hurry()
    await flushed.promise
  }

  async close(): Promise<void> {
    this.isClosed = true
    await this.flush()
    this.session.close()
  }

  /** Discards the queued messages, and reports the reason together with their number. */
  fail({ code, message, cause }: GyreError): void {
    if (this.error !== undefined) return
    const { to, topic, active, onError } = this.deps
    const what = `${this.sent - this.handled} ordered messages on "${topic}" may not have been handled by "${to}"`
    this.error = new GyreError(code, `${what}: ${message}`, { cause })
    this.session.close()
    for (const waiting of [this.room, ...this.flushes.values()]) waiting?.reject(this.error)
    active.delete(this)
    onError(this.error)
  }

  private checkCanQueue(body: Uint8Array): void {
    const { to, topic, assertCanSend } = this.deps
    if (this.error !== undefined) throw this.error
    assertCanSend()
    if (this.isClosed) {
      throw new GyreError('CLOSED', `the ordered sender for "${topic}" to "${to}" is closed`)
    }
    checkBody(topic, body, MAX_CALL_BODY_BYTES)
    if (this.session.bytes < MAX_QUEUED_BYTES) return
    const what = `${MAX_QUEUED_BYTES} bytes of ordered messages to "${to}" are already queued`
    throw new GyreError('BUSY', `${what}; await each send() call before sending the next`)
  }

  private wakeCallers(): void {
    for (const [count, flushed] of this.flushes) {
      if (count > this.handled) break
      this.flushes.delete(count)
      flushed.resolve()
    }
    if (this.sent === this.handled) this.deps.active.delete(this)
    if (this.session.bytes >= WINDOW_BYTES) return
    this.room?.resolve()
    this.room = undefined
  }
}

type Deferred = PromiseWithResolvers<void>

/** Creates a promise that may be ignored, because failures are also reported to `onError`. */
function deferred(): Deferred {
  const created = Promise.withResolvers<void>()
  created.promise.catch(() => {})
  return created
}
