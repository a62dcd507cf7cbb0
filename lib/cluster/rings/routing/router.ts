import * as envelope from '../../../wire/index.js'
import { GyreError, saidBy } from '../../../base/error.js'
import {
  type NamesOf,
  type OptionRows,
  checkNames,
  checkOption,
  optionsOf,
} from '../../../base/option-validation.js'
import { type RingKey, hashKey } from '../../../ring/index.js'
import { type Abortable, WithSignal, pause } from '../../../runtime/index.js'
import {
  CALL_NAMES,
  type CallOptions,
  type Codec,
  ENVELOPE_TOPIC,
  type Message,
  RelayedError,
  TIMEOUT_MS,
  aborted,
  answered,
  badOption,
  checkBody,
  checkWait,
  copied,
  decodeWith,
  takeAnswer,
} from '../../messages/message.js'
import type { RingGeneration } from '../slots/ring-generation.js'
import type { RingParts } from '../slots/ring-events.js'
import { calledFrom, runsNow } from '../slots/in-flight-work.js'
import type { Own } from '../slots/own-slot-handle.js'

/** Hints about the owner that we follow in a row, before we wait for news. */
const HOPS_MAX = 2
/** Pause between two tries: the first one, and the longest. */
const PAUSE_MS = 2
const PAUSE_MS_MAX = 50
/** Polling interval for the state of an owner that has not answered yet. */
const POLL_MS = 20

interface RouterParts extends Pick<RingParts, 'id' | 'messenger' | 'roster' | 'runtime'> {
  /** The ring's generation now. */
  readonly present: () => RingGeneration
}

/** Has requests handled by the owner of their key, whichever member is asked. */
export class Router {
  private readonly parts: RouterParts
  private readonly name: string
  private readonly topicPrefix: string
  private readonly routes = new Map<string, ServedRoute>()
  /** Functions that remove the handlers of our routes. */
  private readonly stops = new Set<() => void>()
  private closed = false

  constructor(parts: RouterParts, { name }: { readonly name: string }) {
    this.parts = parts
    this.name = name
    // Not `ring:`, under which an earlier version took requests in another form.
    // So the ring `jobs:eu` with the route `do` is not the ring `jobs` with the route `eu:do`.
    this.topicPrefix = `${ENVELOPE_TOPIC}${name.replaceAll(/[%:]/g, encodeURIComponent)}:`
  }

  /** @throws GyreError `BAD_OPTION` */
  handler(name: string, handler: RouteHandler<HedgedRequest>, options: RouteOptions): () => void {
    checkNames(ROUTE_ROWS, options, name)
    const route = new ServedRoute({ handler }, options)
    const { handlers } = this.parts.messenger
    const stop = handlers.add(this.topic(name), (message) => this.serve(route, message))
    this.routes.set(name, route)
    this.stops.add(stop)
    return () => {
      this.routes.delete(name)
      this.stops.delete(stop)
      stop()
    }
  }

  /**
   * Repeats a request until an owner of the key has handled it, or the time is over.
   * @throws GyreError as `ClusterRing.forward`
   */
  async forward(
    name: string,
    givenKey: RingKey,
    given: Uint8Array,
    options: ForwardOptions,
  ): Promise<Uint8Array> {
    const { roster, runtime } = this.parts
    checkNames(FORWARD_NAMES, options, name)
    const { timeoutMs = TIMEOUT_MS, signal, idempotent } = options
    checkOption('idempotent', ROUTE_ROWS.idempotent, idempotent ?? false)
    // Refuses what cannot be a key: in a ring of one slot, `slotOf` does not look at it.
    hashKey(givenKey)
    checkWait(timeoutMs, signal)
    checkBody(name, given)
    // The caller may use its bytes again before we send them the last time.
    const key = copied(givenKey)
    const body = Buffer.from(given)
    let now = runtime.now()
    const endsAt = now + timeoutMs
    let hint: string | undefined
    let pauseMs = PAUSE_MS
    for (let hop = 0; now < endsAt; hop++, now = runtime.now()) {
      const { ring, ownerLookup } = this.parts.present()
      const slot = ring.slotOf(key)
      const to = hint ?? ownerLookup.ownerOfSlot(slot)?.member.id
      hint = undefined
      const leftMs = endsAt - now
      if (signal?.aborted) throw aborted(`slot ${slot}`, signal)
      if (this.closed) throw new GyreError('CLOSED', `the ring ${this.name} is closed`)
      const answer =
        to !== undefined &&
        (await this.once(
          to,
          name,
          { key, body, hedged: false },
          { timeoutMs: leftMs, signal, idempotent },
        ))
      if (answer && 'handled' in answer) return answer.handled
      const elsewhere = answer && answer.refused !== to && roster.isLive(answer.refused)
      if (elsewhere && (hop + 1) % (HOPS_MAX + 1) !== 0) hint = answer.refused
      else {
        await pause(runtime, Math.max(1, Math.min(pauseMs, leftMs)))
        pauseMs = Math.min(PAUSE_MS_MAX, 2 * pauseMs)
      }
    }
    throw this.late(this.parts.present().ring.slotOf(key), timeoutMs)
  }

  /** Ends requests that are being forwarded, with `CLOSED`. */
  close(): void {
    this.closed = true
    for (const stop of this.stops) stop()
  }

  /**
   * Sends the request to one member. Returns false if it should be tried again: the member cannot be
   * reached, is busy or has no such route yet, or the request is idempotent and its stream broke.
   */
  private once(
    to: string,
    name: string,
    request: envelope.Forwarded,
    { timeoutMs, signal, idempotent }: ForwardOptions & { readonly timeoutMs: number },
  ): Promise<envelope.ForwardReply | false> {
    const options: RouteOptions = this.routes.get(name)?.options ?? {}
    const answer =
      to === this.parts.id
        ? this.here(name, request, timeoutMs, signal)
        : this.remote(to, name, request, { timeoutMs, signal }, options)
    return answer.catch((error: GyreError) => {
      const { code } = error
      if (code === 'NOT_OWNER') return { refused: '' }
      if (code === 'UNKNOWN_MEMBER' || code === 'UNREACHABLE' || code === 'BUSY') return false
      // The member has opened the ring, but has no such route yet: it is starting, or of another release.
      if (code === 'NO_HANDLER' && timeoutMs > PAUSE_MS_MAX) return false
      if (code === 'CALL_LOST' && (idempotent ?? options.idempotent)) return false
      throw error
    })
  }

  private async here(
    name: string,
    { key, body }: envelope.Forwarded,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<envelope.ForwardReply> {
    const route = this.routes.get(name)
    if (route === undefined) throw new GyreError('NO_HANDLER', `no handler for ${name}`)
    const { id: from } = this.parts
    const handled = await route.asOwner({ key, body, from }, (work) => {
      const { ring, ownSlots } = this.parts.present()
      return ownSlots.runner.run(ring.slotOf(key), work, { timeoutMs, signal })
    })
    // As from another member: the handler may go on to use its bytes.
    return { handled: Buffer.from(handled) }
  }

  private remote(
    to: string,
    name: string,
    request: envelope.Forwarded,
    call: CallOptions,
    { hedge }: RouteOptions,
  ): Promise<envelope.ForwardReply> {
    const first = this.ask(to, name, request, call)
    if (!hedge) return first
    const { roster } = this.parts
    const replicas = this.parts.present().ring.owners(request.key, 2)
    const replica = replicas.find((id) => id !== to && roster.isKnown(id))
    if (replica === undefined) return first
    return this.hedged(first, to, () => this.ask(replica, name, { ...request, hedged: true }, call))
  }

  private ask(
    member: string,
    name: string,
    { key, body, hedged }: envelope.Forwarded,
    call: CallOptions,
  ): Promise<envelope.ForwardReply> {
    const { messenger } = this.parts
    const bytes = envelope.encodeForwarded({ key, body, hedged, runs: runsNow() })
    return messenger.request(member, this.topic(name), bytes, call).then((answer) => {
      const reply = envelope.decodeForwardReply(answer)
      if (reply !== undefined) return reply
      messenger.counters.messagesMalformed++
      // It may have been handled all the same.
      const sentence = `${member} has answered ${name} with an unreadable reply`
      throw new GyreError('CALL_LOST', sentence)
    })
  }

  /**
   * Waits for the owner's answer. Once the owner is suspect or dead, sends the request to a replica too, and
   * the first answer counts.
   */
  private async hedged<T>(first: Promise<T>, to: string, second: () => Promise<T>): Promise<T> {
    const state = { over: false }
    const done = first.finally(() => (state.over = true))
    const suspected = (async (): Promise<T> => {
      const { roster, runtime } = this.parts
      while (!state.over && roster.get(to)?.state === 'alive') await pause(runtime, POLL_MS)
      return state.over ? first : second()
    })()
    return Promise.any([done, suspected]).catch(() => first)
  }

  /** Serves a request that another member has forwarded to us. */
  private async serve(route: ServedRoute, message: Message): Promise<Uint8Array> {
    const request = envelope.decodeForwarded(message.body)
    if (request === undefined) {
      this.parts.messenger.counters.messagesMalformed++
      return envelope.encodeForwardReply({ refused: '' })
    }
    const { key, body, hedged, runs = [] } = request
    const { from } = message
    try {
      if (hedged && route.options.hedge) {
        const { signal } = message
        const handled = await route.asReplica({ key, body, from, signal })
        return envelope.encodeForwardReply({ handled })
      }
      const handled = await calledFrom(runs, () => {
        return route.asOwner({ key, body, from }, (work) => {
          const { ring, ownSlots } = this.parts.present()
          return ownSlots.runner.serve(ring.slotOf(key), work, message)
        })
      })
      return envelope.encodeForwardReply({ handled })
    } catch (error) {
      if (!(error instanceof GyreError) || error.code !== 'NOT_OWNER') throw error
      const { ring, ownerLookup } = this.parts.present()
      const owner = ownerLookup.ownerOfSlot(ring.slotOf(key))?.member.id
      return envelope.encodeForwardReply({ refused: owner ?? '' })
    }
  }

  private topic(route: string): string {
    return `${this.topicPrefix}${route}`
  }

  private late(slot: number, timeoutMs: number): GyreError {
    const sentence = `no owner of slot ${slot} of the ring ${this.name} has taken the request`
    const { ringMembers } = this.parts.present()
    const why = ringMembers.minority ? `: this member sees ${ringMembers.sight}` : ''
    return new GyreError('UNOWNED', `${sentence} within ${timeoutMs} ms${why}`)
  }
}

/** Request as the handler of a route gets it, without the slot. */
interface RouteCall {
  readonly key: RingKey
  readonly body: Uint8Array
  /** The id of the member that asks. */
  readonly from: string
}

/** Route that this member handles, at most `inFlightMax` requests at a time. */
class ServedRoute {
  readonly options: Required<RouteOptions>
  private readonly parts: { readonly handler: RouteHandler<HedgedRequest> }
  private inFlight = 0

  /** @throws GyreError `BAD_OPTION` */
  constructor(parts: { readonly handler: RouteHandler<HedgedRequest> }, options: RouteOptions) {
    this.parts = parts
    this.options = optionsOf(ROUTE_ROWS, options)
    const { hedge, idempotent } = this.options
    if (hedge && !idempotent) throw badOption('hedge: expected idempotent too')
  }

  /**
   * Answers as the owner of the key's slot. `run`: does work for this slot. The request counts until its
   * handler has ended, whether the caller still waits or not.
   * @throws Refusal `BUSY`
   */
  async asOwner(
    asked: RouteCall,
    run: (work: (own: Own) => Promise<Uint8Array>) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    this.enter()
    let begun = false
    try {
      return await run(async (own) => {
        begun = true
        try {
          return await answerOf(() => this.parts.handler(new Routed({ own, asked: own }, asked)))
        } finally {
          this.inFlight--
        }
      })
    } finally {
      if (!begun) this.inFlight--
    }
  }

  /** Answers in place of an owner that is suspect. @throws Refusal `BUSY` */
  async asReplica(asked: RouteCall & { readonly signal: AbortSignal }): Promise<Uint8Array> {
    this.enter()
    try {
      return await answerOf(() => this.parts.handler({ ...asked, own: undefined }))
    } finally {
      this.inFlight--
    }
  }

  private enter(): void {
    const { inFlightMax } = this.options
    if (this.inFlight >= inFlightMax) {
      throw new RelayedError('BUSY', `${inFlightMax} requests are under way`)
    }
    this.inFlight++
  }
}

/** A request as the handler of its route gets it. */
export interface RoutedRequest {
  readonly key: RingKey
  readonly body: Uint8Array
  /** The id of the member on which `forward` was called. */
  readonly from: string
  /** The key's slot, which this member owns. */
  readonly own: Own
  /** Aborted when the caller no longer waits, or the slot is no longer this member's. */
  readonly signal: AbortSignal
}

/** A request of a route with the option `hedge`. */
export interface HedgedRequest extends Omit<RoutedRequest, 'own'> {
  /**
   * The key's slot, which this member owns. Undefined: this member is only a replica, and was asked
   * because the owner is suspect.
   */
  readonly own: Own | undefined
}

/** Handles the requests of a route. The caller of `forward` gets what it returns. */
export type RouteHandler<Q = RoutedRequest> = (
  request: Q,
) => Uint8Array | void | Promise<Uint8Array | void>

/** Options of `ClusterRing.forward`. */
export interface ForwardOptions extends CallOptions {
  /**
   * Whether it does no harm to handle this request twice. Then the caller waits through the death of an
   * owner, and gets the answer of the next one in place of `CALL_LOST`.
   * @default false (or the option of the route, if this member handles it too)
   */
  readonly idempotent?: boolean | undefined
}

const FORWARD_NAMES: NamesOf<ForwardOptions> = { ...CALL_NAMES, idempotent: true }

/** Options of `ClusterRing.handler`. */
export interface RouteOptions {
  /**
   * Whether it does no harm to handle a request twice. Only then is it sent again when the stream
   * breaks before the answer.
   * @default false
   */
  readonly idempotent?: boolean | undefined
  /**
   * With `idempotent`: once the owner is suspect, a replica is asked too, and the first answer
   * counts. The replica handles the request without owning the slot.
   * @default false
   */
  readonly hedge?: boolean | undefined
  /**
   * Requests of this route that a member handles at one time. Callers of further ones try again
   * later. Range 1…1,000,000.
   * @default 1,024
   */
  readonly inFlightMax?: number | undefined
}

/** Options with which only the owner of a key gets its requests. */
export type OwnersOnly = RouteOptions & { readonly hedge?: false | undefined }

/** The table of a route's options. */
export const ROUTE_ROWS: OptionRows<keyof RouteOptions> = {
  idempotent: { choices: [false, true], default: false },
  hedge: { choices: [false, true], default: false },
  inFlightMax: { range: [1, 1_000_000], whole: true, default: 1_024 },
}

/** A `RoutedRequest` whose body is bytes or a value. `asked`: aborted when the answer is no longer needed. */
export class Routed<B> extends WithSignal implements Omit<RoutedRequest, 'body'> {
  readonly key: RingKey
  readonly body: B
  readonly from: string
  readonly own: Own

  constructor(
    { own, asked }: { readonly own: Own; readonly asked: Abortable },
    { key, body, from }: Omit<RouteCall, 'body'> & { readonly body: B },
  ) {
    super(asked)
    this.key = key
    this.body = body
    this.from = from
    this.own = own
  }
}

/** Calls a handler. Returns its answer, and throws the error that the caller is to get. */
async function answerOf(handle: () => ReturnType<RouteHandler>): Promise<Uint8Array> {
  try {
    return answered('the request', await copied(handle()))
  } catch (cause) {
    if (cause instanceof RelayedError) throw cause
    throw new GyreError('HANDLER_FAILED', saidBy(cause), { cause })
  }
}

/** A request for a key, with its body as a value. */
export type TypedRequest<T, Q extends HedgedRequest = RoutedRequest> = Omit<Q, 'body'> & {
  readonly body: T
}

export type TypedHandler<T, R, Q extends HedgedRequest> = (
  request: TypedRequest<T, Q>,
) => R | void | Promise<R | void>

interface RouteParts<T, R> {
  readonly ring: Requests
  /** Codec of requests. */
  readonly codec: Codec<T>
  /** Codec of answers. */
  readonly answers: Codec<R>
}

/** Methods of a ring that a route calls. */
interface Requests {
  handler(route: string, handle: RouteHandler<HedgedRequest>, options: RouteOptions): () => void
  forward(
    route: string,
    key: RingKey,
    body: Uint8Array,
    options?: ForwardOptions,
  ): Promise<Uint8Array>
}

/**
 * The requests of one route of a ring, with values instead of bytes: `T` are the requests, `R` their answers.
 * Made by `ClusterRing.route`. Its methods do, and throw, what those of `ClusterRing` do.
 */
export class Route<T, R = T> {
  readonly name: string
  private readonly parts: RouteParts<T, R>

  /** @internal Use `ClusterRing.route`. */
  constructor(parts: RouteParts<T, R>, { name }: { readonly name: string }) {
    this.parts = parts
    this.name = name
  }

  /** See `ClusterRing.handler`. */
  handle(handler: TypedHandler<T, R, RoutedRequest>, options?: OwnersOnly): () => void
  handle(handler: TypedHandler<T, R, HedgedRequest>, options: RouteOptions): () => void
  handle(handler: TypedHandler<T, R, RoutedRequest>, options: RouteOptions = {}): () => void {
    const { ring, codec, answers } = this.parts
    const handle = async (request: HedgedRequest): Promise<Uint8Array | undefined> => {
      const body = decodeWith(codec, request.body, `a request of ${this.name}`)
      // Only with `hedge` is there a request without a slot, and then the handler takes it.
      const { own, key, from } = request as RoutedRequest
      const returned = handler(new Routed({ own, asked: request }, { key, body, from }))
      return takeAnswer(returned, (answer) =>
        answer === undefined ? undefined : answers.encode(answer),
      )
    }
    return ring.handler(this.name, handle, options)
  }

  /** See `ClusterRing.forward`. @throws GyreError also `BAD_BODY` */
  async forward(key: RingKey, value: T, options: ForwardOptions = {}): Promise<R> {
    const { ring, codec, answers } = this.parts
    const answer = await ring.forward(this.name, key, codec.encode(value), options)
    return decodeWith(answers, answer, `the answer to ${this.name}`)
  }
}
