import { performance } from 'node:perf_hooks'
import type { ClusterRing } from '../../index.js'

/** Least time between two reports. */
const REPORT_INTERVAL_MS = 10_000

/**
 * Reports why requests fail, at most once in 10 s: a cluster that has lost half of its members fails every
 * other one.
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
