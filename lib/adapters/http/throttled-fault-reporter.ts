import { performance } from 'node:perf_hooks'
import { ReportThrottle } from '../../base/report-throttle.js'
import type { ClusterRing } from '../../index.js'

/** Minimum time between two reports. */
const REPORT_INTERVAL_MS = 10_000

/**
 * Emits request failures as `fault` events, at most once every 10 s. Without this limit, a cluster
 * that has lost half of its members would emit a fault for half of all requests.
 */
export class ThrottledFaultReporter {
  private readonly ring: ClusterRing
  private readonly throttle = new ReportThrottle(REPORT_INTERVAL_MS)

  constructor(ring: ClusterRing) {
    this.ring = ring
  }

  report(failure: unknown): void {
    if (this.throttle.admit(performance.now())) this.ring.peers.fault(failure)
  }
}
