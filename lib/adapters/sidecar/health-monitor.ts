import type { Health } from './service-client.js'
import { setTimeout as sleep } from 'node:timers/promises'

const DEFAULT_MAX_FAILURES = 3
/** Interval of health checks. */
const CHECK_MS = 1_000
/** Interval after a bad answer. */
const RECHECK_MS = 250
/** Time for a service to start before its silence is reported, and the interval of further reports. */
const STARTING_MS = 5_000
const REPORT_INTERVAL_MS = 60_000

/**
 * Judges the health of a service. Bad answers and refused connections count at once. Silence needs longer:
 * while all its workers are busy, the check waits behind the requests that they answer.
 */
export class HealthMonitor {
  private readonly maxFailures: number
  private readonly report: (status: number | undefined) => void

  /**
   * `tell` gets the bad status of a service that is unwell, whose path may be wrong. Undefined: it does not
   * answer.
   */
  constructor(
    report: (status: number | undefined) => void,
    failures: number = DEFAULT_MAX_FAILURES,
  ) {
    this.maxFailures = failures
    this.report = report
  }

  /** Asks until the signal aborts, and calls `changed` with each change. At first the service is unwell. */
  async run(
    check: () => Promise<Health>,
    signal: AbortSignal,
    changed: (isHealthy: boolean) => void,
  ): Promise<void> {
    let isHealthy = false
    let failures = 0
    /** When the service last answered, and when each bad status was last told. */
    let answeredAt = performance.now()
    const reportedAt = new Map<number | undefined, number>()
    while (!signal.aborted) {
      const health = await check()
      if (signal.aborted) return
      failures = health.is === 'unhealthy' ? failures + 1 : 0
      const isGood = health.is === 'healthy'
      const wasHealthy: boolean = isHealthy
      isHealthy = isGood || (wasHealthy && health.is === 'unhealthy' && failures < this.maxFailures)
      if (isHealthy !== wasHealthy) changed(isHealthy)
      const now = performance.now()
      const { status } = health
      if (isHealthy || status !== undefined) answeredAt = now
      const isReported = now < (reportedAt.get(status) ?? -Infinity) + REPORT_INTERVAL_MS
      const isStarting = status === undefined && now < answeredAt + STARTING_MS
      if (!isHealthy && !isReported && !isStarting) {
        reportedAt.set(status, now)
        this.report(status)
      }
      await sleep(isGood ? CHECK_MS : RECHECK_MS, undefined, { signal }).catch(() => {})
    }
  }
}
