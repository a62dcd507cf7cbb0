// Brings a system into a steady state directly before it is measured. V8 optimises a function only after
// many calls, and discards optimised code while a process waits for its turn.

/** The calls that the processes of a system must have served, because the cost has plateaus before then. */
const MIN_CALLS = 100_000
/** The cost has settled once this many consecutive steps have not lowered it by `MIN_GAIN`. */
const SETTLED_STEPS = 3
const MIN_GAIN = 0.03

const callsBySystem = new WeakMap()

/**
 * Runs steps of one second until the cost per call has settled. `run(callers, ms)` must return `calls` and
 * `cpuMicros`. `system` identifies the processes, and a `scale` below 1 shortens the warm-up for a test.
 * `minCalls` applies to every warm-up, because a slow system serves too few calls in three steps.
 */
export async function warmUp(system, run, scale, minCalls = 0) {
  const earlierCalls = callsBySystem.get(system) ?? 0
  const goal = Math.max(MIN_CALLS * scale ** 2, earlierCalls + minCalls * scale ** 2)
  let [lowestMicros, settledSteps] = [Infinity, 0]
  while (settledSteps < SETTLED_STEPS || callsBySystem.get(system) < goal) {
    // Few callers form no batches, and therefore run other code.
    const few = await run(3, 200 * scale)
    const { calls, cpuMicros } = await run(63, 800 * scale)
    callsBySystem.set(system, (callsBySystem.get(system) ?? 0) + few.calls + calls)
    const hasGained = cpuMicros < (1 - MIN_GAIN) * lowestMicros
    if (hasGained) lowestMicros = cpuMicros
    settledSteps = hasGained ? 0 : settledSteps + 1
  }
}

/** Divides the rounds into at most three turns, each of which needs a warm-up. Returns their lengths. */
export function turnsOf(rounds) {
  return [0, 1, 2].map((turn) => Math.ceil((rounds - turn) / 3)).filter((length) => length > 0)
}
