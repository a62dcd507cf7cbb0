import { MAX_INCARNATION, SKEW_SECONDS_MAX } from '../view/status-word.js'

/**
 * The wall-clock time in milliseconds is stored modulo this value (about 12 days), so that it fits
 * into an int32.
 */
const WALL_MODULUS_MS = 2 ** 30

/**
 * Derives the wall-clock time from the engine's monotonic clock. The engine needs the wall-clock
 * time to reject incarnations that are too far in the future, and to align its probe periods with
 * those of other members.
 */
export class WallClock {
  /** The wall-clock time at which the engine's clock was 0, in seconds since 2026-01-01 UTC. */
  private epochSeconds: number
  /**
   * The wall-clock time at which the engine's clock was 0, in milliseconds modulo
   * `WALL_MODULUS_MS`.
   */
  private offsetMs = 0

  constructor(epochSeconds: number) {
    this.epochSeconds = Math.floor(epochSeconds)
    this.align(0, epochSeconds)
  }

  /**
   * Returns the wall-clock time in milliseconds, modulo `WALL_MODULUS_MS`. It follows clock
   * adjustments in both directions.
   */
  wallMs(now: number): number {
    return (now + this.offsetMs) % WALL_MODULUS_MS
  }

  /** Returns the highest incarnation that is accepted at time `now`. */
  maxIncarnation(now: number): number {
    const seconds = this.epochSeconds + Math.floor(now / 1_000) + SKEW_SECONDS_MAX
    return Math.min(MAX_INCARNATION - 1, seconds)
  }

  /** Sets the current wall-clock time. Setting the clock back does not lower `maxIncarnation`. */
  set(now: number, epochSeconds: number): void {
    const seconds = Math.floor(epochSeconds) - Math.floor(now / 1_000)
    this.epochSeconds = Math.max(this.epochSeconds, seconds)
    this.align(now, epochSeconds)
  }

  private align(now: number, epochSeconds: number): void {
    const offsetMs = (Math.round(1_000 * epochSeconds) - now) % WALL_MODULUS_MS
    this.offsetMs = offsetMs < 0 ? offsetMs + WALL_MODULUS_MS : offsetMs
  }
}
