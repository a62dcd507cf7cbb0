// The flags with which V8 needs less CPU time for the tests.

/**
 * A test process is too short-lived to repay the optimising compiler's default effort, and has no
 * idle core for parallel garbage collection.
 */
export const COMPILER_FLAGS = [
  '--always-sparkplug',
  '--max-inlined-bytecode-size=60',
  '--max-inlined-bytecode-size-cumulative=200',
  '--no-flush-bytecode',
  '--no-lazy-feedback-allocation',
  '--single-threaded-gc',
  '--invocation-count-for-turbofan=20000',
]

/** Simulations create short-lived objects at a high rate, so a larger young generation saves time. */
export const SIMULATION_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  ...COMPILER_FLAGS,
]
