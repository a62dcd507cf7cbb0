import { textBytes } from '../../base/load/memory-account.js'
import { DONE, type Outcome } from '../calls/call.js'
import { failureOf } from '../calls/failure.js'
import type { EntityRecord } from '../records/entity-record.js'
import type { EntityRow } from '../stores/entity-store.js'
import { type Growth, RESERVE_SHARE } from './growth.js'
import type { Interruptible } from './handoff-guard.js'
import type { CachedEntity, LaneHost, Rewrite, Rewritten } from './lane-host.js'

/** The result of a repair or an import, from its computation until its commit. */
export class PendingRewrite {
  readonly result: Rewritten
  /** The room that the new record needs. */
  readonly growth: Growth
  /** An import shares its commit with no turn, because its work must not start with that commit. */
  readonly isExclusive: boolean
  private readonly host: LaneHost
  private readonly entity: CachedEntity

  /** The entity's row must have just been loaded. */
  constructor(host: LaneHost, entity: CachedEntity, { kind, bytes, apply }: Rewrite) {
    this.host = host
    this.entity = entity
    this.isExclusive = kind === 'import'
    try {
      this.result = apply(entity.row ?? undefined)
    } catch (error) {
      this.result = { outcome: failureOf(error) }
    }
    const isGrowing = bytes && this.result.outcome === DONE && host.room !== undefined
    const added = isGrowing ? bytes - textBytes(entity.row?.data ?? '') : 0
    this.growth = { bytes: added, reserveShare: RESERVE_SHARE.none }
  }

  /** Removes the wake time from a row whose work must wait for the end of an import. */
  adjust(row: EntityRow): EntityRow {
    return this.result.isHeld ? { etag: row.etag, data: row.data } : row
  }

  /** Must be called before the requester receives its outcome. */
  settled(outcome: Outcome): void {
    if (outcome === DONE) this.host.forgetFailures(this.entity.key)
  }

  /** Stops the work that a committed import has replaced, and leaves the imported work to the polls. */
  finish({ tasks }: EntityRecord, lane: Interruptible, respond: () => void): void {
    const { host, entity } = this
    const { isHeld } = this.result
    host.work.confirmed(entity.key, isHeld ? {} : { tasks })
    if (isHeld) {
      // A wake or a task of the replaced record would start the imported work too early.
      host.wakes.forget(entity.key)
      lane.interrupt('the entity is being imported', false)
    }
    respond()
    const wakeAt = entity.row?.wakeAt ?? Infinity
    if (wakeAt === 0) host.wakes.delay(entity.key, 0)
    else if (wakeAt < host.wallMs()) host.wakes.pollBacklog()
  }
}
