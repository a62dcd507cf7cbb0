import type { QueueChange } from '../../base/status/queue-view.js'
import { edited } from '../logs/log-changes.js'
import { withoutBackoffs } from '../operations/repair.js'
import type { EntityRecord } from '../records/entity-record.js'
import { cancelTask, forgetFailed } from '../records/kept-tasks.js'
import { FAILED_LOG, REPLAY_TASK, failuresIn } from '../records/stored-failures.js'
import { JOB_TASK, type JobCodec, WAITING_LOG } from '../records/stored-jobs.js'
import { endOf } from '../records/stored-logs.js'
import {
  type StoredOutcome,
  newTask,
  tasksNamed,
  withOutcome,
  withTasks,
} from '../records/stored-tasks.js'

/**
 * Applies an operator's action to the record of a key, and returns the number of affected jobs. The
 * callbacks of `QueueEntity` do the rest, so a key keeps its order and its call ids.
 */
export function repairJobs(
  record: EntityRecord,
  codec: JobCodec,
  { action, job }: QueueChange,
  wallMs: number,
): number {
  const [current] = tasksNamed(record.tasks, JOB_TASK)
  if (action === 'retry' || action === 'set-aside') {
    if (current === undefined || current.outcome || codec.decode(current.args[1]) !== job) return 0
    if (action === 'set-aside') return Number(cancelTask(record, JOB_TASK))
    record.tasks = withoutBackoffs(record.tasks)
    return Number(current.retryAt !== undefined)
  }
  const unfinished = action === 'clear' ? (codec.backlogOf(record)?.jobs ?? 0) : 0
  const failures = failuresIn(codec, record)
  const count = unfinished + (failures?.size ?? 0)
  const isReplaying = tasksNamed(record.tasks, REPLAY_TASK).length > 0
  if (count === 0 || (action === 'replay' && isReplaying)) return 0
  if (action !== 'replay') empty(record, FAILED_LOG)
  // A job can be set aside before the callback runs. With outdated gaps, its key would seem empty.
  if (action !== 'replay' && failures?.removed.length) {
    const state = { ...(codec.decode(record.state) as object), removed: [] }
    record.state = codec.encode(state, action, 'state')
  }
  if (action === 'clear') {
    empty(record, WAITING_LOG)
    record.tasks = undefined
  }
  // A pause does not hold back a callback. That of a stopped replay only tidies up the key.
  const outcome: StoredOutcome =
    action === 'replay' ? { status: 'completed', result: '' } : { status: 'stopped' }
  forgetFailed(record)
  record.tasks = withTasks(record.tasks, REPLAY_TASK, [withOutcome(newTask([], wallMs), outcome)])
  return count
}

function empty(record: EntityRecord, name: string): void {
  const log = record.logs?.[name]
  if (log !== undefined) record.logs = { ...record.logs, [name]: edited(log, [], endOf(log)) }
}
