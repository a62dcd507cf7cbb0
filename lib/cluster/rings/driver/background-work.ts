import { CoalescedJob } from '../../../base/coalesced-job.js'
import type { Runtime } from '../../../runtime/index.js'

/** The time for which the work of idle rings may run without a break. */
const SLICE_MS = 3
/** The length of a slice for rings that have been used, but are not busy. */
const URGENT_SLICE_MS = 1
/** The longest slice, which makes up for a long turn of the event loop. */
const MAX_SLICE_MS = 40
/** The share of the time that idle rings may use while another ring is in use. */
const IDLE_SHARE = 0.25
/** The number of jobs that may wait in one ring. Each further job makes the oldest one run. */
const MAX_WAITING_JOBS = 256
/** The shortest delay of an idle ring's timers for one period after jobs have had to wait. */
const SLOWED_TIMER_MS = 500
/** For this long after a use, `IDLE_SHARE` does not limit a ring's work. */
const SINGLE_USE_MS = 20
/** A ring is busy for one period after it has had this many uses within one period. */
const [BUSY_USES, PERIOD_MS] = [8, 1_000]

/** Schedules the upkeep of one ring according to how much the ring is used. */
export interface BackgroundWork {
  /** Runs a job immediately, or later if the ring is idle and the member is short of time. */
  run(job: () => void): void
  /**
   * Runs a job like `run` after `ms` milliseconds, and returns a function that cancels it. While the
   * member is short of time, an idle ring's timers are slowed down, because they mostly retransmit.
   */
  after(ms: number, job: () => void): () => void
  /** Records that a caller depends on the ring, so that its jobs do not wait for idle rings. */
  noteUse(): void
}

/** The jobs of one ring, and how much the ring is used. */
interface UpkeepQueue {
  readonly jobs: (() => void)[]
  /** Until this time, the ring's jobs do not wait for idle rings. */
  urgentUntil: number
  /** Until this time, the ring's jobs do not wait at all. */
  busyUntil: number
  uses: number
  periodEndsAt: number
}

/**
 * Keeps the rings that nobody is using from delaying those that are in use. A join or a failure causes
 * work in every ring at once. Idle rings take turns in short slices, and leave most of the time to calls.
 */
export class BackgroundScheduler {
  private readonly runtime: Pick<Runtime, 'now' | 'soon' | 'after'>
  /** The queues that have jobs, in the order of their next turn. */
  private readonly waiting = new Set<UpkeepQueue>()
  /** The queues whose jobs a caller is waiting for. */
  private readonly urgent = new Set<UpkeepQueue>()
  private readonly urgentJob = new CoalescedJob(
    (run) => this.runtime.soon(run),
    () => this.runUrgent(),
  )
  private queues = 0
  /** The time that idle rings may still use, which is negative after a long job. */
  private creditMs = SLICE_MS
  private creditedAt = 0
  private busyUntil = -Infinity
  private backloggedUntil = -Infinity
  private isScheduled = false

  constructor(runtime: Pick<Runtime, 'now' | 'soon' | 'after'>) {
    this.runtime = runtime
  }

  createQueue(): BackgroundWork {
    const queue: UpkeepQueue = {
      jobs: [],
      urgentUntil: -Infinity,
      busyUntil: -Infinity,
      uses: 0,
      periodEndsAt: -Infinity,
    }
    this.queues++
    return {
      run: (job) => this.run(queue, job),
      after: (ms, job) => this.after(queue, ms, job),
      noteUse: () => this.noteUse(queue),
    }
  }

  private run(queue: UpkeepQueue, job: () => void): void {
    if (queue.jobs.length === 0 && this.queues === 1) return job()
    const now = this.runtime.now()
    if (queue.jobs.length === 0 && now < queue.busyUntil) return job()
    if (this.waiting.size === 0 && this.refill(now, SLICE_MS) > 0) return this.spend(job)
    this.backloggedUntil = now + PERIOD_MS
    queue.jobs.push(job)
    this.waiting.add(queue)
    if (queue.jobs.length > MAX_WAITING_JOBS) this.spend(this.take(queue))
    if (now < queue.urgentUntil) this.hurry(queue)
    this.schedule(now)
  }

  private after(queue: UpkeepQueue, ms: number, job: () => void): () => void {
    const now = this.runtime.now()
    const isSlowed = now < this.backloggedUntil && now >= queue.urgentUntil
    let isCancelled = false
    const cancel = this.runtime.after(isSlowed ? Math.max(ms, SLOWED_TIMER_MS) : ms, () => {
      this.run(queue, () => isCancelled || job())
    })
    return () => {
      isCancelled = true
      cancel()
    }
  }

  private noteUse(queue: UpkeepQueue): void {
    const now = this.runtime.now()
    if (now >= queue.periodEndsAt) Object.assign(queue, { uses: 0, periodEndsAt: now + PERIOD_MS })
    const isBusy = ++queue.uses >= BUSY_USES
    if (isBusy) this.busyUntil = queue.busyUntil = now + PERIOD_MS
    queue.urgentUntil = Math.max(queue.urgentUntil, now + (isBusy ? PERIOD_MS : SINGLE_USE_MS))
    if (queue.jobs.length > 0) this.hurry(queue)
  }

  /** The jobs run later, because the caller may be running inside the ring's own state machine. */
  private hurry(queue: UpkeepQueue): void {
    this.urgent.add(queue)
    this.urgentJob.schedule()
  }

  /** A starting service may use every ring at once, so urgent jobs also yield to the event loop. */
  private runUrgent(): void {
    const endsAt = this.runtime.now() + URGENT_SLICE_MS
    for (const queue of [...this.urgent].sort((one, other) => other.uses - one.uses)) {
      while (queue.jobs.length > 0) {
        if (this.runtime.now() >= endsAt) return this.urgentJob.schedule()
        this.take(queue)()
      }
      this.urgent.delete(queue)
    }
  }

  private refill(now: number, maxMs: number): number {
    this.creditMs = Math.min(maxMs, this.creditMs + IDLE_SHARE * (now - this.creditedAt))
    this.creditedAt = now
    return this.creditMs
  }

  private spend(job: () => void): void {
    const startedAt = this.runtime.now()
    job()
    this.creditMs -= this.runtime.now() - startedAt
  }

  private take(queue: UpkeepQueue): () => void {
    this.waiting.delete(queue)
    if (queue.jobs.length > 1) this.waiting.add(queue)
    return queue.jobs.shift() as () => void
  }

  private schedule(now: number): void {
    if (this.isScheduled || this.waiting.size === 0) return
    this.isScheduled = true
    if (now >= this.busyUntil) return this.runtime.soon(this.runSlice)
    const delayMs = (SLICE_MS - this.refill(now, SLICE_MS)) / IDLE_SHARE
    this.runtime.after(Math.max(1, Math.ceil(delayMs)), this.runSlice)
  }

  private readonly runSlice = (): void => {
    this.creditMs = Math.max(SLICE_MS, this.refill(this.runtime.now(), MAX_SLICE_MS))
    try {
      for (const queue of this.waiting) {
        this.spend(this.take(queue))
        if (this.creditMs <= 0) break
      }
    } finally {
      this.isScheduled = false
      this.schedule(this.runtime.now())
    }
  }
}
