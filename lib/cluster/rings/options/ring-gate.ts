import { badOption } from '../../../base/error.js'
import { type Member, isLiveMember } from '../../members/member.js'
import type { MemberRoster } from '../../members/member-roster.js'
import { readRules } from '../../members/ring-rules-codec.js'
import type { RingPart } from '../../members/traits.js'

/** Every label is part of the member's metadata, which has little room. */
const LABEL_PATTERN = /^[a-z0-9.-]{1,32}$/i

/**
 * Decides whether this member takes part in a ring. It receives the other live members that have
 * opened the ring, and the `slots` option of this member. It is called before the ring acts on any
 * change of the members, so it must be fast and synchronous.
 */
export type RingGate = (others: readonly RingCandidate[], slots: number) => RingStanding

/** The decision of a `RingGate`. */
export interface RingStanding {
  /**
   * Whether this member only looks up owners and forwards requests. It then owns no slots, and the
   * ring is missing from its `rings`, as if it lacked the ring's `role`.
   */
  readonly standby: boolean
  /**
   * Describes this member to the gates of the others, in 1 to 32 letters, digits, dashes or dots.
   * Those gates do not see a member that is on standby without a label.
   */
  readonly label?: string | undefined
  /**
   * The ids of the members whose ring options must not close this member's ring. This member adopts
   * their later `generation` if it has the same number of slots, and otherwise only emits a fault.
   */
  readonly ignored?: readonly string[] | undefined
  /** @internal See `Participant.version`. */
  readonly version?: number | undefined
}

/** Another member that has opened a ring, as a `RingGate` sees it. */
export interface RingCandidate {
  readonly member: Member
  /** Whether the member is on standby. */
  readonly standby: boolean
  /** The member's label. Undefined if it has no gate, or runs a release without gates. */
  readonly label: string | undefined
  /** The number of slots that the member uses now. Undefined if its options are unreadable. */
  readonly slots: number | undefined
  /** The number of slots of the member's next `generation`, if a change is pending. */
  readonly nextSlots: number | undefined
}

/** A member can have thousands of rings, whose gates all look up their entry after each change. */
const indexes = new WeakMap<readonly RingPart[], ReadonlyMap<string, RingPart>>()

function find(parts: readonly RingPart[] | undefined, name: string): RingPart | undefined {
  if (parts === undefined) return undefined
  const index = () => new Map(parts.map((one) => [one.name, one]))
  return indexes.getOrInsertComputed(parts, index).get(name)
}

/** Returns the other live members that take part in a ring or are on standby. */
export function candidatesOf(roster: Pick<MemberRoster, 'all'>, name: string): RingCandidate[] {
  const candidates: RingCandidate[] = []
  for (const member of roster.all()) {
    if (member.isSelf || !isLiveMember(member)) continue
    const part = find(member.rings, name) ?? find(member.standbyRings, name)
    if (part === undefined) continue
    const { standby = false, label, rulesData, next, nextData } = part
    const slots = readRules(rulesData).rules?.slots
    const nextSlots = next === '' ? undefined : readRules(nextData).rules?.slots
    candidates.push({ member, standby, label, slots, nextSlots })
  }
  return candidates
}

/** Validates and copies the result of a gate. @throws GyreError `BAD_OPTION` */
export function checkStanding(name: string, standing: RingStanding): RingStanding {
  const { standby, label, ignored = [], version } = Object(standing) as RingStanding
  const isLabel = label === undefined || (typeof label === 'string' && LABEL_PATTERN.test(label))
  if (typeof standby === 'boolean' && isLabel && Array.isArray(ignored)) {
    return { standby, label, ignored: [...ignored], version }
  }
  throw badOption(`ring "${name}": expected the gate to return a valid RingStanding`)
}
