import {
  NO_MEMBER,
  NOTES,
  STATE_NAMES,
  type MemberTable,
  type Note,
  type NoteName,
  type StateName,
} from '../../core/index.js'
import type { Told } from '../../conversations/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { Member } from '../members/member.js'

/** Something that happened around a member, as this process saw it. */
export interface MemberEvent {
  /** Milliseconds before now. */
  readonly agoMs: number
  readonly what: NoteName
  /** The id of the relay that was asked or has answered, or of the accuser; `?`: not known here. */
  readonly by?: string
  /** With `answered`: the round trip in milliseconds. */
  readonly rttMs?: number
}

/** Why a member is in its present state, as this process sees it. */
export interface Explanation {
  readonly id: string
  readonly state: StateName | 'absent'
  readonly incarnation: number | undefined
  readonly degraded: boolean
  /**
   * The suspicion under way, if there is one: `agoMs` since it began, `leftMs` until the member is
   * declared faulty unless it refutes, and the ids of the accusers.
   */
  readonly suspicion:
    | { readonly agoMs: number; readonly leftMs: number; readonly accusers: readonly string[] }
    | undefined
  /** Recent events around the member, oldest first; a bounded number for all members together. */
  readonly events: readonly MemberEvent[]
}

/** Notes in which the detail is a relay's slot, and those in which it is an accuser's name. */
const BY_RELAY: readonly NoteName[] = ['asked a relay', 'nack']
const BY_ACCUSER: readonly NoteName[] = ['suspected', 'confirmed', 'declared faulty']

/** Explains the state of a member. `member` is its entry in the roster, if it has one. */
export function explain(
  { node, journal, loop }: Pick<Driver, 'node' | 'journal' | 'loop'>,
  id: string,
  member: Member | undefined,
): Explanation {
  const now = loop.now()
  const { table } = node
  const slot = table.findId(id)
  const known = slot !== NO_MEMBER
  const suspicion = known ? node.inside.suspicions.of(slot) : undefined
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
    events: known ? journal.about(slot).map((note) => eventOf(table, note, now)) : [],
  }
}

function eventOf(table: MemberTable, { at, what, detail }: Note, now: number): MemberEvent {
  const event = { agoMs: now - at, what }
  if (what === 'answered') return { ...event, rttMs: detail }
  if (BY_RELAY.includes(what)) return { ...event, by: table.has(detail) ? table.id(detail) : '?' }
  return BY_ACCUSER.includes(what) ? { ...event, by: accuserId(table, detail) } : event
}

/** Finds an accuser's id. It is named by a hash of the id, with its evidence in the two lowest bits. */
function accuserId(table: MemberTable, name: number): string {
  for (let slot = 0; slot < table.bound; slot++) {
    if (table.has(slot) && ((table.hash(slot) ^ name) & ~3) === 0) return table.id(slot)
  }
  return '?'
}

/** Converts an explanation to its form on the wire. */
export function toldOf({ incarnation = 0, events, ...rest }: Explanation): Told {
  const told = events.map(({ by = '', rttMs = 0, ...event }) => ({ ...event, by, rttMs }))
  return { ...rest, incarnation, events: told }
}

/** Reads an explanation from a peer; undefined if it has a state or an event that we do not know. */
export function explanationOf(told: Told): Explanation | undefined {
  // Field by field: in decoded messages, defaults of missing fields are in the prototype, and a
  // spread would lose them.
  const { id, state, incarnation, degraded, suspicion, events } = told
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
    events: events.map(toldEvent),
  }
}

function toldEvent({ agoMs, what, by, rttMs }: Told['events'][number]): MemberEvent {
  const event = { agoMs, what: what as NoteName, ...(by !== '' && { by }) }
  return what === 'answered' ? { ...event, rttMs } : event
}
