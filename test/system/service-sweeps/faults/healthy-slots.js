import { range } from '../helpers.js'
import { INTERIM_OWNER, OWN_SLOTS } from './conditions.js'

/** Follows the slots whose state the victim's fault must not harm, while a planned change moves them. */
export class HealthySlots {
  #run
  #victim
  #slots
  /** The victim's id outlives its process. */
  #victimIds

  constructor(run, victim, healthy) {
    const running = healthy.filter(({ ring }) => ring !== undefined)
    this.#run = run
    this.#victim = victim
    this.#victimIds = [victim.id, 'replacement']
    this.#slots = new Set(
      range(run.plan.slots).filter((slot) => OWN_SLOTS.belongsToHealthy(slot, victim, running)),
    )
  }

  toString() {
    return `${[...this.#slots]}`
  }

  covers = (member, slot) => member !== this.#victim && this.#slots.has(slot)

  /** Removes the slots that a young cluster has handed to the victim before the fault. */
  excludeVictimSlots() {
    for (const slot of this.#victim.ring.owned) this.#slots.delete(slot)
  }

  /** Handles the `acquire` and `release` events of all members. */
  follow = (member, event, { slots, reason, to }) => {
    if (member === this.#victim) return
    if (event === 'release' && reason === 'moved' && this.#victimIds.includes(to))
      for (const slot of slots) this.#slots.delete(slot)
    if (event !== 'acquire' || !INTERIM_OWNER.keepsState(this.#run.plan)) return
    for (const slot of slots.filter((one) => !this.#slots.has(one))) {
      this.#slots.add(slot)
      for (const part of this.#run.parts) part.adopted?.(slot)
    }
  }
}
