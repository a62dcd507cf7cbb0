import type { Runtime } from './runtime.js'

/**
 * Runs a job after a delay. Further requests that arrive while the job is scheduled are merged into
 * that single run.
 */
export class CoalescingTimer {
  private readonly runtime: Runtime
  private readonly job: () => unknown
  private isScheduled = false
  private isStopped = false
  private cancel: () => void = () => {}

  /**
   * If `job` returns a promise, the promise is handed to the runtime so that a rejection is
   * reported.
   */
  constructor(runtime: Runtime, job: () => unknown) {
    this.runtime = runtime
    this.job = job
  }

  /** Schedules the job to run in `ms` milliseconds, unless it is already scheduled. */
  schedule(ms: number): void {
    if (this.isScheduled || this.isStopped) return
    this.isScheduled = true
    this.cancel = this.runtime.after(ms, () => {
      if (!this.isScheduled) return undefined
      this.isScheduled = false
      return this.job()
    })
  }

  /** Cancels the scheduled job and ignores all further requests. */
  stop(): void {
    this.isStopped = true
    this.isScheduled = false
    this.cancel()
  }
}
