import type { ClusterComponents } from '../../lib/cluster/wiring.js'
import type { Cluster } from '../../lib/index.js'

/** Returns a cluster's internal components, for tests that need more than its public API. */
export function componentsOf(cluster: Cluster): ClusterComponents {
  return (cluster as unknown as { readonly components: ClusterComponents }).components
}
