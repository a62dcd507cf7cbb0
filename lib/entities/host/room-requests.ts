import { GyreError } from '../../base/error.js'
import { FLAG, type Retry, isRetry } from '../calls/call.js'
import { type Failure, failureOf } from '../calls/failure.js'
import type { EntityRecord } from '../records/entity-record.js'
import { bytesOfTasks } from '../records/stored-tasks.js'
import type { Room, Shortage } from '../stores/row-access.js'
import type { Turn } from '../turns/turn.js'
import { refusalOfTurn, retryOfTurn } from '../turns/turn-outcome.js'
import type { Work } from '../work/work-host.js'
import { CleanUps } from './clean-ups.js'
import { type Growth, RESERVE_SHARE, growthOf, isSlight } from './growth.js'
import { type CachedEntity, type Job, hasCaller } from './lane-host.js'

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
  private readonly cleanUps = new CleanUps()

  constructor(room: Room, overload: { refusals: number }) {
    this.room = room
    this.overload = overload
  }

  isFull(slot: number): boolean {
    return this.room.grant(slot, 0, RESERVE_SHARE.none)?.isFull === true
  }

  /** Returns the outcome that replaces that of a turn. Even a failure can need room, for its receipt. */
  forTurn(lane: Requester, job: Job, turn: Turn): Failure | Retry | undefined {
    const { outcome, call } = job
    if (isRetry(outcome)) return undefined
    if (typeof outcome === 'string') this.cleanUps.succeeded(turn)
    if (isSlight(turn) && !this.room.isTight) return undefined
    const hasRow = lane.entity.row !== null
    const growth = growthOf(job, turn, outcome, hasRow)
    const shortage = this.counted(this.request(lane, growth))
    if (shortage === undefined) return undefined
    // A write that has been rolled back after its nested calls waits, so that it can complete their work.
    if (call.flags & FLAG.inDoubt && growth.reserveShare < RESERVE_SHARE.nesting)
      return retryOfTurn(turn, shortage)
    // Without its receipt, an error would not stop another attempt from taking a different course. Only
    // an outermost call can be certain that no other attempt follows the error.
    const isLastAttempt = turn.mayFail && call.chain.length === 0
    // An error that is not remembered would not be the only outcome of a call's id.
    const hasThrown = typeof outcome !== 'string' && call.callId === undefined
    const refusal = isLastAttempt && hasThrown ? outcome : refusalOfTurn(turn, shortage)
    if (isRetry(refusal)) return refusal
    const further = this.request(lane, growthOf(job, turn, refusal, hasRow))
    // The first shortage is the cause. Waiting for other commits would only run the method again.
    if (further !== undefined && !isLastAttempt) return retryOfTurn(turn, shortage)
    job.lacksReceipt = further !== undefined
    return refusal
  }

  /**
   * Refuses the first nested call of a turn whose receipt would create a row, because a later refusal
   * would leave the effects of that call. Work that may already have had effects must be able to finish,
   * and a turn on a stored state may yet destroy it.
   */
  forNesting(lane: Requester, { request, call }: Job, turn: Turn): Shortage | undefined {
    if (!this.room.isTight) return undefined
    if (turn.record.state !== '') return void this.cleanUps.nests(turn)
    if (!hasCaller(request) || call.flags & FLAG.repeated) return undefined
    const shortage = this.room.grant(lane.entity.slot, 0, RESERVE_SHARE.ongoing)
    return shortage?.isFull ? this.counted(shortage) : undefined
  }

  isCleanUp(turn: Turn): boolean {
    return this.room.isTight && this.cleanUps.includes(turn)
  }

  /** Of all edits, only the outcome of a task adds more than a few bytes. */
  forEdit(lane: Requester, record: EntityRecord, changes: Work | undefined): Retry | undefined {
    if (changes?.tasks === undefined) return undefined
    const bytes = bytesOfTasks(changes.tasks) - bytesOfTasks(record.tasks)
    const growth = { bytes, reserveShare: RESERVE_SHARE.accepted }
    const shortage = this.counted(this.request(lane, growth))
    return (
      shortage && { retry: shortage.reason, isLasting: shortage.isFull, isFull: shortage.isFull }
    )
  }

  forRewrite(lane: Requester, growth: Growth): Failure | Retry | undefined {
    const shortage = this.counted(this.request(lane, growth))
    if (!shortage?.isFull) return shortage && { retry: shortage.reason }
    return failureOf(new GyreError('BUSY', `the record was not stored, because ${shortage.reason}`))
  }

  private request(lane: Requester, { bytes, reserveShare }: Growth): Shortage | undefined {
    if (bytes <= 0) return undefined
    const { room } = this
    let shortage = room.grant(lane.entity.slot, bytes, reserveShare)
    // Waiting for other commits would repeat a method and its effects merely to store a receipt.
    if (shortage?.isFull === false && reserveShare === RESERVE_SHARE.nesting)
      shortage = room.grant(lane.entity.slot, bytes, RESERVE_SHARE.accepted)
    if (shortage === undefined) lane.afterCommit(() => room.release(bytes))
    return shortage
  }

  private counted(shortage: Shortage | undefined): Shortage | undefined {
    if (shortage?.isFull) this.overload.refusals++
    return shortage
  }
}
