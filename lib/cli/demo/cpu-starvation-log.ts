/**
 * The shortest wait for a CPU that is treated as a possible cause of a false failure detection. In
 * a test run with a load average of 26 on two cores, waits of up to this length caused no false
 * detections.
 */
const MIN_STARVATION_MS = 1_000
/**
 * How long a period of CPU starvation can affect the cluster after it ends. A member that was
 * suspected during the period may be declared faulty later.
 */
const AFTERMATH_MS = 10_000
/**
 * Maximum number of recorded starvation periods, which is far more than a demo run produces. The
 * oldest periods are dropped first.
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
