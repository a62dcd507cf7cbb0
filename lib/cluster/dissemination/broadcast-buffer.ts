import { hash32String } from '../../base/hash.js'
import { type Broadcast, broadcastBytes } from '../../wire/index.js'
import type { SequencePoint } from './ordered-delivery.js'

/** While this many broadcasts of our own are spreading, the next ones go over the tree. */
const OWN_MAX = 16
/** How many may be spreading in all; one more drops the one that was sent most often. */
const PENDING_MAX = 1_024
/** The highest number that the wire has room for. */
export const SEQUENCE_MAX: number = 2 ** 32 - 1
/** Upper bounds, in time, number and bytes, for broadcasts that are kept for members that lack them. */
const KEPT_MS = 30_000
const KEPT_MAX = 1_024
const KEPT_BYTES = 4 * 1_024 * 1_024
/** Part of them that goes at once when there are too many: to drop each by itself takes longer. */
const DROPPED = 0.25
/** Bytes of a broadcast's name in a digest. */
const NAME_BYTES = 8

/** How a broadcast has come here. */
export interface Arrival {
  /** The cluster was starting: also members that come later get the broadcast. */
  readonly isEarly?: boolean
  /** Another member had kept it, for an unknown time. */
  readonly isLate?: boolean
}

export interface KeptBroadcast {
  readonly broadcast: Broadcast
  readonly bytes: number
  /** When it came here first, or earlier; and until when it is kept. */
  readonly since: number
  readonly until: number
  readonly isEarly: boolean
  sends: number
  /** Whether gossip spreads it, which may miss a member; the tree does not. */
  isGossiped: boolean
  /** Its name in digests, once it was asked for. */
  name?: string
}

/** Whether a member should get a broadcast. */
type IsFor = (kept: KeptBroadcast) => boolean

/**
 * Broadcasts under way: each is handled once, passed on a logarithmic number of times, and kept for
 * a while, so that members can ask each other for what gossip has missed.
 */
export class Broadcasts {
  private readonly origin: string
  private run: number
  private sequence = 0
  /** The sequence number of our last ordered broadcast in this run. */
  private ordered = 0
  /** The sequence numbers that have come from each origin, in its latest run. */
  private readonly seen = new Map<string, { run: number; arrived: ReceivedNumbers }>()
  /** Broadcasts still to be sent; and those kept for members that lack them, oldest first. */
  private pending: KeptBroadcast[] = []
  private kept: KeptBroadcast[] = []
  private keptBytes = 0

  constructor({ origin, run }: Pick<Broadcast, 'origin' | 'run'>) {
    this.origin = origin
    this.run = run
  }

  /** Whether there is something to send. */
  get waiting(): boolean {
    return this.pending.length > 0
  }

  /** Whether others may lack something that is kept here. */
  get keeping(): boolean {
    return this.kept.length > 0
  }

  /** Whether gossip still has enough to do with broadcasts of our own. */
  get busy(): boolean {
    return this.left >= OWN_MAX
  }

  /** How many of our own gossip still has to send. */
  get left(): number {
    return this.pending.filter(({ broadcast }) => broadcast.origin === this.origin).length
  }

  /** How far we are with our ordered broadcasts. */
  get place(): SequencePoint {
    const { origin, run, ordered } = this
    return { origin, run, sequence: ordered }
  }

  /** Makes a broadcast of our own; `spread` has gossip spread it. */
  create(topic: string, body: Uint8Array, isOrdered: boolean = false): Broadcast {
    if (this.sequence === SEQUENCE_MAX) this.beginRun(this.run + 1)
    const { origin, run } = this
    const sequence = ++this.sequence
    const after = isOrdered ? this.ordered || sequence : 0
    if (isOrdered) this.ordered = sequence
    const broadcast = { origin, run, sequence, after, topic, body: Buffer.from(body) }
    this.isNew(broadcast)
    return broadcast
  }

  /** Notes a broadcast that has come. Returns whether it is new here. */
  isNew({ origin, run, sequence }: Broadcast): boolean {
    const seen = this.seen.get(origin)
    if (seen !== undefined && seen.run > run) return false
    const current = seen?.run === run ? seen : { run, arrived: new ReceivedNumbers() }
    this.seen.set(origin, current)
    return current.arrived.take(sequence)
  }

  /** Has gossip pass a broadcast on, and keeps it. */
  spread(now: number, broadcast: Broadcast, arrival: Arrival = {}): void {
    const known = this.kept.findLast((kept) => kept.broadcast === broadcast)
    const kept = known ?? this.keep(now, broadcast, arrival)
    kept.isGossiped = true
    this.pending.push(kept)
    if (this.pending.length > PENDING_MAX) this.dropMostSent()
  }

  /** Keeps a broadcast for members that lack it, or that join in time. */
  keep(
    now: number,
    broadcast: Broadcast,
    { isEarly = false, isLate }: Arrival = {},
  ): KeptBroadcast {
    const bytes = broadcastBytes(broadcast)
    const since = isLate ? now - KEPT_MS : now
    const kept = {
      broadcast,
      bytes,
      since,
      until: now + KEPT_MS,
      isEarly,
      sends: 0,
      isGossiped: false,
    }
    this.kept.push(kept)
    this.keptBytes += bytes
    const isFull = this.kept.length > KEPT_MAX || this.keptBytes > KEPT_BYTES
    if (isFull) this.makeRoom()
    return kept
  }

  /** Drops the oldest, those of gossip last: a flood over the tree would sweep them out unrepaired. */
  private makeRoom(): void {
    const count = Math.ceil(DROPPED * this.kept.length)
    const others = this.kept.slice(0, -1).filter(({ isGossiped }) => !isGossiped)
    this.drop((others.length >= count ? others : this.kept).slice(0, count))
  }

  private drop(some: readonly KeptBroadcast[]): void {
    const dropped = new Set(some)
    this.kept = this.kept.filter((kept) => !dropped.has(kept))
    for (const { bytes } of some) this.keptBytes -= bytes
  }

  /**
   * Starts a new run if a broadcast under our id has a later run or number than any we have sent: it is
   * forged, or from a run before a clock was set back. Members that received it would drop ours as old.
   */
  outrun({ run, sequence }: Pick<Broadcast, 'run' | 'sequence'>): void {
    if (run > this.run || (run === this.run && sequence > this.sequence)) this.beginRun(run + 1)
  }

  private beginRun(run: number): void {
    this.run = run
    this.sequence = 0
    this.ordered = 0
  }

  /**
   * Picks broadcasts for one packet to a member, the least sent first, as many as fit. Counts each as sent,
   * also those that are not for it.
   */
  pick(roomBytes: number, budget: number, isFor: IsFor = () => true): Broadcast[] {
    const picked: Broadcast[] = []
    let room = roomBytes
    this.pending.sort((one, other) => one.sends - other.sends)
    for (const kept of this.pending) {
      if (kept.bytes > room) continue
      kept.sends++
      if (!isFor(kept)) continue
      room -= kept.bytes
      picked.push(kept.broadcast)
    }
    this.pending = this.pending.filter(({ sends }) => sends < budget)
    return picked
  }

  /** The names of all broadcasts that are kept here. */
  digest(): Uint8Array {
    return Buffer.from(this.kept.map((kept) => nameOf(kept)).join(''), 'hex')
  }

  /** Broadcasts for a member that are kept here and not named in its digest, up to `bytesMax` bytes. */
  lacking(digest: Uint8Array, bytesMax: number, isFor: IsFor = () => true): Broadcast[] {
    const theirs = new Set<string>()
    for (let at = 0; at + NAME_BYTES <= digest.length; at += NAME_BYTES) {
      theirs.add(Buffer.from(digest.subarray(at, at + NAME_BYTES)).toString('hex'))
    }
    // Who keeps as many as it can has had more before: of the tree's it lacks none older than what both have.
    const isFull = theirs.size >= (1 - DROPPED) * KEPT_MAX
    const isShared = (kept: KeptBroadcast): boolean => !kept.isGossiped && theirs.has(nameOf(kept))
    const first = isFull ? this.kept.findIndex(isShared) : 0
    const lacking: Broadcast[] = []
    let bytes = 0
    for (const [at, kept] of this.kept.entries()) {
      if ((at < first && !kept.isGossiped) || theirs.has(nameOf(kept)) || !isFor(kept)) continue
      bytes += kept.bytes
      if (bytes > bytesMax) break
      lacking.push(kept.broadcast)
    }
    return lacking
  }

  private dropMostSent(): void {
    const most = this.pending.reduce((one, other) => (other.sends > one.sends ? other : one))
    this.pending.splice(this.pending.indexOf(most), 1)
  }

  /** Forgets broadcasts that have been kept long enough, also those that were never sent. */
  expire(now: number): void {
    this.pending = this.pending.filter(({ until }) => until > now)
    this.drop(this.kept.filter(({ until }) => until <= now))
  }

  /** A member has been forgotten. */
  forget(origin: string): void {
    this.seen.delete(origin)
  }
}

/** The name of a broadcast in digests, in hexadecimal. Most are never asked for. */
function nameOf(kept: KeptBroadcast): string {
  kept.name ??= hashOf(kept.broadcast)
  return kept.name
}

function hashOf({ origin, run, sequence }: Broadcast): string {
  const name = Buffer.alloc(NAME_BYTES)
  const text = `${origin} ${run} ${sequence}`
  name.writeInt32BE(hash32String(text, 1), 0)
  name.writeInt32BE(hash32String(text, 2), 4)
  return name.toString('hex')
}

/** The most gaps that are remembered. With one more, the numbers in the oldest gap count as received. */
const GAPS_MAX = 1_024

/** Numbers that have not come yet, from the first to the last. */
interface Gap {
  from: number
  to: number
}

/**
 * The numbers that have come from one sender, which counts from 1. Almost all come, and nearly in order: so
 * only the gaps are remembered, and a number may be late by any amount.
 */
export class ReceivedNumbers {
  /** Lowest first. */
  private readonly gaps: Gap[] = []
  private newest = 0

  /** Notes a number. Returns whether it is new. */
  take(number: number): boolean {
    if (number > this.newest) {
      if (number > this.newest + 1) this.gaps.push({ from: this.newest + 1, to: number - 1 })
      if (this.gaps.length > GAPS_MAX) this.gaps.shift()
      this.newest = number
      return true
    }
    const at = this.gaps.findLastIndex(({ from }) => from <= number)
    const gap = this.gaps[at]
    if (gap === undefined || gap.to < number) return false
    const parts = [
      { from: gap.from, to: number - 1 },
      { from: number + 1, to: gap.to },
    ]
    this.gaps.splice(at, 1, ...parts.filter(({ from, to }) => from <= to))
    return true
  }
}
