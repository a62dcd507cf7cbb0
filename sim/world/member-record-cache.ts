import { sameBytes } from '../../lib/base/utf8.js'
import type * as core from '../../lib/membership/core/index.js'

/**
 * Deduplicates the member records in the persisted states of processes. In a large simulation,
 * thousands of processes may each persist a record of every member, and nearly all records of one
 * member are identical.
 */
export class MemberRecordCache {
  private readonly last: (core.MemberRecord | undefined)[] = []

  of(engine: core.SwimNode, member: core.MemberIndex): core.MemberRecord {
    const known = this.last[member]
    const { table } = engine
    if (known !== undefined && known.word === table.word(member) >>> 0) {
      const { endpoint, meta } = known
      const held = table.meta(member)
      const same = table.sameEndpoint(member, endpoint, 0, endpoint.length)
      if (same && sameBytes(held, meta, 0, meta.length)) return known
    }
    return (this.last[member] = engine.recordOf(member))
  }
}
