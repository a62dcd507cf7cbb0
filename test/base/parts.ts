import type { Parts } from '../../lib/cluster/wiring.js'
import type { Cluster } from '../../lib/index.js'

/** Returns a cluster's internal components, for tests that need more than its public API. */
export function partsOf(cluster: Cluster): Parts {
  return (cluster as unknown as { readonly parts: Parts }).parts
}
