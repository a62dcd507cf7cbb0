import type { MemberRecord, SyncAnswer, SyncClose, SyncOffer, ToldView } from '../core/index.js'

// These types describe the messages that members send over TCP. proto/gyre.proto documents their
// fields, and lib/wire encodes them.

/**
 * A ping sent over TCP, for networks that drop UDP packets. `target` is the receiver's id in UTF-8.
 */
export interface StreamPing extends ToldView {
  readonly sequence: number
  readonly target: Uint8Array
  /** The sender's id. */
  readonly from?: Uint8Array
}

/** The fields from which the receiver of a sync decides whether to take the sender's cluster id. */
export interface ClusterOrigin {
  readonly ageMs?: number | undefined
  readonly isIdRestored?: boolean | undefined
}

/** The fields that `StrangerCheck` adds to an answer. */
export interface AnswerExtras extends ClusterOrigin {
  readonly list?: { readonly omitted: readonly MemberRecord[]; readonly isWaiting: boolean } | null
}

/** The fields that `StrangerCheck` adds to the last message of a sync. */
interface CloseExtras extends ClusterOrigin {
  readonly meeting?: Meeting | null | undefined
}

/** Tells the responder that a sync connects two unrelated clusters. */
export interface Meeting {
  readonly address: string
  readonly members: number
  readonly conflict: Uint8Array
}

/** Any message that can be sent over a TCP connection. See `StreamMessage` in proto/gyre.proto. */
export type StreamMessage =
  | { readonly offer: SyncOffer }
  | { readonly answer: SyncAnswer & AnswerExtras }
  | { readonly close: SyncClose & CloseExtras }
  | { readonly ping: StreamPing }
  | { readonly ack: ToldView & { readonly sequence: number } }
  | { readonly keyChange: KeyChange }
  | { readonly keyDone: { readonly refusal: string } }
  | { readonly watch: { readonly target: Uint8Array } }
  | { readonly watching: Record<string, never> }
  | { readonly channelOpen: ChannelOpen }
  | { readonly channelOpened: ChannelOpened }
  | { readonly links: { readonly parts: readonly LinkPart[] } }
  | { readonly call: Call }
  | { readonly reply: Reply }
  | { readonly cancel: { readonly id: number } }
  | { readonly extension: { readonly id: number; readonly addedMs: number } }
  | { readonly ask: { readonly about: Uint8Array; readonly status: boolean } }
  | { readonly told: Told }
  | { readonly status: { readonly json: Uint8Array } }
  | PathMessage

/**
 * The messages that members use to work around a blocked network link. These messages set up
 * relayed and reverse connections, and check whether a member is reachable.
 */
export type PathMessage =
  | { readonly relayOpen: RelayOpen }
  | { readonly relayOpened: { readonly refusal: string } }
  | { readonly reverse: Reverse }
  | { readonly reversed: Reversed }
  | { readonly standby: Standby }
  | { readonly dialBack: DialBack }
  | { readonly dialedBack: DialedBack }

/**
 * Asks the receiver to connect to the sender, because the sender cannot open a connection to the
 * receiver.
 */
export interface Reverse {
  readonly number: number
  readonly failed?: boolean
}

/** Asks a member to relay this connection to `target`. */
export interface RelayOpen extends Standby {
  readonly target: Uint8Array
}

/** The first message on a connection that was opened in response to a `Reverse` request. */
export interface Reversed {
  readonly from: Uint8Array
  readonly number: number
}

/**
 * Opens a standby connection. The receiver can later use this connection to ask the sender for a
 * new connection.
 */
export interface Standby {
  readonly label: number
  readonly from: Uint8Array
}

/** The result of a `DialBack` request. `streams` is true if the TCP connection succeeded. */
interface DialedBack {
  readonly streams: boolean
  readonly seconds?: number
}

/** Asks the receiver to check whether the sender is reachable. */
export interface DialBack extends Standby {
  readonly number: number
  /** The port to check. It is only set by a process that is not a member of the cluster. */
  readonly port?: number
}

/** Asks a member to change its encryption keys. */
export interface KeyChange {
  readonly op: string
  readonly key: Uint8Array
  readonly id: string
  readonly force: boolean
  /**
   * The id of the member that should apply the change. If empty, the change applies to whichever
   * member receives it.
   */
  readonly target: Uint8Array
}

/** Turns a connection into a channel, which multiplexes requests and responses. */
export interface ChannelOpen {
  readonly label: number
  readonly from: Uint8Array
  readonly target: Uint8Array
  /** The instance id of the initiating process. */
  readonly instance?: string | undefined
}

/** The response to `ChannelOpen`. */
export interface ChannelOpened {
  /** The reason for rejecting the channel, or an empty string if it was accepted. */
  readonly refusal: string
  readonly byTarget?: boolean
  /** The instance id of the responding process. */
  readonly instance?: string | undefined
}

/** Consecutive frames of one link on a channel. proto/gyre.proto describes the fields. */
export interface LinkPart {
  readonly id: number
  readonly topic: string
  readonly frames: readonly Uint8Array[]
  readonly end: number
  readonly received: number
}

/** A request sent over a channel. */
export interface Call {
  readonly id: number
  readonly kind: number
  readonly topic: string
  readonly body: Uint8Array
  readonly timeoutMs: number
  /** The tracing context. If it is omitted, the receiver sees an empty string. */
  readonly trace?: string | undefined
  /** Whether the receiver may postpone the deadline. If it is omitted, the receiver sees false. */
  readonly isExtendable?: boolean | undefined
}

/** The response to the `Call` with the same `id`. */
export interface Reply {
  readonly id: number
  /** An error code, or an empty string if the request succeeded. */
  readonly failure: string
  readonly reason: string
  readonly body: Uint8Array
}

/**
 * One member's report of what it knows about another member. `gyre explain` displays these reports.
 */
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
