import { hash32String } from '../../base/hash.js'
import { type Broadcast, broadcastBytes } from '../../wire/index.js'
import type { SequencePoint } from './ordered-delivery.js'
import { TransmitQueue } from './transmit-queue.js'

/**
 * Maximum number of local broadcasts that are gossiped at one time. Further broadcasts use the
 * broadcast tree.
 */
const MAX_LOCAL_PENDING = 16
/**
 * Maximum length of the gossip queue. On overflow, the broadcast that has been sent most often is
 * dropped.
 */
const MAX_PENDING = 1_024
/** The highest sequence number that the wire format can hold. */
export const MAX_SEQUENCE: number = 2 ** 32 - 1
/**
 * The limits on the age, number and total size of the broadcasts that are retained for members that
 * missed them.
 */
const RETENTION_MS = 30_000
const MAX_RETAINED = 1_024
const MAX_RETAINED_BYTES = 4 * 1_024 * 1_024
/**
 * The fraction of the retained broadcasts that is evicted when the buffer is full. Evicting in bulk
 * is faster than evicting one broadcast at a time.
 */
const EVICTION_FRACTION = 0.25
/** The length of a broadcast's identifier in a digest. */
const NAME_BYTES = 8

/**
 * Maximum number of gaps that are tracked. On overflow, the numbers in the oldest gap are treated
 * as received.
 */
const MAX_GAPS = 1_024
/** An inclusive range of sequence numbers that have not been received. */
interface Gap {
  from: number
  to: number
}

/**
 * Detects duplicates among one sender's sequence numbers, which start at 1. Most numbers arrive
 * roughly in order, so only the gaps are stored. A number is still accepted no matter how late it
 * arrives.
 */
export class SequenceDeduplicator {
  /** The gaps in ascending order. */
  private readonly gaps: Gap[] = []
  private newest = 0

  /** Records a sequence number, and returns false if it is a duplicate. */
  take(number: number): boolean {
    if (number > this.newest) {
      if (number > this.newest + 1) this.gaps.push({ from: this.newest + 1, to: number - 1 })
      if (this.gaps.length > MAX_GAPS) this.gaps.shift()
      this.newest = number
      return true
    }
    const at = this.gaps.findLastIndex(({ from }) => from <= number)
    const gap = this.gaps[at]
    if (gap === undefined || gap.to < number) return false
    const remainingGaps = [
      { from: gap.from, to: number - 1 },
      { from: number + 1, to: gap.to },
    ]
    this.gaps.splice(at, 1, ...remainingGaps.filter(({ from, to }) => from <= to))
    return true
  }

  /** Returns whether any number above `after`, up to and including `upto`, has not been received. */
  lacks(after: number, upto: number): boolean {
    if (after >= upto) return false
    return upto > this.newest || this.gaps.some(({ from, to }) => from <= upto && to > after)
  }
}

/** Describes when and how a broadcast arrived. */
export interface Arrival {
  /**
   * Whether the cluster was still starting when the broadcast arrived. If so, members that join
   * later also receive the broadcast.
   */
  readonly isEarly?: boolean
  /**
   * Whether the broadcast was missed and later fetched from a peer, in which case its age is
   * unknown.
   */
  readonly isLate?: boolean
}

export interface RetainedBroadcast {
  broadcast: Broadcast
  readonly bytes: number
  /**
   * The time at which the broadcast arrived (backdated if its age is unknown), and the time at
   * which it expires.
   */
  readonly since: number
  readonly until: number
  readonly isEarly: boolean
  /**
   * Whether the broadcast spreads by gossip. Unlike the broadcast tree, gossip can miss a member.
   */
  isGossiped: boolean
  /** The broadcast's identifier in digests, computed on first use. */
  name?: string | undefined
}

/** Decides whether a particular member should receive a broadcast. */
type IsFor = (retained: RetainedBroadcast) => boolean

/**
 * Tracks recent broadcasts. It filters out duplicates and queues each broadcast to be gossiped a
 * logarithmic number of times. It also retains each broadcast for a while, so that members that
 * missed the gossip can fetch it.
 */
export class BroadcastBuffer {
  private readonly origin: string
  private run: number
  private sequence = 0
  /** The sequence number of the last ordered broadcast that this process instance has sent. */
  private ordered = 0
  /**
   * For each sender, the sequence numbers that have been received since the sender last restarted.
   */
  private readonly seen = new Map<string, { run: number; arrived: SequenceDeduplicator }>()
  /**
   * The broadcasts that are still being gossiped, and the broadcasts that are retained for repair,
   * oldest first.
   */
  private readonly pending = new TransmitQueue<RetainedBroadcast>()
  private retained: RetainedBroadcast[] = []
  private retainedBytes = 0

  constructor(origin: string, run: number) {
    this.origin = origin
    this.run = run
  }

  /** Whether any broadcast is waiting to be gossiped. */
  get hasPending(): boolean {
    return this.pending.size > 0
  }

  /** Whether any broadcasts are retained that a peer might be missing. */
  get hasRetained(): boolean {
    return this.retained.length > 0
  }

  /** Whether the gossip queue already holds the maximum number of local broadcasts. */
  get isBusy(): boolean {
    return this.localPendingCount >= MAX_LOCAL_PENDING
  }

  /** The number of local broadcasts that are still being gossiped. */
  get localPendingCount(): number {
    let count = 0
    for (const { broadcast } of this.pending.items()) if (broadcast.origin === this.origin) count++
    return count
  }

  /** The current position in this member's sequence of ordered broadcasts. */
  get place(): SequencePoint {
    const { origin, run, ordered } = this
    return { origin, run, sequence: ordered }
  }

  /** The run and the number of this member's latest broadcast. */
  get latest(): Pick<Broadcast, 'run' | 'sequence'> {
    return { run: this.run, sequence: this.sequence }
  }

  /** Creates a local broadcast with the next sequence number, without queueing it. */
  create(topic: string, body: Uint8Array, isOrdered: boolean = false): Broadcast {
    if (this.sequence === MAX_SEQUENCE) this.beginRun(this.run + 1)
    const { origin, run } = this
    const sequence = ++this.sequence
    const after = isOrdered ? this.ordered || sequence : 0
    if (isOrdered) this.ordered = sequence
    const broadcast = { origin, run, sequence, after, topic, body: Buffer.from(body) }
    this.isNew(broadcast)
    return broadcast
  }

  /** Records that a broadcast has been received, and returns false if it is a duplicate. */
  isNew({ origin, run, sequence }: Broadcast): boolean {
    return this.arrivedFrom(origin, run)?.take(sequence) ?? false
  }

  /** Returns the numbers that have arrived from one run of a sender, unless a later run has replaced it. */
  arrivedFrom(origin: string, run: number): SequenceDeduplicator | undefined {
    const seen = this.seen.get(origin)
    if (seen !== undefined && seen.run > run) return undefined
    const current = seen?.run === run ? seen : { run, arrived: new SequenceDeduplicator() }
    this.seen.set(origin, current)
    return current.arrived
  }

  /** Queues a broadcast for gossip and retains it. */
  spread(now: number, broadcast: Broadcast, arrival: Arrival = {}): void {
    const known = this.retained.findLast((retained) => retained.broadcast === broadcast)
    const retained = known ?? this.retain(now, broadcast, arrival)
    retained.isGossiped = true
    this.pending.add(retained)
    if (this.pending.size > MAX_PENDING) this.pending.dropMostSent()
  }

  /**
   * Retains a broadcast so that other members can fetch it. They may have missed the broadcast, or
   * may join later while the cluster is still starting.
   */
  retain(
    now: number,
    broadcast: Broadcast,
    { isEarly = false, isLate }: Arrival = {},
  ): RetainedBroadcast {
    const bytes = broadcastBytes(broadcast)
    const since = isLate ? now - RETENTION_MS : now
    const retained = {
      broadcast,
      bytes,
      since,
      until: now + RETENTION_MS,
      isEarly,
      isGossiped: false,
    }
    this.retained.push(retained)
    this.retainedBytes += bytes
    const isFull = this.retained.length > MAX_RETAINED || this.retainedBytes > MAX_RETAINED_BYTES
    if (isFull) this.evictOldest()
    return retained
  }

  /**
   * Evicts the oldest broadcasts, but evicts gossiped broadcasts last. Otherwise, a burst of
   * traffic over the broadcast tree could displace a gossiped broadcast while some members still
   * need to fetch it.
   */
  private evictOldest(): void {
    const count = Math.ceil(EVICTION_FRACTION * this.retained.length)
    const others = this.retained.slice(0, -1).filter(({ isGossiped }) => !isGossiped)
    this.drop((others.length >= count ? others : this.retained).slice(0, count))
  }

  private drop(some: readonly RetainedBroadcast[]): void {
    const dropped = new Set(some)
    this.retained = this.retained.filter((retained) => !dropped.has(retained))
    for (const { bytes } of some) this.retainedBytes -= bytes
  }

  /**
   * Handles a received broadcast that names this member as its origin, but has a higher run or
   * sequence number than this process has used. Such a broadcast is either forged or was sent
   * before the clock was set back. Peers that received it would drop this member's new broadcasts
   * as outdated, so this method raises the local run number above that of the broadcast.
   */
  advanceRunPast({ run, sequence }: Pick<Broadcast, 'run' | 'sequence'>): void {
    if (run > this.run || (run === this.run && sequence > this.sequence)) this.beginRun(run + 1)
  }

  /**
   * Raises the run number of the local broadcasts, including the retained ones. Members that join
   * later then still receive those broadcasts. No peer may have seen them yet.
   */
  renumber(run: number): void {
    this.run = Math.max(this.run, run)
    for (const retained of this.retained) {
      retained.broadcast = { ...retained.broadcast, run: this.run }
      retained.name = undefined
    }
  }

  private beginRun(run: number): void {
    this.run = run
    this.sequence = 0
    this.ordered = 0
  }

  /**
   * Selects as many broadcasts as fit into one packet, least sent first. A broadcast that fits is
   * counted as sent even if it is not meant for this recipient.
   */
  pick(roomBytes: number, budget: number, isFor: IsFor = () => true): Broadcast[] {
    const picked: Broadcast[] = []
    let room = roomBytes
    const sent: RetainedBroadcast[] = []
    for (const retained of this.pending.leastSentFirst()) {
      if (retained.bytes > room) continue
      sent.push(retained)
      if (!isFor(retained)) continue
      room -= retained.bytes
      picked.push(retained.broadcast)
    }
    for (const retained of sent) this.pending.recordTransmit(retained, budget)
    return picked
  }

  /** Returns the concatenated identifiers of all retained broadcasts. */
  digest(): Uint8Array {
    return Buffer.from(this.retained.map((retained) => nameOf(retained)).join(''), 'hex')
  }

  /**
   * Returns the retained broadcasts that are missing from a member's digest. Their total size is
   * limited to `maxBytes`. The second argument of `isFor` is true if the broadcast is ordered, and the
   * member has its predecessor or receives that predecessor now.
   */
  lacking(
    digest: Uint8Array,
    maxBytes: number,
    isFor: (retained: RetainedBroadcast, hasPredecessor: boolean) => boolean = () => true,
  ): Broadcast[] {
    const theirs = new Set<string>()
    for (let at = 0; at + NAME_BYTES <= digest.length; at += NAME_BYTES) {
      theirs.add(Buffer.from(digest.subarray(at, at + NAME_BYTES)).toString('hex'))
    }
    // A peer with a full buffer has already evicted its older broadcasts, which should not be
    // resent. Find the oldest broadcast that both members still have, and skip any earlier ones
    // that were sent over the broadcast tree.
    const isFull = theirs.size >= (1 - EVICTION_FRACTION) * MAX_RETAINED
    const isShared = (retained: RetainedBroadcast): boolean =>
      !retained.isGossiped && theirs.has(nameOf(retained))
    const first = isFull ? this.retained.findIndex(isShared) : 0
    const lacking: Broadcast[] = []
    let bytes = 0
    for (const [at, retained] of this.retained.entries()) {
      if ((at < first && !retained.isGossiped) || theirs.has(nameOf(retained))) continue
      const { origin, run, after = 0 } = retained.broadcast
      const hasPredecessor = after > 0 && theirs.has(hashOf({ origin, run, sequence: after }))
      if (!isFor(retained, hasPredecessor)) continue
      bytes += retained.bytes
      if (bytes > maxBytes) break
      lacking.push(retained.broadcast)
      theirs.add(nameOf(retained))
    }
    return lacking
  }

  /** Removes expired broadcasts, even if they have never been sent. */
  expire(now: number): void {
    for (const retained of this.pending.items())
      if (retained.until <= now) this.pending.delete(retained)
    this.drop(this.retained.filter(({ until }) => until <= now))
  }

  /** Discards the received sequence numbers of a member that has been forgotten. */
  forget(origin: string): void {
    this.seen.delete(origin)
  }
}

/**
 * Returns a broadcast's digest identifier in hexadecimal. It is computed lazily because most
 * broadcasts never need one.
 */
function nameOf(retained: RetainedBroadcast): string {
  retained.name ??= hashOf(retained.broadcast)
  return retained.name
}

function hashOf({ origin, run, sequence }: SequencePoint): string {
  const name = Buffer.alloc(NAME_BYTES)
  const text = `${origin} ${run} ${sequence}`
  name.writeInt32BE(hash32String(text, 1), 0)
  name.writeInt32BE(hash32String(text, 2), 4)
  return name.toString('hex')
}
