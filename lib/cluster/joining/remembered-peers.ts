import type { Endpoint } from '../../membership/core/index.js'
import { type Discovery, type Found, combineSources } from '../../membership/discovery/index.js'
import type { Remembered } from '../members/member-roster.js'

/**
 * Adds the peer addresses from a snapshot to the configured seeds. A seed is trusted to belong to
 * the right cluster, unless its source names the member that is expected there. An address from the
 * snapshot may have been reused, so the process that responds there must be verified.
 */
export class RememberedPeers {
  /** Finds the configured seeds and the remembered addresses. */
  readonly discovery: Discovery
  private readonly past: Remembered
  /** The latest result of the configured discovery source. */
  private seeds: Found = { endpoints: [], failures: [] }

  constructor(given: Discovery, past: Remembered) {
    this.past = past
    const find: Discovery['find'] = async () => {
      this.seeds = await given.find()
      return this.seeds
    }
    const known = { find: () => Promise.resolve({ endpoints: past.endpoints, failures: [] }) }
    this.discovery = combineSources([{ ...combineSources([given]), find }, known])
  }

  /**
   * Returns the ids of the members that are expected to respond at an address, or undefined if the
   * address needs no verification.
   */
  expectedAt(endpoint: Endpoint): readonly string[] | undefined {
    const { endpoints, ids, genesis } = this.past
    if (this.seeds.endpoints.includes(endpoint)) return this.seeds.ids?.get(endpoint)
    if (!endpoints.includes(endpoint)) return undefined
    // A snapshot with neither member ids nor a cluster id provides nothing to verify against.
    return ids ?? (genesis === 0 ? undefined : [])
  }
}
