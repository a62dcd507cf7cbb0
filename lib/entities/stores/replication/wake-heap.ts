/** A binary min-heap of wake times, with the keys in a parallel array. */
export class WakeHeap {
  private readonly times: number[] = []
  private readonly keys: string[] = []

  get size(): number {
    return this.times.length
  }

  /** The earliest time, or NaN if the heap is empty, which makes every comparison false. */
  get earliestTime(): number {
    return this.times[0] ?? NaN
  }

  get earliestKey(): string {
    return this.keys[0]
  }

  add(key: string, time: number): void {
    const { times, keys } = this
    let at = times.length
    for (let parent = (at - 1) >> 1; at > 0 && times[parent] > time; parent = (at - 1) >> 1) {
      times[at] = times[parent]
      keys[at] = keys[parent]
      at = parent
    }
    times[at] = time
    keys[at] = key
  }

  removeEarliest(): void {
    const { times, keys } = this
    const time = times.pop() as number
    const key = keys.pop() as string
    if (times.length === 0) return
    let at = 0
    for (let child = 1; child < times.length; child = 2 * at + 1) {
      if (times[child + 1] < times[child]) child++
      if (times[child] >= time) break
      times[at] = times[child]
      keys[at] = keys[child]
      at = child
    }
    times[at] = time
    keys[at] = key
  }
}
