import { EVIDENCE, type Endpoint, type Evidence } from '../../core/index.js'
import {
  type ChangeKeys,
  type ChannelOpen,
  type Conversation,
  type ConversationManager,
  type Dialer,
  type KeyChange,
  type Connection,
  MESSAGE_TIMEOUT_MS,
  type Initiator,
  type PathMessage,
  type StreamMessage,
  type Told,
} from '../../conversations/index.js'
import {
  type KeyRefusal,
  isEncryptedFrame,
  NO_KEYS_REFUSAL,
  readRefusal,
} from '../../encryption/index.js'
import {
  type Stream,
  StreamRefused,
  StreamUnanswered,
  type Transport,
} from '../../transport/index.js'
import { decodeStream, encodeStream } from '../../wire/index.js'
import type { EngineLoop } from './engine-loop.js'

/**
 * Runs an input with the current time, and has the engine plan its next tick. Without an engine the
 * time is 0.
 */
type Input = (run: (now: number) => void) => void

interface LinesParts {
  readonly loop: EngineLoop
  readonly transport: Pick<Transport, 'connect'>
  /** See `Paths.fromStandby`. */
  readonly fromStandby: (member: string) => Promise<Stream> | undefined
}

/** Drives conversations over the streams of a transport. */
export class Lines implements Dialer {
  private readonly parts: LinesParts

  constructor(parts: LinesParts) {
    this.parts = parts
  }

  dial(to: Endpoint, opener: Initiator, member?: string): void {
    void this.hold(to, opener, undefined, member)
  }

  /** As `dial`, but resolves once it is over: with the reason if the two sides have no key in common. */
  async hold(
    to: Endpoint,
    opener: Initiator,
    keyId?: string,
    member?: string,
  ): Promise<KeyRefusal | undefined> {
    let failure: unknown
    const { transport, fromStandby } = this.parts
    const reversed = member === undefined ? undefined : fromStandby(member)
    const opening = reversed ?? transport.connect(to, opener.connectTimeoutMs, keyId)
    const stream = await opening.catch((error: unknown) => void (failure = error))
    if (stream) return open(stream, opener, this.input)
    this.input((now) => opener.failed(now, evidenceOf(failure)))
    return undefined
  }

  /**
   * Holds the answering side of a conversation, on a stream that another process opened with `first`.
   */
  async answer(stream: Stream, answerer: Conversation, first: StreamMessage): Promise<void> {
    const line = new StreamLine({ stream })
    this.input((now) => answerer.receive(now, first, line))
    await drive(line, answerer, this.input)
  }

  private readonly input: Input = (run) => {
    const { loop } = this.parts
    loop.input((now) => {
      run(now)
      return loop.node.schedule(now)
    })
  }
}

/** Holds a conversation over a stream that we have opened. Resolves once it is over, as `Lines.hold`. */
export function open(
  stream: Stream,
  opener: Initiator,
  input: Input,
): Promise<KeyRefusal | undefined> {
  const line = new StreamLine({ stream })
  input((now) => opener.begin(now, line))
  return drive(line, opener, input)
}

async function drive(
  line: StreamLine,
  conversation: Conversation,
  input: Input,
): Promise<KeyRefusal | undefined> {
  let refusal: KeyRefusal | undefined
  while (!line.closed) {
    const bytes = await line.stream.receive(conversation.receiveTimeoutMs)
    if (line.closed) break
    refusal = bytes && readRefusal(bytes)
    const message = bytes && decodeStream(bytes)
    input((now) => conversation.receive(now, message, line))
    if (message === undefined) line.close()
  }
  return refusal
}

class StreamLine implements Connection {
  readonly stream: Stream
  closed = false

  constructor({ stream }: { readonly stream: Stream }) {
    this.stream = stream
  }

  get isFinished(): boolean {
    return this.stream.isFinished === true
  }

  send(message: StreamMessage): void {
    this.stream.send(encodeStream(message))
  }

  close(): void {
    this.closed = true
    this.stream.close()
  }
}

/** Evidence in a failed connect: the host refuses the stream, or does not answer at all. */
function evidenceOf(failure: unknown): Evidence | undefined {
  if (failure instanceof StreamRefused) return EVIDENCE.refused
  return failure instanceof StreamUnanswered ? EVIDENCE.unheard : undefined
}

/** Services for other processes over a stream, besides the protocol itself. */
export interface StreamServices {
  /** Serves the stream as a channel, which carries calls, until it ends. */
  channel(stream: Stream, open: ChannelOpen): Promise<void>
  /**
   * Serves a stream that leads around a broken link. Resolves with true if it goes on in other hands, so that
   * it must not be closed.
   */
  path(stream: Stream, first: PathMessage): Promise<boolean>
  /** An operator asks about a member, by id; empty: about ourselves. */
  explain(about: string): Told
  /** An operator asks for all that a member knows, by id; empty: for what we know. */
  statusAsJson(of: string): Promise<Uint8Array>
  /** A holder of one of our keys wants us to change keys. Resolves with the reason why not, or ''. */
  keyChange(change: KeyChange): Promise<string>
}

interface ReceptionParts {
  readonly loop: EngineLoop
  readonly lines: Lines
  readonly conversations: ConversationManager
  readonly services: StreamServices
}

/** Serves the streams that others open to us, each by what its first message asks for. */
export class Reception {
  constructor(parts: ReceptionParts) {
    this.parts = parts
  }

  /** Serves one stream, and closes it, unless we have asked for it ourselves. */
  async serve(stream: Stream): Promise<void> {
    const first = await stream.receive(MESSAGE_TIMEOUT_MS)
    if (first && isEncryptedFrame(first)) stream.send(NO_KEYS_REFUSAL)
    const message = first && decodeStream(first)
    if (first && !message && !isEncryptedFrame(first)) this.parts.loop.node.counters.streamsUnread++
    const isReady = !this.parts.loop.stopped && this.parts.loop.node.started
    const isTaken = message && isReady && (await this.handle(stream, message))
    if (!isTaken) stream.close()
  }

  private readonly parts: ReceptionParts
  private async handle(stream: Stream, message: StreamMessage): Promise<boolean | void> {
    const { services } = this.parts
    if ('relayOpen' in message || 'reversed' in message) return services.path(stream, message)
    if ('standby' in message || 'dialBack' in message) return services.path(stream, message)
    if ('channelOpen' in message) return services.channel(stream, message.channelOpen)
    if ('ask' in message) {
      const about = Buffer.from(message.ask.about).toString()
      if (!message.ask.status) return stream.send(encodeStream({ told: services.explain(about) }))
      return stream.send(encodeStream({ status: { json: await services.statusAsJson(about) } }))
    }
    // Who has no key may talk with us while the cluster is given its first ones, but may not give us another.
    const changeKeys: ChangeKeys = async (change, done) => {
      done(stream.isClear ? 'this stream is not encrypted' : await services.keyChange(change))
    }
    const answerer = this.parts.conversations.createResponder(message, changeKeys)
    if (answerer !== undefined) await this.parts.lines.answer(stream, answerer, message)
  }
}
