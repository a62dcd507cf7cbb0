import type { SettleCondition } from '../checks/index.js'
import type { SimulatedRing } from '../world/rings/simulated-ring.js'
import { whyNotConverged } from '../checks/rings/ring-convergence.js'
import type { World } from '../world/world.js'

/**
 * Evaluates each condition of a steady state, considering only the nodes that are running and not
 * leaving.
 */
export function steadyStateConditions(
  world: World,
  owners: SimulatedRing | undefined,
): Record<SettleCondition, boolean> {
  const up = world.running().filter((index) => world.truth.leaving[index] === 0)
  const engines = up.map((index) => world.engine(index))
  const names = new Set(up.map((index) => world.clusterOf(index)))
  const groups = [...names].map((name) => up.filter((index) => world.clusterOf(index) === name))
  const all = (holds: (members: number[]) => boolean): boolean => groups.every(holds)
  const alive = all((members) => {
    const live = (index: number): boolean => world.engine(index).liveCount === members.length
    return members.every((index) => world.engine(index).started && live(index))
  })
  return {
    alive,
    equal: alive && all((members) => world.viewsEqual(members)),
    // A node without peers is exempt, because it can neither gossip its remaining rumours nor
    // improve its health score by probing.
    quiet: engines.every((one) => one.rumourCount === 0 || one.liveCount === 1),
    well: engines.every((one) => one.health === 0 || one.liveCount === 1),
    owned: owners === undefined || whyNotConverged(owners) === undefined,
  }
}

/**
 * Lists the ways in which the cluster has failed to return to a steady state after the warm-up
 * phase (check L15).
 */
export function problemsAfterPrelude(world: World, owners: SimulatedRing | undefined): string[] {
  const unmet = Object.entries(steadyStateConditions(world, owners)).filter(([, isMet]) => !isMet)
  const ring = owners?.all() ?? []
  // Check the `minority` flag only if all nodes started together. Otherwise, a member may have had
  // just one peer, in which case it cannot distinguish that peer's death from a partition.
  const outvoted = ring.filter((node) => world.startedTogether && node.ringMembers.minority)
  return [
    ...unmet.map(([rest]) => `the condition "${rest}" is not met`),
    ...outvoted.map(({ id }) => `${id} believes that it is on the minority side of a partition`),
  ]
}
