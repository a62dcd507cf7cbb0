import type { Network } from '../../network/network.js'
import type { SimulatedRing } from '../../world/rings/simulated-ring.js'
import type { LimitTimer } from '../limit-timer.js'

/**
 * Measures how long a partition separates its largest side from the owners of a slot. Such a slot has
 * an owner, but most requests for it fail. If several sides are equally large, each needs an owner.
 */
export class UnreachableOwnerTimer {
  private longestMs = 0
  /** The time at which each slot was cut off. An entry remains after its owner's lease expires. */
  private readonly since = new Map<number, number>()
  /** The search for sides takes quadratic time, so it is repeated only after a change. */
  private known = { state: '', sides: [] as number[][] }
  private readonly ring: SimulatedRing
  private readonly limits: LimitTimer | undefined

  constructor(ring: SimulatedRing, limits: LimitTimer | undefined) {
    this.ring = ring
    this.limits = limits
  }

  get figures(): Record<string, number> {
    return { unreachableMaxMs: Math.round(this.longestMs) }
  }

  sample(): void {
    const { since, sides } = this
    const { now } = this.ring.world
    const [oldest = now] = since.values()
    this.longestMs = Math.max(this.longestMs, now - oldest)
    this.limits?.period('unreachableMaxMs', oldest, now - oldest)
    if (sides.length < 2) return since.clear()
    const owned = sides.map((side) => this.slotsOf(side))
    const largest = owned.filter((_, i) => sides[i].length === sides[0].length)
    for (const slots of owned) {
      for (const slot of slots) {
        if (largest.every((reached) => reached.has(slot))) since.delete(slot)
        else if (!since.has(slot)) since.set(slot, now)
      }
    }
  }

  private get sides(): number[][] {
    const { world } = this.ring
    const running = world.running()
    const state = `${world.network.changes} ${running.join()}`
    if (state !== this.known.state) this.known = { state, sides: sidesOf(running, world.network) }
    return this.known.sides
  }

  private slotsOf(side: readonly number[]): Set<number> {
    const slots = new Set<number>()
    for (const node of side) {
      for (const slot of this.ring.node(node)?.ownership.heldSlots.keys() ?? []) slots.add(slot)
    }
    return slots
  }
}

/** Groups the nodes that can connect directly or through other nodes. The largest group comes first. */
function sidesOf(nodes: readonly number[], network: Network): number[][] {
  const left = new Set(nodes)
  const sides: number[][] = []
  for (const first of left) {
    const side = [first]
    left.delete(first)
    for (const one of side) {
      const linked = [...left].filter((to) => network.opens(one, to) || network.opens(to, one))
      for (const other of linked) {
        left.delete(other)
        side.push(other)
      }
    }
    sides.push(side)
  }
  return sides.toSorted((a, b) => b.length - a.length)
}
