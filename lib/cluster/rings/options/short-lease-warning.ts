import type { RingSettings } from './ring-settings.js'

/** The part of a lease that remains when its next renewal becomes due. */
const REMAINING_AT_RENEWAL = 0.8
/** A due renewal waits up to one gossip interval, and half an interval is allowed for late timers. */
const WAIT_INTERVALS = 1.5

/** Logs one warning if a ring's timings are too short for a healthy owner to keep its slots. */
export class ShortLeaseWarning {
  private hasWarned = false
  private readonly name: string
  private readonly settings: RingSettings
  private readonly intervalMs: number
  private readonly warn: (message: string) => void

  constructor(
    name: string,
    settings: RingSettings,
    intervalMs: number,
    warn: (message: string) => void,
  ) {
    this.name = name
    this.settings = settings
    this.intervalMs = intervalMs
    this.warn = warn
  }

  /** Returns true if `check` would warn of this round-trip time. */
  wouldWarn(roundTripMs: number): boolean {
    return !this.hasWarned && this.settings[this.option] < this.neededMs(roundTripMs)
  }

  /** Checks the timings, given the round-trip time to each voter. A ring may have no voters. */
  check(roundTripsMs: readonly number[]): void {
    const sorted = roundTripsMs.toSorted((one, other) => one - other)
    const quorumMs = sorted[sorted.length >> 1] ?? 0
    if (!this.wouldWarn(quorumMs)) return
    this.hasWarned = true
    const { name, settings, option, intervalMs } = this
    const distance = quorumMs > 0 ? `, and a round trip to the voters takes ${quorumMs} ms` : ''
    const why =
      settings.mode === 'available'
        ? `the ring runs only every ${intervalMs} ms (gossipIntervalMs), and treats a longer gap as a pause of the process`
        : `leases are renewed at most every ${intervalMs} ms (gossipIntervalMs)${distance}`
    this.warn(
      `ring "${name}" may stop serving its slots on a healthy member, because ${option} is ${settings[option]} but ${why}; set ${option} to at least ${this.neededMs(quorumMs)}`,
    )
  }

  /** The option that limits how long an owner may go without a tick or a renewal. */
  private get option(): 'hangMs' | 'stopAfterMs' {
    const { mode, hangMs, stopAfterMs } = this.settings
    return mode === 'available' && hangMs < stopAfterMs ? 'hangMs' : 'stopAfterMs'
  }

  /** Two round trips are needed, because a handoff discards a renewal that is in flight. */
  private neededMs(roundTripMs: number): number {
    return Math.ceil((WAIT_INTERVALS * this.intervalMs + 2 * roundTripMs) / REMAINING_AT_RENEWAL)
  }
}
