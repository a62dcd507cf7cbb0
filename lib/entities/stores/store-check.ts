import { GyreError } from '../../base/error.js'
import { truncate } from '../../base/truncate.js'
import type { CallOptions, ClusterRing, RingPeers, Term } from '../../index.js'
import type { EntityStore } from './entity-store.js'

const TOPIC = 'entity-store'
const MAX_DESCRIPTION_LENGTH = 256

/**
 * Detects members that host one entity type with different stores. Each host compares its store with
 * that of the owner of slot 0, so the check needs only one request per member and change of owner.
 */
export class StoreCheck {
  /** Stops responding to other members. */
  readonly close: () => void
  private readonly ring: ClusterRing
  private readonly description: string
  /** The term of slot 0 for which a comparison is in progress or complete. */
  private term: Term | undefined

  constructor(ring: ClusterRing, { description = 'a custom store' }: EntityStore) {
    this.ring = ring
    this.description = normalise(Buffer.from(description))
    this.close = ring.peers.handle(TOPIC, () => Buffer.from(this.description))
  }

  /** Compares the stores if slot 0 has a new owner. Call this method periodically. Never rejects. */
  async update(): Promise<void> {
    const { ring, description } = this
    const owner = ring.ownerOfSlot(0)
    if (owner === undefined || owner.member.isSelf || owner.term === this.term) return
    if (ring.owned.length === 0) return
    const { id } = owner.member
    this.term = owner.term
    let other: string
    try {
      other = await requestDescription(ring.peers, id)
    } catch (error) {
      // A member that has opened the ring without the type has no handler.
      if ((error as GyreError).code !== 'NO_HANDLER') this.term = undefined
      return
    }
    if (other === description) return
    const problem = `the entities "${ring.name}" use ${description} on this member, but ${other} on member "${id}"`
    const effect = 'so an entity changes its state when it moves between them'
    const advice = 'give every member the same store option'
    ring.peers.fault(new GyreError('RING_MISMATCH', `${problem}, ${effect}; ${advice}`))
  }
}

/** Resolves with the description of another member's store. */
export async function requestDescription(
  peers: RingPeers,
  id: string,
  options?: CallOptions,
): Promise<string> {
  return normalise(await peers.request(id, TOPIC, new Uint8Array(0), options))
}

/** Limits a description to one short line, because it is logged. */
function normalise(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.subarray(0, 4 * MAX_DESCRIPTION_LENGTH)).toString()
  return truncate(text.replaceAll(/\p{Cc}/gu, ' '), MAX_DESCRIPTION_LENGTH)
}
