import type { Ownership, OwnershipOptions, RingMessage, Term } from '../../lib/ownership/index.js'

export const IDS = ['a', 'b', 'c'] as const
export type Id = (typeof IDS)[number]

/** Time passes in steps of a gossip interval. A right ends after two steps, a voter's promise after three. */
export const STEP_MS = 100
export const OPTIONS: OwnershipOptions = {
  mode: 'majority',
  voters: IDS,
  stopAfterMs: 2 * STEP_MS,
  takeAfterMs: 3 * STEP_MS,
  intervalMs: STEP_MS,
  firstWaitMs: 0,
  aloneWaitMs: 0,
  fanout: 1,
}

/**
 * A datagram on its way. Those between the same two members arrive in order, unless one is lost or
 * doubled.
 */
export interface InFlightMessage {
  readonly from: Id
  readonly to: Id
  readonly message: RingMessage
  /** It arrives before time passes this one. */
  readonly dueAt: number
}

/**
 * What a member's code still has to do for a move: to get ready for slots, or to finish its work for
 * them.
 */
export interface PendingHook {
  readonly who: Id
  readonly what: 'prepared' | 'drained'
  readonly from: string
  readonly move: number
}

/** How often each thing may go wrong. */
export interface Bounds {
  /** Steps of time. */
  readonly steps: number
  readonly lost: number
  readonly doubled: number
  /** Datagrams that take a step longer. */
  readonly late: number
  /** Members that are cut off, or crash; one that has crashed starts again. */
  readonly disasters: number
}

export interface State {
  now: number
  members: Record<Id, Ownership>
  /** When each member wants to be called next; −1: it has crashed. */
  dueAt: Record<Id, number>
  messages: InFlightMessage[]
  pendingHooks: PendingHook[]
  /** Whether the slot is to go to `b`. */
  moved: boolean
  /** The member that the others hold to be gone. */
  gone: Id | ''
  /** The member that no message reaches or leaves. */
  cutOff: Id | ''
  remaining: { -readonly [name in keyof Bounds]: number }
  boots: number
  /** The highest term under which a member has acted for the slot. */
  lastTerm: Term
}
