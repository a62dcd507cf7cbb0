/**
 * A process that waits for longer misses its turn to answer, and others may declare it faulty. In a demo at a
 * load of 26 on two processors the longest wait was this long, and no member was declared faulty.
 */
const MIN_STARVATION_MS = 1_000
/** How long a wait has consequences: a suspicion that it began may last so long. */
const AFTERMATH_MS = 10_000
/** Far more than a demo has, which lasts minutes. The oldest are forgotten first. */
const MAX_PERIODS = 1_000

/** Time for which a process waited for a CPU, in milliseconds by one clock. */
interface StarvedPeriod {
  readonly from: number
  readonly to: number
}

/** Remembers when processes of the demo got no CPU. */
export class CpuStarvationLog {
  private spans: StarvedPeriod[] = []
  /** The longest time that a process got no CPU. */
  longestMs = 0

  /** Notes that a process has waited for `ms`, until `to`. */
  add(to: number, ms: number): void {
    this.longestMs = Math.max(this.longestMs, ms)
    if (ms >= MIN_STARVATION_MS)
      this.spans = [...this.spans.slice(1 - MAX_PERIODS), { from: to - ms, to }]
  }

  /** Whether what was wrong at this time can come from a lack of CPU. */
  explains(at: number): boolean {
    return this.spans.some(({ from, to }) => from <= at && at <= to + AFTERMATH_MS)
  }
}
