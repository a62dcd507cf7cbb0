/** Selects tasks of one entity type. An empty selector selects all of them. */
export interface TaskSelector {
  /**
   * Selects only the tasks with this name.
   * @default all names
   */
  readonly name?: string | undefined
  /**
   * Selects only the tasks for which `taskGroup` returns this string.
   * @default all groups
   */
  readonly group?: string | undefined
}

/** Options of `EntityTasks.list`. */
export interface TaskListOptions extends TaskSelector {
  /**
   * Selects only the tasks of the entities whose key starts with this string.
   * @default all keys
   */
  readonly prefix?: string | undefined
  /**
   * Selects only the tasks with this status. `'active'` selects the waiting and the running tasks.
   * @default any status
   */
  readonly status?: ListedTask['status'] | 'active' | undefined
}

/** A task that `EntityTasks.list` has found. Times are milliseconds since the Unix epoch. */
export interface ListedTask {
  /** The key of the task's entity. */
  readonly key: string
  readonly name: string
  /** Identifies this start of the task within its entity. */
  readonly id: string
  /** The result of `taskGroup`. It is absent if the task is in no group. */
  readonly group?: string | undefined
  /** An `ending` task waits for its callback. A `failed` task has been kept after its callback. */
  readonly status: 'waiting' | 'running' | 'ending' | 'failed'
  /** When the task was started, or when the callback of a `failed` task ran. */
  readonly since: number
  /** The number of the latest attempt, or 0 if there has been none. */
  readonly attempt: number
  /** The beginning of the error message, if the task has failed. */
  readonly error?: string | undefined
}

/** Options of `EntityTasks.retry` and `EntityTasks.cancel`. */
export interface TaskChangeOptions extends Omit<TaskListOptions, 'status'> {
  /**
   * Whether the tasks are only counted.
   * @default false
   */
  readonly dryRun?: boolean | undefined
  /**
   * Called after each step with the numbers of selected and of processed tasks.
   * @default none
   */
  readonly onProgress?: ((progress: { selected: number; finished: number }) => void) | undefined
  /**
   * Ends the operation after the current step. The promise then rejects with the signal's reason.
   * @default none
   */
  readonly signal?: AbortSignal | undefined
}

/** The result of `EntityTasks.retry` and `EntityTasks.cancel`. */
export interface TaskChangeResult {
  readonly selected: number
  /** The number of tasks that have been started again or stopped. Others may have ended meanwhile. */
  readonly changed: number
  /** The cancelled tasks whose callback has started a task or set an alarm. */
  readonly continued: readonly Pick<ListedTask, 'key' | 'name' | 'id'>[]
  /** The cancelled tasks whose callback has not been committed yet, because it is slow or is failing. */
  readonly pending: readonly Pick<ListedTask, 'key' | 'name' | 'id'>[]
  /** The tasks that may not have been changed. An unreadable record has no `name` and no `id`. */
  readonly errors: readonly {
    readonly key: string
    readonly name?: string
    readonly id?: string
    readonly error: string
  }[]
}

/** The operations on the tasks of one entity type. They work on any member, and affect the whole cluster. */
export interface EntityTasks {
  /**
   * Streams the selected tasks from the store, in no particular order. A task that starts or ends
   * during the listing may be omitted, and a store may list a task twice.
   *
   * @example
   * for await (const { key, error } of jobs.tasks.list({ status: 'failed' })) console.log(key, error)
   *
   * @throws the errors of `Entities.keys`; GyreError `BAD_VALUE` after the last task if a record that may
   * contain tasks is unreadable; `NO_HANDLER` if an owner is shutting down
   */
  list(options?: TaskListOptions): AsyncIterableIterator<ListedTask>
  /**
   * Restarts the selected failed tasks that have been kept, with the same arguments
   * and their full number of retries. Each change is a repair of one entity. It is safe to repeat
   * an interrupted call.
   *
   * @example
   * const { changed, errors } = await jobs.tasks.retry({ group: 'acme' })
   *
   * @throws GyreError `BAD_OPTION`, `UNOWNED`, `DEADLINE`, `CLOSED`; `NO_HANDLER` if an owner is shutting down
   */
  retry(options?: TaskChangeOptions): Promise<TaskChangeResult>
  /**
   * Selects the waiting and running tasks, ends them as `stopped`, and waits for their callbacks. A task
   * that starts after the selection is not stopped. Each change is a repair of one entity. It is safe to
   * repeat an interrupted call.
   *
   * @example
   * const { changed, continued } = await jobs.tasks.cancel({ prefix: 'import-7/' })
   *
   * @throws the errors of `retry`
   */
  cancel(options?: TaskChangeOptions): Promise<TaskChangeResult>
}
