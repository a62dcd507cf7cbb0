import type { Grant, RingMessage, RunId, VoterVote, VotersUpdate } from './messages.js'
import type { Term, TermClock } from './term.js'
import type { ClaimTable } from './claims.js'
import type { OwnershipOptions, VoterMemory } from './voters.js'

/**
 * Questions of ownership about the members. Apart from what depends on `now`, the answers change only right
 * before `Ownership.membersChanged` is called.
 */
export interface RingView {
  /** Members that take part in the ring, ourselves included if we do. */
  readonly participants: readonly string[]
  /** Members that have left the ring, and still hand off their slots. */
  readonly leaving: readonly string[]
  /** Whether we know of no other live member, with or without the ring. */
  readonly alone: boolean
  /** The members against which a minority is judged: see `Baseline`. */
  readonly baseline: ReadonlySet<string>
  /** Whether this member sees less than half of the baseline. */
  readonly minority: boolean
  /** As `minority`, but sooner: suspects do not count as seen. */
  readonly cutOff: boolean
  /** The member that should own a slot. */
  target(slot: number): string | undefined
  /** The member that takes over a slot from its owner `gone`; undefined: none at the moment. */
  successor(now: number, slot: number, gone: string): string | undefined
  /** Whether a member is gone, so that its slots are taken over without a hand-off. */
  isGone(now: number, id: string): boolean
  /** When time alone will next change an answer of `isGone` or `heir`; Infinity: never. */
  dueAt(now: number): number
  /** Whether a member has left the cluster properly, rather than failed. */
  hasLeft(id: string): boolean
  /** Whether a member is known to have opened the ring before another one. */
  isOlder(id: string, than: string): boolean
}

/**
 * Work for the slots that a member owns: users' handlers in a cluster, a span of time in the simulator.
 * Ownership calls it only while it handles an input.
 */
export interface SlotWork {
  /**
   * Gets ready for slots that `from` is about to hand off to us, then passes `prepared` to ownership. `move`:
   * the number of the hand-off.
   */
  prepare(from: string, move: number, slots: readonly number[]): void
  /**
   * Ends the work for slots that go to `to`, then passes `drained` to ownership: for each as soon as it can
   * go. Until then they are ours.
   */
  drain(move: number, slots: readonly number[], to: string): void
  /** Reports slots that this member now owns. `ownedBefore` lists the slots that had an owner. */
  acquired(
    slots: readonly number[],
    term: Term,
    from: string | undefined,
    reason: Reason,
    ownedBefore?: readonly number[],
  ): void
  /** Notes slots that stay ours under a higher term, which voters wanted: no other member has had them. */
  raised(slots: readonly number[], term: Term): void
  /**
   * Notes slots that stay ours under a term above that of another owner, which may have changed their data.
   * `from`: that owner; undefined: only its term is known.
   */
  outbid(slots: readonly number[], term: Term, from: string | undefined): void
  /** Notes slots that are no longer ours. */
  released(slots: readonly HeldSlot[], reason: Reason, to: string | undefined): void
  /**
   * Notes slots that will not come back as they were: we had released them because our lease had ended, and
   * another member has had them since (`superseded`), or we `leave`.
   */
  lost(slots: readonly number[], reason: Reason): void
  conflict(conflict: Conflict): void
  /** Counts a message that was ignored: it names a slot or a term that cannot be. */
  refused(): void
}

/** Datagrams, memory and clock of ownership, which uses them only while it handles an input. */
export interface OwnershipHost {
  /** Sends a datagram, which may be lost. */
  send(to: string, message: RingMessage): void
  /** Has the member remember this across restarts, in place of what it has remembered before. */
  persist(memory: VoterMemory): void
  /** Whether memory is still on its way to the disk; never for a member that keeps none. */
  hasPendingWrite(): boolean
  /**
   * Sends a datagram once all that is to be remembered outlasts a loss of power. Where it cannot, a message
   * that has `isKept` says so, and a `grant` refuses all slots.
   */
  sendAfterPersist(to: string, message: VotersUpdate | VoterVote | Grant): void
  /** The voters have changed, in mode `majority`. */
  votersChanged(): void
  /** The ring has begun without these live members: most others have heard nothing from them, either. */
  bootstrappedWithout(ids: readonly string[]): void
  /** Milliseconds since 1970. */
  wallMs(): number
  /** 32 random bits. */
  random(): number
}

/** A slot that we own, under one term. */
export interface HeldSlot {
  readonly slot: number
  readonly term: Term
}

/**
 * Why we acquired or released slots. `join`: they were placed on us, and no other member had them; `moved`: a
 * planned hand-off; `leave`, `failure`: the owner has left, or is dead; `superseded`: we heard of a higher
 * term; `minority`: too few voters, or no store, renewed our lease in time; `stalled`: our process stalled;
 * `kept`: a planned hand-off was called off, or our lease was renewed before any other member had the slot.
 */
export type Reason =
  'join' | 'moved' | 'leave' | 'failure' | 'superseded' | 'minority' | 'stalled' | 'kept'

/**
 * Another claim on a slot that we own has reached us. `won`: whether our term is the higher one, so that
 * we keep the slot.
 */
export interface Conflict {
  readonly slot: number
  readonly ours: Term
  readonly theirs: Term
  /** The holder of the other claim; undefined: it says that no member owns the slot. */
  readonly with: string | undefined
  readonly won: boolean
}

/** The parts that all others of a ring's ownership use. */
export interface OwnershipContext {
  /** Our member's id. */
  readonly id: string
  readonly runId: RunId
  readonly options: OwnershipOptions
  /** Each slot's owner, as far as this member knows. */
  readonly claims: ClaimTable
  readonly clock: TermClock
  /** Slots that we own, each with its term. Only `OwnedSlots` changes them. */
  readonly held: ReadonlyMap<number, HeldSlot>
  readonly host: OwnershipHost
  readonly work: SlotWork
  readonly view: RingView
}
