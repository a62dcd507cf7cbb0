/** A partition of up to this time ends early enough before the default `hangMs`. */
const BRIEF_MS = 25_000

/**
 * Knows which copy of each slot's state must survive a partition. Each acquisition without a state starts a copy.
 * The first copy must survive, unless the partition is long and a healthy heir has used its own copy.
 */
export class SurvivingCopies {
  #run
  #options
  #required = new Map()

  constructor(run, options) {
    this.#run = run
    this.#options = options
  }

  /** Returns the name of a new copy. */
  start(pod, slot) {
    const { mode, hasWorkers } = this.#options
    const copy = `${pod}@${this.#run.world.now}`
    this.#required.getOrInsert(slot, copy)
    // A worker uses its slot immediately, and a lease that an heir has won cannot be renewed.
    if (hasWorkers || mode !== 'available') this.use(pod, slot, copy)
    return copy
  }

  use(pod, slot, copy) {
    if (!pod.hasFailed && this.#run.plan.faultMs > BRIEF_MS) this.#required.set(slot, copy)
  }

  verify(slot, name, copy) {
    const required = this.#required.get(slot)
    if (this.#run.plan.fault === 'partition' && copy !== required)
      this.#run.fail('wrong copy', `${name} has the copy of ${copy}, expected that of ${required}`)
  }
}
