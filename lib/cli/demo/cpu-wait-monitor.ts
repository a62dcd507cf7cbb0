/** Interval of the timer whose lateness is measured. */
const SAMPLE_INTERVAL_MS = 50

/** Returns the elapsed time and the CPU time that all threads of this process have used. */
type Clocks = () => readonly [nowMs: number, usedMs: number]

const processClocks: Clocks = () => {
  const { user, system } = process.cpuUsage()
  return [performance.now(), (user + system) / 1_000]
}

/**
 * Measures how long this process waits for a CPU, based on how late a timer fires. The process's
 * own CPU time is subtracted, so that only delays caused by other processes are counted.
 */
export class CpuWaitMonitor {
  private readonly timer: NodeJS.Timeout
  private readonly clocks: Clocks
  private last: readonly [nowMs: number, usedMs: number]
  private longestMs = 0

  constructor(clocks: Clocks = processClocks) {
    this.clocks = clocks
    this.last = clocks()
    this.timer = setInterval(() => this.sample(), SAMPLE_INTERVAL_MS)
    this.timer.unref()
  }

  /** Returns the longest wait since the previous call, rounded to milliseconds. */
  take(): number {
    this.sample()
    const waitedMs = this.longestMs
    this.longestMs = 0
    return waitedMs
  }

  close(): void {
    clearInterval(this.timer)
  }

  private sample(): void {
    const [[thenMs, thenUsedMs], [nowMs, usedMs]] = [this.last, this.clocks()]
    const waitedMs = nowMs - thenMs - SAMPLE_INTERVAL_MS - (usedMs - thenUsedMs)
    this.longestMs = Math.max(this.longestMs, Math.round(waitedMs))
    this.last = [nowMs, usedMs]
  }
}

/** Duration of the busy loop in `cpuShare`. */
const SHARE_MS = 100

/**
 * Measures the fraction of a CPU core, from 0 to 1, that this process gets while it runs a busy
 * loop.
 */
export function cpuShare(): number {
  const [thenMs, thenUsedMs] = processClocks()
  while (performance.now() - thenMs < SHARE_MS);
  const [nowMs, usedMs] = processClocks()
  return (usedMs - thenUsedMs) / (nowMs - thenMs)
}
