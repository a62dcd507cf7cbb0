import { LinkLiveness } from '../../lib/cluster/messages/link-liveness.js'

/**
 * Makes a simulated member read slowly, which the simulated network cannot do because its connections are
 * never congested. Each link to that member then writes one message of at least one frame per `intervalMs`.
 * Returns a function that ends the fault.
 */
export function readSlowly(member: string, intervalMs: number): () => void {
  const { prototype } = LinkLiveness
  const { taken } = prototype
  const ready = new WeakSet<LinkLiveness>()
  prototype.taken = function () {
    if (this.multiplexer.peer !== member || ready.delete(this)) return taken.call(this)
    return new Promise((resolve) => setTimeout(() => (ready.add(this), resolve()), intervalMs))
  }
  return () => void (prototype.taken = taken)
}
