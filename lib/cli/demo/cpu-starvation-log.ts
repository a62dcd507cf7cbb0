/**
 * Shortest wait for a CPU that can cause a healthy member to be declared faulty. In a demo at a
 * load average of 26 on two cores, waits reached this length without causing a false positive.
 */
const MIN_STARVATION_MS = 1_000
/** How long after a wait its effects can last, because it may have started a suspicion. */
const AFTERMATH_MS = 10_000
/**
 * Maximum number of recorded periods, far more than a demo produces. The oldest are dropped first.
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
