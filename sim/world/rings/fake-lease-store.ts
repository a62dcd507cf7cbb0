import { LeaseGrantTable, type Ask, type Grant } from '../../../lib/rings/ownership/index.js'
import type { World } from '../world.js'

/** The one-way latency between a node and the lease store, in milliseconds. */
const STORE_LATENCY_MS = 1

/**
 * An in-memory lease store for simulations. Faults can delay or drop its requests and responses
 * (see `World.store`), but it never loses a lease that it has granted.
 */
export class FakeLeaseStore {
  private readonly world: World
  private readonly grants: LeaseGrantTable

  constructor(world: World, slots: number, takeAfterMs: number) {
    this.world = world
    this.grants = new LeaseGrantTable({ slots, takeAfterMs, opensAt: 0 })
  }

  ask(node: number, ask: Ask, answer: (grant: Grant) => void): void {
    const { world } = this
    this.transmit(node, () => {
      const granted = this.grants.answer(world.now, ask)
      this.transmit(node, () => answer({ kind: 'grant', round: ask.round, ...granted }))
    })
  }

  private transmit(node: number, arrive: () => void): void {
    const delayMs = STORE_LATENCY_MS + this.world.store.delayMs(node)
    if (delayMs < Infinity) this.world.after(1_000 * delayMs, arrive)
  }
}
