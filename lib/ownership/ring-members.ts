import { hash32String } from '../base/hash.js'
import type { Ring, RingMember } from '../ring/index.js'
import { QuorumBaseline } from './baseline.js'
import type { RingView } from './model/host.js'

/** A member as a ring knows it. */
export interface Participant extends RingMember {
  readonly state: 'alive' | 'suspect' | 'faulty' | 'left'
  /**
   * `in`: takes part in the ring; `leaving`: still hands off its slots; `out`: has not opened the ring.
   */
  readonly part: 'in' | 'leaving' | 'out'
  /** When the member opened the ring, in seconds since 1970. */
  readonly since?: number | undefined
}

/** The options of a `RingMembers`. */
export interface RingMembersOptions {
  /** Whether suspect members keep their place in the ring. */
  readonly suspectOwns: boolean
  /**
   * How long to wait for a slot's owner that we do not know to have opened the ring, in milliseconds:
   * claims may arrive before the news of their holder. And after one that has left: it has handed off its
   * slots, and the claims of their new owners may still be on their way. An heir has the same time to take a
   * slot.
   */
  readonly graceMs: number
}

/** How long the baseline retains a dead member, as a multiple of `graceMs`. */
const RETAIN_GRACES = 5
/** How long the time of an owner's departure is retained, as a multiple of `graceMs`. */
const DEPARTURE_GRACES = 30

/** The members that take part in a ring, and the owner and heir that the placement gives each slot. */
export class RingMembers implements RingView {
  participants: readonly string[] = []
  leaving: readonly string[] = []
  alone = true
  /**
   * A 64-bit hash, in hexadecimal, over the participants with their weights, zones and hosts. Members
   * with equal hashes compute the same owners.
   */
  hash = ''
  /**
   * Whether we see too few members: at most half of the voters, or, without voters, less than half of
   * the baseline.
   */
  minority = false
  /**
   * As `minority`, but suspects do not count as seen. So it comes sooner, and sometimes for nothing: after a
   * partition, members are suspected by those who could not reach them.
   */
  cutOff = false
  private voters: readonly (readonly string[])[] = []
  /** Whether the placement is being computed; until it is done, slots have no heirs. */
  private changing = false
  private readonly ring: Ring
  private readonly options: RingMembersOptions
  private readonly baselineMembers: QuorumBaseline
  private known = new Map<string, Participant>()
  /** When we first found that a slot's owner does not take part in the ring, by its id. */
  private readonly missingSince = new Map<string, number>()
  /** Since when a slot's owner counts as gone, by its id. */
  private readonly goneSince = new Map<string, number>()

  constructor({ ring }: { readonly ring: Ring }, options: RingMembersOptions) {
    this.ring = ring
    this.options = options
    this.baselineMembers = new QuorumBaseline({ retainMs: RETAIN_GRACES * options.graceMs })
  }

  get baseline(): ReadonlySet<string> {
    return this.baselineMembers.ids
  }

  /** Records a message from another member, as evidence for the baseline. */
  recordMessage(now: number, id: string): void {
    this.baselineMembers.recordMessage(now, id)
  }

  /** Drops the records of departed members when they are due. Call it regularly. */
  prune(now: number, self: string): void {
    if (this.baselineMembers.prune(now, self)) this.count()
    // An owner that still has claims after this time is noted again by `isGone`.
    const expiredAt = now - DEPARTURE_GRACES * this.options.graceMs
    for (const [id, since] of this.missingSince) {
      if (since > expiredAt) break
      this.missingSince.delete(id)
      this.goneSince.delete(id)
    }
  }

  /** Replaces the members, in slices as `Ring.updating`; the answers change with the last slice. */
  *change(members: readonly Participant[]): Generator<void, void> {
    const { suspectOwns } = this.options
    const eligible = members.filter(({ part, state }) => {
      return part === 'in' && (state === 'alive' || (suspectOwns && state === 'suspect'))
    })
    this.changing = true
    yield* this.ring.updating(eligible)
    this.changing = false
    this.known = new Map(members.map((member) => [member.id, member]))
    for (const { id, part, state } of members) {
      if (part === 'out' || state === 'faulty' || state === 'left') continue
      this.missingSince.delete(id)
      this.goneSince.delete(id)
    }
    this.participants = eligible.map(({ id }) => id).toSorted()
    const isLeaving = ({ part, state }: Participant): boolean => part === 'leaving' && isLive(state)
    this.leaving = members.filter(isLeaving).map(({ id }) => id)
    this.alone = members.filter(({ state }) => isLive(state)).length <= 1
    this.hash = hashOf(eligible)
    const live = members.filter(({ part, state }) => part === 'in' && isLive(state))
    this.baselineMembers.update(
      live.map(({ id }) => id),
      this.known,
    )
    this.count()
  }

  /** Takes lists of voters: we must see more than half of each. If there are none, the baseline counts. */
  setVoters(voters: readonly (readonly string[])[]): void {
    this.voters = voters
    this.count()
  }

  target(slot: number): string | undefined {
    return this.ring.ownerOfSlot(slot)
  }

  /** The first replica of `gone`; the slot's target once the replica had `graceMs` to take the slot. */
  successor(now: number, slot: number, gone: string): string | undefined {
    if (this.changing) return undefined
    if (this.isOverdue(now, gone)) return this.target(slot)
    return this.ring.heirOfSlot(slot, this.known.get(gone))
  }

  /** Whether a member has been gone for `graceMs`, so that its heirs should have taken its slots. */
  isOverdue(now: number, gone: string): boolean {
    return now - (this.goneSince.get(gone) ?? now) >= this.options.graceMs
  }

  isGone(now: number, id: string): boolean {
    const member = this.known.get(id)
    const ended = member?.state === 'faulty' || member?.state === 'left'
    if (!ended && member !== undefined && member.part !== 'out') return false
    const missing = recordFirstTime(this.missingSince, id, now)
    if (member?.state !== 'faulty' && now - missing < this.options.graceMs) return false
    recordFirstTime(this.goneSince, id, now)
    return true
  }

  dueAt(now: number): number {
    const { graceMs } = this.options
    let due = Infinity
    for (const waits of [this.missingSince, this.goneSince]) {
      for (const since of waits.values()) {
        if (since + graceMs > now) due = Math.min(due, since + graceMs)
      }
    }
    return due
  }

  hasLeft(id: string): boolean {
    return this.known.get(id)?.state === 'left'
  }

  isOlder(id: string, than: string): boolean {
    const since = this.known.get(id)?.since ?? Infinity
    return since < (this.known.get(than)?.since ?? -Infinity)
  }

  /** Live members of the ring, for people: `1 of 3 voters`, or `2 of 5 members`. */
  get liveSummary(): string {
    const [{ live, all }] = this.counts(isLive).toSorted((one, other) => {
      return one.live / one.all - other.live / other.all
    })
    return `${live} of ${all} ${this.voters.length > 0 ? 'voters' : 'members'}`
  }

  private count(): void {
    this.minority = this.isMinority(isLive)
    this.cutOff = this.isMinority((state) => state === 'alive')
  }

  private isMinority(counts: (state: Participant['state']) => boolean): boolean {
    const isVote = this.voters.length > 0
    return this.counts(counts).some(({ live, all }) => (isVote ? 2 * live <= all : 2 * live < all))
  }

  /** The members that count as live, among those that matter: of each list of voters, or of the baseline. */
  private counts(
    counts: (state: Participant['state']) => boolean,
  ): { readonly live: number; readonly all: number }[] {
    const { known, voters } = this
    const stateOf = (id: string): Participant['state'] => known.get(id)?.state ?? 'left'
    const lists = voters.length > 0 ? voters : [[...this.baseline]]
    return lists.map((list) => {
      return { live: list.filter((id) => counts(stateOf(id))).length, all: list.length }
    })
  }
}

function isLive(state: Participant['state']): boolean {
  return state === 'alive' || state === 'suspect'
}

/** The sum over all members of two hashes of each. */
function hashOf(members: readonly RingMember[]): string {
  let [low, high] = [0, 0]
  for (const { id, weight = 1, zone = '', host = '' } of members) {
    const text = `${id}\0${weight}\0${zone}\0${host}`
    low = (low + hash32String(text, 1)) | 0
    high = (high + hash32String(text, 2)) | 0
  }
  return [high, low].map((part) => (part >>> 0).toString(16).padStart(8, '0')).join('')
}

/** Most ids for which a time is noted; then the ones noted first are dropped. */
const MAX_TRACKED_IDS = 65_536

/** The time noted for an id; notes `now` if there is none yet. */
function recordFirstTime(times: Map<string, number>, id: string, now: number): number {
  const since = times.get(id) ?? now
  times.set(id, since)
  for (const [oldest] of times) {
    if (times.size <= MAX_TRACKED_IDS) break
    times.delete(oldest)
  }
  return since
}
