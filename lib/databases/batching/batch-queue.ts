import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import { CoalescedJob } from '../../base/coalesced-job.js'
import { GyreError } from '../../base/error.js'
import { keepNewest } from '../../base/keep-newest.js'
import { BatchLane, MAX_BATCH_REQUESTS, MAX_BATCH_SIZE, type Pending } from './batch-lane.js'
import { BatchSizer } from './batch-sizer.js'

/** The outcome of a request that the server did not process, and that must be sent again. */
export const RETRY: unique symbol = Symbol('retry')

/** The outcome of every request in a batch that was rolled back because of one of its requests. */
export const SPLIT: unique symbol = Symbol('split')

/** The outcome of one request in a batch. An error fails only that request. */
export type Outcome<Result> = Result | Error | typeof RETRY | typeof SPLIT

/** The second batch keeps requests moving while the first one waits for a disk or a dead connection. */
const MAX_SHARED_BATCHES = 2
const MAX_SHARED_SIZE = 256 * 2 ** 20
const MAX_SIDE_LANE_SIZE = 64 * 2 ** 20
const MIN_RETRY_DELAY_MS = 10
const MAX_RETRY_DELAY_MS = 160
/** Splitting into more than two parts causes fewer errors, each of which can cost a connection. */
const SPLIT_PARTS = 4
const MAX_REJECTED_KEYS = 65_536

/** Sends a batch, and resolves with the outcomes in the order of the requests. */
type SendBatch<Request, Result> = (requests: Request[]) => Promise<readonly Outcome<Result>[]>

/**
 * Combines concurrent requests to a server into batches. Requests for the same key are sent one at
 * a time and in order, so a batch never contains a key twice.
 *
 * A request that the server does not accept moves to a side lane, where it cannot delay new requests:
 *
 *     shared ─┬─► deferred   the row was locked, or did not fit into the response
 *             ├─► suspects   the batch was rolled back, and is sent again in ever smaller parts
 *             └─► rejected   the key's last request of this kind was rejected, so it is sent alone
 */
export class BatchQueue<Request, Result> {
  private readonly send: SendBatch<Request, Result>
  private readonly timeoutMs: number
  private readonly kindOf: (request: Request) => string
  private readonly sizer: BatchSizer
  private readonly shared = new BatchLane<Request, Result>(MAX_SHARED_BATCHES, MAX_SHARED_SIZE)
  private readonly deferred = new BatchLane<Request, Result>(1, MAX_SIDE_LANE_SIZE)
  private readonly suspects = new BatchLane<Request, Result>(1, MAX_SIDE_LANE_SIZE)
  private readonly rejected = new BatchLane<Request, Result>(1, MAX_SIDE_LANE_SIZE)
  /** The keys that have a request in flight or in a side lane. */
  private readonly busyKeys = new Set<string>()
  /** The kind of request that the server has permanently rejected, by key. */
  private readonly rejectedKinds = new Map<string, string>()
  private readonly flushJob = new CoalescedJob(
    (run) => setImmediate(run),
    () => this.flush(),
  )

  /** The rejection of a request predicts only the outcome of requests with the same `kindOf`. */
  constructor(
    send: SendBatch<Request, Result>,
    timeoutMs: number,
    kindOf: (request: Request) => string = () => '',
  ) {
    this.send = send
    this.timeoutMs = timeoutMs
    this.kindOf = kindOf
    this.sizer = new BatchSizer(timeoutMs)
  }

  /** How many more requests could wait without a long delay. The number can be negative. */
  get spareRequests(): number {
    return this.sizer.backlogFor(MAX_SHARED_BATCHES) - this.shared.waiting.length
  }

  /** Queues a request that contains `size` characters. */
  add(key: string, size: number, request: Request): Promise<Result> {
    return new Promise((resolve, reject) => {
      const lane = this.shared
      const error = lane.reserve(size)
      if (error !== undefined) throw error
      lane.waiting.push({
        key,
        size,
        request,
        expiresAt: performance.now() + this.timeoutMs,
        resolve,
        reject,
        lane,
        maxBatch: MAX_BATCH_REQUESTS,
        retryDelayMs: MIN_RETRY_DELAY_MS,
      })
      this.flushJob.schedule()
    })
  }

  private flush(): void {
    const now = performance.now()
    const sideLanes = [this.deferred, this.suspects, this.rejected]
    for (const lane of sideLanes) {
      for (const pending of lane.takeExpired(now)) this.finish(pending).reject(this.expiryError())
    }
    while (this.shared.freeSlots > 0) {
      const batch = this.takeSharedBatch(now)
      if (batch.length === 0) break
      void this.run(this.shared, batch)
    }
    for (const lane of sideLanes) {
      if (lane.freeSlots === 0 || lane.waiting.length === 0) continue
      void this.run(lane, lane.takeBatch(this.sizer.limit))
    }
  }

  /** Removes the next batch from the shared lane, and rejects the expired requests that it passes. */
  private takeSharedBatch(now: number): Pending<Request, Result>[] {
    const batch: Pending<Request, Result>[] = []
    const remaining: Pending<Request, Result>[] = []
    let size = 0
    for (const pending of this.shared.waiting) {
      const isFull = batch.length >= this.sizer.limit || size >= MAX_BATCH_SIZE
      if (pending.expiresAt <= now) {
        this.shared.release(pending.size)
        pending.reject(this.expiryError())
      } else if (isFull || this.busyKeys.has(pending.key)) {
        remaining.push(pending)
      } else if (this.wasRejected(pending)) {
        this.busyKeys.add(pending.key)
        if (this.move(pending, this.rejected, 1)) this.rejected.waiting.push(pending)
      } else {
        this.busyKeys.add(pending.key)
        batch.push(pending)
        size += pending.size
      }
    }
    this.shared.waiting = remaining
    return batch
  }

  private async run(
    lane: BatchLane<Request, Result>,
    batch: readonly Pending<Request, Result>[],
  ): Promise<void> {
    // The side lanes contain unusual requests, whose duration says nothing about the database.
    const sizer = lane === this.shared ? this.sizer : undefined
    const startedAt = performance.now()
    lane.freeSlots--
    try {
      const requests = batch.map(({ request }) => request)
      const outcomes = await withTimeout(this.send(requests), this.timeoutMs)
      sizer?.finished(batch.length, performance.now() - startedAt)
      this.settle(batch, outcomes)
    } catch (error) {
      sizer?.failed(batch.length, performance.now() - startedAt)
      for (const pending of batch) this.finish(pending).reject(error)
    }
    lane.freeSlots++
    this.flushJob.schedule()
  }

  private settle(
    batch: readonly Pending<Request, Result>[],
    outcomes: readonly Outcome<Result>[],
  ): void {
    if (outcomes.length !== batch.length) {
      throw new GyreError(
        'BAD_STORE',
        `the entity store received ${outcomes.length} results for ${batch.length} requests; check that the function that runs its commands returns the client's result unchanged`,
      )
    }
    if (outcomes[0] === SPLIT) return this.split(batch)
    const retries = batch.filter((pending, index) => {
      const outcome = outcomes[index] as Exclude<Outcome<Result>, typeof SPLIT>
      if (outcome === RETRY) return true
      this.finish(pending)
      if (outcome instanceof Error) {
        if ('isPermanent' in outcome) this.rememberRejection(pending)
        pending.reject(outcome)
      } else {
        if (this.wasRejected(pending)) this.rejectedKinds.delete(pending.key)
        pending.resolve(outcome as Result)
      }
      return false
    })
    if (retries.length > 0) this.defer(retries, retries.length < batch.length)
  }

  /** The newest batch goes first, so that its requests do not wait for an earlier burst of bad rows. */
  private split(batch: readonly Pending<Request, Result>[]): void {
    const maxBatch = Math.ceil(batch.length / SPLIT_PARTS)
    const { suspects } = this
    suspects.waiting.unshift(...batch.filter((pending) => this.move(pending, suspects, maxBatch)))
  }

  private defer(retries: readonly Pending<Request, Result>[], hasProgressed: boolean): void {
    const moved = retries.filter((pending) => this.move(pending, this.deferred, pending.maxBatch))
    const delays = retries.map(({ retryDelayMs }) => retryDelayMs)
    const delayMs = hasProgressed ? MIN_RETRY_DELAY_MS : Math.min(...delays)
    for (const pending of moved) pending.retryDelayMs = Math.min(2 * delayMs, MAX_RETRY_DELAY_MS)
    setTimeout(() => {
      this.deferred.waiting.push(...moved)
      this.flushJob.schedule()
    }, delayMs)
  }

  /** Counts a request towards another lane. If that lane is full, rejects it and returns false. */
  private move(
    pending: Pending<Request, Result>,
    lane: BatchLane<Request, Result>,
    maxBatch: number,
  ): boolean {
    pending.maxBatch = maxBatch
    if (pending.lane === lane) return true
    const error = lane.reserve(pending.size)
    if (error !== undefined) {
      this.finish(pending).reject(error)
      return false
    }
    pending.lane.release(pending.size)
    pending.lane = lane
    return true
  }

  private wasRejected({ key, request }: Pending<Request, Result>): boolean {
    return this.rejectedKinds.size > 0 && this.rejectedKinds.get(key) === this.kindOf(request)
  }

  private rememberRejection({ key, request }: Pending<Request, Result>): void {
    const { rejectedKinds } = this
    rejectedKinds.delete(key)
    rejectedKinds.set(key, this.kindOf(request))
    keepNewest(rejectedKinds, MAX_REJECTED_KEYS)
  }

  /** Stops counting a request towards its lane, and lets the next request for its key proceed. */
  private finish(pending: Pending<Request, Result>): Pending<Request, Result> {
    this.busyKeys.delete(pending.key)
    pending.lane.release(pending.size)
    return pending
  }

  private expiryError(): GyreError {
    return new GyreError(
      'DEADLINE',
      `the entity store could not process a request within ${this.timeoutMs} ms (timeoutMs) because the database is slow or rejects many rows, or because the row is locked; check the database`,
    )
  }
}

/** Rejects with `DEADLINE` unless the database responds within `timeoutMs`. */
export function withTimeout<T>(response: Promise<T>, timeoutMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(
        new GyreError(
          'DEADLINE',
          `the entity store's database did not respond within ${timeoutMs} ms (timeoutMs), so the request may or may not have been applied; check the database and the connection to it`,
        ),
      )
    }, timeoutMs)
    void response.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
