import type { Scheduler } from './scheduler.js'

/**
 * A scheduler implemented as a 4-ary heap in typed arrays, ordered by time and then by insertion
 * order. It is slower than the timing wheel, but simple enough to serve as the reference in tests.
 */
export class HeapScheduler implements Scheduler {
  private times = new Float64Array(1_024)
  private orders = new Int32Array(1_024)
  /** The kind and value of each event, packed as `value * 4 + kind`. */
  private payloads = new Int32Array(1_024)
  private size = 0
  private order = 0
  time = 0
  kind = 0
  value = 0

  get length(): number {
    return this.size
  }

  push(time: number, kind: number, value: number): void {
    if (this.size === this.times.length) this.grow()
    let position = this.size++
    const order = (this.order = (this.order + 1) | 0)
    while (position > 0) {
      const parent = (position - 1) >> 2
      // A parent with the same time was scheduled earlier, so it stays above the new event.
      if (this.times[parent] <= time) break
      this.move(parent, position)
      position = parent
    }
    this.put(position, time, order, value * 4 + kind)
  }

  next(limit: number): boolean {
    if (this.size === 0 || this.times[0] > limit) return false
    this.time = this.times[0]
    this.kind = this.payloads[0] & 3
    this.value = this.payloads[0] >> 2
    const last = --this.size
    const { times, orders, payloads } = this
    const time = times[last]
    const order = orders[last]
    const payload = payloads[last]
    let position = 0
    for (;;) {
      const child = this.firstChild(position)
      if (child === 0) break
      const childFirst =
        times[child] < time || (times[child] === time && this.isOlder(child, order))
      if (!childFirst) break
      this.move(child, position)
      position = child
    }
    this.put(position, time, order, payload)
    return true
  }

  /**
   * Returns the position of the child that is due first, or 0 if there is no child. With four
   * children per node, the heap is half as deep as a binary heap.
   */
  private firstChild(position: number): number {
    const { times } = this
    const start = 4 * position + 1
    if (start >= this.size) return 0
    const end = Math.min(start + 4, this.size)
    let first = start
    for (let child = start + 1; child < end; child++) {
      if (times[child] > times[first]) continue
      if (times[child] < times[first] || this.isOlder(child, this.orders[first])) first = child
    }
    return first
  }

  /** Compares insertion counters by their difference, because the counters can wrap around. */
  private isOlder(position: number, order: number): boolean {
    return ((this.orders[position] - order) | 0) < 0
  }

  private move(from: number, to: number): void {
    this.put(to, this.times[from], this.orders[from], this.payloads[from])
  }

  private put(position: number, time: number, order: number, payload: number): void {
    this.times[position] = time
    this.orders[position] = order
    this.payloads[position] = payload
  }

  private grow(): void {
    const capacity = this.times.length * 2
    const times = new Float64Array(capacity)
    const orders = new Int32Array(capacity)
    const payloads = new Int32Array(capacity)
    times.set(this.times)
    orders.set(this.orders)
    payloads.set(this.payloads)
    Object.assign(this, { times, orders, payloads })
  }
}
