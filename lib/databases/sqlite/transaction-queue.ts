import { setImmediate, setTimeout } from 'node:timers'
import { GyreError } from '../../base/error.js'
import { resultName } from './driver.js'

/** Another process normally holds the lock for one write to the disk, so the first retry is early. */
const MIN_RETRY_DELAY_MS = 1
const MAX_RETRY_DELAY_MS = 20
/** The delay before a retry, as a share of the time for which the oldest job has waited. */
const RETRY_DELAY_SHARE = 0.02
/** A job expires before the timeout of its batch, so that the caller learns the reason. */
const WAIT_SHARE = 0.9

interface Job<Context> {
  readonly work: (context: Context) => unknown
  readonly addedAt: number
  readonly resolve: (result: unknown) => void
  readonly reject: (error: unknown) => void
}

/** Calls `work` in a transaction, and returns once the transaction is durable. */
type Transact<Context> = (work: (context: Context) => unknown[]) => unknown[]

/**
 * Runs concurrent jobs in one transaction, so that all entity types share one write to the disk.
 * SQLite would wait for another process's lock by sleeping, so the queue retries from a timer instead.
 */
export class TransactionQueue<Context> {
  private readonly transact: Transact<Context>
  private readonly timeoutMs: number
  /** A flush is scheduled whenever this list is not empty. */
  private jobs: Job<Context>[] = []

  constructor(transact: Transact<Context>, timeoutMs: number) {
    this.transact = transact
    this.timeoutMs = timeoutMs
  }

  /** Resolves after the commit. `work` runs again if its transaction is rolled back for another job. */
  add<T>(work: (context: Context) => T): Promise<T> {
    return new Promise<unknown>((resolve, reject) => {
      const length = this.jobs.push({ work, addedAt: performance.now(), resolve, reject })
      if (length === 1) setImmediate(this.flush)
    }) as Promise<T>
  }

  private readonly flush = (): void => {
    const jobs = this.jobs.splice(0)
    let running: Job<Context> | undefined
    try {
      const results = this.transact((context) => {
        const pending = jobs.map((job) => (running = job).work(context))
        running = undefined
        return pending
      })
      for (const [index, job] of jobs.entries()) job.resolve(results[index])
    } catch (error) {
      if (resultName(error) === 'BUSY') return this.retryLater(jobs)
      for (const job of running === undefined ? jobs : [running]) job.reject(error)
      if (running === undefined || jobs.length === 1) return
      this.jobs = jobs.filter((job) => job !== running)
      setImmediate(this.flush)
    }
  }

  private retryLater(jobs: readonly Job<Context>[]): void {
    const now = performance.now()
    for (const job of jobs) {
      if (now - job.addedAt < WAIT_SHARE * this.timeoutMs) this.jobs.push(job)
      else job.reject(this.lockedError())
    }
    if (this.jobs.length === 0) return
    const delayMs = Math.min(RETRY_DELAY_SHARE * (now - this.jobs[0].addedAt), MAX_RETRY_DELAY_MS)
    setTimeout(this.flush, MIN_RETRY_DELAY_MS + Math.random() * delayMs)
  }

  private lockedError(): GyreError {
    return new GyreError(
      'DEADLINE',
      `the entity store could not use its SQLite database within ${this.timeoutMs} ms (timeoutMs) because another connection holds the lock; finish that connection's transaction, or resume or kill its process if it is paused`,
    )
  }
}
