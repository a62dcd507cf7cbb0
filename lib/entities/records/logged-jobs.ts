import { type StoredTask, type StoredTasks, tasksNamed, withTasks } from './stored-tasks.js'

// Each commit writes the arguments of all tasks. A large job therefore stays in the log "waiting" while it is
// the current job of its key. Release 0.10.0 would run the task of such a job without the job. The record
// shows that release a completed task instead, whose callback starts the job again from the log.

export const JOB_TASK = 'job'

/** Returns the tasks as a record stores them. */
export function withStandIn(tasks: StoredTasks): StoredTasks | undefined {
  const actual = tasks[JOB_TASK]?.[0]
  if (actual?.bytesInLog === undefined) return tasks
  const { id, args, startedAt, attempt, retryAt } = actual
  const outcome = { status: 'completed', result: '' } as const
  const standIn = { id, args, startedAt, attempt, retryAt, outcome, actual }
  return withTasks(tasks, JOB_TASK, [standIn])
}

/** Reverses `withStandIn`. Returns the same object if there is no stand-in, and validates nothing. */
export function withoutStandIn(tasks: StoredTasks | undefined): StoredTasks | undefined {
  const first: (StoredTask & { readonly actual?: StoredTask }) | undefined = tasksNamed(
    tasks,
    JOB_TASK,
  )[0]
  return first?.actual === undefined ? tasks : withTasks(tasks, JOB_TASK, [first.actual])
}
