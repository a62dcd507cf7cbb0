/** The exit codes of `gyre sim`. */
export const EXIT = {
  pass: 0,
  safety: 1,
  /**
   * The result is inconclusive, because a run has done less than its test has requested, a sweep has never
   * reached a required situation or fault, or `shrink` was given a run that does not fail.
   */
  incomplete: 2,
  liveness: 3,
  /** The run is not deterministic: repeating it produced a different trace. */
  chance: 4,
  /** A metric is outside its limit. */
  gate: 5,
  usage: 64,
  internal: 70,
  interrupted: 130,
} as const
