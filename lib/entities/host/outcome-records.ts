import { FLAG } from '../calls/call.js'
import { errorTtlOf } from '../calls/call-id.js'
import type { Failure } from '../calls/failure.js'
import { withCall } from '../logs/call-log.js'
import { addReceipt } from '../records/receipts.js'
import type { Turn } from '../turns/turn.js'
import { isRemembered } from '../turns/turn-outcome.js'
import { keepIfDropped } from './kept-messages.js'
import type { Job, LaneHost } from './lane-host.js'

// These functions record the outcome of a turn in the working copy, so that a repetition receives
// that outcome instead of running. Each returns whether the record has changed.

/** A turn that has a result or an error, and is not repeated. */
export interface FinishedTurn {
  readonly job: Job
  readonly turn: Turn
  readonly outcome: string | Failure
  /** Whether the turn has changed its own entity. */
  readonly isChanged: boolean
}

/** Remembers the outcome for the later calls with the same id. */
export function recordCallId(host: LaneHost, { turn, outcome, isChanged }: FinishedTurn): boolean {
  if (!isRemembered(turn, outcome)) return false
  const { call, record } = turn
  const { definition } = host
  const finished = { call, outcome, hasChanged: isChanged || turn.mayHaveChangedOthers }
  // Another run of a method with nested calls would receive their old results.
  const isBrief = typeof outcome !== 'string' && turn.nested === undefined
  const ttlMs = call.inheritedTtlMs ?? (isBrief ? errorTtlOf(definition) : definition.callIdTtlMs)
  record.logs = withCall(record.logs, finished, host.wallMs(), ttlMs, definition.callIdTtlMs)
  if (record.state === '') {
    record.placeholder = turn.placeholder
    record.version = definition.version
  }
  return true
}

/** Stores the outcome for the other attempts of the call, and keeps a message that has failed. */
export function recordReceipt(host: LaneHost, finished: FinishedTurn): boolean {
  const { job, turn, outcome, isChanged } = finished
  const { call, record } = turn
  // A call without effects needs a receipt only to stop another attempt from having effects.
  if (job.lacksReceipt || !(isChanged || turn.nested || call.flags & FLAG.repeated)) return false
  addReceipt(record, call, outcome, host.wallMs(), job.hasChanged)
  keepIfDropped(host, record, call, outcome)
  return true
}
