import { LeaseGrants, type Ask, type Grant } from '../../../lib/ownership/index.js'
import type { World } from '../world.js'

/** How long a message between a node and the store takes, in milliseconds. */
const STORE_MS = 1

/** A store of leases. Its messages may be late or lost (`World.store`); what it has granted never is. */
export class LeaseDouble {
  private readonly world: World
  private readonly ballot: LeaseGrants

  constructor(world: World, slots: number, takeAfterMs: number) {
    this.world = world
    this.ballot = new LeaseGrants({ slots, takeAfterMs, opensAt: 0 })
  }

  ask(node: number, ask: Ask, answer: (grant: Grant) => void): void {
    const { world } = this
    this.carry(node, () => {
      const granted = this.ballot.answer(world.now, ask)
      this.carry(node, () => answer({ kind: 'grant', round: ask.round, ...granted }))
    })
  }

  private carry(node: number, arrive: () => void): void {
    const delayMs = STORE_MS + this.world.store.delayMs(node)
    if (delayMs < Infinity) this.world.after(1_000 * delayMs, arrive)
  }
}
