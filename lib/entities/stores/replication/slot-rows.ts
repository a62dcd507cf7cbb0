import type { Row } from './messages.js'
import { WakeHeap } from './wake-heap.js'

/** The number of obsolete index entries that a slot may have in addition to one for each row. */
const SPARE_INDEX_ENTRIES = 16

/**
 * One copy of a slot: its rows, with an index on `wakeAt`. Most slots of a small table are empty, so
 * an empty slot allocates neither.
 */
export class SlotRows {
  private rows: Map<string, Row> | undefined
  /** Changing a row leaves its old entry, so an entry is valid only if the row still has that time. */
  private wakes: WakeHeap | undefined

  get size(): number {
    return this.rows?.size ?? 0
  }

  get(key: string): Row | undefined {
    return this.rows?.get(key)
  }

  keys(): string[] {
    return this.rows === undefined ? [] : [...this.rows.keys()]
  }

  /** Stores a row, or deletes the key if `row` is undefined. */
  put(key: string, row: Row | undefined): void {
    const rows = (this.rows ??= new Map<string, Row>())
    const wakeAt = row?.wakeAt
    const old = rows.get(key)
    if (wakeAt !== undefined && wakeAt !== old?.wakeAt) this.index(key, wakeAt)
    if (row === undefined) rows.delete(key)
    else rows.set(old === undefined ? copyOf(key) : key, row)
    if (this.wakes === undefined || this.wakes.size <= 2 * rows.size + SPARE_INDEX_ENTRIES) return
    this.wakes = undefined
    for (const [other, { wakeAt: time }] of rows) if (time !== undefined) this.index(other, time)
  }

  clear(): void {
    this.rows = this.wakes = undefined
  }

  /** The time before which `due` certainly returns no key. */
  get quietUntil(): number {
    return this.wakes?.size ? this.wakes.earliestTime : Infinity
  }

  /** Returns false if `due` would certainly return no key. */
  mayBeDue(now: number): boolean {
    return this.wakes !== undefined && this.wakes.earliestTime <= now
  }

  /** Returns the keys whose `wakeAt` is at most `now`. */
  due(now: number): string[] {
    const keys = new Set<string>()
    while (this.mayBeDue(now)) {
      const { earliestKey, earliestTime } = this.wakes as WakeHeap
      if (this.get(earliestKey)?.wakeAt === earliestTime) keys.add(earliestKey)
      ;(this.wakes as WakeHeap).removeEarliest()
    }
    for (const key of keys) this.index(key, (this.get(key) as Row).wakeAt as number)
    return [...keys]
  }

  private index(key: string, time: number): void {
    this.wakes ??= new WakeHeap()
    this.wakes.add(key, time)
  }
}

/**
 * Returns an equal string that is not internalised. `JSON.parse` adds short strings to V8's string
 * table, which every full garbage collection scans without yielding. With a million short keys,
 * that scan doubles the pause.
 */
function copyOf(key: string): string {
  return [key.slice(0, 1), key.slice(1)].join('')
}
