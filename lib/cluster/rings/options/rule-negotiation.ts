import { GyreError } from '../../../base/error.js'
import type { Participant } from '../../../ownership/index.js'
import { type Member, isLiveMember } from '../../members/member.js'
import type { Roster } from '../../members/member-roster.js'
import type { RingPart } from '../../members/traits.js'
import {
  type SentRules,
  readRules,
  rulesAsData,
  rulesAsText,
} from '../../members/ring-rules-codec.js'
import { type RingSettings, rulesOf, applyRules, votersAsText } from './ring-settings.js'
import { hash32String } from '../../../base/hash.js'

// Which options are in force in a ring whose members were started with different ones.

/** Ring that a member takes part in, with its rules read. */
interface ReadPart extends RingPart {
  readonly sent: SentRules
  /** Key of the rules that the member follows next; undefined: none. */
  readonly nextKey: string | undefined
}

/** Part of a live member in a ring. */
export interface Announcement extends ReadPart {
  readonly member: Member
}

/** Part of this member, as the others would see it. */
type OwnPart = Pick<Announcement, 'member' | 'rules' | 'voters' | 'since' | 'sent'>

/** Rules in force in a ring. */
export interface EffectiveRules {
  /** Member that has the rules in force, if these are not ours. */
  readonly other: { readonly member: Member; readonly rules: string } | undefined
  /** Our rules, as text. */
  readonly ours: string
  /** Whether a member has the rules in force. */
  holds(part: ReadPart): boolean
}

/** Rings of members by name. */
const indexed = new WeakMap<readonly RingPart[], ReadonlyMap<string, ReadPart>>()

function partOf({ rings }: Member, name: string): ReadPart | undefined {
  let byName = indexed.get(rings)
  if (byName === undefined) {
    byName = new Map(rings.map((part) => [part.name, readPart(part)]))
    indexed.set(rings, byName)
  }
  return byName.get(name)
}

function readPart(part: RingPart): ReadPart {
  const { rules, rulesData, next, nextData } = part
  const nextKey = next === '' ? undefined : readRules(next, nextData).key
  return { ...part, sent: readRules(rules, rulesData), nextKey }
}

/** Parts of the other live members in a ring. */
export function otherParticipants(roster: Pick<Roster, 'all'>, name: string): Announcement[] {
  return roster
    .all()
    .filter((member) => isLiveMember(member) && !member.isSelf)
    .flatMap((member) => {
      const part = partOf(member, name)
      return part === undefined ? [] : [{ member, ...part }]
    })
}

/**
 * Finds the rules in force: those of the latest generation; of these, those that most members have, then
 * those of the member that opened the ring first. So one member with a wrong option cannot end the ring on
 * all others. Rules are compared together with the first voters, unless these were changed.
 */
export function findEffectiveRules(own: OwnPart, parts: readonly Announcement[]): EffectiveRules {
  const areChanged = [own, ...parts].some(({ sent, voters }) => {
    return voters === '' && sent.mode === 'majority'
  })
  const withVoters = <P extends Pick<ReadPart, 'rules' | 'sent' | 'voters'>>(part: P): P => {
    const { rules, sent, voters } = part
    if (areChanged || voters === '') return part
    return {
      ...part,
      rules: `${rules}, ${voters}`,
      sent: { ...sent, key: `${sent.key}, ${voters}` },
    }
  }
  const ours = withVoters(own)
  const other = findOverrulingMember(ours, parts.map(withVoters))
  const { key } = (other ?? ours).sent
  return { other, ours: ours.rules, holds: (part) => withVoters(part).sent.key === key }
}

/** Finds the member whose rules are in force among the others, whatever ours are. */
export function findLeadingMember(others: readonly Announcement[]): Announcement | undefined {
  const count = (key: string): number => others.filter(({ sent }) => sent.key === key).length
  const [first] = others.toSorted((one, other) => {
    const newer = other.sent.generation - one.sent.generation
    return newer || count(other.sent.key) - count(one.sent.key) || byAge(one, other)
  })
  return first
}

function findOverrulingMember(
  own: OwnPart,
  others: readonly Announcement[],
): Announcement | undefined {
  const isOurs = ({ sent }: Announcement): boolean => sent.key === own.sent.key
  const first = findLeadingMember(others.filter((other) => !isOurs(other)))
  if (first === undefined) return undefined
  const newer = first.sent.generation - own.sent.generation
  if (newer !== 0) return newer > 0 ? first : undefined
  const same = others.filter(isOurs)
  const theirs = others.filter(({ sent }) => sent.key === first.sent.key)
  if (theirs.length !== same.length + 1) return theirs.length > same.length + 1 ? first : undefined
  const [oldest] = [own, ...same].sort(byAge)
  return byAge(first, oldest) < 0 ? first : undefined
}

type Aged = Pick<Announcement, 'member' | 'since'>

/** Sorts members by the time at which they opened the ring. */
function byAge(one: Aged, other: Aged): number {
  return one.since - other.since || (one.member.id < other.member.id ? -1 : 1)
}

/** Describes a member to the placement. With rules that are not in force it does not take part. */
export function toParticipant(
  member: Member,
  name: string,
  holds: EffectiveRules['holds'],
): Participant {
  const { id, state, weight, zone, host } = member
  const part = partOf(member, name)
  const isIn = part !== undefined && !part.hanging && holds(part)
  const role = part?.leaving ? 'leaving' : 'in'
  return { id, state, weight, zone, host, since: part?.since, part: isIn ? role : 'out' }
}

export function mismatchError(
  name: string,
  rules: string,
  other: { readonly member: Member; readonly rules: string },
): GyreError {
  const there = `(${other.rules}) on "${other.member.id}"`
  // The text has only what the first release knows.
  const why = rules === other.rules ? ', which differ in an option from another gyre release' : ''
  const advice = 'use the same options on every member, or raise generation to change them'
  return new GyreError(
    'RING_MISMATCH',
    `ring "${name}" has the options (${rules}) here but ${there}${why}; ${advice}`,
  )
}

/** Options of a ring, and all that follows from them. */
export interface RingConfig {
  readonly settings: RingSettings
  /** Text of the options that all members of the ring must agree on: see `rulesAsText`. */
  readonly rules: string
  /** Data of the same options: see `rulesAsData`. */
  readonly rulesData: string
  /** Our rules as other members read them. */
  readonly sent: SentRules
  /** Voters that the ring was opened with, as text; empty: none. */
  readonly voters: string
  /** Name of the ring in datagrams: differs with the rules, so that members with others are ignored. */
  readonly wireName: string
}

export function configOf(name: string, settings: RingSettings): RingConfig {
  const rules = rulesAsText(rulesOf(settings))
  const rulesData = rulesAsData(rulesOf(settings))
  const sent = readRules(rules, rulesData)
  const wireName = `${name}#${(hash32String(rules, 0) >>> 0).toString(16)}`
  return { settings, rules, rulesData, sent, voters: votersAsText(settings.voters), wireName }
}

/**
 * Config that is in force while some members of the ring have the options of an earlier generation;
 * undefined: ours is. Leases of a store are for slots: their number cannot change, nor who grants them.
 */
export function findEarlierConfig(
  name: string,
  next: RingConfig,
  others: readonly Announcement[],
): RingConfig | undefined {
  const first = findLeadingMember(others)
  if (first === undefined || first.sent.generation >= next.settings.generation) return undefined
  const settings = adoptRules(name, first, next.settings)
  const modes = [settings?.mode, next.settings.mode]
  const isKept = modes[0] === modes[1] && settings?.ring.slots === next.settings.ring.slots
  if (settings === undefined || (modes.includes('lease') && !isKept)) {
    throw mismatchError(name, next.rules, first)
  }
  return configOf(name, settings)
}

/** Whether all others have the options of the next generation, or one of them follows them already. */
export function isGenerationDue({ sent }: RingConfig, others: readonly Announcement[]): boolean {
  return (
    others.every(({ nextKey }) => nextKey === sent.key) ||
    others.some((other) => other.sent.key === sent.key)
  )
}

/** Config of a later generation that the others follow: a member that only looks up goes along with it. */
export function findLaterConfig(
  name: string,
  { settings, sent }: RingConfig,
  others: readonly Announcement[],
): RingConfig | undefined {
  const first = findLeadingMember(others)
  if (first === undefined || first.sent.generation <= sent.generation) return undefined
  const found = adoptRules(name, first, settings)
  return found && configOf(name, found)
}

/** Settings of this member under the rules of another one; undefined: these cannot hold here. */
function adoptRules(
  name: string,
  { sent }: Announcement,
  given: RingSettings,
): RingSettings | undefined {
  return sent.rules && applyRules(name, sent.rules, given)
}
