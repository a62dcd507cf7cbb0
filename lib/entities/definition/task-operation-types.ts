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
   * Selects only the tasks with this status.
   * @default any status
   */
  readonly status?: ListedTask['status'] | undefined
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
  /** The start of the message of the error with which the task has failed. */
  readonly error?: string | undefined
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
   * contain tasks is unreadable; `NO_HANDLER` if an owner runs an older release
   */
  list(options?: TaskListOptions): AsyncIterableIterator<ListedTask>
}
