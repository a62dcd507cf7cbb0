import { MAX_TIME_MS } from '../calls/call.js'
import { RENEWAL_MS } from '../calls/call-id.js'
import type { StoredTask } from './stored-tasks.js'

// A task can be repeated after the ids of its calls have expired. An attempt that fails therefore renews
// its ids, and the task stores in `idsAt` when the ordinary lifetime of those ids starts. Once that
// lifetime has passed, a call runs only if its id is still remembered, because the id may have expired.
//
// An attempt that is interrupted renews nothing, and nobody knows whether it has used ids. That matters
// only if the next attempt is late, because the task was paused or the service was stopped.

/**
 * How often the owner stores that an attempt is still running. An attempt that lasts so long is expected
 * to save its progress, because a task that never ends could otherwise not use new ids after a restart.
 */
export const LONG_ATTEMPT_MS = 600_000
/** The `idsAt` of a task whose call has been refused, which the operator has thereby been told. */
const REFUSED = 0

export const IDS_REPORTS = ['unchanged', 'renewed', 'unrenewed', 'refused'] as const
/** The state of the ids of an attempt that has failed. */
export type IdsReport = (typeof IDS_REPORTS)[number]

type Changes = Pick<StoredTask, 'idsAt' | 'runningAt'>

/** Returns the changes of the claim for another attempt. */
export function idsAtClaim(
  { idsAt, runningAt = -1, claimedAt = 0 }: StoredTask,
  wallMs: number,
): Changes {
  // The last attempt has reported its failure, or release 0.9.0 has claimed it.
  if (runningAt < claimedAt) return { idsAt, runningAt: wallMs }
  const earlier = runningAt > claimedAt ? undefined : idsAt
  const isPrompt = wallMs - runningAt < 2 * LONG_ATTEMPT_MS
  return {
    idsAt: isPrompt ? earlier : Math.min(earlier ?? runningAt, runningAt),
    runningAt: wallMs,
  }
}

/** Returns the changes after a failure. Without a report, the attempt is treated as interrupted. */
export function idsAfter(task: StoredTask, report: IdsReport | undefined, wallMs: number): Changes {
  if (report === undefined) return {}
  const { idsAt, runningAt = 0, claimedAt = 0 } = task
  const times = {
    unchanged: idsAt,
    renewed: wallMs + RENEWAL_MS,
    unrenewed: runningAt > claimedAt ? wallMs : Math.min(idsAt ?? claimedAt, claimedAt),
    refused: REFUSED,
  }
  return { idsAt: times[report], runningAt: undefined }
}

/** Returns the `idsAt` of a task whose backoff an operator ends. A call that was refused then runs. */
export function idsAtForRepair({ idsAt }: StoredTask): number | undefined {
  return idsAt === REFUSED ? undefined : idsAt
}

/**
 * Returns the `idsAt` of a new task that repeats the work of a task that has ended. If an operator
 * retries work whose call was refused, the call runs.
 */
export function idsAtForRetry({
  idsAt = MAX_TIME_MS,
  runningAt = MAX_TIME_MS,
}: StoredTask): number {
  return idsAt === REFUSED ? MAX_TIME_MS : Math.min(idsAt, runningAt)
}
