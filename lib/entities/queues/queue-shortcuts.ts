import { FAILED_LOG } from '../records/stored-failures.js'
import { JOB_TASK } from '../records/stored-jobs.js'
import { TurnTasks } from '../tasks/declaration/turn-tasks.js'
import { JobCompletion } from '../tasks/owner/job-completion.js'
import type { Shortcut, Turn } from '../turns/turn.js'
import { JobLine } from './job-line.js'
import { initialState } from './queue-entity.js'

const initial = initialState()
const state = JSON.stringify(initial)

const ADD: Shortcut = { initial, state, run: (turn, job) => new JobLine(turn, 0).add(job) }
const COMPLETE: Shortcut = {
  initial,
  state,
  run(turn) {
    turn.part(TurnTasks).takeCompleted(JOB_TASK)
    return new JobLine(turn, 0).advance(false)
  },
}

/**
 * The two frequent turns of a queue need no `QueueEntity` while their key has no failed job. A queue with a
 * custom codec takes no shortcut, because that codec is the user's code.
 */
export function shortcutFor({ record, call, hooks }: Turn): Shortcut | undefined {
  const isInitial = record.state === '' || record.state === state
  if (!isInitial || record.logs?.[FAILED_LOG] !== undefined) return undefined
  if (hooks instanceof JobCompletion) return COMPLETE
  return call.method === 'add' ? ADD : undefined
}
