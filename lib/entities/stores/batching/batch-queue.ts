import { clearTimeout, setImmediate, setTimeout } from 'node:timers'
import { CoalescedJob } from '../../../base/coalesced-job.js'
import { GyreError } from '../../../base/error.js'

/** The outcome of a request that the server did not process, and that must be sent again. */
export const RETRY: unique symbol = Symbol('retry')

/** The outcome of one request in a batch. An error fails only that request. */
export type Outcome<Result> = Result | Error | typeof RETRY

const MAX_BATCH_REQUESTS = 256
/** A batch is closed once its requests contain this many characters. */
const MAX_BATCH_SIZE = 4 * 2 ** 20
/** The second batch keeps requests moving while the first one waits for a disk or a dead connection. */
const MAX_BATCHES_IN_FLIGHT = 2
const MAX_PENDING_REQUESTS = 65_536
const MAX_PENDING_SIZE = 256 * 2 ** 20
const RETRY_DELAY_MS = 10

interface Pending<Request, Result> {
  readonly key: string
  readonly size: number
  readonly request: Request
  readonly expiresAt: number
  readonly resolve: (result: Result) => void
  readonly reject: (error: unknown) => void
}

/** Sends a batch, and resolves with the outcomes in the order of the requests. */
type SendBatch<Request, Result> = (requests: Request[]) => Promise<readonly Outcome<Result>[]>

/**
 * Combines concurrent requests to a server into batches. Requests for the same key are sent one at
 * a time and in order, so a batch never contains a key twice.
 */
export class BatchQueue<Request, Result> {
  private readonly send: SendBatch<Request, Result>
  private readonly timeoutMs: number
  private waiting: Pending<Request, Result>[] = []
  /** The keys that have a request in flight, or a request that is about to be retried. */
  private readonly busyKeys = new Set<string>()
  private pendingRequests = 0
  private pendingSize = 0
  private batchesInFlight = 0
  private readonly flushJob = new CoalescedJob(
    (run) => setImmediate(run),
    () => this.flush(),
  )

  constructor(send: SendBatch<Request, Result>, timeoutMs: number) {
    this.send = send
    this.timeoutMs = timeoutMs
  }

  /** Queues a request that contains `size` characters. */
  add(key: string, size: number, request: Request): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.pendingRequests >= MAX_PENDING_REQUESTS || this.pendingSize >= MAX_PENDING_SIZE) {
        throw new GyreError(
          'BUSY',
          `the entity store rejected a request because ${this.pendingRequests} requests are already waiting for the database; reduce the load or check the database`,
        )
      }
      this.pendingRequests++
      this.pendingSize += size
      const expiresAt = performance.now() + this.timeoutMs
      this.waiting.push({ key, size, request, expiresAt, resolve, reject })
      this.flushJob.schedule()
    })
  }

  private flush(): void {
    while (this.batchesInFlight < MAX_BATCHES_IN_FLIGHT) {
      const batch = this.takeBatch()
      if (batch.length === 0) return
      void this.run(batch)
    }
  }

  /** Removes the next batch from the queue, and rejects the expired requests that it passes. */
  private takeBatch(): Pending<Request, Result>[] {
    const now = performance.now()
    const batch: Pending<Request, Result>[] = []
    const remaining: Pending<Request, Result>[] = []
    let size = 0
    for (const pending of this.waiting) {
      const isFull = batch.length >= MAX_BATCH_REQUESTS || size >= MAX_BATCH_SIZE
      if (pending.expiresAt <= now) {
        this.release(pending).reject(
          new GyreError(
            'DEADLINE',
            `the entity store could not process a request within ${this.timeoutMs} ms (timeoutMs) because the database is slow or the row is locked; check the database`,
          ),
        )
      } else if (isFull || this.busyKeys.has(pending.key)) {
        remaining.push(pending)
      } else {
        this.busyKeys.add(pending.key)
        batch.push(pending)
        size += pending.size
      }
    }
    this.waiting = remaining
    return batch
  }

  private async run(batch: readonly Pending<Request, Result>[]): Promise<void> {
    this.batchesInFlight++
    try {
      const requests = batch.map(({ request }) => request)
      this.settle(batch, await withTimeout(this.send(requests), this.timeoutMs))
    } catch (error) {
      for (const pending of batch) {
        this.busyKeys.delete(pending.key)
        this.release(pending).reject(error)
      }
    }
    this.batchesInFlight--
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
    const retries = batch.filter((pending, index) => {
      const outcome = outcomes[index]
      if (outcome === RETRY) return true
      this.busyKeys.delete(pending.key)
      if (outcome instanceof Error) this.release(pending).reject(outcome)
      else this.release(pending).resolve(outcome)
      return false
    })
    if (retries.length === 0) return
    setTimeout(() => {
      for (const { key } of retries) this.busyKeys.delete(key)
      this.waiting = retries.concat(this.waiting)
      this.flushJob.schedule()
    }, RETRY_DELAY_MS)
  }

  /** Stops counting a request towards the limits of the queue. */
  private release(pending: Pending<Request, Result>): Pending<Request, Result> {
    this.pendingRequests--
    this.pendingSize -= pending.size
    return pending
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
