import type { ClusterRing, Member } from '../../index.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityTable } from './entity-store.js'

const TOPIC = 'entity-store-probe'
/** The key that a probe compares. It does not matter whether an entity has this key. */
export const PROBE_KEY = 'gyre:probe'
/** A database that takes longer is too slow to be a reason for moving slots to a member. */
const PROBE_TIMEOUT_MS = 2_000
/** The number of members that are requested to probe at a time. */
const MAX_PEERS = 3

interface StoreProbeDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  /** Called when the database responds to this member's probe, even after the timeout. */
  readonly responded: () => void
}

/**
 * Tests whether this member, or a member that could take its slots, can reach the database. A probe
 * is a commit that only compares, so it changes nothing, but fails on a read-only server. Members
 * probe on request, because an idle member has no recent responses to report.
 */
export class StoreProbe {
  /** Stops responding to other members. */
  readonly close: () => void
  private readonly deps: StoreProbeDeps
  private inFlight: Promise<boolean> | undefined
  /** The position among the successors at which the next round of requests starts. */
  private offset = 0

  constructor(deps: StoreProbeDeps) {
    this.deps = deps
    this.close = deps.ring.peers.handle(TOPIC, async () => Uint8Array.of(Number(await this.run())))
  }

  /** The other members to which the ring would assign this member's slots. */
  get successors(): Member[] {
    const { name, peers } = this.deps.ring
    return peers.members.filter(({ weight, rings }) => {
      return (
        weight > 0 && rings.some((part) => part.name === name && !part.leaving && !part.hanging)
      )
    })
  }

  /** Resolves with whether the database responds in time. Concurrent calls share one probe. */
  run(): Promise<boolean> {
    return (this.inFlight ??= this.compare().finally(() => (this.inFlight = undefined)))
  }

  /** Resolves with whether one of a few successors reaches the database. Never rejects. */
  async runOnSuccessors(): Promise<boolean> {
    const { successors } = this
    const { peers } = this.deps.ring
    const requests = successors.slice(0, MAX_PEERS).map(async (_, index) => {
      const { id } = successors[(this.offset + index) % successors.length]
      const options = { timeoutMs: PROBE_TIMEOUT_MS }
      const [hasSucceeded] = await peers.request(id, TOPIC, new Uint8Array(0), options)
      if (hasSucceeded !== 1) throw new Error('the probe has failed')
    })
    try {
      await Promise.any(requests)
      return true
    } catch {
      // A member of an earlier release has no handler, and is therefore never a reason to withdraw.
      this.offset += MAX_PEERS
      return false
    }
  }

  private compare(): Promise<boolean> {
    const { ring, table, deadlines, responded } = this.deps
    return new Promise((resolve) => {
      const endsAt = ring.peers.clock.now() + PROBE_TIMEOUT_MS
      const wait = { endsAt, position: 0, expire: () => resolve(false) }
      const commit = async (): Promise<boolean> => {
        await table.commit(PROBE_KEY, undefined)
        responded()
        return true
      }
      deadlines.add(wait)
      void commit()
        .then(resolve, wait.expire)
        .finally(() => deadlines.delete(wait))
    })
  }
}
