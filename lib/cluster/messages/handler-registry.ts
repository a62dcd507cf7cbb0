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

/** Handles an internal call from another member, and returns the response. */
export type InternalHandler = (body: Uint8Array, from: string) => Uint8Array | Promise<Uint8Array>

interface HandlersParts {
  readonly counters: M.MessageCounters
  readonly notifier: EventNotifier
  readonly tracing?: Tracing | undefined
}

/** Registers and invokes the handlers for application topics and internal topics. */
export class Handlers {
  private readonly parts: HandlersParts
  private readonly handlers = new Map<string, M.Handler>()
  private readonly internal = new Map<string, InternalHandler>()
  /** The abort signals of the one-way messages that are being handled. */
  private readonly delivering = new Set<LazyAbortSignal>()

  constructor(parts: HandlersParts) {
    this.parts = parts
  }

  /**
   * Registers the handler for a topic, and returns a function that removes it.
   * @throws GyreError `BAD_OPTION` if the topic is invalid or already has a handler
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

  /** Registers the handler for an internal topic, and returns a function that removes it. */
  addInternal(topic: string, handler: InternalHandler): () => void {
    this.internal.set(topic, handler)
    return () => void (this.internal.get(topic) === handler && this.internal.delete(topic))
  }

  /** Passes a one-way message to its handler. */
  async deliver(topic: string, body: Uint8Array, from: string, kind: M.MessageKind): Promise<void> {
    const handler = this.handlers.get(topic)
    if (handler === undefined) {
      this.parts.counters.messagesUnhandled++
      return
    }
    this.parts.counters.messagesReceived++
    // Each message gets its own signal, so that abort listeners are garbage-collected with the
    // message.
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

  /** Runs the handler for a remote or local call, and resolves with the reply. Never rejects. */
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

  /**
   * Builds the reply for an error that a handler threw. Errors that gyre raises for the caller are
   * not reported as local faults.
   */
  private failure(topic: string, error: unknown): Omit<Reply, 'id'> {
    if (error instanceof RelayedError) {
      const { code, message, cause } = error
      return code === 'HANDLER_FAILED' ? thrownReply(cause) : failedReply(code, message)
    }
    this.parts.notifier.fault(error, `the handler of ${topic}`)
    return thrownReply(error)
  }

  /**
   * Aborts the signals of the messages that are being handled, because the member is shutting down.
   */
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
 * Secret tokens with which members authenticate each other outside the cluster's own connections,
 * for example in HTTP requests. A member reveals its token only to live members.
 */
export class PeerTokens {
  /** This member's token. A request that carries it must have come from a member of the cluster. */
  readonly own: string = randomBytes(18).toString('base64url')
  private readonly parts: TokensParts
  /**
   * The cached tokens by member id. Each is stored with an incarnation, because a restarted process
   * has a new token.
   */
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
   * Returns another member's token, fetching it if necessary. If the fetch fails, the last known
   * token is returned. That token may still be valid, because an incarnation also changes without a
   * restart, and fetches always fail after this member has left.
   * @throws GyreError the errors of `Cluster.request`, if the member's token has never been fetched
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
   * Fetches the missing tokens of all live members, provided that tokens are in use. A member
   * cannot fetch tokens after it has left, but keeps forwarding requests until its server closes.
   * Never rejects.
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
