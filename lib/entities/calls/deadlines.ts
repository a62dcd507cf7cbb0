import { DeadlineTimer } from '../../base/deadline-timer.js'
import type { RingClock } from '../../index.js'

/** The shortest interval between two scans, and therefore the most that a deadline is late. */
const MIN_SCAN_INTERVAL_MS = 20
/** The number of gaps that the list of waits may have in addition to one for each wait. */
const SPARE_GAPS = 256

/** A wait with a time limit. */
export interface Expiring {
  /** When the wait expires, by the ring's clock. It may be postponed, but not brought forward. */
  readonly endsAt: number
  /** The wait's place in the list of its `Deadlines`, which alone changes it. It starts as 0. */
  position: number
  expire(): void
}

/** Enforces many deadlines with one timer, because a timer for each call would be expensive. */
export class Deadlines {
  private readonly timer: DeadlineTimer<Expiring, Expiring>
  /**
   * The waits in the order of their addition, with gaps. A `Set` would keep finished calls alive
   * until a major garbage collection, for the reason that `IntegerMap` describes.
   */
  private waits: (Expiring | undefined)[] = []
  private size = 0

  constructor(clock: RingClock) {
    const waits = { keys: () => this.list(), get: (wait: Expiring) => wait }
    this.timer = new DeadlineTimer(clock, waits, (wait) => this.expire(wait), MIN_SCAN_INTERVAL_MS)
  }

  add(wait: Expiring): void {
    if (!this.has(wait)) {
      if (this.waits.length > 2 * this.size + SPARE_GAPS) this.closeGaps()
      wait.position = this.waits.push(wait) - 1
      this.size++
    }
    this.timer.watch(wait.endsAt)
  }

  /** Returns false if the wait has already expired or been deleted. */
  delete(wait: Expiring): boolean {
    if (!this.has(wait)) return false
    this.waits[wait.position] = undefined
    this.size--
    return true
  }

  /** Rejects if `operation` has not settled by `endsAt`, or if these deadlines close first. */
  limit<T>(operation: Promise<T>, endsAt: number, timeoutMs: number): Promise<T> {
    return new Promise((resolve, reject) => {
      const expire = (): void => reject(new Error(`no response within ${timeoutMs} ms`))
      const wait = { endsAt, position: 0, expire }
      this.add(wait)
      void operation.then(resolve, reject).finally(() => this.delete(wait))
    })
  }

  /** Expires every wait immediately, and stops the timer for good. */
  close(): void {
    this.timer.stop()
    while (this.size > 0) for (const wait of this.list()) this.expire(wait)
  }

  private has(wait: Expiring): boolean {
    return this.waits[wait.position] === wait
  }

  private list(): Expiring[] {
    return this.waits.filter((wait) => wait !== undefined)
  }

  private closeGaps(): void {
    const waits = this.list()
    waits.forEach((wait, position) => (wait.position = position))
    // An old array would keep its waits alive until a major garbage collection.
    this.waits.length = 0
    this.waits = waits
  }

  private expire(wait: Expiring): void {
    if (this.delete(wait)) wait.expire()
  }
}
