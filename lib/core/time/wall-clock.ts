import { MAX_INCARNATION, SKEW_SECONDS_MAX } from '../view/status-word.js'

/** The wall clock in milliseconds is told modulo this, about 12 days, so that it stays within int32. */
const WALL_MODULUS_MS = 2 ** 30

/**
 * Knows the wall-clock time by the engine's clock: to refuse incarnations too far in the future, and to begin
 * periods together with others.
 */
export class WallClock {
  /** Seconds since 2026-01-01 UTC when the engine's clock stood at 0. */
  private epochSeconds: number
  /** The wall clock, modulo `WALL_MS`, when the engine's clock stood at 0. */
  private offsetMs = 0

  constructor(epochSeconds: number) {
    this.epochSeconds = Math.floor(epochSeconds)
    this.align(0, epochSeconds)
  }

  /** The wall clock in milliseconds, modulo `WALL_MS`. It follows a clock that is set. */
  wallMs(now: number): number {
    return (now + this.offsetMs) % WALL_MODULUS_MS
  }

  /** The greatest incarnation that is accepted at this time. */
  maxIncarnation(now: number): number {
    const seconds = this.epochSeconds + Math.floor(now / 1_000) + SKEW_SECONDS_MAX
    return Math.min(MAX_INCARNATION - 1, seconds)
  }

  /** Takes the current wall-clock time. The ceiling only rises: a clock that was set back is ignored. */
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
