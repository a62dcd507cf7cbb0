import { Backoff } from '../../base/backoff.js'
import { GyreError } from '../../base/error.js'
import { type Runtime, sleep } from '../../runtime/index.js'
import {
  MAX_ORDERED_BATCH_SIZE,
  ORDERED_REFUSAL,
  type OrderedReply,
  decodeOrderedReply,
  encodeOrderedCall,
} from '../../wire/index.js'
import type { FailedSessions } from './failed-sessions.js'

/** The memory that a queued message is assumed to need in addition to its body. */
export const MESSAGE_OVERHEAD_BYTES = 128
/** Maximum size of a batch, which is 256 KiB. A larger message is sent on its own. */
const MAX_BATCH_BYTES = MAX_ORDERED_BATCH_SIZE * MESSAGE_OVERHEAD_BYTES
/** No further batch is sent while this many bytes are unconfirmed. */
export const WINDOW_BYTES: number = 2 * 1_024 * 1_024
/**
 * Unless a caller is waiting, the progress is requested only this long after a message was sent.
 * Confirming each message separately would double the cost of a steady flow of messages.
 */
const CONFIRM_DELAY_MS = 100
/** A session that has been idle for this long may have been evicted, so it is checked before use. */
const STALE_MS = 60_000
/** The initial and maximum delay after a request that has shown no progress. */
const RETRY_DELAY_MS = 10
const MAX_RETRY_DELAY_MS = 500
const RESOLVED = Promise.resolve()

export interface OrderedSessionDeps {
  readonly to: string
  readonly topic: string
  readonly timeoutMs: number
  readonly runtime: Runtime
  readonly failedSessions: FailedSessions
  readonly isLive: (id: string) => boolean
  /** Sends an encoded `OrderedCall` to the receiver, and resolves with the encoded reply. */
  readonly call: (body: Uint8Array) => Promise<Uint8Array>
  /** Sends an encoded batch, which may be lost. Returns false if no connection has room for it. */
  readonly push: (body: Uint8Array) => boolean
}

interface SessionListener {
  /** Whether a caller is waiting for messages to be confirmed. */
  isAwaited(): boolean
  progressed(): void
  failed(error: GyreError): void
}

/**
 * The sending side of the protocol for ordered messages, which is a sliding window. Batches are
 * sent without waiting for a reply. A separate request reports how far the receiver has got, and
 * whatever is missing is then sent again.
 *
 *     messages:  [ sent, but not confirmed | not sent yet ]
 *                ▲ handled                 ▲ handled + inFlight
 */
export class OrderedSession {
  /** The number of messages that the receiver has confirmed. */
  handled = 0
  /** The size of the messages that have not been confirmed. */
  bytes = 0
  private readonly deps: OrderedSessionDeps
  private readonly listener: SessionListener
  private readonly messages: Uint8Array[] = []
  private inFlight = 0
  private inFlightBytes = 0
  /** Identifies the receiver's process, and the session in that process. 0 means none. */
  private instance = 0
  private session = 0
  /** The value of `handled` when the session was opened. Positions on the wire start there. */
  private origin = 0
  /** The number of messages that have been sent at least once. */
  private everSent = 0
  /** Whether batches can be sent. If not, the next reply decides where to continue. */
  private isInSync = false
  private progressAt = 0
  private addedAt = -Infinity
  private isPushScheduled = false
  private isConfirming = false
  private isClosed = false
  private endDelay: (() => void) | undefined

  constructor(deps: OrderedSessionDeps, listener: SessionListener) {
    this.deps = deps
    this.listener = listener
  }

  add(message: Uint8Array): void {
    this.messages.push(message)
    this.bytes += sizeOf(message)
    if (this.isPushScheduled) return
    // Send an occasional message immediately. If another follows within the same millisecond, let
    // the caller finish, so that the messages that it sends in one go share a batch.
    const [before, now] = [this.addedAt, this.deps.runtime.now()]
    this.addedAt = now
    if (now > before) return this.start()
    this.isPushScheduled = true
    void RESOLVED.then(this.start)
  }

  /** Requests the progress without the usual delay. */
  hurry(): void {
    this.endDelay?.()
  }

  /** Tells the receiver to discard the session. The receiver evicts it later if this call fails. */
  close(): void {
    const { instance, session, isClosed } = this
    this.isClosed = true
    this.messages.length = 0
    this.hurry()
    if (isClosed || session === 0) return
    const body = encodeOrderedCall({ instance, session, close: true })
    if (this.everSent > this.handled) this.deps.failedSessions.add(this.deps.to, body)
    else this.deps.call(body).catch(() => {})
  }

  private readonly start = (): void => {
    this.isPushScheduled = false
    if (this.isConfirming) this.push()
    else this.confirmAll().catch((error: GyreError) => this.listener.failed(error))
  }

  /** Sends as many messages as the window and the connection allow. */
  private push(): void {
    const { messages, instance, session } = this
    while (this.isInSync && this.inFlight < messages.length && this.inFlightBytes < WINDOW_BYTES) {
      let end = this.inFlight
      let bytes = 0
      do bytes += sizeOf(messages[end++])
      while (end < messages.length && bytes + sizeOf(messages[end]) <= MAX_BATCH_BYTES)
      const position = distance(this.origin, this.handled + this.inFlight)
      const batch = { instance, session, position, messages: messages.slice(this.inFlight, end) }
      this.isInSync = this.deps.push(encodeOrderedCall(batch))
      if (!this.isInSync) break
      this.inFlight = end
      this.inFlightBytes += bytes
      this.everSent = Math.max(this.everSent, this.handled + end)
    }
    if (this.isUrgent) this.hurry()
  }

  private get isUrgent(): boolean {
    return !this.isInSync || this.bytes >= WINDOW_BYTES / 2 || this.listener.isAwaited()
  }

  /** Sends messages and requests the progress until every message has been confirmed. */
  private async confirmAll(): Promise<void> {
    const { runtime } = this.deps
    const backoff = new Backoff(RETRY_DELAY_MS, MAX_RETRY_DELAY_MS)
    this.isConfirming = true
    this.isInSync &&= runtime.now() - this.progressAt < STALE_MS
    this.progressAt = runtime.now()
    while (this.messages.length > 0) {
      this.checkCanContinue()
      this.push()
      if (!this.isUrgent) await this.delay()
      const [before, sent] = [this.handled, this.handled + this.inFlight]
      const reply = await this.requestProgress()
      if (this.isClosed) return
      const isOnTrack = reply !== undefined && this.apply(reply, sent)
      if (this.handled > before) backoff.reset()
      if (isOnTrack) continue
      this.isInSync &&= reply !== undefined
      await sleep(runtime, backoff.next())
    }
    this.isConfirming = false
  }

  private delay(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.deps.runtime.after(CONFIRM_DELAY_MS, () => this.hurry())
      this.endDelay = () => {
        this.endDelay = undefined
        resolve(cancel())
      }
    })
  }

  private checkCanContinue(): void {
    const { to, isLive, runtime, timeoutMs } = this.deps
    if (!isLive(to)) throw lostError('the member has left or was declared faulty')
    if (runtime.now() - this.progressAt < timeoutMs) return
    const why = `the member has not finished any message for ${timeoutMs} ms`
    throw new GyreError('DEADLINE', `${why}; check its handler and the network, or raise timeoutMs`)
  }

  /** Opens a session if there is none. Resolves with undefined if a retry may fix the failure. */
  private async requestProgress(): Promise<OrderedReply | undefined> {
    const { instance, session } = this
    const handled = distance(this.origin, this.handled)
    const { call, failedSessions, to, topic } = this.deps
    const body = encodeOrderedCall(session === 0 ? { topic } : { instance, session, handled })
    try {
      return decodeOrderedReply(await (session === 0 ? failedSessions.open(to, body) : call(body)))
    } catch (error) {
      if ((error as GyreError).code === 'HANDLER_FAILED') throw error
      return undefined
    }
  }

  /**
   * Applies the reply to a request that followed the first `sent` messages. Returns false if the
   * receiver has not accepted them all.
   */
  private apply(reply: OrderedReply, sent: number): boolean {
    this.instance ||= reply.instance
    if (reply.instance !== this.instance) throw lostError('the member has restarted')
    if (reply.refusal === ORDERED_REFUSAL.noHandler) {
      throw new GyreError('NO_HANDLER', 'the member has no handler for the topic')
    }
    if (reply.refusal === ORDERED_REFUSAL.noSession) {
      // A new session would not recognise the messages that it had already handled.
      if (this.everSent > this.handled) {
        const when = 'as it does if this member has more than 1,024 open senders to it'
        throw lostError(`the member has discarded the session, ${when}`)
      }
      this.session = 0
      this.origin = this.handled
    }
    this.isInSync = reply.refusal === ORDERED_REFUSAL.none
    if (!this.isInSync) return false
    this.session = reply.session
    const position = this.handled - this.origin
    const arrived = this.handled + distance(position, reply.received)
    this.confirm(Math.min(distance(position, reply.handled), this.everSent - this.handled))
    if (arrived >= sent) return true
    this.setInFlight(arrived - this.handled)
    return false
  }

  private confirm(count: number): void {
    if (count === 0) return
    for (const message of this.messages.splice(0, count)) this.bytes -= sizeOf(message)
    this.setInFlight(this.inFlight - count)
    this.handled += count
    this.progressAt = this.deps.runtime.now()
    this.listener.progressed()
  }

  /** A batch that was presumed lost may arrive after all, so `count` can be negative. */
  private setInFlight(count: number): void {
    this.inFlight = Math.max(0, count)
    this.inFlightBytes = 0
    for (let at = 0; at < count; at++) this.inFlightBytes += sizeOf(this.messages[at])
  }
}

/** Returns how far `to` is ahead of `from`, for counts that wrap around at 32 bits. */
export function distance(from: number, to: number): number {
  return (to - from) >>> 0
}

function sizeOf({ length }: Uint8Array): number {
  return length + MESSAGE_OVERHEAD_BYTES
}

function lostError(why: string): GyreError {
  return new GyreError('MESSAGES_LOST', `${why}; create a new sender, and resend what is missing`)
}
