/**
 * If a process waits at least this long for a CPU, the wait may explain a false failure detection.
 * Shorter waits caused no false detections in a test with a load average of 26 on two cores.
 */
const MIN_STARVATION_MS = 1_000
/**
 * How long the effects of CPU starvation can last after the starvation has ended. For example, a
 * member that was suspected during the starvation may be declared faulty later.
 */
const AFTERMATH_MS = 10_000
/**
 * Maximum number of recorded starvation periods. A demo run normally produces far fewer. The oldest
 * periods are dropped first.
 */
const MAX_PERIODS = 1_000

/** A period during which a process waited for a CPU, in Unix milliseconds. */
interface StarvedPeriod {
  readonly from: number
  readonly to: number
}

/** Records the periods during which the demo's processes were starved of CPU time. */
export class CpuStarvationLog {
  private spans: StarvedPeriod[] = []
  /** The longest time that any process has waited for a CPU. */
  longestMs = 0

  /** Records that a process waited for `ms` milliseconds, ending at time `to`. */
  add(to: number, ms: number): void {
    this.longestMs = Math.max(this.longestMs, ms)
    if (ms >= MIN_STARVATION_MS)
      this.spans = [...this.spans.slice(1 - MAX_PERIODS), { from: to - ms, to }]
  }

  /** Returns whether CPU starvation could have caused a failure at the given time. */
  explains(at: number): boolean {
    return this.spans.some(({ from, to }) => from <= at && at <= to + AFTERMATH_MS)
  }
}
