import type { Member } from '../members/member.js'
import { type Codec, decodeWith, exactJson, exactResults } from './codec.js'
import type { OrderedSender, OrderedSenderOptions } from './ordered-queue.js'
import {
  type Answer,
  type BroadcastOptions,
  type CallOptions,
  type Handler,
  type Message,
  type QueryOptions,
  ReceivedMessage,
  type SendOptions,
  encodeResult,
} from './message.js'

/** A message whose body has been decoded to a value. */
export interface TypedMessage<T> extends Omit<Message, 'body'> {
  readonly body: T
}

/** One member's decoded response to a query, or the error that occurred instead. */
export type TypedAnswer<R> =
  | { readonly member: string; readonly body: R; readonly error?: undefined }
  | { readonly member: string; readonly body?: undefined; readonly error: Error }

/** The `Cluster` methods that a topic delegates to. */
interface Messages {
  handle(topic: string, handler: Handler): () => void
  send(to: Member | string, topic: string, body: Uint8Array, options?: SendOptions): Promise<void>
  request(
    to: Member | string,
    topic: string,
    body: Uint8Array,
    options?: CallOptions,
  ): Promise<Uint8Array>
  orderedSender(to: Member | string, topic: string, options?: OrderedSenderOptions): OrderedSender
  broadcast(topic: string, body: Uint8Array, options?: BroadcastOptions): Promise<void>
  query(topic: string, body: Uint8Array, options?: QueryOptions): AsyncGenerator<Answer>
}

/**
 * A typed view of one topic, as returned by `Cluster.topic`. `T` is the type of the messages and
 * `R` is the type of the responses. Each method encodes or decodes values, and otherwise behaves
 * like the `Cluster` method with the same name.
 */
export class Topic<T, R = T> {
  /** The name of the topic. */
  readonly name: string
  private readonly cluster: Messages
  private readonly codec: Codec<T>
  private readonly answers: Codec<R>

  /** @internal Use `Cluster.topic`. */
  constructor(cluster: Messages, name: string, codec?: Codec<T>, answers?: Codec<R>) {
    this.cluster = cluster
    this.name = name
    this.codec = codec ?? exactJson(`topic "${name}": body`)
    this.answers = answers ?? exactResults(`the handler of topic "${name}"`)
  }

  /** Registers the handler for this topic, and returns a function that removes it. */
  handle(handler: (message: TypedMessage<T>) => R | void | Promise<R | void>): () => void {
    return this.cluster.handle(this.name, (message) => {
      const body = decodeWith(this.codec, message.body, `${this.name} from ${message.from}`)
      const { topic, from, kind } = message
      const returned = handler(new ReceivedMessage(message, { topic, from, kind, body }))
      // Nobody receives the result of a one-way message, so that result may be any value.
      const isOneWay = kind === 'send' || kind === 'broadcast'
      return encodeResult(returned, (answer) =>
        answer === undefined || isOneWay ? undefined : this.answers.encode(answer),
      )
    })
  }

  /** Sends a one-way message to one member. See `Cluster.send`. */
  async send(to: Member | string, value: T, options: SendOptions = {}): Promise<void> {
    return this.cluster.send(to, this.name, this.codec.encode(value), options)
  }

  /** Creates a sender for ordered messages to one member. See `Cluster.orderedSender`. */
  orderedSender(to: Member | string, options: OrderedSenderOptions = {}): OrderedSender<T> {
    const sender = this.cluster.orderedSender(to, this.name, options)
    return {
      get handled() {
        return sender.handled
      },
      send: (value) => sender.send(this.codec.encode(value)),
      flush: () => sender.flush(),
      close: () => sender.close(),
    }
  }

  /**
   * Sends a request and resolves with the decoded response.
   * @throws GyreError `BAD_BODY` if the response cannot be decoded, and any error of
   * `Cluster.request`
   */
  async request(to: Member | string, value: T, options: CallOptions = {}): Promise<R> {
    const answer = await this.cluster.request(to, this.name, this.codec.encode(value), options)
    return decodeWith(this.answers, answer, `the response to "${this.name}"`)
  }

  /** Sends a message to every live member. See `Cluster.broadcast`. */
  broadcast(value: T, options: BroadcastOptions = {}): Promise<void> {
    return this.cluster.broadcast(this.name, this.codec.encode(value), options)
  }

  /** Queries the live members and yields their decoded responses. See `Cluster.query`. */
  async *query(value: T, options: QueryOptions = {}): AsyncGenerator<TypedAnswer<R>> {
    const answers = this.cluster.query(this.name, this.codec.encode(value), options)
    for await (const { member, body, error } of answers) {
      if (error !== undefined) yield { member, error }
      else yield this.answerOf(member, body)
    }
  }

  private answerOf(member: string, bytes: Uint8Array): TypedAnswer<R> {
    try {
      const body = decodeWith(
        this.answers,
        bytes,
        `the response from "${member}" to "${this.name}"`,
      )
      return { member, body }
    } catch (error) {
      return { member, error: error as Error }
    }
  }
}
