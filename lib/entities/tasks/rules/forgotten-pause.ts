import { shellQuote } from '../../../base/printable.js'
import { SCHEDULES_TYPE } from '../../../base/status/schedule-state.js'
import type { AdapterProblem } from '../../../index.js'
import type { EntityDefinition } from '../../definition/entity-definition.js'
import type { Rule } from './rule-book.js'

const LONG_PAUSE_MS = 86_400_000

/** Reports the oldest pause once it may have been forgotten. A paused schedule stores no backlog. */
export function forgottenPause(
  { name: type, queue }: EntityDefinition,
  pauses: readonly Rule[],
  wallMs: number,
): AdapterProblem[] {
  if (pauses.length === 0) return []
  const [oldest] = pauses.toSorted((a, b) => (a.since ?? wallMs) - (b.since ?? wallMs))
  const sinceMs = Math.round(wallMs - (oldest.since ?? wallMs))
  if (sinceMs < LONG_PAUSE_MS || type === SCHEDULES_TYPE) return []
  const { name, group } = oldest
  const noun = queue && (name ?? group) === undefined ? 'queues' : 'tasks'
  const resume = `gyre ${noun} resume ${shellQuote(type)}${name ? ` --name ${shellQuote(name)}` : ''}`
  const problem = {
    code: 'TASKS_PAUSED',
    message: `some ${queue ? 'jobs of the queue' : 'tasks of the entities'} "${type}" have been paused for more than a day`,
    effect: 'the work waits, and its backlog may be growing',
    help: `if the pause has been forgotten, run ${resume}`,
    urgent: false,
    sinceMs,
  }
  if (group === undefined) return [problem]
  // A group is derived from keys, so only a reader with the admin token may see it.
  const help =
    'if the pause has been forgotten, read the status with the admin token to get the command that ends it'
  return [
    { ...problem, help, keys: `to end the pause, run ${resume} --group=${shellQuote(group)}` },
  ]
}
