/** Limits how often a recurring problem is reported. */
export class ReportThrottle {
  private readonly intervalMs: number
  private nextReportAt = -Infinity

  constructor(intervalMs: number) {
    this.intervalMs = intervalMs
  }

  /** Returns true at most once per interval. The caller must then make the report. */
  admit(now: number): boolean {
    if (now < this.nextReportAt) return false
    this.nextReportAt = now + this.intervalMs
    return true
  }
}
