/** Interval at which a process checks how late its own timer is. */
const SAMPLE_INTERVAL_MS = 50

/** The time that has passed, and the processor time that all threads of the process have used. */
type Clocks = () => readonly [nowMs: number, usedMs: number]

const processClocks: Clocks = () => {
  const { user, system } = process.cpuUsage()
  return [performance.now(), (user + system) / 1_000]
}

/**
 * Measures how long this process waits for a processor. A timer that is late has waited, unless the process
 * itself has worked meanwhile: then the fault is ours and not the machine's.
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

  /** The longest wait since the last call, in whole milliseconds. */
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

/** For how long `cpuShare` works. */
const SHARE_MS = 100

/** The share of a processor that this process gets when it wants a whole one, in 0…1. */
export function cpuShare(): number {
  const [thenMs, thenUsedMs] = processClocks()
  while (performance.now() - thenMs < SHARE_MS);
  const [nowMs, usedMs] = processClocks()
  return (usedMs - thenUsedMs) / (nowMs - thenMs)
}
