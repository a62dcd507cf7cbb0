import type { TaskSelector } from './task-operation-types.js'

/** Limits the selected tasks in the whole cluster. If several limits match a task, all of them apply. */
export interface TaskLimit extends TaskSelector {
  /**
   * The maximum number of these tasks that run concurrently. Range 1…1,000,000.
   * @default no limit
   */
  readonly running?: number | undefined
  /**
   * The maximum number of attempts that start per second. Range 0.00001…1,000,000.
   * @default no limit
   */
  readonly rate?: number | undefined
}

/** A pause or a limit that is in force, with the tasks that it selects. */
export interface TaskRule extends TaskLimit {
  readonly paused: boolean
  readonly reason?: string | undefined
  /** When the rule was set, in milliseconds since the Unix epoch. It is absent for an entry of `taskLimits`. */
  readonly since?: number | undefined
  readonly runningTasks: number
  /** The number of selected tasks that are due, and that their owners hold in memory. */
  readonly waitingTasks: number
}

/** The rules of an entity type, as its hosts have reported them. */
export interface TaskRules {
  readonly rules: readonly TaskRule[]
  /** The hosts that have not confirmed the rules, each with the reason. The counts can omit their tasks. */
  readonly unconfirmed: readonly { readonly member: string; readonly problem: string }[]
  /** Whether the operation has changed a rule. */
  readonly isChanged: boolean
}

/** Selects the tasks of a new pause or limit. */
export interface TaskRuleOptions extends TaskSelector {
  /** An explanation, which appears in the status. */
  readonly reason?: string | undefined
  /**
   * Accepts a `name` that the class does not declare, such as that of a task in the next release.
   * Otherwise such a name is rejected, because it is usually misspelt.
   * @default false
   */
  readonly allowUnknownName?: boolean | undefined
}

/**
 * The operations on the rules of an entity type. Each of them throws a GyreError with the code
 * `BAD_OPTION`, `BAD_STORE` if the store has failed, or `NO_HANDLER` if no host supports rules.
 */
export interface TaskRuleOperations {
  /**
   * Keeps the selected tasks from starting until `resume`, and resolves once every host has
   * confirmed the pause. Running tasks finish.
   * @throws GyreError `UNREACHABLE` if the pause is stored, but a host has not confirmed it
   */
  pause(options?: TaskRuleOptions): Promise<TaskRules>
  /** Ends the pause that has exactly this selector. Other pauses and all limits stay in force. */
  resume(options?: TaskSelector): Promise<TaskRules>
  /**
   * Changes the limit that has exactly this selector. If `running` or `rate` is omitted, it is
   * unchanged. `'default'` restores the value from the option `taskLimits`, and `'unlimited'`
   * overrides that option.
   *
   * @example
   * await jobs.tasks.limit({ group: 'acme', running: 4, rate: 10 })
   */
  limit(
    options: TaskRuleOptions & {
      readonly running?: number | 'unlimited' | 'default' | undefined
      readonly rate?: number | 'unlimited' | 'default' | undefined
    },
  ): Promise<TaskRules>
  /** Resolves with the rules that are in force. */
  rules(): Promise<TaskRules>
}
