// The delays between the attempts of work that runs users' code. They are randomised, so that
// entities that have failed together, for example in a deadlock, are not retried in step.

/** The delays before a call runs its method again. They allow ten runs in the default timeout. */
const RERUN_DELAYS_MS = [2, 50, 150, 450, 1_350, 4_000, 8_000]
const BACKGROUND_DELAY_MS = 1_000
const MAX_BACKGROUND_DELAY_MS = 60_000
const CRASH_DELAYS_MS = [10_000, 120_000, 1_200_000, 3_600_000]
/** The largest share by which a delay is extended at random. */
const MAX_JITTER = 0.25

/** Returns the delay for a call whose method has run `runs` times without an outcome. */
export function rerunDelayMs(runs: number): number {
  return withJitter(RERUN_DELAYS_MS[Math.min(runs, RERUN_DELAYS_MS.length) - 1])
}

/** Returns the delay for work that has failed `failures` times in a row. */
export function backgroundDelayMs(failures: number, jitter?: number): number {
  return withJitter(
    Math.min(MAX_BACKGROUND_DELAY_MS, BACKGROUND_DELAY_MS * 2 ** (failures - 1)),
    jitter,
  )
}

/** Returns the shortest time in which work can fail `failures` times in a row. */
export function minFailingMs(failures: number): number {
  const doublings = Math.ceil(Math.log2(MAX_BACKGROUND_DELAY_MS / BACKGROUND_DELAY_MS))
  const growing = Math.min(failures - 1, doublings)
  return (
    BACKGROUND_DELAY_MS * (2 ** growing - 1) + MAX_BACKGROUND_DELAY_MS * (failures - 1 - growing)
  )
}

/** Returns the delay for work that has crashed `repeats` times after its first crash. */
export function crashDelayMs(repeats: number, jitter?: number): number {
  return withJitter(CRASH_DELAYS_MS[Math.min(repeats, CRASH_DELAYS_MS.length) - 1], jitter)
}

/** A `jitter` of 1 yields the upper bound of the delay. */
function withJitter(delayMs: number, jitter: number = Math.random()): number {
  return Math.floor(delayMs * (1 + jitter * MAX_JITTER))
}
