import type { Retry } from '../calls/call.js'
import type { Failure } from '../calls/failure.js'
import type { EntityRecord } from '../records/entity-record.js'
import { bytesOfTasks } from '../records/stored-tasks.js'
import type { Room, Shortage } from '../stores/row-access.js'
import type { Turn } from '../turns/turn.js'
import type { Work } from '../work/work-host.js'
import {
  type Growth,
  RESERVE_SHARE,
  growthOf,
  isSlight,
  refusalOf,
  refusalOfTurn,
} from './growth.js'
import type { CachedEntity, Job } from './lane-host.js'

/** The lane whose record is about to grow. */
export interface Requester {
  readonly entity: CachedEntity
  /** Calls `callback` once the working copy has been committed or discarded. */
  afterCommit(callback: () => void): void
}

/**
 * Requests room in the memory store for the changes of one type's lanes. Each method returns undefined
 * if the change may be applied, and then holds the room until the commit has finished.
 */
export class RoomRequests {
  private readonly room: Room
  private readonly overload: { refusals: number }

  constructor(room: Room, overload: { refusals: number }) {
    this.room = room
    this.overload = overload
  }

  /** The turn must have succeeded. */
  forTurn(lane: Requester, job: Job, turn: Turn): Failure | Retry | undefined {
    if (isSlight(turn) && !this.room.isTight) return undefined
    const shortage = this.request(lane, growthOf(job, turn, turn.record, lane.entity.row !== null))
    return shortage && refusalOfTurn(job, turn, shortage)
  }

  /** Of all edits, only the outcome of a task adds more than a few bytes. */
  forEdit(
    lane: Requester,
    record: EntityRecord,
    changes: Work | undefined,
  ): Failure | Retry | undefined {
    if (changes?.tasks === undefined) return undefined
    const bytes = bytesOfTasks(changes.tasks) - bytesOfTasks(record.tasks)
    const shortage = this.request(lane, { bytes, reserveShare: RESERVE_SHARE.accepted })
    return shortage && refusalOf(shortage)
  }

  forRewrite(lane: Requester, growth: Growth): Failure | Retry | undefined {
    const shortage = this.request(lane, growth)
    return shortage && refusalOf(shortage, 'the record was not stored')
  }

  private request(lane: Requester, growth: Growth | undefined): Shortage | undefined {
    if (growth === undefined || growth.bytes <= 0) return undefined
    const { room } = this
    const { bytes, reserveShare } = growth
    const shortage = room.grant(lane.entity.slot, bytes, reserveShare)
    if (shortage === undefined) lane.afterCommit(() => room.release(bytes))
    else if (shortage.isFull) this.overload.refusals++
    return shortage
  }
}
