import type { Health } from './service-client.js'
import { setTimeout as sleep } from 'node:timers/promises'

const FAILURES = 3
/** Interval of health checks. */
const CHECK_MS = 1_000
/** Interval after a bad answer. */
const RECHECK_MS = 250
/** Time for a service to start before its silence is reported, and the interval of further reports. */
const STARTING_MS = 5_000
const TOLD_AGAIN_MS = 60_000

/**
 * Judges the health of a service. Bad answers and refused connections count at once. Silence needs longer:
 * while all its workers are busy, the check waits behind the requests that they answer.
 */
export class HealthWatch {
  private readonly failuresMax: number
  private readonly tell: (status: number | undefined) => void

  /**
   * `tell` gets the bad status of a service that is unwell, whose path may be wrong. Undefined: it does not
   * answer.
   */
  constructor(tell: (status: number | undefined) => void, failures: number = FAILURES) {
    this.failuresMax = failures
    this.tell = tell
  }

  /** Asks until the signal aborts, and calls `changed` with each change. At first the service is unwell. */
  async run(
    ask: () => Promise<Health>,
    signal: AbortSignal,
    changed: (isWell: boolean) => void,
  ): Promise<void> {
    let isWell = false
    let failures = 0
    /** When the service last answered, and when each bad status was last told. */
    let answeredAt = performance.now()
    const toldAt = new Map<number | undefined, number>()
    while (!signal.aborted) {
      const health = await ask()
      if (signal.aborted) return
      failures = health.is === 'unhealthy' ? failures + 1 : 0
      const isGood = health.is === 'healthy'
      const wasWell: boolean = isWell
      isWell = isGood || (wasWell && health.is === 'unhealthy' && failures < this.failuresMax)
      if (isWell !== wasWell) changed(isWell)
      const now = performance.now()
      const { status } = health
      if (isWell || status !== undefined) answeredAt = now
      const isTold = now < (toldAt.get(status) ?? -Infinity) + TOLD_AGAIN_MS
      const isStarting = status === undefined && now < answeredAt + STARTING_MS
      if (!isWell && !isTold && !isStarting) {
        toldAt.set(status, now)
        this.tell(status)
      }
      await sleep(isGood ? CHECK_MS : RECHECK_MS, undefined, { signal }).catch(() => {})
    }
  }
}
