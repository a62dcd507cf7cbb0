import type { Row } from './messages.js'

/** The number of obsolete index entries that a slot may have in addition to one for each row. */
const SPARE_INDEX_ENTRIES = 16

/** One copy of a slot: its rows, with an index on `wakeAt`. */
export class SlotRows {
  private readonly rows = new Map<string, Row>()
  /**
   * A binary min-heap of wake times, with the keys in a parallel array. Changing a row leaves its
   * old entry in the heap, so an entry is valid only if the row still has that wake time.
   */
  private times: number[] = []
  private timeKeys: string[] = []

  get size(): number {
    return this.rows.size
  }

  get(key: string): Row | undefined {
    return this.rows.get(key)
  }

  keys(): string[] {
    return [...this.rows.keys()]
  }

  /** Stores a row, or deletes the key if `row` is undefined. */
  put(key: string, row: Row | undefined): void {
    const wakeAt = row?.wakeAt
    const old = this.rows.get(key)
    if (wakeAt !== undefined && wakeAt !== old?.wakeAt) this.index(key, wakeAt)
    if (row === undefined) this.rows.delete(key)
    else this.rows.set(old === undefined ? copyOf(key) : key, row)
    if (this.times.length > 2 * this.rows.size + SPARE_INDEX_ENTRIES) this.rebuildIndex()
  }

  clear(): void {
    if (this.rows.size === 0) return
    this.rows.clear()
    this.rebuildIndex()
  }

  /** Returns the keys whose `wakeAt` is at most `now`. */
  due(now: number): string[] {
    if (!(this.times[0] <= now)) return []
    const keys = new Set<string>()
    while (this.times[0] <= now) {
      const key = this.timeKeys[0]
      if (this.rows.get(key)?.wakeAt === this.times[0]) keys.add(key)
      this.removeEarliest()
    }
    for (const key of keys) this.index(key, (this.rows.get(key) as Row).wakeAt as number)
    return [...keys]
  }

  private rebuildIndex(): void {
    this.times = []
    this.timeKeys = []
    for (const [key, { wakeAt }] of this.rows) if (wakeAt !== undefined) this.index(key, wakeAt)
  }

  private index(key: string, time: number): void {
    const { times, timeKeys } = this
    let at = times.length
    for (let parent = (at - 1) >> 1; at > 0 && times[parent] > time; parent = (at - 1) >> 1) {
      times[at] = times[parent]
      timeKeys[at] = timeKeys[parent]
      at = parent
    }
    times[at] = time
    timeKeys[at] = key
  }

  private removeEarliest(): void {
    const { times, timeKeys } = this
    const time = times.pop() as number
    const key = timeKeys.pop() as string
    if (times.length === 0) return
    let at = 0
    for (let child = 1; child < times.length; child = 2 * at + 1) {
      if (times[child + 1] < times[child]) child++
      if (times[child] >= time) break
      times[at] = times[child]
      timeKeys[at] = timeKeys[child]
      at = child
    }
    times[at] = time
    timeKeys[at] = key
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
