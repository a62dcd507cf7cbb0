import type { SimulatedRing } from '../../world/rings/simulated-ring.js'
import { canOwn } from './can-own.js'

/**
 * Returns the reason why the ring has not converged, or undefined if it has (check L10). In a
 * converged ring, every slot has exactly one active owner, which matches the placement and is known
 * to all members. A request sent to any member therefore reaches the owner within one hop (R11).
 */
export function whyNotConverged(simulatedRing: SimulatedRing): string | undefined {
  const { world, plan } = simulatedRing
  const up = world.running().filter((index) => world.truth.leaving[index] === 0)
  const nodes = up.map((index) => simulatedRing.node(index)).filter((node) => node !== undefined)
  // If every running member is leaving the ring, there is no member to hand the slots to.
  if (nodes.every((node) => node.ringMembers.participants.length === 0)) return undefined
  if (nodes.some((node) => node.ownership.hasOutgoingHandoffs))
    return 'handoffs are still in progress'
  for (let slot = 0; slot < plan.slots; slot++) {
    const acting = nodes.filter((node) => node.acts(slot))
    if (canOwn(world, simulatedRing.all(), slot) && acting.length !== 1) {
      return `slot ${slot} has ${acting.length} owners`
    }
    const [owner] = acting
    for (const node of owner === undefined ? [] : nodes) {
      const target = node.ring.ownerOfSlot(slot)
      if (owner.id !== target)
        return `slot ${slot} is owned by "${owner.id}", but the placement assigns it to "${target}"`
      if (node.ownership.claims.holder(slot) !== owner.id)
        return `"${node.id}" does not know the owner of slot ${slot}`
    }
  }
  return undefined
}
