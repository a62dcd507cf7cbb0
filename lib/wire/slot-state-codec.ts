import { gyre } from '#proto/gyre'
import { safeDecode } from './safe-decode.js'

// These messages transfer the state of a slot to its new owner. proto/gyre.proto describes their
// fields.

export interface SlotState {
  readonly slot: number
  readonly length: number
  readonly offset: number
  readonly part: Uint8Array
  readonly transfer?: number
  readonly none?: boolean
}

export interface StateReply {
  readonly kept: boolean
  readonly noCarrier?: boolean
}

export interface StateNotice {
  readonly kind: number
  readonly slots: readonly number[]
  readonly transfer: number
}

/** The values of `StateNotice.kind`. */
export const NOTICE = { reserve: 1, force: 2, cancel: 3, receipt: 4, resend: 5 } as const

export function encodeSlotState(state: SlotState): Uint8Array {
  return gyre.SlotState.encode(state).finish()
}

/** Decodes one chunk of a slot's state. Returns undefined if the bytes are malformed. */
export function decodeSlotState(bytes: Uint8Array): Required<SlotState> | undefined {
  return safeDecode(bytes, gyre.SlotState.decode, false) as Required<SlotState> | undefined
}

export function encodeSlotStateReply(reply: StateReply): Uint8Array {
  return gyre.SlotStateReply.encode(reply).finish()
}

/**
 * Decodes the response to a state chunk or a state notice. Returns undefined if the bytes are
 * malformed.
 */
export function decodeSlotStateReply(bytes: Uint8Array): StateReply | undefined {
  return safeDecode(bytes, gyre.SlotStateReply.decode, false) as StateReply | undefined
}

export function encodeStateNotice({ kind, slots, transfer }: StateNotice): Uint8Array {
  return gyre.StateNotice.encode({ kind, slots: [...slots], transfer }).finish()
}

/**
 * Decodes a notice that controls a state transfer. Returns undefined if the bytes are malformed.
 */
export function decodeStateNotice(bytes: Uint8Array): StateNotice | undefined {
  return safeDecode(bytes, gyre.StateNotice.decode, false) as StateNotice | undefined
}
