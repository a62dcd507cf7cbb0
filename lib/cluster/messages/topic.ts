import type { Member } from '../members/member.js'
import {
  type Answer,
  type BroadcastOptions,
  type CallOptions,
  type Codec,
  type Handler,
  type Message,
  type QueryOptions,
  Received,
  type SendOptions,
  decodeWith,
  takeAnswer,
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
  broadcast(topic: string, body: Uint8Array, options?: BroadcastOptions): Promise<void>
  query(topic: string, body: Uint8Array, options?: QueryOptions): AsyncGenerator<Answer>
}

interface TopicOptions<T, R> {
  readonly name: string
  readonly codec: Codec<T>
  readonly answers: Codec<R>
}

/**
 * A typed view of one topic, as returned by `Cluster.topic`. `T` is the type of the messages and
 * `R` is the type of the responses. Each method encodes or decodes values, and otherwise behaves
 * like the `Cluster` method with the same name.
 */
export class Topic<T, R = T> {
  readonly name: string
  private readonly cluster: Messages
  private readonly codec: Codec<T>
  private readonly answers: Codec<R>

  /** @internal Use `Cluster.topic`. */
  constructor({ cluster }: { readonly cluster: Messages }, options: TopicOptions<T, R>) {
    this.cluster = cluster
    this.name = options.name
    this.codec = options.codec
    this.answers = options.answers
  }

  handle(handler: (message: TypedMessage<T>) => R | void | Promise<R | void>): () => void {
    return this.cluster.handle(this.name, async (message) => {
      const body = decodeWith(this.codec, message.body, `${this.name} from ${message.from}`)
      const { topic, from, kind } = message
      const returned = handler(new Received({ asked: message }, { topic, from, kind, body }))
      return takeAnswer(returned, (answer) =>
        answer === undefined ? undefined : this.answers.encode(answer),
      )
    })
  }

  send(to: Member | string, value: T, options: SendOptions = {}): Promise<void> {
    return this.cluster.send(to, this.name, this.codec.encode(value), options)
  }

  /**
   * Sends a request and resolves with the decoded response.
   * @throws GyreError `BAD_BODY` if the response cannot be decoded, and any error of
   * `Cluster.request`
   */
  async request(to: Member | string, value: T, options: CallOptions = {}): Promise<R> {
    const answer = await this.cluster.request(to, this.name, this.codec.encode(value), options)
    return decodeWith(this.answers, answer, `the answer to ${this.name}`)
  }

  broadcast(value: T, options: BroadcastOptions = {}): Promise<void> {
    return this.cluster.broadcast(this.name, this.codec.encode(value), options)
  }

  async *query(value: T, options: QueryOptions = {}): AsyncGenerator<TypedAnswer<R>> {
    const answers = this.cluster.query(this.name, this.codec.encode(value), options)
    for await (const { member, body, error } of answers) {
      if (error !== undefined) yield { member, error }
      else yield this.answerOf(member, body)
    }
  }

  private answerOf(member: string, bytes: Uint8Array): TypedAnswer<R> {
    try {
      const body = decodeWith(this.answers, bytes, `the answer of ${member} to ${this.name}`)
      return { member, body }
    } catch (error) {
      return { member, error: error as Error }
    }
  }
}
