/**
 * The number of consecutive ticks without a confirmation after which a follower is stalled, which
 * is about 5 s. Counting ticks keeps a pause of this process from being blamed on the follower.
 */
const STALL_TICKS = 25
/** The time for which a stalled follower is avoided. It doubles each time that the follower stalls. */
const [MIN_AVOID_MS, MAX_AVOID_MS] = [10_000, 600_000]
/** The delay before a failed test of a link is repeated. */
const RETEST_MS = 5_000
/** The size of the request that tests a link. Small packets can pass where large ones are dropped. */
const TEST_BYTES = 128 * 1_024

/** A follower that has stalled at least once. */
interface Suspect {
  isStalled: boolean
  avoidMs: number
  /** When the link is tested next. Infinity while a test is in flight. */
  testAt: number
}

/**
 * Finds the followers that are alive but confirm no batches. A stalled follower is used again only
 * after a large request has reached it, because a write would otherwise wait for it again.
 */
export class StallDetector {
  private readonly testLink: (name: string, bytes: number) => Promise<boolean>
  /** The batch that each follower has yet to confirm, and the number of ticks that it has waited. */
  private waits = new Map<string, readonly [sequence: number, ticks: number]>()
  private readonly suspects = new Map<string, Suspect>()

  constructor(testLink: (name: string, bytes: number) => Promise<boolean>) {
    this.testLink = testLink
  }

  /** The names of the stalled followers, in sorted order. */
  get stalled(): string[] {
    const stalled = [...this.suspects].filter(([, { isStalled }]) => isStalled)
    return stalled.map(([name]) => name).sort()
  }

  /** Whether the next tick is needed soon. */
  get isBusy(): boolean {
    return this.waits.size > 0 || this.stalled.length > 0
  }

  /** Call this method on each tick, with the sequence number of each unconfirmed batch. */
  update(unconfirmed: ReadonlyMap<string, number>, live: readonly string[], now: number): void {
    const before = this.waits
    this.waits = new Map()
    for (const [name, sequence] of unconfirmed) {
      if (!live.includes(name)) continue
      const wait = before.get(name)
      const ticks = wait?.[0] === sequence ? wait[1] + 1 : 0
      this.waits.set(name, [sequence, ticks])
      if (ticks >= STALL_TICKS) this.stall(name, now)
    }
    for (const [name, suspect] of this.suspects) {
      if (!live.includes(name)) this.suspects.delete(name)
      else if (suspect.isStalled && now >= suspect.testAt) void this.test(name, suspect, now)
    }
  }

  private stall(name: string, now: number): void {
    const known = this.suspects.get(name)
    const longerMs = Math.min(2 * (known?.avoidMs ?? 0), MAX_AVOID_MS)
    const avoidMs = known?.isStalled ? known.avoidMs : Math.max(MIN_AVOID_MS, longerMs)
    this.suspects.set(name, { isStalled: true, avoidMs, testAt: now + avoidMs })
  }

  private async test(name: string, suspect: Suspect, now: number): Promise<void> {
    suspect.testAt = Infinity
    suspect.isStalled = !(await this.testLink(name, TEST_BYTES))
    suspect.testAt = now + RETEST_MS
  }
}
