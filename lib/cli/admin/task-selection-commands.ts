import { setTimeout as sleep } from 'node:timers/promises'
import { countOf } from '../../base/count-of.js'
import { badOption } from '../../base/error.js'
import { printable } from '../../base/printable.js'
import { describeUnknownName } from '../../base/status/task-rule-text.js'
import type {
  ListedTask,
  TaskChangeOptions,
  TaskChangeResult,
  TaskListOptions,
} from '../../entities/index.js'
import { type TaskEndpoint, changeTasks, listTasks } from '../../entities/internal.js'
import { formatDuration } from '../../terminal/index.js'
import type { AdminClient } from './admin-client.js'
import { entityName } from './entity-view.js'
import type { Subcommand, SubcommandContext } from './subcommands.js'

export const SELECTION_FLAGS = {
  name: { type: 'string' },
  group: { type: 'string' },
  prefix: { type: 'string' },
  status: { type: 'string' },
  'dry-run': { type: 'boolean' },
} as const
const PROGRESS_MS = 2_000
/** The most tasks that each part of a report names, unless the output is JSON. */
const MAX_NAMED_TASKS = 20
const ONLY_KEPT =
  'a failed task with a callback is kept only if it has the option keepFailedMs, and only for that time'

type Context = SubcommandContext<typeof SELECTION_FLAGS>
type Verb = 'retry' | 'cancel'

/** The subcommands of `gyre tasks` that work on stored tasks. */
export const SELECTION_COMMANDS: Readonly<Record<string, Subcommand<typeof SELECTION_FLAGS>>> = {
  list: { usage: 'TYPE', flags: ['name', 'group', 'prefix', 'status'], run: list },
  retry: changeCommand('retry'),
  cancel: changeCommand('cancel'),
}

async function list(
  { admin, flags, terminal, print }: Context,
  [type]: readonly string[],
): Promise<number> {
  const { name, group, prefix, status } = flags
  const options = { name, group, prefix, status } as TaskListOptions
  const counts = new Map<string, number>()
  for await (const task of listTasks(endpointOf(admin, type, terminal.interrupted), options)) {
    counts.set(task.status, (counts.get(task.status) ?? 0) + 1)
    print(task, [taskLine(task)])
  }
  if (terminal.interrupted.aborted) return 1
  const summary = [...counts].map(([one, count]) => `${count} ${one}`).join(', ') || 'no tasks'
  const mayLackFailures = (status ?? 'failed') === 'failed'
  terminal.err(`listed ${summary}${mayLackFailures ? `; ${ONLY_KEPT}` : ''}`)
  return 0
}

function taskLine({ key, name, group, status, since, attempt, error }: ListedTask): string {
  const age = `${formatDuration(Math.max(0, Date.now() - since))} ago`
  const history = status === 'failed' ? `failed ${age}` : `${status}, started ${age}`
  const details = `${history}, attempt ${attempt}${group === undefined ? '' : `, group ${group}`}`
  return `${key}  ${name}  ${details}${error === undefined ? '' : `: ${error}`}`
}

function changeCommand(verb: Verb): Subcommand<typeof SELECTION_FLAGS> {
  const run = async ({ admin, flags, terminal, print }: Context, [type]: readonly string[]) => {
    const { name, group, prefix, 'dry-run': dryRun = false } = flags
    const signal = terminal.interrupted
    let [progress, printsAt] = ['selected no tasks', Date.now() + PROGRESS_MS]
    const onProgress: TaskChangeOptions['onProgress'] = ({ selected, finished }) => {
      progress = `selected ${countOf(selected, 'task')}, and finished ${finished}`
      if (Date.now() < printsAt) return
      printsAt = Date.now() + PROGRESS_MS
      terminal.err(progress)
    }
    const options = { name, group, prefix, dryRun, onProgress, signal }
    try {
      const result = await changeTasks(endpointOf(admin, type), verb, options)
      print({ type, action: verb, dryRun, ...result }, reportOf(type, verb, dryRun, result))
      return result.errors.length + result.pending.length > 0 ? 1 : 0
    } catch (error) {
      terminal.err(printable(`${progress}; it is safe to repeat the command`))
      if (signal.aborted) return 1
      throw error
    }
  }
  return { usage: 'TYPE', flags: ['name', 'group', 'prefix', 'dry-run'], run }
}

function reportOf(type: string, verb: Verb, dryRun: boolean, result: TaskChangeResult): string[] {
  const { selected, changed, continued, pending, errors } = result
  const tasks = countOf(selected, verb === 'retry' ? 'failed task' : 'task')
  const done = `${verb === 'retry' ? 'retried' : 'cancelled'} ${changed} of ${tasks}`
  const section = (title: string, all: readonly Partial<(typeof errors)[number]>[]): string[] => {
    const lines = all.slice(0, MAX_NAMED_TASKS).map(({ key = '', name, error }) => {
      return `  ${entityName({ type, key })}${name ? `.${name}` : ''}${error ? `: ${error}` : ''}`
    })
    const rest = all.length > lines.length ? ['  --json lists all of them'] : []
    return all.length > 0 ? [`${title}: ${all.length}`, ...lines, ...rest] : []
  }
  const gone = dryRun ? 0 : selected - changed - errors.filter(({ id }) => id).length
  return [
    `${dryRun ? `would ${verb} ${tasks}` : done} of "${type}"`,
    ...(gone > 0 ? [`no longer ${verb === 'retry' ? 'kept' : 'waiting or running'}: ${gone}`] : []),
    ...(verb === 'retry' && selected === 0 ? [ONLY_KEPT] : []),
    ...section('callbacks that have started a task or set an alarm', continued),
    ...section('callbacks that have not been committed yet', pending),
    ...section('errors', errors),
  ]
}

/** Returns whether any stored task is in a group. It returns false if the search is interrupted. */
export async function hasTasksIn(
  { admin, terminal }: Pick<Context, 'admin' | 'terminal'>,
  type: string,
  group: string,
): Promise<boolean> {
  const first = await listTasks(endpointOf(admin, type, terminal.interrupted), { group }).next()
  return !first.done
}

/** A listing ends early once `interrupted` has been aborted, and fails if its name seems misspelt. */
function endpointOf(admin: AdminClient, type: string, interrupted?: AbortSignal): TaskEndpoint {
  let hasFoundTasks = false
  return {
    async page(options, cursor) {
      if (interrupted?.aborted) return { tasks: [], unreadable: [] }
      const given = Object.entries({ type, ...options, cursor }).filter(
        ([, value]) => value !== undefined,
      )
      const query = new URLSearchParams(given as [string, string][])
      const page = (await admin.get(`tasks/list?${query}`)) as Awaited<
        ReturnType<TaskEndpoint['page']>
      >
      hasFoundTasks ||= page.tasks.length > 0
      if (hasFoundTasks || page.cursor !== undefined || !page.isUnknownName) return page
      throw badOption(describeUnknownName(type, options.name))
    },
    step: (verb, tasks) =>
      admin.post(`tasks/${verb}`, JSON.stringify({ type, tasks })) as Promise<never>,
    sleep,
  }
}
