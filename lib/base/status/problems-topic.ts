/**
 * The topic on which a member broadcasts problems that every member should report. The body is an
 * `AdapterStatus` as JSON, whose `name` is a ring, with the sender's wall clock time in `at`.
 */
export const PROBLEMS_TOPIC = 'gyre:problems'

/** The interval at which a broadcast is repeated while its problems last. */
export const PROBLEMS_REPEAT_MS = 15_000
