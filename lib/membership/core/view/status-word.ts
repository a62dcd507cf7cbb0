/**
 * A status word, which packs a member's incarnation and state into one integer as `incarnation << 2
 * | state`.
 *
 * When two updates about a member conflict, the greater status word wins. Status words are stored
 * as int32, because V8 allocates larger numbers on the heap. They must be compared as unsigned
 * integers, because incarnations will reach the sign bit in 2043.
 */
export type Word = number

export const ALIVE = 0
export const SUSPECT = 1
export const FAULTY = 2
export const LEFT = 3
/**
 * The pseudo-state of a member that is not yet known or has been removed. It is never sent over the
 * network.
 */
export const ABSENT = 4

export type State = typeof ALIVE | typeof SUSPECT | typeof FAULTY | typeof LEFT
export type Standing = State | typeof ABSENT

export const STATE_NAMES = ['alive', 'suspect', 'faulty', 'left', 'absent'] as const
/**
 * The name of a member state. `alive` and `suspect` members are live, while `faulty` and `left`
 * members are kept only as tombstones.
 */
export type StateName = (typeof STATE_NAMES)[State]

/** The highest possible incarnation, which is limited to 30 bits. */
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

/**
 * Returns true if the status word `word` overrides `other`. Merging always keeps the greater status
 * word, so updates can safely arrive out of order or more than once.
 */
export function outranks(word: Word, other: Word): boolean {
  return word >>> 0 > other >>> 0
}

/**
 * Returns true if the member is alive or suspect. Live members are still probed and keep their
 * slots.
 */
export function isLive(word: Word): boolean {
  return (word & 2) === 0
}

/**
 * Maximum amount by which an incarnation may be ahead of the local wall clock, in seconds (one
 * day).
 */
export const SKEW_SECONDS_MAX = 86_400
