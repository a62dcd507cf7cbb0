import type { EntityRecord } from '../records/entity-record.js'
import type { CachedEntity } from './lane-host.js'

/** The number of idle entities whose records stay parsed, and the length up to which they do. */
const MAX_RECORDS = 2_048
const MAX_LENGTH = 4_096
/** A full cache admits one in this many records. A prime number rarely matches a workload's period. */
const MISSES_PER_ADMISSION = 31

/**
 * Selects the idle entities that retain their parsed record. The garbage collector has to copy each
 * retained record, which costs more than parsing it once more. A full cache therefore admits few
 * records, and frequently used entities have the most chances.
 */
export class ParsedRecords {
  private readonly entities = new Set<CachedEntity>()
  private misses = 0

  /** Lets an entity that has become idle retain `record`, if that is worthwhile. */
  offer(entity: CachedEntity, record: EntityRecord | undefined): void {
    const { entities } = this
    if (!entity.row || entity.row.data.length > MAX_LENGTH) return
    if (entities.size === MAX_RECORDS && !entities.has(entity)) {
      if (++this.misses % MISSES_PER_ADMISSION !== 0) return
      const [oldest] = entities
      oldest.record = undefined
      entities.delete(oldest)
    }
    entities.add(entity)
    entity.record = record
  }
}
