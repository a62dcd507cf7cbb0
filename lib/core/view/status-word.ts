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
