import { hash32String } from '../../../base/hash.js'
import { Ring } from '../../placement/index.js'
import type { Vote } from './messages.js'
import type { Term } from './term.js'

/** The members that grant the leases of a ring in `majority` mode. */
export interface Voters {
  /**
   * Increases by one with each step of a voter change. It is odd during a change and even
   * otherwise.
   */
  readonly epoch: number
  readonly ids: readonly string[]
  /**
   * The incoming voters during a change. Until the change completes, a lease needs a majority of
   * both `ids` and `next`.
   */
  readonly next: readonly string[]
}

/** The state that a voter persists across restarts. */
export interface VoterMemory {
  readonly voters: Voters
  /** An upper bound on the terms of all leases that the voter has granted. */
  readonly ceiling: Term
  /** The highest Paxos ballot that the voter has promised. */
  readonly promised: Term
  /** The last proposal that the voter has accepted. Its ballot is 0 if there is none. */
  readonly accepted: Vote
}

/** Hashes a voter configuration, so that members can compare their configurations cheaply. */
export function hashOfVoters({ epoch, ids, next }: Voters): number {
  return hash32String(JSON.stringify([epoch, ids.toSorted(), next.toSorted()]), 0)
}

/** Whether two lists contain the same ids, in any order. */
export function isSameSet(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((id) => other.includes(id))
}

/** Whether the set `those` contains more than half of the ids in the list `of`. */
export function isMajority(of: readonly string[], those: ReadonlySet<string>): boolean {
  return 2 * of.filter((id) => those.has(id)).length > of.length
}

/**
 * Whether `those` contains so many of the voters in `of` that the remaining voters cannot form a
 * quorum for any slot. If the voter list is long, a simple majority is not enough, because each
 * slot is decided by a small subset of the voters.
 */
export function isDecisive(of: readonly string[], those: ReadonlySet<string>): boolean {
  if (of.length <= MAX_VOTERS_WITHOUT_SUBSETS) return isMajority(of, those)
  return of.filter((id) => !those.has(id)).length <= Math.floor(VOTERS_PER_SLOT / 2)
}

/** Returns a function that selects the voters of each slot from a voter list. */
export function slotVotersOf(ids: readonly string[], slots: number): (slot: number) => string[] {
  if (ids.length <= MAX_VOTERS_WITHOUT_SUBSETS) return () => ids as string[]
  const ring = new Ring({ slots, replicas: VOTERS_PER_SLOT, loadBound: Infinity })
  ring.update(ids.map((id) => ({ id })))
  return (slot) => ring.ownersOfSlot(slot)
}

/**
 * The consistency mode of a ring, which determines whether a slot can have two owners during a
 * partition. See docs/guides/partitions.md.
 */
export type Mode = 'available' | 'majority' | 'lease'

/**
 * The options of the ownership protocol, which must be the same on all members of a ring. Times are
 * in milliseconds.
 */
export interface OwnershipOptions {
  readonly mode: Mode
  /** The ids of the initial voters in `majority` mode. */
  readonly voters: readonly string[]
  /** How long an owner may act after sending the last lease request that a quorum granted. */
  readonly stopAfterMs: number
  /**
   * After a voter grants a slot to a member, it denies that slot to all other members for this
   * long.
   */
  readonly takeAfterMs: number
  /**
   * The interval between gossip rounds, and between retransmissions of an unacknowledged message.
   */
  readonly intervalMs: number
  /**
   * How long a starting member waits before bootstrapping the ring when none of its peers has
   * opened the ring yet. The wait is needed because the peers may be opening the ring at the same
   * moment.
   */
  readonly firstWaitMs: number
  /**
   * How long a starting member waits before bootstrapping the ring when it knows no other live
   * member.
   */
  readonly aloneWaitMs: number
  /**
   * The minimum wait before bootstrapping the ring, which applies even if other members appear.
   * Those members may be new too, while the owners of the slots are still out of reach. The default
   * is 0.
   */
  readonly foundingWaitMs?: number
  /** Number of members to which claims are gossiped in each round. */
  readonly fanout: number
  /** Maximum number of slots being handed off to one member at a time. The default is 250. */
  readonly movesMax?: number
  /**
   * The longest wait for a quorum before a takeover (see `TakeoverQuorum`). A value of 0 or
   * undefined disables the wait.
   */
  readonly minorityWaitMs?: number
  /** Whether this member never takes part in the ring, and only copies the claims. */
  readonly isObserver?: boolean | undefined
}

/**
 * With up to this many voters, every voter votes on every slot. With more, each slot is decided by
 * a subset.
 */
const MAX_VOTERS_WITHOUT_SUBSETS = 20
/** Size of the subset of voters that decides each slot when the voter list is long. */
const VOTERS_PER_SLOT = 5
/** The pseudo member id of the lease store, which the protocol treats as a single voter. */
export const STORE = '\0store'
