import type { EntityStore } from '../../../lib/entities/index.js'
import type { SimulatedNode } from './simulated-node.js'

/**
 * Returns a node's simulated database as a `shared` store, which every real database is. Without
 * that option, a sweep would skip the comparison of databases and the write mark.
 */
export function sharedDatabaseOf(node: Pick<SimulatedNode, 'store'>): EntityStore {
  return { ...node.store.entities, shared: true }
}
