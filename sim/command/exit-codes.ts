/** The exit codes of `gyre sim`. */
export const EXIT = {
  pass: 0,
  safety: 1,
  /** A sweep never met a situation that it must meet, or a shrunk run did not fail again. */
  unknown: 2,
  liveness: 3,
  /** A repeated run differs from the first one. */
  chance: 4,
  /** A figure is outside its gate. */
  gate: 5,
  usage: 64,
  internal: 70,
  interrupted: 130,
} as const
