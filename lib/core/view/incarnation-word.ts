/**
 * A member's incarnation and state in one number: `incarnation << 2 | state`. Of two claims about a
 * member the one with the greater word holds, so one unsigned comparison decides. Kept as int32,
 * since V8 would box values of 2³¹ and more; the sign bit comes into use in the year 2043, hence
 * the unsigned comparison.
 */
export type Word = number

export const ALIVE = 0
export const SUSPECT = 1
export const FAULTY = 2
export const LEFT = 3
/** State of a member that is not known yet, or has been forgotten; never on the wire. */
export const ABSENT = 4

export type State = typeof ALIVE | typeof SUSPECT | typeof FAULTY | typeof LEFT
export type Standing = State | typeof ABSENT

export const STATE_NAMES = ['alive', 'suspect', 'faulty', 'left', 'absent'] as const
/** `alive` and `suspect` members are live; `faulty` and `left` ones are tombstones. */
export type StateName = (typeof STATE_NAMES)[State]

/** The greatest incarnation: 30 bits. */
export const MAX_INCARNATION: number = 2 ** 30 - 1

export function wordOf(incarnation: number, state: State): Word {
  return (incarnation << 2) | state
}

export function stateOf(word: Word): State {
  return (word & 3) as State
}

export function incarnationOf(word: Word): number {
  return word >>> 2
}

/** The merge rule: the greater word holds. Commutative, associative and idempotent, as any maximum. */
export function outranks(word: Word, other: Word): boolean {
  return word >>> 0 > other >>> 0
}

/** Alive or suspect: still a member, still probed, and still the owner of its slots. */
export function isLive(word: Word): boolean {
  return (word & 2) === 0
}

/** How far ahead of our wall clock an incarnation may be: a day. */
export const SKEW_SECONDS_MAX = 86_400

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
