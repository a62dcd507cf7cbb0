import type { Bottleneck } from '../../base/load/overload-detector.js'
import type { Retry } from '../calls/call.js'
import type { Job, LaneHost } from './lane-host.js'
import type { Lane } from './lane-scheduler.js'

/** A wait for something other than the entity's own jobs. A load has no end until it returns. */
interface Delay {
  readonly bottleneck: Bottleneck
  readonly since: number
  until: number
  /** Whether the load has waited for room in the store. */
  readonly isAdmitted?: boolean
}

/** Knows what the jobs of one lane have waited for, and explains that in refusals and reports. */
export class LaneWaits {
  private readonly host: LaneHost
  private readonly lane: Pick<Lane, 'entry'>
  private latest: Delay | undefined = undefined
  private hasStartedJob = false

  constructor(host: LaneHost, lane: Pick<Lane, 'entry'>) {
    this.host = host
    this.lane = lane
  }

  /** Records that the lane has just spent this time in the scheduler's queue. */
  queued(bottleneck: Bottleneck, since: number, until: number): void {
    this.latest = { bottleneck, since, until }
  }

  jobStarted(): void {
    this.hasStartedJob = true
  }

  /** Returns a function that must be called at the end of the load. */
  loadStarted(now: number, job: Job | undefined): (hasSucceeded: boolean) => void {
    const { host, latest } = this
    const isAdmitted = job !== undefined && latest !== undefined && latest.until > job.arrivedAt
    // The wait for admission and the load are one delay.
    const since = isAdmitted ? latest.since : now
    const delay: Delay = (this.latest = { bottleneck: 'store', since, until: Infinity, isAdmitted })
    return (hasSucceeded) => {
      delay.until = host.now()
      if (hasSucceeded) host.scheduler.store?.loaded(now, delay.until)
    }
  }

  /**
   * Whether the first job may exceed `maxWaitMs`. Under overload, a load that has been sent may finish
   * first, because the store would otherwise load only for calls that are about to be refused.
   */
  get mayFinishLoad(): boolean {
    const { host, latest } = this
    if (latest?.until !== Infinity) return false
    return latest.isAdmitted || host.scheduler.store?.areLoadsQueueing(host.now()) === true
  }

  /** Returns what a job that arrived at this time has mostly waited for, or undefined for a handoff. */
  bottleneckSince(arrivedAt: number): Bottleneck | undefined {
    const { host } = this
    const { entry } = this.lane
    const now = host.now()
    const delay = entry
      ? { ...entry, bottleneck: host.scheduler.bottleneck, until: now }
      : this.latest
    const overlapMs = delay ? Math.min(now, delay.until) - Math.max(arrivedAt, delay.since) : 0
    if (delay !== undefined && 2 * overlapMs >= now - arrivedAt) return delay.bottleneck
    return this.hasStartedJob ? 'key' : undefined
  }

  /** Counts the refusal of a job that has waited for too long. The lane must not have left the queue yet. */
  refuse({ call, arrivedAt }: Job, now: number, isLasting?: boolean): Retry {
    const { overload } = this.host
    const bottleneck = this.bottleneckSince(arrivedAt)
    const refusal = { retry: overload.describeWait(bottleneck), isLasting }
    return overload.refuse(call, now, bottleneck, refusal)
  }
}
