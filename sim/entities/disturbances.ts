/** The time in which members find each other after a disturbance. */
const DISCOVERY_MS = 6_000

interface Disturbance {
  readonly fromMs: number
  untilMs: number
  /** Whether packets can be lost. A paused process receives them when it resumes. */
  readonly losesPackets: boolean
}

/** The periods in which members may have been unable to communicate. */
export class Disturbances {
  private readonly all: Disturbance[] = []

  get isEmpty(): boolean {
    return this.all.length === 0
  }

  /** Records the start of a disturbance, and returns a function that records its end. */
  begin(fromMs: number, losesPackets: boolean): (untilMs: number) => void {
    const disturbance = { fromMs, untilMs: Infinity, losesPackets }
    this.all.push(disturbance)
    return (untilMs) => void (disturbance.untilMs = untilMs)
  }

  /** Returns whether packets may have been lost at some time in a period. */
  losesPackets(fromMs: number, untilMs: number): boolean {
    return this.all.some(
      (one) => one.losesPackets && one.fromMs <= untilMs && one.untilMs >= fromMs,
    )
  }

  /** Returns whether running members have had the time to find each other. */
  isCalm(nowMs: number): boolean {
    return this.all.every(({ fromMs, untilMs }) => fromMs > nowMs || untilMs + DISCOVERY_MS < nowMs)
  }
}
