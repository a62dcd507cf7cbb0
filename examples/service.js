// A minimal service for the simulator examples. Each key is handled only by the member that owns
// it.
export class Service {
  handled = []
  #ring

  constructor(cluster) {
    this.#ring = cluster.ring('work', { slots: 64 })
  }

  /** Handles a key if this member owns it. Always returns the id of the key's owner. */
  handle(key) {
    const owner = this.#ring.owner(key)?.member.id
    if (this.#ring.owns(key)) this.handled.push(key)
    return owner
  }
}
