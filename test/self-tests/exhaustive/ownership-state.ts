import type {
  OwnershipProtocol,
  OwnershipOptions,
  RingMessage,
  Term,
} from '../../../lib/rings/ownership/index.js'

export const IDS = ['a', 'b', 'c'] as const
export type Id = (typeof IDS)[number]

/**
 * The length of one time step, which equals one gossip interval. An owner's lease expires after two
 * steps, and a voter's promise expires after three.
 */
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
 * The situation that a search explores:
 *
 * - `handoff`: In `majority` mode, `a` hands the slot off to `b`.
 * - `opening`: In `available` mode, `c` opens the ring while `a` founds it. The slot is placed on `c`, but
 *   on `b` in the view of a member that does not know `c` yet.
 * - `return`: In `available` mode, `a` has handed the slot off to `b` and has restarted. The gossip of `b`
 *   does not reach `c`, whose claim still names `a`.
 * - `generation`: In `available` mode, `a` founds a new generation and is the slot's target, but `c` has
 *   inherited the slot.
 * - `withdrawal`: In `available` mode, `a` has withdrawn and hands the slot off to `b`, but its heir is
 *   `c`. The peers treat `a` as leaving until it clears its flag, and then as gone.
 * - `deferral`: As in `handoff`, but the state cannot be sent at the first attempt.
 * - `partition`: In `available` mode, the owner `a` or the bystander `c` has been partitioned for so long that
 *   the slot has two owners. Each of them may have used its copy, and the partition now heals.
 */
export type Situation =
  | 'handoff'
  | 'opening'
  | 'return'
  | 'generation'
  | 'withdrawal'
  | 'deferral'
  | 'partition'

/** The options of the situations in `available` mode, in which no member stalls. */
export const AVAILABLE_OPTIONS: OwnershipOptions = {
  ...OPTIONS,
  mode: 'available',
  voters: [],
  stopAfterMs: 1_000 * STEP_MS,
}

/**
 * A message in flight. Messages between the same two members arrive in order, although they can be
 * lost or duplicated.
 */
export interface InFlightMessage {
  readonly from: Id
  readonly to: Id
  readonly message: RingMessage
  /** The latest time at which the message may be delivered. */
  readonly dueAt: number
}

/**
 * An application hook that is still running on a member during a handoff. The hook either prepares
 * for an incoming slot or drains the work of an outgoing slot.
 */
export interface PendingHook {
  readonly who: Id
  readonly what: 'prepared' | 'drained'
  readonly from: string
  readonly move: number
}

/** Limits the search by the number of time steps and the number of faults of each kind. */
export interface Bounds {
  /** The number of time steps. */
  readonly steps: number
  readonly lost: number
  readonly doubled: number
  /** The number of messages that may be delayed by one step. */
  readonly late: number
  /**
   * The number of times that a member may be partitioned or crash. A crashed member can restart.
   */
  readonly disasters: number
  /** The number of times that the state cannot be sent, so that its owner defers the handoff. */
  readonly stuck?: number
}

export interface State {
  now: number
  members: Record<Id, OwnershipProtocol>
  /** The time of each member's next tick, or -1 if the member has crashed. */
  dueAt: Record<Id, number>
  messages: InFlightMessage[]
  pendingHooks: PendingHook[]
  /** True once the placement assigns the slot to `b`. */
  moved: boolean
  /** The members that do not know yet that `c` has opened the ring. */
  unaware: readonly Id[]
  /** The members whose messages do not reach `c`. */
  unheard: readonly Id[]
  /** The members that have the slot's current state, or undefined if the situation may lose that state. */
  carriers: readonly Id[] | undefined
  /** The member that has deferred its handoff, if any. */
  deferring: Id | ''
  /** The stage of the withdrawal of `a`. */
  withdrawal: 'none' | 'hands-off' | 'finished'
  /** The member that the other members consider dead, if any. */
  gone: Id | ''
  /** The member that is partitioned from all others, if any. */
  cutOff: Id | ''
  /** The member that was partitioned in the situation `partition`, if that has happened yet. */
  returning: Id | ''
  /** The members that still treat the other side of that partition as faulty. */
  apart: readonly Id[]
  /** The members that wait for the refutation of a faulty member that has won the slot. */
  patient: readonly Id[]
  /** The members that have served a request in their copy of the slot. */
  users: readonly Id[]
  /** The member that has outbid a claim although its copy must lose, if any. */
  usurper: Id | ''
  remaining: Record<keyof Bounds, number>
  boots: number
  /** The highest term in which any member has acted as the slot's owner. */
  lastTerm: Term
}
