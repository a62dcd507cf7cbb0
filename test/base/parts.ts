import type { Parts } from '../../lib/cluster/wiring.js'
import type { Cluster } from '../../lib/index.js'

/** The parts of a cluster, for tests that look behind its methods. */
export function partsOf(cluster: Cluster): Parts {
  return (cluster as unknown as { readonly parts: Parts }).parts
}
