import type { MemberIndex } from '../view/member-ids.js'

const NO_EVENTS = {
  datagramsSent: 0,
  bytesSent: 0,
  datagramsReceived: 0,
  bytesReceived: 0,
  probes: 0,
  /** Dropped whole: not a well-formed packet, over 65,507 bytes, or more than 127 updates. */
  droppedMalformed: 0,
  /** Dropped whole: of another cluster name or wire version. */
  droppedLabel: 0,
  /** Dropped whole: our own id as its sender. */
  droppedReflected: 0,
  /** Pings that name another member, dropped whole; ping-reqs for this node or an unknown member. */
  droppedTarget: 0,
  /** Ping-reqs not relayed: from an unknown member, or while too many are relayed already. */
  droppedRelay: 0,
  /** Acks and nacks that match no pending probe: late, duplicate or forged. */
  staleAnswers: 0,
  /** Users' messages whose sender is not a live member. */
  droppedMessages: 0,
  /** Updates refused alone: an id, endpoint or metadata out of bounds. */
  refusedBounds: 0,
  /** Updates refused alone: an incarnation more than a day ahead of our clock. */
  refusedIncarnation: 0,
  /** Updates refused alone: the table is full (`membersMax`). */
  refusedFull: 0,
  /** Updates refused alone: without a valid signature of the member that they are about. */
  refusedSignature: 0,
  /** Probes that still had no answer when the relays' time was over. */
  probesFailed: 0,
  /** Probes that were answered over a relay or a stream, not directly. */
  probesRelayed: 0,
  /** Probes of this node that failed, and raised or confirmed a suspicion. */
  accusations: 0,
  /** Accusations of this node that it refuted. */
  refutations: 0,
  /** Members that this node itself declared faulty. */
  verdicts: 0,
  syncsOpened: 0,
  syncsAnswered: 0,
  /** Streams from others whose first message cannot be read, or is of a later wire version. */
  streamsUnread: 0,
  /** Watched streams that ended without a goodbye. */
  resets: 0,
  /** Late ticks and delays of the event loop, by more than a tenth of `probeTimeoutMs`. */
  lateTicks: 0,
}

/**
 * Counts of events since the start, which only rise. Bad input from the
 * network is never logged, only counted here, by reason.
 */
export type Counters = typeof NO_EVENTS

export function newCounters(): Counters {
  return { ...NO_EVENTS }
}

/** Values of a histogram, as plain numbers. */
export interface HistogramView {
  readonly count: number
  readonly sum: number
  readonly max: number
  /** How many values were at most `bound`, in ascending order. The last pair counts all values. */
  readonly atMost: readonly (readonly [bound: number, count: number])[]
}

const BUCKETS = 24

/** Counts values in buckets up to 0, 1, 2, 4 … 2²²; the last one takes all larger values too. */
export class Histogram {
  private readonly counts = new Float64Array(BUCKETS)
  private count = 0
  private sum = 0
  private max = 0

  add(value: number): void {
    const whole = Math.max(0, Math.ceil(value))
    // 0 | 1 | 2 | 3, 4 | 5 … 8 | …
    const bucket = whole < 2 ? whole : 33 - Math.clz32(whole - 1)
    this.counts[Math.min(BUCKETS - 1, bucket)]++
    this.count++
    this.sum += value
    this.max = Math.max(this.max, value)
  }

  get view(): HistogramView {
    const atMost: [number, number][] = []
    let below = 0
    for (let i = 0; i < BUCKETS; i++) {
      below += this.counts[i]
      if (this.counts[i] > 0) atMost.push([i === 0 ? 0 : 2 ** (i - 1), below])
    }
    return { count: this.count, sum: this.sum, max: this.max, atMost }
  }
}

/** A suspicion that has not ended. Times are on the engine's clock, in milliseconds. */
export interface SuspicionView {
  readonly startedAt: number
  /** Time at which the member is declared faulty, unless it refutes. It only ever moves earlier. */
  readonly deadline: number
  /** The shortest time that it can last, in milliseconds. */
  readonly minMs: number
  /** The first accuser, then those who confirmed, as updates name them. The first `known` are valid. */
  readonly accusers: Int32Array
  readonly known: number
}

/** The probe that a node does for itself, not as a relay. */
export interface ProbeView {
  /** Whether a probe is pending; the other fields are those of the last one. */
  readonly pending: boolean
  readonly target: MemberIndex
  /** The sequence of the direct ping, and the one given to the relays. */
  readonly directSequence: number
  readonly relaySequence: number
  isRelay(member: MemberIndex): boolean
  /** Probes in a row that a member has answered over a relay or a stream only. */
  detoured(member: MemberIndex): number
}

/** Suspicions, the probe and rumours of a node, for monitoring and checks. Read only. */
export interface Inside {
  readonly suspicions: {
    readonly size: number
    /** The member of the suspicion at `place`, 0 … size − 1, in no particular order. */
    memberAt(place: number): MemberIndex
    /** @deprecated Use `memberAt`. */
    slotAt(place: number): MemberIndex
    /** The suspicion of a member, if any. The object is reused: read it before the next call. */
    of(member: MemberIndex): SuspicionView | undefined
  }
  readonly probe: ProbeView
  readonly rumours: {
    readonly size: number
    /** Sends so far of the rumour about this member; −1: there is none. */
    sendsOf(member: MemberIndex): number
    accuserOf(member: MemberIndex): number
  }
}
