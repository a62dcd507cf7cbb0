import { invariant } from '../../base/invariant.js'

/** The most places that wait in one pool. The polls of the store find further work again. */
const MAX_WAITING = 100_000

/** The right to run, or a request for it. */
export interface Place {
  isGranted: boolean
  readonly rank: number
  /** Called if the place is granted after it has waited. */
  notify?: (() => void) | undefined
  /** Frees the place, or withdraws the request. Call it exactly once. */
  release(): void
}

/** Limits the concurrency of work. The lowest rank goes first, and equal ranks keep their order. */
export class Pool {
  running = 0
  /** The number of places that have ever been granted. */
  grants = 0
  readonly queue: Place[] = []
  private readonly limit: number

  constructor(limit: number) {
    this.limit = limit
  }

  get hasRoom(): boolean {
    return this.running + this.queue.length < this.limit
  }

  get isCrowded(): boolean {
    return this.queue.length >= MAX_WAITING
  }

  request(rank: number = 0): Place {
    const place: Place = { isGranted: false, rank, release: () => this.release(place) }
    this.queue.splice(this.indexAfter(rank), 0, place)
    this.grant()
    return place
  }

  private release(place: Place): void {
    DEV: invariant(
      place.isGranted ? this.running > 0 : this.queue.includes(place),
      'a place to be released once',
    )
    if (place.isGranted) this.running--
    else this.queue.splice(this.queue.indexOf(place, this.indexAfter(place.rank - 1)), 1)
    this.grant()
  }

  private grant(): void {
    while (this.running < this.limit && this.queue.length > 0) {
      const place = this.queue.shift() as Place
      this.running++
      this.grants++
      place.isGranted = true
      place.notify?.()
    }
  }

  private indexAfter(rank: number): number {
    let [low, high] = [0, this.queue.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.queue[middle].rank > rank) high = middle
      else low = middle + 1
    }
    return low
  }
}
