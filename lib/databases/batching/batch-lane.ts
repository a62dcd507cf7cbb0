import { GyreError } from '../../base/error.js'

export const MAX_BATCH_REQUESTS = 256
/** A batch is closed once its requests contain this many characters. */
export const MAX_BATCH_SIZE: number = 4 * 2 ** 20
const MAX_LANE_REQUESTS = 65_536

/** A request that has no outcome yet. */
export interface Pending<Request, Result> {
  readonly key: string
  readonly size: number
  readonly request: Request
  readonly expiresAt: number
  readonly resolve: (result: Result) => void
  readonly reject: (error: unknown) => void
  /** The lane towards whose limits the request counts. */
  lane: BatchLane<Request, Result>
  /** The number of requests in the largest batch that this request may join. */
  maxBatch: number
  retryDelayMs: number
}

/** Requests that wait for the same connections, and that share limits on their number and size. */
export class BatchLane<Request, Result> {
  waiting: Pending<Request, Result>[] = []
  /** The number of further batches that may be in flight. */
  freeSlots: number
  private readonly maxSize: number
  private requests = 0
  private size = 0

  constructor(slots: number, maxSize: number) {
    this.freeSlots = slots
    this.maxSize = maxSize
  }

  /** Counts a request towards the limits, or returns an error if the lane is full. */
  reserve(size: number): GyreError | undefined {
    if (this.requests >= MAX_LANE_REQUESTS || this.size >= this.maxSize) {
      return new GyreError(
        'BUSY',
        `the entity store rejected a request because ${this.requests} requests are already waiting for the database; reduce the load or check the database`,
      )
    }
    this.requests++
    this.size += size
    return undefined
  }

  release(size: number): void {
    this.requests--
    this.size -= size
  }

  /** Removes the expired requests from both ends of the lane, where the oldest requests are. */
  takeExpired(now: number): Pending<Request, Result>[] {
    const { waiting } = this
    const isLive = ({ expiresAt }: Pending<Request, Result>): boolean => expiresAt > now
    const last = waiting.splice(waiting.findLastIndex(isLive) + 1)
    return last.concat(waiting.splice(0, waiting.findIndex(isLive)))
  }

  /** Removes as many requests from the front of the lane as may share a batch. */
  takeBatch(limit: number): Pending<Request, Result>[] {
    let [count, size, maxBatch] = [0, 0, limit]
    for (const pending of this.waiting) {
      maxBatch = Math.min(maxBatch, pending.maxBatch)
      if (count >= maxBatch || size >= MAX_BATCH_SIZE) break
      count++
      size += pending.size
    }
    return this.waiting.splice(0, count)
  }
}
