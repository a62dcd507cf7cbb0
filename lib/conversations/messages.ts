import type {
  Endpoint,
  Evidence,
  SyncAnswer,
  SyncClose,
  SyncOffer,
  ToldView,
} from '../core/index.js'

// What is said over streams: the messages of proto/gyre.proto, as lib/wire encodes them.

/** A ping over a stream, for networks that lose datagrams. `target` is the member's id in UTF-8. */
export interface StreamPing extends ToldView {
  readonly sequence: number
  readonly target: Uint8Array
  /**
   * The id of the member that pings; members of the first release leave it out, and what is in `ToldView`.
   */
  readonly from?: Uint8Array
}

/** A message on a stream, as `StreamMessage` of proto/gyre.proto has it. */
export type StreamMessage =
  | { readonly offer: SyncOffer }
  | { readonly answer: SyncAnswer }
  | { readonly close: SyncClose }
  | { readonly ping: StreamPing }
  | { readonly ack: ToldView & { readonly sequence: number } }
  | { readonly keyChange: KeyChange }
  | { readonly keyDone: { readonly refusal: string } }
  | { readonly watch: { readonly target: Uint8Array } }
  | { readonly watching: Record<string, never> }
  | { readonly channelOpen: ChannelOpen }
  | { readonly channelOpened: ChannelOpened }
  | { readonly call: Call }
  | { readonly reply: Reply }
  | { readonly cancel: { readonly id: number } }
  | { readonly ask: { readonly about: Uint8Array; readonly status: boolean } }
  | { readonly told: Told }
  | { readonly status: { readonly json: Uint8Array } }
  | PathMessage

/**
 * Messages that lead around a broken link, as proto/gyre.proto has it: relayed and reversed streams, and the
 * questions whether others reach us.
 */
export type PathMessage =
  | { readonly relayOpen: RelayOpen }
  | { readonly relayOpened: { readonly refusal: string } }
  | { readonly reverse: Reverse }
  | { readonly reversed: Reversed }
  | { readonly standby: Standby }
  | { readonly dialBack: DialBack }
  | { readonly dialedBack: DialedBack }

/** `Reverse` of proto/gyre.proto. */
export interface Reverse {
  readonly number: number
  readonly failed?: boolean
}

/** `RelayOpen` of proto/gyre.proto. */
export interface RelayOpen extends Standby {
  readonly target: Uint8Array
}

/** `Reversed` of proto/gyre.proto. */
export interface Reversed {
  readonly from: Uint8Array
  readonly number: number
}

/** `Standby` of proto/gyre.proto. */
export interface Standby {
  readonly label: number
  readonly from: Uint8Array
}

/** `DialedBack` of proto/gyre.proto. */
interface DialedBack {
  readonly streams: boolean
  readonly seconds?: number
}

/** `DialBack` of proto/gyre.proto. */
export interface DialBack extends Standby {
  readonly number: number
  /** For a process that is no member. */
  readonly port?: number
}

/** Tells a member to change its keys: `KeyChange` of proto/gyre.proto. */
export interface KeyChange {
  readonly op: string
  readonly key: Uint8Array
  readonly id: string
  readonly force: boolean
  /** The id of the member that is meant; empty: the one that is asked. */
  readonly target: Uint8Array
}

/** Makes a stream a channel: `ChannelOpen` of proto/gyre.proto. */
export interface ChannelOpen {
  readonly label: number
  readonly from: Uint8Array
  readonly target: Uint8Array
}

/** `ChannelOpened` of proto/gyre.proto. */
export interface ChannelOpened {
  /** Empty if the channel is open. */
  readonly refusal: string
  readonly byTarget?: boolean
}

/** `Call` of proto/gyre.proto. */
export interface Call {
  readonly id: number
  readonly kind: number
  readonly topic: string
  readonly body: Uint8Array
  readonly timeoutMs: number
  /** Left out of what is sent: empty. */
  readonly trace?: string | undefined
}

/** `Reply` of proto/gyre.proto. */
export interface Reply {
  readonly id: number
  /** Empty, or the code of an error. */
  readonly failure: string
  readonly reason: string
  readonly body: Uint8Array
}

/** Knowledge of the asked member about another one: `Told` of proto/gyre.proto. */
export interface Told {
  readonly id: string
  readonly state: string
  readonly incarnation: number
  readonly degraded: boolean
  readonly suspicion?: {
    readonly agoMs: number
    readonly leftMs: number
    readonly accusers: readonly string[]
  } | null
  readonly events: readonly {
    readonly agoMs: number
    readonly what: string
    readonly by: string
    readonly rttMs: number
  }[]
}

/** Usual time-out for the other side's next message. */
export const MESSAGE_TIMEOUT_MS = 5_000

/** Stream as a conversation uses it, at our end. */
export interface Connection {
  send(message: StreamMessage): void
  /** Ends the stream once everything sent so far has gone out. */
  close(): void
  /** Whether the other side's system has ended the stream in order: see `Stream.isFinished`. */
  readonly isFinished?: boolean
}

/**
 * Side of an exchange of messages between two members over a stream. Pure: the driver of the stream
 * (a socket in production, a virtual one in the simulator) passes in time and messages.
 *
 *     opener                                     answerer
 *     begin: says something      ──────────►     receive: answers
 *     receive: says more, or     ◄──────────
 *     closes the line
 */
export interface Conversation {
  /** Time-out for the next message. */
  readonly receiveTimeoutMs: number
  /**
   * A message has arrived. Undefined: none came within `waitMs`, it was unreadable, or the stream has
   * ended; the conversation is then over.
   */
  receive(now: number, message: StreamMessage | undefined, connection: Connection): void
}

/** The side that opens the stream. */
export interface Initiator extends Conversation {
  /** Whether this is a ping: the engine uses its outcome as evidence about the target. */
  readonly isPing?: boolean
  /** Time-out for the stream to open. */
  readonly connectTimeoutMs: number
  /** The stream is open. */
  begin(now: number, connection: Connection): void
  /**
   * The stream could not be opened; `evidence` is what the failure tells about the other host, if
   * anything.
   */
  failed(now: number, evidence: Evidence | undefined): void
}

/** Opens streams, and drives the conversations over them. */
export interface Dialer {
  /** `member`: who is expected there, if that is known. */
  dial(to: Endpoint, initiator: Initiator, member?: string): void
}
