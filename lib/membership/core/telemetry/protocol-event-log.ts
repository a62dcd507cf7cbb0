import type { MemberIndex } from '../view/member-directory.js'
import { ALIVE, FAULTY, LEFT, SUSPECT, type State } from '../view/status-word.js'
import type { SuspicionView } from './engine-views.js'
import { Histogram } from './histogram.js'

/** The names of the event types that a `ProtocolEventLog` records, indexed by event code. */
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

/** The name of a protocol event that a member has recorded about a peer. */
export type NoteName = (typeof NOTES)[number]

/** The numeric event codes, which are indexes into `NOTES`. */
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
  /** When the event happened, in milliseconds on the engine's clock. */
  readonly at: number
  readonly what: NoteName
  /**
   * Depending on `what`, this is the relay's `MemberIndex`, the accuser's id hash, or the
   * round-trip time in milliseconds.
   */
  readonly detail: number
}

/** Number of integers stored per event: its type, member and detail. */
const SIZE = 3

/**
 * Records the last `capacity` protocol events in a circular buffer for `cluster.explain`, and
 * maintains histograms for metrics. Recording is off by default. To enable it, pass an instance to
 * `SwimNode` as the `journal` option.
 */
export class ProtocolEventLog {
  /** Round-trip times of direct pings. */
  readonly roundTripMs: Histogram = new Histogram()
  /** The delay between each tick's scheduled time and its actual time. */
  readonly lateMs: Histogram = new Histogram()
  /** Durations of suspicions, whether they were refuted or expired. */
  readonly suspicionMs: Histogram = new Histogram()
  private readonly times: Float64Array
  private readonly notes: Int32Array
  private written = 0

  constructor(capacity: number) {
    this.times = new Float64Array(capacity)
    this.notes = new Int32Array(SIZE * capacity)
  }

  /**
   * Records an event, overwriting the oldest one if the buffer is full. `kind` is a value of
   * `NOTE`.
   */
  note(now: number, kind: number, member: MemberIndex, detail: number): void {
    const place = this.written++ % this.times.length
    this.times[place] = now
    this.notes[SIZE * place] = kind
    this.notes[SIZE * place + 1] = member
    this.notes[SIZE * place + 2] = detail
  }

  /** Records a member's state change. `accuser` is the accuser's id hash, or 0 if there is none. */
  changed(now: number, member: MemberIndex, from: State, to: State, accuser: number): void {
    const kind = noteOf(from, to)
    if (kind !== undefined) this.note(now, kind, member, accuser)
  }

  /**
   * Records the duration of a suspicion that has just ended. Does nothing if `suspicion` is
   * undefined.
   */
  endSuspicion(now: number, suspicion: SuspicionView | undefined): void {
    if (suspicion !== undefined) this.suspicionMs.add(now - suspicion.startedAt)
  }

  /**
   * Returns the latest round-trip time to each member in milliseconds, based on the events that are
   * still in the buffer.
   */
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

  /** Returns the buffered events from the time `from` on, oldest first. */
  since(from: number): (Note & { readonly member: MemberIndex })[] {
    const { length } = this.times
    const found = []
    for (let i = this.written - 1; i >= Math.max(0, this.written - length); i--) {
      const place = i % length
      if (this.times[place] < from) break
      found.push({ member: this.notes[SIZE * place + 1] as MemberIndex, ...this.noteAt(place) })
    }
    return found.toReversed()
  }

  /** Returns the buffered events about a member, oldest first. */
  about(member: MemberIndex): Note[] {
    const { length } = this.times
    const found: Note[] = []
    for (let i = Math.max(0, this.written - length); i < this.written; i++) {
      const place = i % length
      if (this.notes[SIZE * place + 1] === member) found.push(this.noteAt(place))
    }
    return found
  }

  private noteAt(place: number): Note {
    const what = NOTES[this.notes[SIZE * place]]
    return { at: this.times[place], what, detail: this.notes[SIZE * place + 2] }
  }
}

/** Returns the event code for a state change, or undefined if the change is not recorded. */
function noteOf(from: State, to: State): number | undefined {
  if (to === SUSPECT) return NOTE.suspected
  if (to === FAULTY) return NOTE.declaredFaulty
  if (to === LEFT) return NOTE.left
  if (from === SUSPECT) return NOTE.refuted
  return from === ALIVE ? undefined : NOTE.cameBack
}
