import { ABANDONED, type Call, FLAG, type Outcome } from '../calls/call.js'
import type { Failure } from '../calls/failure.js'
import {
  messageId,
  obstacleToDropping,
  withMessage,
  withoutMessage,
} from '../records/dropped-messages.js'
import type { EntityRecord } from '../records/entity-record.js'
import type { LaneHost } from './lane-host.js'

// A receiver keeps the messages whose method has thrown, and the restored messages that it must not run,
// so that an operator can resend them.

const RESTORED =
  'the store went back in time, so the message may or may not have been applied; check the state before you resend it'

/** Keeps a call in the working copy if it is a message that has failed. */
export function keepIfDropped(
  host: LaneHost,
  record: EntityRecord,
  call: Call,
  outcome: string | Failure,
): void {
  if (!(call.flags & FLAG.message && call.flags & FLAG.durable)) return
  if (typeof outcome === 'string' && record.dropped === undefined) return
  const id = messageId(host.definition.name, call)
  // After an import, a sender can deliver a message that has already been dropped.
  record.dropped &&= withoutMessage(record.dropped, id)
  if (typeof outcome === 'string') return
  const contents = { ...call, error: outcome.message }
  record.dropped = withMessage(record.dropped, id, contents, host.wallMs())
}

/**
 * Keeps a restored message that the floor has rejected. Returns the outcome for its sender, which must
 * retry if there is no room.
 */
export function keepRestored(host: LaneHost, record: EntityRecord, call: Call): Outcome {
  const id = messageId(host.definition.name, call)
  if (record.dropped?.list.some((one) => one[1] === id)) return ABANDONED
  const contents = { ...call, error: RESTORED }
  const obstacle = obstacleToDropping(record.dropped, contents)
  if (obstacle !== undefined)
    return { retry: `the store went back in time, and ${obstacle}`, isLasting: true }
  record.dropped = withMessage(record.dropped, id, contents, host.wallMs())
  host.reporter.restored(call, RESTORED)
  return ABANDONED
}
