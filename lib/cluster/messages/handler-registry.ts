import * as M from './message.js'
import { badOption } from '../../base/error.js'
import type { Call, Reply } from '../../conversations/index.js'
import {
  type Abortable,
  LazyAbortSignal,
  type EventNotifier,
  type Tracing,
} from '../../runtime/index.js'
import { KIND, KINDS } from './rpc-channel.js'
import { RelayedError, answered, checkTopic } from './message.js'
import { failedReply, thrownReply } from './remote-error.js'
import { randomBytes } from 'node:crypto'
import type { Roster } from '../members/member-roster.js'

/** Answers an internal call. */
export type InternalHandler = (body: Uint8Array, from: string) => Uint8Array | Promise<Uint8Array>

interface HandlersParts {
  readonly counters: M.MessageCounters
  readonly notifier: EventNotifier
  readonly tracing?: Tracing | undefined
}

/** The handlers of topics, for users' messages and for internal calls. */
export class Handlers {
  private readonly parts: HandlersParts
  private readonly handlers = new Map<string, M.Handler>()
  private readonly internal = new Map<string, InternalHandler>()
  /** The signals of messages that are being handled. */
  private readonly delivering = new Set<LazyAbortSignal>()

  constructor(parts: HandlersParts) {
    this.parts = parts
  }

  /**
   * Registers the handler of a topic, and returns a function that removes it.
   * @throws GyreError `BAD_OPTION` for a bad topic, or one that has a handler already
   */
  add(topic: string, handler: M.Handler): () => void {
    checkTopic(topic)
    if (this.handlers.has(topic)) throw badOption(`the topic ${topic} has a handler already`)
    this.handlers.set(topic, handler)
    // Comparing handlers would not be enough, because the same function may be registered again.
    let isRegistered = true
    return () => {
      if (isRegistered) this.handlers.delete(topic)
      isRegistered = false
    }
  }

  /**
   * Registers the function that answers other members' `callInternal` with this topic. Returns a
   * function that removes it.
   */
  addInternal(topic: string, handler: InternalHandler): () => void {
    this.internal.set(topic, handler)
    return () => void (this.internal.get(topic) === handler && this.internal.delete(topic))
  }

  /** Hands a message that expects no answer to its handler. */
  async deliver(topic: string, body: Uint8Array, from: string, kind: M.MessageKind): Promise<void> {
    const handler = this.handlers.get(topic)
    if (handler === undefined) {
      this.parts.counters.messagesUnhandled++
      return
    }
    this.parts.counters.messagesReceived++
    // One for each message, so that what listens to it goes with the message.
    const ended = new LazyAbortSignal()
    this.delivering.add(ended)
    try {
      await handler(new M.Received({ asked: ended }, { topic, from, kind, body }))
    } catch (error) {
      this.parts.notifier.fault(error, `the handler of ${topic}`)
    } finally {
      this.delivering.delete(ended)
    }
  }

  /** Answers a call of another member, or of this one. Never rejects. */
  async answer(call: Call, from: string, asked: Abortable): Promise<Omit<Reply, 'id'>> {
    const { kind, topic, body } = call
    if (kind === KIND.internal) return this.answerInternal(topic, body, from)
    const handler = this.handlers.get(topic)
    if (handler === undefined) return failedReply('NO_HANDLER', `no handler for ${topic}`)
    this.parts.counters.messagesReceived++
    try {
      const message = new M.Received(
        { asked },
        { topic, from, kind: KINDS[kind] ?? 'request', body },
      )
      const about = { topic, kind: KINDS[kind] ?? 'request', from, peer: from }
      const { tracing } = this.parts
      const reply = await (tracing
        ? tracing.incoming(about, call.trace as string, async () => M.copied(handler(message)))
        : M.copied(handler(message)))
      return replied(answered(topic, reply))
    } catch (error) {
      return this.failure(topic, error)
    }
  }

  private async answerInternal(
    topic: string,
    body: Uint8Array,
    from: string,
  ): Promise<Omit<Reply, 'id'>> {
    const handler = this.internal.get(topic)
    if (handler === undefined) return failedReply('NO_HANDLER', `no internal handler for ${topic}`)
    try {
      return replied(await handler(body, from))
    } catch (error) {
      return this.failure(topic, error)
    }
  }

  /** Builds the reply for a handler's error. A `RelayedError` needs no report, or has had one. */
  private failure(topic: string, error: unknown): Omit<Reply, 'id'> {
    if (error instanceof RelayedError) {
      const { code, message, cause } = error
      return code === 'HANDLER_FAILED' ? thrownReply(cause) : failedReply(code, message)
    }
    this.parts.notifier.fault(error, `the handler of ${topic}`)
    return thrownReply(error)
  }

  /** Our member ends: aborts the signals of messages that are being handled. */
  stop(): void {
    for (const ended of this.delivering) ended.abort()
  }
}

function replied(body: Uint8Array): Omit<Reply, 'id'> {
  return { failure: '', reason: '', body }
}

const TOPIC = 'token'

interface TokensParts {
  readonly messenger: {
    callInternal(to: string, topic: string, body: Uint8Array): Promise<Uint8Array>
    readonly handlers: Pick<Handlers, 'addInternal'>
  }
  readonly roster: Pick<Roster, 'get' | 'live'>
}

/**
 * Secrets by which members recognise each other outside the cluster's own streams, in HTTP requests for
 * example. Each member tells its token to live members only.
 */
export class PeerTokens {
  /** Our token: a request that carries it comes from a member. */
  readonly own: string = randomBytes(18).toString('base64url')
  private readonly parts: TokensParts
  /** By the member's id; a process that takes its place has another incarnation. */
  private readonly known = new Map<
    string,
    { incarnation: number | undefined; token: Promise<string> }
  >()

  /** @internal */
  constructor(parts: TokensParts) {
    this.parts = parts
    parts.messenger.handlers.addInternal(TOPIC, () => Buffer.from(this.own))
  }

  /**
   * The token of another member. If it does not tell it, the last one that it has told: its incarnation rises
   * also when the same process changes its weight, and who has left gets no answer any more.
   * @throws GyreError as a request to it does, if it has never told one
   */
  of(id: string): Promise<string> {
    const incarnation = this.parts.roster.get(id)?.incarnation
    const before = this.known.get(id)
    if (before !== undefined && before.incarnation === incarnation) return before.token
    const token = this.ask(id).catch((error) => {
      if (this.known.get(id)?.token === token) {
        this.known.delete(id)
        if (before !== undefined) this.known.set(id, before)
      }
      if (before === undefined) throw error
      return before.token
    })
    this.known.set(id, { incarnation, token })
    return token
  }

  /**
   * Asks all live members whose token is not known, if any was ever needed: a member that has left gets no
   * answers, and still passes requests on until its server is closed. Never rejects.
   */
  async learnAll(): Promise<void> {
    if (this.known.size === 0) return
    const others = this.parts.roster.live().filter(({ isSelf }) => !isSelf)
    await Promise.allSettled(others.map(({ id }) => this.of(id)))
  }

  private async ask(id: string): Promise<string> {
    return Buffer.from(await this.parts.messenger.callInternal(id, TOPIC, Buffer.of())).toString()
  }
}
