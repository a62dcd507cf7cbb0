import type { MemberIndex } from '../view/directory.js'

/** A suspicion that has not ended. Times are on the engine's clock, in milliseconds. */
export interface SuspicionView {
  readonly startedAt: number
  /** Time at which the member is declared faulty, unless it refutes. It only ever moves earlier. */
  readonly deadline: number
  /** The shortest time that it can last, in milliseconds. */
  readonly minMs: number
  /** The first accuser, then those who confirmed, as updates name them. The first `known` are valid. */
  readonly accusers: Int32Array
  readonly known: number
}

/** The probe that a node does for itself, not as a relay. */
export interface ProbeView {
  /** Whether a probe is pending; the other fields are those of the last one. */
  readonly pending: boolean
  readonly target: MemberIndex
  /** The sequence of the direct ping, and the one given to the relays. */
  readonly directSequence: number
  readonly relaySequence: number
  isRelay(member: MemberIndex): boolean
  /** Probes in a row that a member has answered over a relay or a stream only. */
  detoured(member: MemberIndex): number
}

/** Suspicions, the probe and rumours of a node, for monitoring and checks. Read only. */
export interface Inside {
  readonly suspicions: {
    readonly size: number
    /** The member of the suspicion at `place`, 0 … size − 1, in no particular order. */
    memberAt(place: number): MemberIndex
    /** @deprecated Use `memberAt`. */
    slotAt(place: number): MemberIndex
    /** The suspicion of a member, if any. The object is reused: read it before the next call. */
    of(member: MemberIndex): SuspicionView | undefined
  }
  readonly probe: ProbeView
  readonly rumours: {
    readonly size: number
    /** Sends so far of the rumour about this member; −1: there is none. */
    sendsOf(member: MemberIndex): number
    accuserOf(member: MemberIndex): number
  }
}
