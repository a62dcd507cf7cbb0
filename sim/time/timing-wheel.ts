import type { Scheduler } from './scheduler.js'

const LEVELS = 4
/** Each level of the wheel has 2¹² buckets. */
const BITS = 12
const BUCKETS = 1 << BITS
const MASK = BUCKETS - 1
/** The time span of one level 2 bucket, in microseconds. */
const HIGH_US = 2 ** (2 * BITS)
/**
 * Each level has a bitmap of its non-empty buckets, and a summary with one bit per word of that
 * bitmap. `WORDS` and `SUMMARY` are their sizes in 32-bit words.
 */
const WORDS = BUCKETS >> 5
const SUMMARY = WORDS >> 5
/** Offsets of the fields within an entry. Offset 0 holds the link to the next entry. */
const HIGH = 1
const LOW = 2
const PAYLOAD = 3

/**
 * A hierarchical timing wheel (Varghese and Lauck, SOSP 1987) in typed arrays. Adding or removing
 * an event takes constant time, regardless of how many are pending.
 *
 *     level 0   4,096 buckets of 1 µs       the current window
 *     level 1   4,096 buckets of 4.1 ms     when time reaches a bucket, its events
 *     level 2   4,096 buckets of 16.8 s     cascade to the lower levels
 *     level 3   4,096 buckets of 19 hours
 *
 * Each bucket is a linked list in insertion order. An event is inserted directly into level 0 only
 * if it falls in the current window, and by then all earlier events for that window have cascaded.
 * Events with the same time therefore keep their order.
 */
export class TimingWheel implements Scheduler {
  time = 0
  kind = 0
  value = 0
  length = 0
  /**
   * The time window that level 0 currently covers. `high` is the window's start time divided by
   * 2²⁴, and `middle` is the window's bucket in level 1.
   */
  private high = 0
  private middle = 0
  /** The level 0 bucket at which the next search starts. */
  private position = 0
  private readonly heads = new Int32Array(LEVELS * BUCKETS).fill(-1)
  private readonly tails = new Int32Array(LEVELS * BUCKETS)
  /**
   * `maps` has one bit per non-empty bucket, and `summaries` has one bit per non-zero word of
   * `maps`.
   */
  private readonly maps = new Int32Array(LEVELS * WORDS)
  private readonly summaries = new Int32Array(LEVELS * SUMMARY)
  /**
   * Each entry consists of four integers: the link to the next entry, time / 2²⁴, time mod 2²⁴, and
   * `value * 4 + kind`.
   */
  private entries = new Int32Array(4 * 1_024)
  private free = -1
  private used = 0

  push(time: number, kind: number, value: number): void {
    const entry = this.allocate()
    const high = Math.floor(time / HIGH_US)
    this.entries[entry + HIGH] = high
    this.entries[entry + LOW] = time - high * HIGH_US
    this.entries[entry + PAYLOAD] = value * 4 + kind
    this.insert(entry)
    this.length++
  }

  next(limit: number): boolean {
    for (;;) {
      const position = this.find(0, this.position)
      if (position >= 0) {
        const time = this.high * HIGH_US + this.middle * BUCKETS + position
        if (time > limit) return false
        this.position = position
        this.take(position, time)
        return true
      }
      if (!this.advance(limit)) return false
    }
  }

  /**
   * Advances to the next non-empty window. Returns false if there is none that starts at or before
   * `limit`.
   */
  private advance(limit: number): boolean {
    const middle = this.find(1, this.middle + 1)
    if (middle >= 0) {
      if (this.high * HIGH_US + middle * BUCKETS > limit) return false
      this.middle = middle
      this.position = 0
      this.cascade(BUCKETS + middle)
      return true
    }
    const low = this.find(2, (this.high & MASK) + 1)
    const far = low >= 0 ? -1 : this.find(3, (this.high >>> BITS) + 1)
    if (low < 0 && far < 0) return false
    const high = low >= 0 ? (this.high & ~MASK) | low : far << BITS
    if (high * HIGH_US > limit) return false
    this.high = high
    this.middle = this.position = 0
    this.cascade(low >= 0 ? 2 * BUCKETS + low : 3 * BUCKETS + far)
    return true
  }

  private take(position: number, time: number): void {
    const entry = this.heads[position]
    const next = this.entries[entry]
    this.heads[position] = next
    if (next < 0) this.unmark(position)
    this.time = time
    this.kind = this.entries[entry + PAYLOAD] & 3
    this.value = this.entries[entry + PAYLOAD] >> 2
    this.entries[entry] = this.free
    this.free = entry
    this.length--
  }

  /** Inserts an entry into the level and bucket that match its distance from the current window. */
  private insert(entry: number): void {
    const high = this.entries[entry + HIGH]
    const low = this.entries[entry + LOW]
    if (high !== this.high) {
      const near = high >>> BITS === this.high >>> BITS
      this.append(near ? 2 * BUCKETS + (high & MASK) : 3 * BUCKETS + (high >>> BITS), entry)
    } else if (low >>> BITS === this.middle) this.append(low & MASK, entry)
    else this.append(BUCKETS + (low >>> BITS), entry)
  }

  private append(at: number, entry: number): void {
    this.entries[entry] = -1
    if (this.heads[at] < 0) {
      this.heads[at] = entry
      this.maps[at >> 5] |= 1 << (at & 31)
      this.summaries[at >> 10] |= 1 << ((at >> 5) & 31)
    } else this.entries[this.tails[at]] = entry
    this.tails[at] = entry
  }

  /** Moves the entries of one bucket to the lower levels, preserving their order. */
  private cascade(at: number): void {
    let entry = this.heads[at]
    this.heads[at] = -1
    this.unmark(at)
    while (entry >= 0) {
      const next = this.entries[entry]
      this.insert(entry)
      entry = next
    }
  }

  private unmark(at: number): void {
    this.maps[at >> 5] &= ~(1 << (at & 31))
    if (this.maps[at >> 5] === 0) this.summaries[at >> 10] &= ~(1 << ((at >> 5) & 31))
  }

  /**
   * Returns the first non-empty bucket of a level at or after `position`, or -1 if there is none.
   */
  private find(level: number, position: number): number {
    if (position >= BUCKETS) return -1
    const word = position >> 5
    const bits = this.maps[level * WORDS + word] & (-1 << (position & 31))
    if (bits !== 0) return word * 32 + lowestBit(bits)
    for (let at = (word + 1) >> 5, mask = -1 << ((word + 1) & 31); at < SUMMARY; at++, mask = -1) {
      const words = this.summaries[level * SUMMARY + at] & mask
      if (words === 0) continue
      const found = at * 32 + lowestBit(words)
      return found * 32 + lowestBit(this.maps[level * WORDS + found])
    }
    return -1
  }

  private allocate(): number {
    const entry = this.free
    if (entry >= 0) {
      this.free = this.entries[entry]
      return entry
    }
    if (this.used === this.entries.length) this.grow()
    this.used += 4
    return this.used - 4
  }

  private grow(): void {
    const larger = new Int32Array(2 * this.entries.length)
    larger.set(this.entries)
    this.entries = larger
  }
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}
