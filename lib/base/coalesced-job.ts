/** Runs a job later. All requests that arrive before it starts are merged into that single run. */
export class CoalescedJob {
  isScheduled = false
  private readonly defer: (run: () => void) => unknown
  private readonly job: () => void

  /** `defer` decides when the job runs, for example in the next turn of the event loop. */
  constructor(defer: (run: () => void) => unknown, job: () => void) {
    this.defer = defer
    this.job = job
  }

  readonly schedule = (): void => {
    if (this.isScheduled) return
    this.isScheduled = true
    this.defer(this.run)
  }

  private readonly run = (): void => {
    this.isScheduled = false
    this.job()
  }
}
