import { GyreError } from '../../base/error.js'
import { requestPatiently } from '../backups/index.js'
import type { ListedTask, TaskListOptions } from '../definition/task-operation-types.js'

// These functions work on many tasks in steps of a few seconds. They run in the application, or in the
// `gyre` command, which sends each step to an admin server.

/** One page of a listing. The last page has no cursor. */
export interface TaskPage {
  readonly tasks: readonly ListedTask[]
  /** The keys whose record may contain tasks, but is damaged or has a newer format. */
  readonly unreadable: readonly string[]
  readonly cursor?: string | undefined
}

/** The steps that a member performs for one entity type. */
export interface TaskEndpoint {
  page(options: TaskListOptions, cursor?: string): Promise<TaskPage>
}

/** See `EntityTasks.list`. */
export async function* listTasks(
  endpoint: TaskEndpoint,
  options: TaskListOptions,
): AsyncGenerator<ListedTask> {
  const unreadable: string[] = []
  let cursor: string | undefined
  do {
    const page = await requestPatiently(() => endpoint.page(options, cursor))
    yield* page.tasks
    unreadable.push(...page.unreadable)
    cursor = page.cursor
  } while (cursor !== undefined)
  if (unreadable.length === 0) return
  const others = unreadable.length > 1 ? ` and of ${unreadable.length - 1} other keys` : ''
  const reason = `the record of ${JSON.stringify(unreadable[0])}${others} cannot be read`
  throw new GyreError('BAD_VALUE', `the list of tasks may be incomplete, because ${reason}`)
}
