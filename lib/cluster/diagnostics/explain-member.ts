import {
  NO_MEMBER,
  NOTES,
  STATE_NAMES,
  type MemberTable,
  type Note,
  type NoteName,
  type StateName,
} from '../../membership/core/index.js'
import type { Told } from '../../membership/conversations/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { Member } from '../members/member.js'

/** A failure detection event that concerns a member, as observed by this process. */
export interface MemberEvent {
  /** How long ago the event occurred, in milliseconds. */
  readonly agoMs: number
  readonly what: NoteName
  /** The id of the relay or accuser that was involved, or `?` if that member is unknown. */
  readonly by?: string
  /** The round-trip time in milliseconds. Only `answered` events have one. */
  readonly rttMs?: number
}

/** The evidence that this process has for a member's current state. */
export interface Explanation {
  readonly id: string
  readonly state: StateName | 'absent'
  readonly incarnation: number | undefined
  readonly degraded: boolean
  /**
   * The active suspicion of the member, if any. `agoMs` is the age of the suspicion, and `accusers`
   * lists the members that raised or confirmed it. Unless the member refutes the suspicion within
   * `leftMs`, it is declared faulty.
   */
  readonly suspicion:
    | { readonly agoMs: number; readonly leftMs: number; readonly accusers: readonly string[] }
    | undefined
  /**
   * Recent events that concern the member, oldest first. The events of all members are stored in
   * one buffer of limited size.
   */
  readonly events: readonly MemberEvent[]
}

/**
 * For the events in `BY_RELAY`, the `detail` field is the member index of a relay. For the events
 * in `BY_ACCUSER`, it identifies an accuser.
 */
const BY_RELAY: readonly NoteName[] = ['asked a relay', 'nack']
const BY_ACCUSER: readonly NoteName[] = ['suspected', 'confirmed', 'declared faulty']

/** Builds the explanation of a member's state. `member` is undefined if the id is unknown. */
export function explain(
  { node, journal, loop }: Pick<SwimNetworkAdapter, 'node' | 'journal' | 'loop'>,
  id: string,
  member: Member | undefined,
): Explanation {
  const now = loop.now()
  const { table } = node
  const memberIndex = table.findId(id)
  const known = memberIndex !== NO_MEMBER
  const suspicion = known ? node.inside.suspicions.of(memberIndex) : undefined
  return {
    id,
    state: member?.state ?? 'absent',
    incarnation: member?.incarnation,
    degraded: member?.degraded ?? false,
    suspicion: suspicion && {
      agoMs: now - suspicion.startedAt,
      leftMs: suspicion.deadline - now,
      accusers: [...suspicion.accusers.subarray(0, suspicion.known)].map((name) =>
        accuserId(table, name),
      ),
    },
    events: known ? journal.about(memberIndex).map((note) => eventOf(table, note, now)) : [],
  }
}

function eventOf(table: MemberTable, { at, what, detail }: Note, now: number): MemberEvent {
  const event = { agoMs: now - at, what }
  if (what === 'answered') return { ...event, rttMs: detail }
  if (BY_RELAY.includes(what)) return { ...event, by: table.has(detail) ? table.id(detail) : '?' }
  return BY_ACCUSER.includes(what) ? { ...event, by: accuserId(table, detail) } : event
}

/**
 * Looks up the id of an accuser. `name` is the hash of that id, with the two lowest bits replaced
 * by the kind of evidence.
 */
function accuserId(table: MemberTable, name: number): string {
  for (let memberIndex = 0; memberIndex < table.bound; memberIndex++) {
    if (table.has(memberIndex) && ((table.hash(memberIndex) ^ name) & ~3) === 0)
      return table.id(memberIndex)
  }
  return '?'
}

/** Converts an explanation to its wire format. */
export function encodeExplanation({ incarnation = 0, events, ...rest }: Explanation): Told {
  const wireEvents = events.map(({ by = '', rttMs = 0, ...event }) => ({ ...event, by, rttMs }))
  return { ...rest, incarnation, events: wireEvents }
}

/**
 * Decodes an explanation from a peer. Returns undefined if it contains an unknown state or event.
 */
export function decodeExplanation(message: Told): Explanation | undefined {
  // Copy each field explicitly. A decoded message keeps its default values on the prototype, so a
  // spread would lose them.
  const { id, state, incarnation, degraded, suspicion, events } = message
  const known = state === 'absent' || STATE_NAMES.includes(state as StateName)
  if (!known || !events.every(({ what }) => NOTES.includes(what as NoteName))) return undefined
  return {
    id,
    state: state as StateName,
    incarnation: state === 'absent' ? undefined : incarnation,
    degraded,
    suspicion: suspicion
      ? { agoMs: suspicion.agoMs, leftMs: suspicion.leftMs, accusers: suspicion.accusers }
      : undefined,
    events: events.map(decodeEvent),
  }
}

function decodeEvent({ agoMs, what, by, rttMs }: Told['events'][number]): MemberEvent {
  const event = { agoMs, what: what as NoteName, ...(by !== '' && { by }) }
  return what === 'answered' ? { ...event, rttMs } : event
}
