import { performance } from 'node:perf_hooks'
import type { ClusterRing } from '../../index.js'

/** Minimum time between two reports. */
const REPORT_INTERVAL_MS = 10_000

/**
 * Emits request failures as `fault` events, at most once every 10 s. Without this limit, a cluster
 * that has lost half of its members would emit a fault for half of all requests.
 */
export class ThrottledFaultReporter {
  private readonly ring: ClusterRing
  private quietUntil = 0

  constructor(ring: ClusterRing) {
    this.ring = ring
  }

  report(failure: unknown): void {
    const now = performance.now()
    if (now < this.quietUntil) return
    this.quietUntil = now + REPORT_INTERVAL_MS
    this.ring.peers.fault(failure)
  }
}
