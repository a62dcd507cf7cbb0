import { LeaseGrants, type Ask, type Grant } from '../../../lib/ownership/index.js'
import type { World } from '../world.js'

/** How long a message between a node and the store takes, in milliseconds. */
const STORE_LATENCY_MS = 1

/** A store of leases. Its messages may be late or lost (`World.store`); what it has granted never is. */
export class FakeLeaseStore {
  private readonly world: World
  private readonly grants: LeaseGrants

  constructor(world: World, slots: number, takeAfterMs: number) {
    this.world = world
    this.grants = new LeaseGrants({ slots, takeAfterMs, opensAt: 0 })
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
