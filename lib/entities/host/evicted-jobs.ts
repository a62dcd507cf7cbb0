import { hash32String } from '../../base/hash.js'
import type { MemoryAccount } from '../../base/load/memory-account.js'
import type { ClusterRing } from '../../index.js'
import type { JobBacklog } from '../records/stored-jobs.js'

/** The memory of one key's summary, and the share of the memory limit that all summaries may use. */
const [SUMMARY_BYTES, MAX_SHARE] = [64, 0.1]
/** A summary is one number, which contains the count of the jobs above a time in seconds. */
const TIME_RANGE = 2 ** 32

/**
 * Keeps counting the jobs of the keys that an owner has evicted from its memory. Each key costs about a
 * tenth of its waiting task, because only its hash is retained. If two keys of one slot have the same
 * hash, one of them is not counted.
 */
export class EvictedJobs {
  private readonly ring: Pick<ClusterRing, 'slotOf'>
  private readonly memory: MemoryAccount
  private readonly slots = new Map<number, Map<number, number>>()
  private size = 0
  /** Whether a key has found no room, so that the figures are lower bounds. */
  isIncomplete = false

  constructor(ring: Pick<ClusterRing, 'slotOf'>, memory: MemoryAccount) {
    this.ring = ring
    this.memory = memory
  }

  add(key: string, { jobs, since }: JobBacklog): void {
    if (this.size * SUMMARY_BYTES >= MAX_SHARE * this.memory.limitBytes)
      return void (this.isIncomplete = true)
    const summaries = this.slots.getOrInsertComputed(this.ring.slotOf(key), () => new Map())
    this.size -= summaries.size
    summaries.set(hashOf(key), jobs * TIME_RANGE + Math.floor(since / 1_000))
    this.size += summaries.size
  }

  /** Must be called whenever a key's record is confirmed, because that record replaces the summary. */
  delete(key: string): void {
    if (this.size > 0 && this.slots.get(this.ring.slotOf(key))?.delete(hashOf(key))) this.size--
  }

  deleteSlots(slots: readonly number[]): void {
    for (const slot of slots) {
      this.size -= this.slots.get(slot)?.size ?? 0
      this.slots.delete(slot)
    }
  }

  clear(): void {
    this.deleteSlots([...this.slots.keys()])
    this.isIncomplete = false
  }

  total(): JobBacklog {
    let [jobs, seconds] = [0, Infinity]
    for (const summaries of this.slots.values()) {
      for (const summary of summaries.values()) {
        jobs += Math.floor(summary / TIME_RANGE)
        seconds = Math.min(seconds, summary % TIME_RANGE)
      }
    }
    return { jobs, since: 1_000 * seconds }
  }
}

/** The keys of a slot share some bits of the hash with the seed 0. */
function hashOf(key: string): number {
  return hash32String(key, 1) | 0
}
