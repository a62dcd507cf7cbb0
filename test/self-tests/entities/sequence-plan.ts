import { draw } from '../../../sim/network/draw.js'

/** The ordinary events in the life of a cluster. */
export const EVENT_KINDS = [
  'kill',
  'hang and exit',
  'vanished host',
  'pause',
  'partition',
  'one-way cut',
  'leave',
  'restart',
  'replacement',
  'scale up',
  'scale down',
] as const

export type EventKind = (typeof EVENT_KINDS)[number]

/**
 * The members are divided into a minority, which the first event hits, and the remaining members.
 * With two members, each side has one.
 */
export type Side = 'minority' | 'majority'

/** When an event starts, relative to the previous event. */
export type Timing = 'during' | 'recovery' | 'after'

export interface PlannedEvent {
  readonly kind: EventKind
  readonly side: Side
  readonly timing: Timing
}

/** One sequence of events. */
export interface SequencePlan {
  readonly members: number
  /** The side that has the lowest member id, which breaks a tie. */
  readonly lowest: Side
  readonly events: readonly PlannedEvent[]
}

const SIZES = [2, 3, 5]
const SIDES: readonly Side[] = ['minority', 'majority']
/** The ways in which an event can follow another. The last one hits the same members again. */
const RELATIONS: readonly Omit<PlannedEvent, 'kind'>[] = [
  { side: 'majority', timing: 'during' },
  { side: 'majority', timing: 'recovery' },
  { side: 'majority', timing: 'after' },
  { side: 'minority', timing: 'during' },
]
/** A prime that shuffles the pairs, so that any range of seeds is a varied sample. */
const STRIDE = 1_009
const PURPOSE = 0x73657175

/** The number of pairs. The seeds from 1 to this number enumerate them. */
export const PAIRS: number =
  EVENT_KINDS.length ** 2 * RELATIONS.length * SIZES.length * SIDES.length

/** Returns the pair that a seed stands for. Seeds beyond `PAIRS` add a random third event. */
export function sequencePlan(seed: number): SequencePlan {
  let rest = (seed * STRIDE) % PAIRS
  const next = <T>(values: readonly T[]): T => {
    const value = values[rest % values.length]
    rest = Math.floor(rest / values.length)
    return value
  }
  const events: PlannedEvent[] = [
    { kind: next(EVENT_KINDS), side: 'minority', timing: 'after' },
    { kind: next(EVENT_KINDS), ...next(RELATIONS) },
  ]
  const [members, lowest] = [next(SIZES), next(SIDES)]
  if (seed <= PAIRS) return { members, lowest, events }
  rest = Math.floor(PAIRS * draw(seed, PURPOSE, 0, 0, 0))
  return { members, lowest, events: [...events, { kind: next(EVENT_KINDS), ...next(RELATIONS) }] }
}

/** Describes a sequence, for the message of a violation. */
export function describeSequence({ members, lowest, events }: SequencePlan): string {
  const steps = events.map(({ kind, side, timing }, index) => {
    return `${kind} in the ${side}${index === 0 ? '' : ` (${timing})`}`
  })
  return `${members} members with the lowest id in the ${lowest}; ${steps.join(', then ')}`
}
