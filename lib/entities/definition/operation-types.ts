/** Options of `Entities.keys`. */
export interface EntityKeysOptions {
  /**
   * Lists only the keys that start with this string.
   * @default all keys
   */
  readonly prefix?: string | undefined
  /**
   * Lists only the entities whose owner currently remembers a failure of their alarm, tasks, messages or
   * record. Errors of calls are ignored, because their callers have received them. The result can be
   * incomplete, because an owner remembers at most 1,024 recent failures of each kind, and only until the
   * entity moves. `tasks.list` finds all failed tasks that have been kept.
   * @default false
   */
  readonly failing?: boolean | undefined
}

/** What `Entities.inspect` reports about an entity. Times are milliseconds since the Unix epoch. */
export interface EntityDetails {
  /** The name of the entity type. */
  readonly type: string
  readonly key: string
  /** The id of the member that owns the key. */
  readonly owner: string
  /** The `version` option of the owner. The owner does not run state with a higher version. */
  readonly ownerVersion: number
  /** Whether the entity has a state, an alarm, an undelivered message or an unreadable record. */
  readonly exists: boolean
  /** The stored state, without migration. It is absent if there is none, or if a codec wrote it. */
  readonly state?: unknown
  /** The stored state as the text that the `codec` option produced. */
  readonly encodedState?: string
  /** The size of the stored state in bytes. */
  readonly stateBytes: number
  /** The version of the stored state. It is absent if there is no readable state. */
  readonly version?: number
  /** A digest of the stored state, which a `replace` passes back. It is absent if there is no state. */
  readonly revision?: string
  /** When the alarm is due, and how many consecutive attempts have failed. */
  readonly alarm?: { readonly at: number; readonly failures: number }
  /** The entity's undelivered outgoing messages, oldest first. */
  readonly outbox: readonly EntityMessage[]
  /**
   * The received messages whose method has thrown, oldest first. `from` names the sender, `args`
   * are as in `outbox`, and `at` is the time of the error. `discarded` counts further messages,
   * which an older release has discarded at a limit.
   */
  readonly dropped?: {
    readonly messages: readonly {
      readonly id: string
      readonly from?: string | undefined
      readonly method: string
      readonly args: readonly string[]
      readonly error: string
      readonly at: number
    }[]
    readonly discarded: number
  }
  /** The tasks that are running, and those whose callback has not been committed. */
  readonly tasks: readonly EntityTaskDetails[]
  /**
   * The failed tasks that are kept, if there are any. `args` are as in `tasks`, and are absent if they
   * were too large to be kept. `expiresAt` is absent unless the task has the option `keepFailedMs`.
   */
  readonly failedTasks?: readonly {
    readonly name: string
    readonly args?: readonly string[] | undefined
    readonly error: string
    readonly failedAt: number
    readonly expiresAt?: number | undefined
  }[]
  /**
   * The entity's logs, if it has any. `start` is the position of the oldest entry, and `pages` is the
   * number of rows that hold the older entries.
   */
  readonly logs?: readonly {
    readonly name: string
    readonly start: number
    readonly length: number
    readonly pages: number
  }[]
  /** The last error of each kind, most recent first. Only the current owner remembers errors. */
  readonly lastErrors: readonly EntityError[]
  /** Present if the record is damaged or has a newer format. `data` is its first 65,536 characters. */
  readonly unreadable?: { readonly reason: string; readonly data: string }
}

/** An undelivered message in the outbox of an entity. */
export interface EntityMessage {
  /** Identifies the message in a `cancel` repair. */
  readonly id: string
  /** The entity type of the receiver. */
  readonly type: string
  /** The key of the receiver. */
  readonly key: string
  readonly method: string
  /** Each argument as JSON, or as the text of the receiver's codec. It is empty for `undefined`. */
  readonly args: readonly string[]
  /** When the message was sent. It is absent if the stored message does not record the time. */
  readonly sentAt?: number | undefined
  /** The earliest time of the next attempt, if a member may have crashed during an attempt. */
  readonly retryAt?: number | undefined
}

/** A task of an entity. */
export interface EntityTaskDetails {
  readonly name: string
  /** Any status other than `waiting` and `running` is an outcome whose callback has not been committed. */
  readonly status: 'waiting' | 'running' | 'completed' | 'failed' | 'stopped' | 'replaced'
  /** The id of the member that is running a task with `runOn: 'any'`. Other tasks run on the owner. */
  readonly runner?: string
  /** Each argument as JSON, or as the text of the codec. It is empty for `undefined`. */
  readonly args: readonly string[]
  readonly startedAt: number
  /** The number of the latest attempt, or 0 if there has been none. */
  readonly attempt: number
  /** The number of recent crashes during the task's function or callback. */
  readonly crashes: number
  /** The number of consecutive failed attempts of the function, or of the callback once there is an outcome. */
  readonly failures: number
  /** When the next attempt is due, if it has been delayed. */
  readonly retryAt?: number
}

/** An entity's consecutive failures of one kind. */
export interface EntityError {
  /**
   * What has failed: a `call`, the `alarm`, the delivery of a `message`, a `task`, a `commit`, storing
   * the pages of a `log`, reading the `record`, or running state of another `version`.
   */
  readonly kind: 'call' | 'alarm' | 'message' | 'task' | 'commit' | 'log' | 'record' | 'version'
  /** The message of the latest error. */
  readonly message: string
  /** Where the application's code threw the latest error, with one stack frame on each line. */
  readonly stack?: string
  /** The number of consecutive failures. */
  readonly count: number
  /** The time of the first failure. */
  readonly since: number
  /** The time of the latest failure. */
  readonly at: number
}

/**
 * A change that `Entities.repair` makes to one entity:
 *
 * - `retry` ends the backoff of a failed alarm, of all tasks and of all undelivered messages. It also
 *   allows an alarm or a callback to repeat the changes of its failed attempts once.
 * - `cancel` removes its `target`, which is `'alarm'`, `'tasks'`, `'messages'` or the id of one
 *   message. The callbacks of cancelled tasks do not run, and failed tasks that do not expire are removed.
 *   In a queue, `'tasks'` only sets the current job aside.
 * - `replace` stores a new `state`, and keeps the logs. With a codec, you can pass the state's text as
 *   `encodedState` instead. If the state comes from `inspect`, also pass its `version`, so that
 *   `migrate` still converts it. The default is the version of the running code. If the entity has a
 *   state, pass its `revision` from `inspect`, so that the repair fails with `STATE_CHANGED` if a call
 *   has changed the state since. Pass `overwrite: true` instead to replace whatever is stored.
 * - `delete` removes the state, the logs, the alarm, the tasks, and the undelivered and dropped messages.
 * - `resend` delivers a dropped message again, and `discard` removes it. Their `target` is `'all'` or
 *   the id of one message. Do not resend a message for which the program has already compensated.
 */
export type EntityRepair<State = unknown> =
  | { readonly action: 'retry' | 'delete' }
  | { readonly action: 'cancel'; readonly target: string }
  | { readonly action: 'resend' | 'discard'; readonly target: string }
  | {
      readonly action: 'replace'
      readonly state: State
      readonly version?: number | undefined
      readonly revision?: string | undefined
      readonly overwrite?: boolean | undefined
    }
  | {
      readonly action: 'replace'
      readonly encodedState: string
      readonly version?: number | undefined
      readonly revision?: string | undefined
      readonly overwrite?: boolean | undefined
    }

/** The result of `Entities.repair`. */
export interface EntityRepairResult {
  /** False if there was nothing to retry, cancel, resend, discard or delete. */
  readonly changed: boolean
}
