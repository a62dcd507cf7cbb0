import type { Runtime } from './runtime.js'

/** Runs a job some time after it was requested: once, however many requests come in the meantime. */
export class CoalescingTimer {
  private readonly runtime: Runtime
  private readonly job: () => unknown
  private isScheduled = false
  private isStopped = false
  private cancel: () => void = () => {}

  /** A promise that the job returns is the runtime's, which reports if it is rejected. */
  constructor(runtime: Runtime, job: () => unknown) {
    this.runtime = runtime
    this.job = job
  }

  /** Schedules the job in `ms` milliseconds, unless it is scheduled already. */
  schedule(ms: number): void {
    if (this.isScheduled || this.isStopped) return
    this.isScheduled = true
    this.cancel = this.runtime.after(ms, () => {
      if (!this.isScheduled) return undefined
      this.isScheduled = false
      return this.job()
    })
  }

  /** Cancels the job, and ignores all further requests. */
  stop(): void {
    this.isStopped = true
    this.isScheduled = false
    this.cancel()
  }
}
