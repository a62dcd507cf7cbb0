import type { Endpoint, StateName, SwimNode, MemberIndex } from '../../core/index.js'
import type { VoterMemory } from '../../ownership/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { TrustedKeys } from '../../encryption/index.js'
import { isLiveMember, isOther, isSameToUsers, memberAt, type Member } from './member.js'
import type { RingLists } from './traits.js'

/** A member's memory of its cluster across restarts. */
export interface Remembered {
  /** The member's last incarnation; 0: unknown. */
  readonly incarnation: number
  /** The number that the cluster's founder drew: tells clusters of one name apart; 0: unknown. */
  readonly genesis: number
  /** Where the other live members were. */
  readonly endpoints: readonly Endpoint[]
  /** The ids of those members. Snapshots of earlier releases have none. */
  readonly ids?: readonly string[] | undefined
}

/** The content of a snapshot. */
export interface SnapshotContent extends Remembered {
  /**
   * When the latest term was minted that the member's rings have seen, in milliseconds since 1970; 0:
   * none.
   */
  readonly termMs: number
  /** The voters of its rings, by the ring's name. */
  readonly voters: ReadonlyMap<string, VoterMemory>
  /** With identities: the keys that were seen with ids, in base64. */
  readonly pins: TrustedKeys
}

interface RosterParts {
  readonly node: SwimNode
  readonly runtime: Pick<Runtime, 'random' | 'now'>
  readonly lists: RingLists
}

/** When a member, and the run of its process that is known last, were first seen, on the runtime's clock. */
interface Sighting {
  readonly metAt: number
  readonly runAt: number
  /** The incarnation that the run had then. */
  readonly incarnation: number
}

const UNSEEN = { metAt: Infinity, runAt: Infinity }
/** A run younger than this is taken to go on, whatever its incarnation does: many changes come early. */
const EARLY_MS = 5_000
/** How much later than its start a run may have been seen first. */
const SEEN_LATE_SECONDS = 2

/** The members that are known, as immutable values: a change of a member makes a new one. */
export class Roster {
  /** Rises when a member comes, goes, or changes in what its users and rings can see. */
  version = 0
  private readonly parts: RosterParts
  private readonly known = new Map<string, Member>()
  /** When each member got its present state. */
  private readonly changedAt = new Map<string, number>()
  private readonly sightings = new Map<string, Sighting>()
  private liveMembers: readonly Member[] | undefined
  private oldest: number | undefined

  constructor(parts: RosterParts) {
    this.parts = parts
    this.put(this.at(parts.node.self))
  }

  get(id: string): Member | undefined {
    return this.known.get(id)
  }

  all(): Member[] {
    return [...this.known.values()]
  }

  /** All live members, ourselves included, sorted by id. */
  live(): readonly Member[] {
    this.liveMembers ??= this.all().filter(isLiveMember).sort(byId)
    return this.liveMembers
  }

  /** The lowest incarnation of a live member: a cluster is about as old as the member that has it. */
  get oldestIncarnation(): number {
    this.oldest ??= Math.min(...this.live().map(({ incarnation }) => incarnation))
    return this.oldest
  }

  /** Removes a member that the engine is about to forget, and returns it. */
  remove(slot: MemberIndex): Member {
    const member = this.at(slot)
    this.version++
    this.liveMembers = this.oldest = undefined
    this.known.delete(member.id)
    this.parts.lists.drop(member.id)
    this.changedAt.delete(member.id)
    this.sightings.delete(member.id)
    return member
  }

  /**
   * Reads a member again after a change. `before`: what it was, if it was known; `isNews`: whether users can
   * see a difference.
   */
  update(
    slot: MemberIndex,
    was: StateName | 'absent',
  ): { readonly member: Member; readonly before: Member | undefined; readonly isNews: boolean } {
    const member = this.at(slot)
    const before = this.known.get(member.id)
    this.put(member)
    const looksSame = before !== undefined && isSameToUsers(before, member)
    if (!looksSame) this.version++
    return { member, before, isNews: !looksSame || was !== member.state }
  }

  /** Takes over the list of a member's rings, which has come by itself. Returns the member. */
  updateRings(id: string): Member {
    const member = this.known.get(id) as Member
    const updated = { ...member, rings: this.parts.lists.last(id) }
    this.put(updated)
    this.version++
    return updated
  }

  /** Another process has taken our id: from now on it is the member of that name. */
  supersede(by: Endpoint): void {
    this.put({ ...this.at(this.parts.node.self), endpoint: by, isSelf: false })
  }

  isLive(id: string): boolean {
    const member = this.known.get(id)
    return member !== undefined && isLiveMember(member)
  }

  /** Whether we know a member with this id, also a faulty one or one that has left. */
  isKnown(id: string): boolean {
    return this.known.has(id)
  }

  /** Where a live member is reached; undefined: no live member has this id. */
  endpointOf(id: string): Endpoint | undefined {
    return this.isLive(id) ? this.known.get(id)?.endpoint : undefined
  }

  /** The ids of a random sample of at most `count` other live members. */
  sample(count: number): string[] {
    const others = this.live().filter(({ isSelf }) => !isSelf)
    const picked: string[] = []
    while (picked.length < count && others.length > 0) {
      const [one] = others.splice((this.parts.runtime.random() >>> 0) % others.length, 1)
      picked.push(one.id)
    }
    return picked
  }

  /** Returns the part that a snapshot keeps: our incarnation, and where the other live members are. */
  remember(): Remembered {
    const others = this.live().filter(isOther)
    const endpoints = others.map(({ endpoint }) => endpoint)
    const ids = others.map(({ id }) => id)
    const { node } = this.parts
    const { genesis } = node
    return { incarnation: this.at(node.self).incarnation, genesis, endpoints, ids }
  }

  /** When a known member got its present state, on the runtime's clock. */
  since(id: string): number {
    return this.changedAt.get(id) as number
  }

  /** When a member, and its present run, were first seen, on the runtime's clock; Infinity: not yet. */
  seen(id: string): Pick<Sighting, 'metAt' | 'runAt'> {
    return this.sightings.get(id) ?? UNSEEN
  }

  /**
   * Notes when a run of a member's process is first seen. Its incarnation began with the seconds of the wall
   * clock, and rises by one at a time: where it has risen with the clock, the process is another one.
   */
  private sight({ id, state, incarnation }: Member): void {
    const now = this.parts.runtime.now()
    const before = this.known.get(id)
    const { metAt, ...run } = this.sightings.get(id) ?? { metAt: now, runAt: now, incarnation }
    const isBack = before?.state === 'left' && state !== 'left'
    const hasJumped = before !== undefined && incarnation > before.incarnation + 1
    const risenMs = 1_000 * (incarnation - run.incarnation + SEEN_LATE_SECONDS)
    const ageMs = now - run.runAt
    const isNext = isBack || (hasJumped && ageMs > EARLY_MS && risenMs >= ageMs)
    this.sightings.set(id, isNext ? { metAt, runAt: now, incarnation } : { metAt, ...run })
  }

  private put(member: Member): void {
    this.sight(member)
    if (this.known.get(member.id)?.state !== member.state) {
      this.changedAt.set(member.id, this.parts.runtime.now())
    }
    this.liveMembers = this.oldest = undefined
    this.known.set(member.id, member)
  }

  private at(slot: MemberIndex): Member {
    const { node, lists } = this.parts
    return memberAt(node.table, slot, node.self, lists)
  }
}

function byId(one: Member, other: Member): number {
  return one.id < other.id ? -1 : 1
}
