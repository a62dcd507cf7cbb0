import type { Cluster } from 'gyre'
import type { SimulatedWorld } from 'gyre/sim'
import { FAULTY } from '../../../lib/membership/core/index.js'

/** With the little data of a recipe, the memory store restores its backups well within this time. */
const REPAIR_MS = 500

/**
 * Calls `onLoss` for each `STATE_LOST` fault that follows an exit which the memory store cannot survive. In
 * such an exit, a process is killed just after it has declared a running member faulty. The process has
 * replaced that member, and still has the only current copy of some slots.
 */
export function watchRepairWindow(world: SimulatedWorld, onLoss: () => void): void {
  const repairEnds = new Map<number, number>()
  const watched = new WeakSet<Cluster>()
  let hasExitedEarly = false
  world.observe({
    changed(observer, subject, _from, to) {
      if (to === FAULTY && world.up(subject)) repairEnds.set(observer, world.now + REPAIR_MS)
    },
    fault(name, nodes, begins) {
      const isExit = begins && (name === 'kill' || name === 'crash')
      hasExitedEarly ||= isExit && nodes.some((node) => world.now < (repairEnds.get(node) ?? 0))
    },
    // The memory store's own messages reveal each member, including one that has just restarted.
    streamed(source) {
      const cluster = hasExitedEarly ? world.node(source).cluster : undefined
      if (cluster === undefined || watched.has(cluster)) return
      watched.add(cluster)
      cluster.on('fault', ({ code }) => code === 'STATE_LOST' && onLoss())
    },
  })
}
