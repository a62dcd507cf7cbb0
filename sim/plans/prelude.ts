/** The history that a cluster goes through before the first fault of a scenario. */
export interface Prelude {
  /** Restarts of the scenario's nodes under the same id, three in a row for each node. */
  readonly restarts: number
  /** Members that join under a new id and are killed. */
  readonly replacements: number
  /** Members that join under a new id and leave gracefully. */
  readonly leaves: number
  /** Addresses of killed members that a second cluster with the same name reuses; at most `replacements`. */
  readonly reuses: number
}

/** The preludes that scenario files and `--prelude` can name. */
export const PRELUDES: Readonly<Record<'short' | 'long', Prelude>> = {
  short: { restarts: 6, replacements: 8, leaves: 8, reuses: 2 },
  long: { restarts: 24, replacements: 200, leaves: 100, reuses: 8 },
}

/** The largest count in a prelude. */
export const MAX_PRELUDE_COUNT = 5_000
