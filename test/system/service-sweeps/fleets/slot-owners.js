import { range } from '../helpers.js'
import { OWN_SLOTS } from './conditions.js'

/** Follows the true owners of one ring's slots, and records a failure if a slot is taken from a healthy owner. */
export class SlotOwners {
  #run
  /** A slot has a `sender` and a `receiver` while its handoff is in flight. */
  #slots

  constructor(run, name, count) {
    this.#run = run
    this.#slots = range(count).map((slot) => ({ name: `${name}/${slot}`, owners: new Set() }))
  }

  /** Returns the name under which the ledger and the run know a slot. */
  nameOf(slot) {
    return this.#slots[slot].name
  }

  ownerOf(slot) {
    return [...this.#slots[slot].owners][0]
  }

  unsettled() {
    return this.#slots.filter(({ owners }) => owners.size !== 1).map(({ name }) => name)
  }

  follow(pod, ring) {
    const run = this.#run
    ring.on('acquire', ({ slots, reason, from }) => {
      run.log(pod, 'acquire', ring.name, `[${slots}]`, reason, from ?? '')
      run.movedAt = run.world.now
      for (const slot of slots) this.#acquired(pod, this.#slots[slot], reason)
    })
    ring.on('release', ({ slots, reason, to }) => {
      run.log(pod, 'release', ring.name, `[${slots}]`, reason, to ?? '')
      const receiver = reason === 'moved' ? run.members.findLast(({ id }) => id === to) : undefined
      for (const slot of slots) this.#released(pod, this.#slots[slot], receiver)
    })
  }

  /** Call this method at the moment of a fault, after the pods have been marked. */
  exposeSlots() {
    for (const slot of this.#slots) this.#expose(slot)
  }

  exited(pod) {
    for (const { owners } of this.#slots) owners.delete(pod)
  }

  #acquired(pod, slot, reason) {
    const run = this.#run
    const rival = [...slot.owners].find((other) => other !== pod && !other.hasFailed)
    if (rival && reason !== 'moved' && run.covers(pod, slot.name))
      run.fail('slot taken', `${slot.name} from ${rival} by ${pod}, with the reason "${reason}"`)
    slot.owners.add(pod)
    slot.sender = slot.receiver = undefined
  }

  #released(pod, slot, receiver) {
    slot.owners.delete(pod)
    // Partitioned pods take over the healthy pods' slots, and may hand them to each other.
    if (receiver === undefined || pod.hasFailed) return
    Object.assign(slot, { sender: pod, receiver })
    this.#expose(slot)
  }

  #expose(slot) {
    if (OWN_SLOTS.involves(slot).some((pod) => pod?.hasFailed)) this.#run.exposed.add(slot.name)
  }
}
