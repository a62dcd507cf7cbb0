// test/typescript-hooks.mjs substitutes this module for the simulator's own, so that every simulation
// in every test ends with a check for leaks and for violated invariants.
import { violations } from '../../lib/base/invariant.js'
import * as unchecked from '../../sim/simulate/simulate.js'
import type { SimulatedWorld } from '../../sim/simulate/world/simulated-world.js'
import { leaksOf } from './entity-leaks.js'

/** The census cannot see a call that a handoff or a link holds, so such a call gets time to end. */
const [PATIENCE_MS, POLL_MS] = [120_000, 250]

export const simulate: typeof unchecked.simulate = (options, main) =>
  unchecked.simulate(options, withLeakCheck(main)).finally(throwFirstViolation)

export const simulatePlan: typeof unchecked.simulatePlan = (options, plan, main) =>
  unchecked.simulatePlan(options, plan, withLeakCheck(main)).finally(throwFirstViolation)

function withLeakCheck<T>(main: (world: SimulatedWorld) => Promise<T>): typeof main {
  return async (world) => {
    const result = await main(world)
    const endsAt = world.now + PATIENCE_MS
    while (leaksIn(world).length > 0) {
      if (world.now >= endsAt) throw new Error(`the test has leaked: ${leaksIn(world).join('; ')}`)
      await world.sleep(POLL_MS)
    }
    return result
  }
}

/** A violation is the likely cause of any other error of its simulation, and so replaces that error. */
function throwFirstViolation(): void {
  const [first] = violations.splice(0)
  if (first !== undefined) throw first
}

function leaksIn(world: SimulatedWorld): string[] {
  return world['instances'].flatMap(({ alive, cluster }) =>
    alive && cluster ? leaksOf(cluster) : [],
  )
}
