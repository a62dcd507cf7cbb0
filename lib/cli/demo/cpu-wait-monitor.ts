/** Interval at which a process checks how late its own timer is. */
const EVERY_MS = 50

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
export class CpuWait {
  private readonly timer: NodeJS.Timeout
  private readonly clocks: Clocks
  private last: readonly [nowMs: number, usedMs: number]
  private longestMs = 0

  constructor(clocks: Clocks = processClocks) {
    this.clocks = clocks
    this.last = clocks()
    this.timer = setInterval(() => this.look(), EVERY_MS)
    this.timer.unref()
  }

  /** The longest wait since the last call, in whole milliseconds. */
  take(): number {
    this.look()
    const waitedMs = this.longestMs
    this.longestMs = 0
    return waitedMs
  }

  close(): void {
    clearInterval(this.timer)
  }

  private look(): void {
    const [[thenMs, thenUsedMs], [nowMs, usedMs]] = [this.last, this.clocks()]
    const waitedMs = nowMs - thenMs - EVERY_MS - (usedMs - thenUsedMs)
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

/**
 * A process that waits for longer misses its turn to answer, and others may declare it faulty. In a demo at a
 * load of 26 on two processors the longest wait was this long, and no member was declared faulty.
 */
const BUSY_MS = 1_000
/** How long a wait has consequences: a suspicion that it began may last so long. */
const AFTER_MS = 10_000
/** Far more than a demo has, which lasts minutes. The oldest are forgotten first. */
const TIMES_MAX = 1_000

/** Time for which a process waited for a CPU, in milliseconds by one clock. */
interface BusyTime {
  readonly from: number
  readonly to: number
}

/** Remembers when processes of the demo got no CPU. */
export class BusyTimes {
  private spans: BusyTime[] = []
  /** The longest time that a process got no CPU. */
  longestMs = 0

  /** Notes that a process has waited for `ms`, until `to`. */
  add(to: number, ms: number): void {
    this.longestMs = Math.max(this.longestMs, ms)
    if (ms >= BUSY_MS) this.spans = [...this.spans.slice(1 - TIMES_MAX), { from: to - ms, to }]
  }

  /** Whether what was wrong at this time can come from a lack of CPU. */
  explains(at: number): boolean {
    return this.spans.some(({ from, to }) => from <= at && at <= to + AFTER_MS)
  }
}
