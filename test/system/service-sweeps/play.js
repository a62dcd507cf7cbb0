/**
 * Plays a plan of a sweep in the simulator. Returns the first description of each kind of failure,
 * and the counts of what has happened.
 */
export async function play(gyre, sweep, plan, trace = () => {}) {
  const result = { failures: new Map(), counts: {} }
  const latency = { kind: 'uniform', minMs: plan.latencyMs / 2, maxMs: plan.latencyMs }
  const options = { seed: plan.seed, network: { latency }, checks: false }
  const limits = sweep.limitsOf(plan)
  try {
    await gyre.simulate({ ...options, nodes: plan.nodes ?? plan.members }, (world) => {
      return sweep.direct(new sweep.Run({ gyre, world, plan, limits, result, trace }))
    })
  } catch (error) {
    result.failures.set('uncaught error', error.stack)
  }
  return result
}
