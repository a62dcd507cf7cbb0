import { once } from 'node:events'
import { IntegerMap } from '../../base/integer-map.js'
import { GyreError, assert } from '../../base/error.js'
import type { Stream } from '../../transport/index.js'
import type { Call, Reply } from '../../conversations/index.js'
import { decodeStream, encodeStream } from '../../wire/index.js'
import {
  type Abortable,
  DeadlineTimer,
  type HasDeadline,
  LazyAbortSignal,
  CoalescingTimer,
  type Runtime,
  type TracedCall,
} from '../../runtime/index.js'
import { ENVELOPE_BYTES_MAX, ENVELOPE_TOPIC, aborted } from './message.js'
import { errorOfReply } from './remote-error.js'

/**
 * The values of `Call.kind`. `internal` calls are between parts of gyre on two members, not for
 * users' handlers.
 */
export const KIND = { request: 0, send: 1, query: 2, internal: 3 } as const
/** The names of those for users' handlers, by value. */
export const KINDS: readonly TracedCall['kind'][] = ['request', 'send', 'query']

/**
 * Calls under way at one time in a channel, and bytes of their bodies. Of further ones, forwarded requests
 * wait for their turn, and others are turned away.
 */
const CALLS_MAX = 1_024
const CALL_BYTES_MAX = 64 * 1_024 * 1_024
/** As many more of each are kept for internal calls, so that broadcasts do not wait for users' calls. */
const INTERNAL_CALLS_MAX = 256
const INTERNAL_BYTES_MAX = 16 * 1_024 * 1_024

/** While calls wait, a channel on which nothing has come for this long is asked for a sign of life. */
const QUIET_MS = 1_000
/** After this time without a word, a channel has to give one before the next call is risked on it. */
const UNPROVEN_MS = 5_000
/** Topic of the question: any answer will do, also that there is no such handler. */
const ALIVE = 'alive'
const NO_BYTES = new Uint8Array(0)

/** A call that waits for its reply. */
interface PendingCall
  extends HasDeadline, Pick<Outgoing, 'topic' | 'timeoutMs' | 'signal' | 'mayResend'> {
  /** Of its body. */
  readonly length: number
  readonly resolve: (reply: Uint8Array) => void
  readonly reject: (error: GyreError) => void
  /** Listens to the caller's signal, if there is one. */
  readonly abort: (() => void) | undefined
  isSent: boolean
}

/** A call that waits for its turn. */
interface QueuedCall {
  readonly id: number
  readonly outgoing: Outgoing
  next: QueuedCall | undefined
}

/** A call to another member, with its limits. */
export interface Outgoing {
  readonly kind: number
  readonly topic: string
  readonly body: Uint8Array
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** The context for the handler's trace; empty: none. */
  readonly trace?: string
  /**
   * Whether the caller can safely send the call again. Such a call fails with `CALL_LOST` as soon as its
   * connection is unresponsive and another connection to the member works.
   */
  readonly mayResend?: boolean | undefined
}

interface ChannelParts {
  readonly stream: Stream
  readonly runtime: Runtime
  /** Called once a second while calls with `mayResend` wait on an unresponsive connection. */
  readonly stranded?: (channel: Channel) => void
}

/** Our calls to one member, over one stream: many at a time, answered in any order. */
export class Channel {
  /** When it was used last. */
  usedAt: number
  /** Whether nothing has come since a call was sent that had no answer in time: the stream may be dead. */
  isSilent = false
  private heardAt: number
  private isRetired = false
  private readonly listening: CoalescingTimer
  /** When we have asked for a sign of life. */
  private askedAt = -Infinity
  private ended: Promise<void> | undefined
  private readonly stream: Stream
  private readonly runtime: Runtime
  private readonly peer: string
  private readonly stranded: ChannelParts['stranded']
  private readonly waiting = new IntegerMap<PendingCall>()
  private readonly deadlines: DeadlineTimer<PendingCall>
  /** How many of them have been sent, and the bytes of their bodies. */
  private sent = 0
  private bytes = 0
  /**
   * Ends of the list of calls that wait for their turn; some may have ended meanwhile. Not an array: taking
   * the first of very many would move all others.
   */
  private first: QueuedCall | undefined
  private last: QueuedCall | undefined
  private calls = 0
  private closed = false

  constructor({ stream, runtime, stranded }: ChannelParts, { peer }: { readonly peer: string }) {
    this.peer = peer
    this.stranded = stranded
    this.stream = stream
    this.runtime = runtime
    this.usedAt = runtime.now()
    this.heardAt = this.usedAt
    this.listening = new CoalescingTimer(runtime, () => this.listen())
    const late = (id: number, { topic, timeoutMs, endsAt, isSent }: PendingCall): void => {
      this.isSilent ||= this.heardAt <= endsAt - timeoutMs
      const sentence = `${peer} has not answered ${topic} within ${timeoutMs} ms`
      this.cancel(id, isSent ? new GyreError('DEADLINE', sentence) : this.busy())
    }
    this.deadlines = new DeadlineTimer(runtime, this.waiting, late)
  }

  get idle(): boolean {
    const isIdle = this.waiting.size === 0
    // What is left over would count towards the limit for ever, until each call is turned away as `BUSY`.
    assert(!isIdle || this.bytes === 0, 'no bytes under way without a call', this.bytes)
    return isIdle
  }

  /**
   * Sends a call, and resolves with the body of its reply. Where too many are under way, a forwarded request
   * waits for its turn; its body must not change then.
   * @throws GyreError `UNREACHABLE` if the channel is closed, `BUSY` if there was no turn in time,
   *   `DEADLINE`, `ABORTED`, `CALL_LOST`, and the failure that the reply names
   */
  call(outgoing: Outgoing): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const { topic, body, timeoutMs, signal, mayResend } = outgoing
      if (this.closed) throw this.ungiven()
      const mayWait = topic.startsWith(ENVELOPE_TOPIC)
      const isSent = !this.isFull(outgoing) && !(mayWait && this.first !== undefined)
      if (!isSent && !mayWait) throw this.busy()
      const id = (this.calls = (this.calls % 0xffffffff) + 1)
      const abort = signal && ((): void => this.cancel(id, aborted(topic, signal)))
      const endsAt = this.runtime.now() + timeoutMs
      const { length } = body
      const call = {
        topic,
        timeoutMs,
        signal,
        length,
        endsAt,
        resolve,
        reject,
        abort,
        isSent,
        mayResend,
      }
      this.waiting.add(id, call)
      this.deadlines.watch(endsAt)
      this.listening.schedule(QUIET_MS)
      if (abort !== undefined) signal?.addEventListener('abort', abort)
      if (isSent) this.send(id, outgoing)
      else this.enqueue({ id, outgoing, next: undefined })
    })
  }

  private isFull({ kind, body }: Outgoing): boolean {
    const bytesMax = CALL_BYTES_MAX + (kind === KIND.internal ? INTERNAL_BYTES_MAX : 0)
    return this.sent >= callsMax(kind) || this.bytes + body.length > bytesMax
  }

  private send(id: number, { kind, topic, body, timeoutMs, trace }: Outgoing): void {
    this.sent++
    this.bytes += body.length
    this.stream.send(
      encodeStream({ call: { id, kind, topic, body, timeoutMs, trace: trace || undefined } }),
    )
  }

  private enqueue(one: QueuedCall): void {
    if (this.last === undefined) this.first = one
    else this.last.next = one
    this.last = one
  }

  /** Sends the calls whose turn has come. */
  private sendNext(): void {
    for (let one = this.first; one !== undefined; one = this.first) {
      const call = this.waiting.get(one.id)
      if (call !== undefined && this.isFull(one.outgoing)) return
      this.first = one.next
      // Otherwise, once this one is old, garbage collection would keep all that came after it.
      one.next = undefined
      if (this.first === undefined) this.last = undefined
      if (call === undefined) continue
      call.isSent = true
      const timeoutMs = Math.max(1, call.endsAt - this.runtime.now())
      this.send(one.id, { ...one.outgoing, timeoutMs })
    }
  }

  /** Has the calls that wait for their turn made again, over another channel or to another member. */
  giveBack(): void {
    let one = this.first
    this.first = this.last = undefined
    for (; one !== undefined; one = one.next) this.end(one.id)?.reject(this.ungiven())
  }

  private busy(): GyreError {
    return new GyreError('BUSY', `too many calls to ${this.peer} are under way: slow down`)
  }

  /** The error of a call that was not sent. */
  private ungiven(): GyreError {
    return new GyreError('UNREACHABLE', `the stream to ${this.peer} has ended`)
  }
  /** Whether the link may have broken since it was used: a stream does not say so by itself. */
  get isUnproven(): boolean {
    return this.waiting.size === 0 && this.heardAt <= this.runtime.now() - UNPROVEN_MS
  }

  /** Asks for a sign of life. Resolves with whether one has come in time. */
  async prove(): Promise<boolean> {
    const asked = { kind: KIND.internal, topic: ALIVE, body: NO_BYTES, signal: undefined }
    const from = this.heardAt
    await this.call({ ...asked, timeoutMs: QUIET_MS }).catch(() => {})
    return this.heardAt > from && !this.closed
  }

  /** Resolves when the stream has ended. */
  run(): Promise<void> {
    return (this.ended ??= this.read())
  }

  private async read(): Promise<void> {
    for (;;) {
      const bytes = await this.stream.receive(Infinity)
      const message = bytes && decodeStream(bytes)
      if (message === undefined || !('reply' in message)) break
      this.answer(message.reply)
    }
    this.close()
  }

  /** Closes the stream; calls that wait fail with `CALL_LOST`. */
  close(): void {
    this.closed = true
    this.stream.close()
    this.giveBack()
    const gone = new GyreError('CALL_LOST', `the stream to ${this.peer} has ended`)
    for (const id of this.waiting.keys()) this.end(id)?.reject(gone)
    this.deadlines.stop()
    this.listening.stop()
  }

  /**
   * Finds out whether the stream still gets through: a link that has broken says nothing, nor does a long
   * call.
   */
  private listen(): void {
    if (this.waiting.size === 0) return
    const now = this.runtime.now()
    const isQuiet = this.heardAt <= now - QUIET_MS
    if (isQuiet && this.askedAt > this.heardAt) {
      this.isSilent = true
      if (this.resendable().length > 0) this.reportStranded()
    } else if (isQuiet) {
      this.askedAt = now
      void this.prove()
    }
    this.listening.schedule(QUIET_MS)
  }

  private reportStranded(): void {
    // A peer that was only paused answers this ping before a new channel opens, so nothing is resent.
    void this.prove()
    this.stranded?.(this)
  }

  /** Fails the calls that may be resent, unless the connection has recovered. Another connection works. */
  releaseStranded(): void {
    if (!this.isSilent) return
    const error = new GyreError('CALL_LOST', `the connection to ${this.peer} is unresponsive`)
    for (const id of this.resendable()) this.cancel(id, error)
  }

  private resendable(): number[] {
    return this.waiting.keys().filter((id) => (this.waiting.get(id) as PendingCall).mayResend)
  }

  /** The caller waits no longer. */
  private cancel(id: number, error: GyreError): void {
    if (this.waiting.get(id)?.isSent) this.stream.send(encodeStream({ cancel: { id } }))
    this.end(id)?.reject(error)
  }

  /** A call is over; undefined: it was before. */
  private end(id: number, now: number = this.runtime.now()): PendingCall | undefined {
    const waiting = this.waiting.get(id)
    if (waiting === undefined) return undefined
    const { abort, isSent, length, signal } = waiting
    if (abort !== undefined) signal?.removeEventListener('abort', abort)
    this.waiting.delete(id)
    if (isSent) {
      this.sent--
      this.bytes -= length
    }
    this.usedAt = now
    this.sendNext()
    if (this.isRetired && this.waiting.size === 0) this.close()
    return waiting
  }

  /** Another channel takes its place: it closes once its last call has ended. */
  retire(): void {
    this.giveBack()
    this.isRetired = true
    if (this.waiting.size === 0) this.close()
  }

  private answer(reply: Reply): void {
    this.heardAt = this.runtime.now()
    this.isSilent = false
    const waiting = this.end(reply.id, this.heardAt)
    if (reply.failure === '') waiting?.resolve(reply.body)
    else waiting?.reject(errorOfReply(reply, `${this.peer}: `))
  }
}

function callsMax(kind: number): number {
  return kind === KIND.internal ? CALLS_MAX + INTERNAL_CALLS_MAX : CALLS_MAX
}

/** Whether a call has an id of its own, and a body that a member may send. */
function isFair({ id, body }: Call, running: IntegerMap<Answering>): boolean {
  return running.get(id) === undefined && body.length <= ENVELOPE_BYTES_MAX
}

/** A call that is being answered. */
class Answering extends LazyAbortSignal implements HasDeadline {
  readonly endsAt: number

  constructor(endsAt: number) {
    super()
    this.endsAt = endsAt
  }
}

/** Answers one call that came over a channel: resolves with the reply, and never rejects. */
export type Serve = (call: Call, asked: Abortable) => Promise<Omit<Reply, 'id'>>

/** Serves a channel: answers calls until the stream ends; then those under way are aborted. */
export async function serveCalls(stream: Stream, runtime: Runtime, serve: Serve): Promise<void> {
  const running = new IntegerMap<Answering>()
  const cancel = (id: number): void => {
    running.get(id)?.abort()
    running.delete(id)
  }
  const deadlines = new DeadlineTimer(runtime, running, cancel)
  const begin = async (call: Call): Promise<void> => {
    const { id, timeoutMs } = call
    const answering = new Answering(runtime.now() + Math.max(1, timeoutMs))
    running.add(id, answering)
    stream.inUse = true
    deadlines.watch(answering.endsAt)
    const { failure, reason, body } = await serve(call, answering)
    // Long answers go one after another.
    for (
      let taken = stream.taken?.();
      taken !== undefined && running.get(id) !== undefined;
      taken = stream.taken?.()
    ) {
      await Promise.race([taken, once(answering.signal, 'abort')])
    }
    // No reply if the call was cancelled meanwhile.
    if (running.delete(id)) stream.send(encodeStream({ reply: { id, failure, reason, body } }))
    if (running.size === 0) stream.inUse = false
  }
  for (;;) {
    // A caller that does not read its answers gets no further calls served.
    const taken = stream.taken?.()
    if (taken !== undefined) await taken
    const bytes = await stream.receive(Infinity)
    const message = bytes && decodeStream(bytes)
    if (message === undefined) break
    if ('call' in message && !isFair(message.call, running)) break
    if ('cancel' in message) cancel(message.cancel.id)
    else if (!('call' in message)) break
    else if (running.size < callsMax(message.call.kind)) void begin(message.call)
    else {
      const reason = `${CALLS_MAX} calls are under way`
      const busy = { failure: 'BUSY', reason, body: new Uint8Array(0) }
      stream.send(encodeStream({ reply: { id: message.call.id, ...busy } }))
    }
  }
  deadlines.stop()
  for (const id of running.keys()) cancel(id)
}
