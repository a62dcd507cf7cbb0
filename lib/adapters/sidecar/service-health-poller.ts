import type { Health } from './local-service-http-client.js'
import { setTimeout as sleep } from 'node:timers/promises'

const DEFAULT_MAX_FAILURES = 3
/** Interval between health checks while the service is healthy. */
const CHECK_MS = 1_000
/** Interval between health checks after a check has failed. */
const RECHECK_MS = 250
/**
 * Grace period that gives the service time to start. An unresponsive service is not reported during
 * this period.
 */
const STARTING_MS = 5_000
const REPORT_INTERVAL_MS = 60_000

/**
 * Polls a service's health endpoint and decides whether the service is healthy. Error responses and
 * refused connections count as failures immediately. A check that gets no response fails only after
 * a long timeout, because it may just be queued behind other requests while the service is busy.
 */
export class ServiceHealthPoller {
  private readonly maxFailures: number
  private readonly report: (status: number | undefined) => void

  /**
   * `report` is called periodically while the service is unhealthy, so that a wrong health path
   * gets noticed. It receives the HTTP status, or undefined if there was no response.
   */
  constructor(
    report: (status: number | undefined) => void,
    failures: number = DEFAULT_MAX_FAILURES,
  ) {
    this.maxFailures = failures
    this.report = report
  }

  /**
   * Polls until the signal aborts, and calls `changed` whenever the health changes. The service
   * starts as unhealthy.
   */
  async run(
    check: () => Promise<Health>,
    signal: AbortSignal,
    changed: (isHealthy: boolean) => void,
  ): Promise<void> {
    let isHealthy = false
    let failures = 0
    /** When the service last responded. */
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
