import { GyreError } from '../../base/error.js'
import { requestPatiently } from '../backups/index.js'
import type {
  ListedTask,
  TaskChangeOptions,
  TaskChangeResult,
  TaskListOptions,
} from '../definition/task-operation-types.js'

// These functions work on many tasks in steps of a few seconds. They run in the application, or in the
// `gyre` command, which sends each step to an admin server.

/** The most tasks that one step changes. A member changes them concurrently. */
export const MAX_STEP_TASKS = 100
/** The pause between checks of the callbacks. It doubles while none is committed, up to the maximum. */
const [FIRST_PAUSE_MS, MAX_PAUSE_MS] = [50, 6_400]
const UNREADABLE = 'the record cannot be read; replace the state, or delete the entity'

export type TaskVerb = 'retry' | 'cancel'
export type TaskIdentity = Pick<ListedTask, 'key' | 'name' | 'id'>

/** One page of a listing. The last page has no cursor. */
export interface TaskPage {
  readonly tasks: readonly ListedTask[]
  /** The keys whose record may contain tasks, but is damaged or has a newer format. */
  readonly unreadable: readonly string[]
  readonly cursor?: string | undefined
  /** Set if the class does not declare the selected name. Stored tasks may still have that name. */
  readonly isUnknownName?: true
}

/**
 * The result for one task. A cancelled task is `stopping` until its callback is committed. It is then
 * `continued` if the callback has started a task or set an alarm, and otherwise `stopped`. A task is
 * `gone` if it has ended, has expired or has been started again in another way.
 */
export type TaskState = 'retried' | 'stopping' | 'stopped' | 'continued' | 'gone'

/** The result of a step for one task. */
export interface StepResult {
  readonly state?: TaskState
  readonly error?: string
}

/** @internal The steps that a member performs for one entity type. */
export interface TaskEndpoint {
  page(options: TaskListOptions, cursor?: string): Promise<TaskPage>
  /** Repeating a step changes no other start of a task, because each start has its own id. */
  step(verb: TaskVerb, tasks: readonly TaskIdentity[]): Promise<{ results: readonly StepResult[] }>
  sleep(ms: number): Promise<void>
}

async function* pagesOf(
  endpoint: TaskEndpoint,
  options: TaskListOptions,
): AsyncGenerator<TaskPage> {
  let cursor: string | undefined
  do {
    const page = await requestPatiently(() => endpoint.page(options, cursor))
    yield page
    cursor = page.cursor
  } while (cursor !== undefined)
}

/** See `EntityTasks.list`. */
export async function* listTasks(
  endpoint: TaskEndpoint,
  options: TaskListOptions,
): AsyncGenerator<ListedTask> {
  const unreadable: string[] = []
  for await (const page of pagesOf(endpoint, options)) {
    yield* page.tasks
    unreadable.push(...page.unreadable)
  }
  if (unreadable.length === 0) return
  const others = unreadable.length > 1 ? ` and of ${unreadable.length - 1} other keys` : ''
  const reason = `the record of ${JSON.stringify(unreadable[0])}${others} cannot be read`
  throw new GyreError('BAD_VALUE', `the list of tasks may be incomplete, because ${reason}`)
}

/**
 * See `EntityTasks.retry` and `EntityTasks.cancel`. All tasks are selected before the first one changes,
 * because a listing could otherwise find the tasks that the changes have caused.
 */
export async function changeTasks(
  endpoint: TaskEndpoint,
  verb: TaskVerb,
  { dryRun, onProgress, signal, ...selector }: TaskChangeOptions,
): Promise<TaskChangeResult> {
  const selected = new Map<string, TaskIdentity>()
  const errors: TaskChangeResult['errors'][number][] = []
  const continued: TaskIdentity[] = []
  let [finished, changed] = [0, 0]
  const report = (): void => {
    onProgress?.({ selected: selected.size, finished })
    signal?.throwIfAborted()
  }
  const status = verb === 'retry' ? 'failed' : 'active'
  for await (const { tasks, unreadable } of pagesOf(endpoint, { ...selector, status })) {
    for (const { key, name, id } of tasks) selected.set(`${name} ${id} ${key}`, { key, name, id })
    for (const key of unreadable) errors.push({ key, error: UNREADABLE })
    report()
  }

  /** Performs the steps for these tasks, and returns the tasks whose callback has not been committed. */
  const visit = async (tasks: TaskIdentity[], isFirst: boolean): Promise<TaskIdentity[]> => {
    const stopping: TaskIdentity[] = []
    for (let start = 0; start < tasks.length; start += MAX_STEP_TASKS) {
      const batch = tasks.slice(start, start + MAX_STEP_TASKS)
      const { results } = await endpoint.step(verb, batch)
      for (const [at, { state, error }] of results.entries()) {
        if (error !== undefined) errors.push({ ...batch[at], error })
        else if (isFirst && state !== 'gone') changed++
        if (state === 'stopping') stopping.push(batch[at])
        else if (state === 'continued') continued.push(batch[at])
      }
      if (isFirst) finished += batch.length
      report()
    }
    return stopping
  }
  let pending = dryRun ? [] : await visit([...selected.values()], true)
  for (let pauseMs = FIRST_PAUSE_MS; pending.length > 0 && pauseMs <= MAX_PAUSE_MS;) {
    await endpoint.sleep(pauseMs)
    const { length } = pending
    pending = await visit(pending, false)
    if (pending.length === length) pauseMs *= 2
  }
  return { selected: selected.size, changed, continued, pending, errors }
}
