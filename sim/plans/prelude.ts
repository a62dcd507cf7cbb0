/**
 * A warm-up phase of restarts and replacements that runs before the first fault of a scenario, so
 * that the cluster resembles a long-running deployment.
 */
export interface Prelude {
  /**
   * The number of restarts in which a node keeps its id. Each node restarts three times in a row,
   * and then it is the next node's turn.
   */
  readonly restarts: number
  /** The number of members that join under a new id and are then killed. */
  readonly replacements: number
  /** The number of members that join under a new id and then leave gracefully. */
  readonly leaves: number
  /**
   * The number of killed members whose addresses are reused by a second cluster with the same name.
   * Must not exceed `replacements`.
   */
  readonly reuses: number
}

/** The predefined preludes, which scenario files and `--prelude` can select by name. */
export const PRELUDES: Readonly<Record<'short' | 'long', Prelude>> = {
  short: { restarts: 6, replacements: 8, leaves: 8, reuses: 2 },
  long: { restarts: 24, replacements: 200, leaves: 100, reuses: 8 },
}

/** Maximum value of each field of a `Prelude`. */
export const MAX_PRELUDE_COUNT = 5_000
