import type { SimulatedWorld } from 'gyre/sim'
import { FAULTY } from '../../../lib/membership/core/index.js'

/** With the little data of a recipe, the memory store restores its backups well within this time. */
const REPAIR_MS = 500

/**
 * Calls `onExit` if a process is killed just after it has declared a running member faulty. The process has
 * then replaced that member, and still has the only current copy of some slots, so the guarantees of the
 * memory store exclude their loss.
 */
export function watchRepairWindow(world: SimulatedWorld, onExit: () => void): void {
  const repairEnds = new Map<number, number>()
  world.observe({
    changed(observer, subject, _from, to) {
      if (to === FAULTY && world.up(subject)) repairEnds.set(observer, world.now + REPAIR_MS)
    },
    fault(name, nodes, begins) {
      const isExit = begins && (name === 'kill' || name === 'crash')
      if (isExit && nodes.some((node) => world.now < (repairEnds.get(node) ?? 0))) onExit()
    },
  })
}
