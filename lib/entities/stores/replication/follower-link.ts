import { SlotSet } from '../../../base/slot-set.js'
import type { Batch, Entry } from './messages.js'
import type { Operation } from './operation.js'
import type { StoredSlot } from './table-rows.js'

/** The size that is added to each entry for its slot, its etag and its encoding. */
const ENTRY_OVERHEAD = 64
/** The maximum size of a batch in characters, unless it consists of a single larger entry. */
const MAX_BATCH_SIZE = 512 * 1_024
/** The maximum size of a chunk of a copy. A write waits behind at most two chunks. */
const CHUNK_SIZE = 128 * 1_024
/** The share of a follower's room that one chunk may fill or claim. Other primaries see the same room. */
const MAX_ROOM_SHARE = 1 / 16
/** The size of the queue beyond which the primary accepts no more operations for this follower. */
const MAX_QUEUE_SIZE = 32 * 1_024 * 1_024

/** Returns the bytes that the follower can take on for a slot, or for finishing a copy that has started. */
export type RoomFor = (slot: number, hasStarted: boolean) => number

/** An entry that a follower has not confirmed yet. */
export interface PendingEntry {
  readonly entry: Entry
  /** The operation that waits for the confirmation. Undefined if the entry is part of a copy. */
  readonly operation?: Operation
  /** Whether this is the last entry of a slot's copy. */
  isEndOfCopy?: boolean
}

/**
 * The ordered stream of entries from a primary to one follower, which is a backup or a learner. One
 * batch is in flight at a time, and the entries that arrive in the meantime form the next batch.
 */
export class FollowerLink {
  readonly follower: string
  /** The slots whose copy has not started yet. */
  readonly slotsToCopy: SlotSet = new SlotSet()
  /** The slots whose copy the follower has confirmed completely. */
  readonly copiedSlots: SlotSet = new SlotSet()
  /** The slots whose copy waits, because the follower has no room for it. */
  readonly blockedSlots: SlotSet = new SlotSet()
  /** The number of the latest batch. */
  sequence = 0
  /** The slot that is being copied, with the keys that have not been queued yet. */
  private copy: { readonly slot: number; readonly keys: string[] } | undefined
  private queue: PendingEntry[] = []
  private queueSize = 0
  private inFlight: PendingEntry[] = []
  private isSent = false

  constructor(follower: string) {
    this.follower = follower
  }

  get isFull(): boolean {
    return this.queueSize > MAX_QUEUE_SIZE
  }

  /** Whether a batch is in flight. */
  get isWaiting(): boolean {
    return this.inFlight.length > 0
  }

  /** Whether `nextBatch` would return a batch. */
  get hasBatch(): boolean {
    if (this.isWaiting) return !this.isSent
    return this.queue.length > 0 || this.isCopying
  }

  /** Whether some part of a copy has not been queued yet. */
  get isCopying(): boolean {
    return this.copy !== undefined || this.slotsToCopy.size > 0
  }

  push(pending: PendingEntry): void {
    // A `push` to an empty array would allocate room for many entries.
    if (this.queue.length === 0) this.queue = [pending]
    else this.queue.push(pending)
    this.queueSize += sizeOf(pending.entry)
  }

  /**
   * Queues the next chunk of the copies if one is due. Returns the slots whose copy started. The view has
   * allowed for the follower's room, but other tables and new writes may have taken that room since.
   */
  queueChunk(rows: readonly StoredSlot[], roomFor: RoomFor): number[] {
    const started: number[] = []
    let startedBytes = 0
    if (this.isWaiting) return started
    if (this.queue.some(({ operation }) => operation === undefined)) return started
    if (this.copy !== undefined && roomFor(this.copy.slot, true) <= 0) {
      this.blockedSlots.add(this.copy.slot)
      this.copy = undefined
    }
    const queuedBefore = this.queueSize
    for (let size = CHUNK_SIZE; this.isCopying && this.queueSize - queuedBefore < size;) {
      let entry: Entry
      if (this.copy === undefined) {
        const slot = this.slotsToCopy.pop()
        const [room, { bytes }] = [roomFor(slot, false), rows[slot]]
        if (bytes >= room) {
          this.blockedSlots.add(slot)
          continue
        }
        startedBytes += bytes
        if (started.length > 0 && startedBytes > MAX_ROOM_SHARE * room) {
          this.slotsToCopy.add(slot)
          break
        }
        this.copy = { slot, keys: rows[slot].keys() }
        started.push(slot)
        entry = { kind: 'clear', slot }
      } else {
        const { slot, keys } = this.copy
        const key = keys.pop() as string
        entry = { kind: 'put', slot, key, row: rows[slot].get(key) }
      }
      if (this.queueSize === queuedBefore)
        size = Math.min(CHUNK_SIZE, MAX_ROOM_SHARE * roomFor(entry.slot, true))
      const isEndOfCopy = this.copy.keys.length === 0
      if (isEndOfCopy) this.copy = undefined
      this.push({ entry, isEndOfCopy })
    }
    return started
  }

  /** Makes the blocked copies start again if they now fit. */
  unblock(): void {
    while (this.blockedSlots.size > 0) this.slotsToCopy.add(this.blockedSlots.pop())
  }

  /** Returns the batch to send now. Call this method only if `hasBatch` is true. */
  nextBatch(): Batch {
    if (!this.isWaiting) {
      let size = sizeOf(this.queue[0].entry)
      let count = 1
      for (; count < this.queue.length; count++) {
        const next = sizeOf(this.queue[count].entry)
        if (size + next > MAX_BATCH_SIZE) break
        size += next
      }
      this.inFlight = this.queue
      this.queue = count === this.queue.length ? [] : this.queue.splice(count)
      this.queueSize -= size
      this.sequence++
    }
    this.isSent = true
    const entries = this.inFlight.map(({ entry }) => entry)
    return { type: 'batch', sequence: this.sequence, entries }
  }

  /** Causes the batch in flight to be sent again. */
  resend(): void {
    this.isSent = false
  }

  /** Removes and returns the entries that a confirmation refers to. */
  confirm(sequence: number): PendingEntry[] {
    if (!this.isInFlight(sequence)) return []
    const confirmed = this.inFlight
    this.inFlight = []
    return confirmed
  }

  /** Safety rule: the confirmation of an earlier batch does not confirm the batch in flight. */
  isInFlight(sequence: number): boolean {
    return sequence === this.sequence
  }

  /** Discards everything that concerns the obsolete slots, and returns the discarded entries. */
  discard(isObsolete: (slot: number) => boolean): PendingEntry[] {
    const isDiscarded = ({ entry }: PendingEntry): boolean => isObsolete(entry.slot)
    const discarded = [...this.inFlight, ...this.queue].filter(isDiscarded)
    this.inFlight = this.inFlight.filter((pending) => !isDiscarded(pending))
    this.queue = this.queue.filter((pending) => !isDiscarded(pending))
    this.queueSize = this.queue.reduce((size, { entry }) => size + sizeOf(entry), 0)
    if (this.copy !== undefined && isObsolete(this.copy.slot)) this.copy = undefined
    for (const own of [this.slotsToCopy, this.blockedSlots, this.copiedSlots]) {
      own.forEach((slot) => isObsolete(slot) && own.delete(slot))
    }
    return discarded
  }
}

function sizeOf(entry: Entry): number {
  if (entry.kind === 'clear') return ENTRY_OVERHEAD
  const dataSize = entry.kind === 'put' ? (entry.row?.data.length ?? 0) : 0
  return ENTRY_OVERHEAD + entry.key.length + dataSize
}
