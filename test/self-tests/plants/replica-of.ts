import type { EntityTable } from '../../../lib/entities/index.js'
import type { MemoryTable } from '../../../lib/entities/stores/memory/memory-table.js'
import type { Replica } from '../../../lib/entities/stores/replication/index.js'

/** Returns the private replica of a memory table, or undefined for any other table. */
export function replicaOf(table: EntityTable): Replica | undefined {
  return (table as MemoryTable)['driver']?.replica
}
