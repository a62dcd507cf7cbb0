import type { SyncAnswer, SyncClose, SyncOffer, ToldView } from '../core/index.js'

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
