import type { MemberIndex } from '../view/directory.js'
import { ALIVE, FAULTY, LEFT, SUSPECT, type State } from '../view/status-word.js'
import type { SuspicionView } from './engine-views.js'
import { Histogram } from './histogram.js'

/** Notes about a member, in words. A note's number is its index here. */
export const NOTES = [
  'probed',
  'answered',
  'asked a relay',
  'answered over a relay or a stream',
  'nack',
  'streams refused',
  'stream unanswered',
  'stream ended',
  'gave no answer',
  'suspected',
  'confirmed',
  'refuted',
  'declared faulty',
  'came back',
  'left',
] as const
export type NoteName = (typeof NOTES)[number]

/** The numbers of the notes, in the order of `NOTES`. */
export const NOTE = {
  probed: 0,
  answered: 1,
  askedRelay: 2,
  answeredElsewhere: 3,
  nacked: 4,
  streamsRefused: 5,
  streamUnanswered: 6,
  streamEnded: 7,
  noAnswer: 8,
  suspected: 9,
  confirmed: 10,
  refuted: 11,
  declaredFaulty: 12,
  cameBack: 13,
  left: 14,
} as const

export interface Note {
  /** Time on the engine's clock, in milliseconds. */
  readonly at: number
  readonly what: NoteName
  /** Depends on `what`: the relay's `MemberIndex`, the accuser's name in updates, or the round trip in ms. */
  readonly detail: number
}

/** Numbers of one note: kind, member, detail. */
const SIZE = 3

/**
 * Keeps the last notes about all members in a ring buffer of `capacity`, for `cluster.explain`, and
 * histograms, for metrics. An engine without a journal records neither.
 */
export class Journal {
  /** Round trips of direct probes. */
  readonly roundTripMs: Histogram = new Histogram()
  /** How late ticks came. */
  readonly lateMs: Histogram = new Histogram()
  /** Durations of suspicions, however they ended. */
  readonly suspicionMs: Histogram = new Histogram()
  private readonly times: Float64Array
  private readonly notes: Int32Array
  private written = 0

  constructor(capacity: number) {
    this.times = new Float64Array(capacity)
    this.notes = new Int32Array(SIZE * capacity)
  }

  /** Adds a note, in place of the oldest one when the ring is full. `kind` is one of `NOTE`. */
  note(now: number, kind: number, member: MemberIndex, detail: number): void {
    const place = this.written++ % this.times.length
    this.times[place] = now
    this.notes[SIZE * place] = kind
    this.notes[SIZE * place + 1] = member
    this.notes[SIZE * place + 2] = detail
  }

  /** Notes a member's change of state. `accuser` is its name in updates; 0: none. */
  changed(now: number, member: MemberIndex, from: State, to: State, accuser: number): void {
    const kind = noteOf(from, to)
    if (kind !== undefined) this.note(now, kind, member, accuser)
  }

  /** Measures how long a suspicion lasted; undefined: there was none. */
  endSuspicion(now: number, suspicion: SuspicionView | undefined): void {
    if (suspicion !== undefined) this.suspicionMs.add(now - suspicion.startedAt)
  }

  /** The last round trip to each member that the ring still has, in milliseconds. */
  roundTrips(): Map<MemberIndex, number> {
    const { length } = this.times
    const found = new Map<MemberIndex, number>()
    for (let i = Math.max(0, this.written - length); i < this.written; i++) {
      const place = SIZE * (i % length)
      if (this.notes[place] !== NOTE.answered) continue
      found.set(this.notes[place + 1] as MemberIndex, this.notes[place + 2])
    }
    return found
  }

  /** The notes about a member that are still in the ring, the oldest first. */
  about(member: MemberIndex): Note[] {
    const { length } = this.times
    const found: Note[] = []
    for (let i = Math.max(0, this.written - length); i < this.written; i++) {
      const place = i % length
      if (this.notes[SIZE * place + 1] !== member) continue
      const what = NOTES[this.notes[SIZE * place]]
      found.push({ at: this.times[place], what, detail: this.notes[SIZE * place + 2] })
    }
    return found
  }
}

/** The note for a member's change of state; undefined: none. */
function noteOf(from: State, to: State): number | undefined {
  if (to === SUSPECT) return NOTE.suspected
  if (to === FAULTY) return NOTE.declaredFaulty
  if (to === LEFT) return NOTE.left
  if (from === SUSPECT) return NOTE.refuted
  return from === ALIVE ? undefined : NOTE.cameBack
}
