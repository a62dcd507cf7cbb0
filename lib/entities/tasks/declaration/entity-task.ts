import { badOption } from '../../../base/error.js'
import { checkOption, checkOptionNames, formatValue } from '../../../base/option-validation.js'
import { rejectOtherCopy } from '../../../base/package-copies.js'
import {
  Entity,
  type EntitySocket,
  type EnvOf,
  type HOOK_NAMES,
  isConstructing,
  turnOf,
} from '../../definition/entity.js'
import { MISPLACED_OPTIONS } from '../../definition/entity-definition.js'
import { declare } from './task-declarations.js'
import { TurnTasks } from './turn-tasks.js'

const TASK_NAME = /^[\w.-]{1,64}$/
const OPTION_SPECS = {
  runOn: true,
  retries: { range: [0, 1_000_000], whole: true },
  timeoutMs: { range: [1, 2_000_000_000], whole: true },
  keepFailedMs: { range: [1, 2_592_000_000], whole: true },
} as const

/**
 * Unlike `EntityStub`, this type does not examine every field to find the methods. The type of the
 * field that holds a task would otherwise depend on itself.
 */
type TaskStub<E> = {
  readonly [K in Exclude<keyof E, 'state' | (typeof HOOK_NAMES)[number]>]: E[K] extends (
    ...args: infer A
  ) => infer R
    ? (...args: A) => Promise<Awaited<R>>
    : never
}

/** Keeps TypeScript from inferring the polymorphic type `this`, whose methods are unknown. */
type NotInferred<T> = [T][T extends unknown ? 0 : never]

/** The first argument of a task's function. `E` is the class of the task's entity. */
export interface TaskContext<E> {
  /**
   * A stub for the task's entity. Its calls are rejected with the signal's reason once this run has
   * been stopped, replaced or restarted.
   */
  readonly self: TaskStub<E>
  /** The key of the entity. */
  readonly key: string
  /** The `env` option of the member on which the task is running. */
  readonly env: EnvOf<E>
  /** Aborted when the attempt ends, when the task is stopped, replaced or restarted, or when its entity is destroyed. */
  readonly signal: AbortSignal
  /** Starts at 1, and is higher after each restart or retry. */
  readonly attempt: number
  /**
   * Sends a message to the entity's WebSockets and watchers immediately. The message is not stored.
   * @throws GyreError `BAD_VALUE`
   */
  readonly broadcast: (data: string | Uint8Array) => void
}

/** How a task has ended. `args` are the arguments with which it was started. */
export type TaskOutcome<Args, Result> = { readonly args: Args } & (
  | { readonly status: 'completed'; readonly result: Result; readonly error?: undefined }
  | { readonly status: 'failed'; readonly result?: undefined; readonly error: Error }
  | {
      readonly status: 'stopped' | 'replaced'
      readonly result?: undefined
      readonly error?: undefined
    }
)

/** Options of an `EntityTask`. */
export interface EntityTaskOptions {
  /**
   * Where the function runs. With `'any'`, a member with room under `maxTasks` runs it, and the run
   * continues when the entity moves. With `'owner'`, the function shares a process with its entity, and
   * starts again when the entity moves.
   * @default 'owner'
   */
  readonly runOn?: 'owner' | 'any' | undefined
  /**
   * How many times a failed function is retried, with exponential backoff. Crashes and handoffs do
   * not count. Range 0…1,000,000.
   * @default 0
   */
  readonly retries?: number | undefined
  /**
   * The time after which an attempt is aborted, and fails with `DEADLINE`, in milliseconds. The wait for
   * `maxTasks` is not included. Range 1…2,000,000,000.
   * @default no limit
   */
  readonly timeoutMs?: number | undefined
  /**
   * How long the arguments and the error of a failed task are kept after its callback, in
   * milliseconds, so that `tasks.list` finds the task and `tasks.retry` can start it again. The
   * callback then runs again too. Starting a task of the same name or destroying the entity removes
   * the kept task. Range 1…2,592,000,000.
   * @default a task without a callback is kept until an operator acts, and any other task is not kept
   */
  readonly keepFailedMs?: number | undefined
}

/**
 * Long work that runs outside an entity's turns, and starts again on another member after a crash.
 * Declare a task in a field of the entity.
 *
 * @example
 * class Video extends Entity {
 *   state = { url: null }
 *   render = new EntityTask(this, 'render', renderVideo, ({ result }) => {
 *     this.state.url = result ?? null
 *   })
 *   publish(script) {
 *     this.render.start(script)
 *   }
 * }
 */
export class EntityTask<E extends Entity, Args extends unknown[], Result> {
  readonly #entity: Entity
  readonly #name: string
  readonly #hasCallback: boolean
  readonly #isField = isConstructing()

  /**
   * `name` is stored, and consists of 1 to 64 letters, digits, dots, hyphens and underscores. `work`
   * receives a `TaskContext` and the arguments of `start`. `onEnd` runs as a turn when the task has
   * ended, and is retried until that turn is committed. Without `onEnd`, a failed task is kept, and a
   * running task cannot be replaced by one with other arguments.
   * @throws GyreError `BAD_OPTION`
   */
  constructor(
    entity: NotInferred<E>,
    name: string,
    work: (context: TaskContext<E>, ...args: Args) => Result | PromiseLike<Result>,
    onEnd?: (outcome: TaskOutcome<Args, Result>) => unknown,
    options?: EntityTaskOptions,
  ) {
    if (!((entity as unknown) instanceof Entity)) {
      rejectOtherCopy(entity, 'EntityTask: the entity is from')
      throw badOption('EntityTask: expected `this` of an entity first')
    }
    checkTaskName('EntityTask', name)
    if (typeof work !== 'function' || (onEnd !== undefined && typeof onEnd !== 'function')) {
      throw badOption(`EntityTask "${name}": expected a function for the work and for the callback`)
    }
    if (options !== undefined) checkOptions(`EntityTask "${name}"`, options)
    this.#entity = entity
    this.#name = name
    this.#hasCallback = onEnd !== undefined
    declare(entity, name, {
      work,
      onEnd,
      runOn: options?.runOn ?? 'owner',
      retries: options?.retries ?? 0,
      timeoutMs: options?.timeoutMs,
      keepFailedMs: options?.keepFailedMs ?? (onEnd ? undefined : Infinity),
    })
  }

  /**
   * Whether the task has been started, and has neither been stopped nor passed its outcome to the
   * callback. It may be waiting for `maxTasks` or for a retry.
   */
  get isRunning(): boolean {
    return this.#tasks.isRunning(this.#name)
  }

  /**
   * Starts the task once the current call is committed. A task of this name that is still running is
   * replaced.
   * @throws GyreError `BAD_VALUE`, `MESSAGE_TOO_LARGE`; `BAD_OPTION` if a task without a callback is still
   * running with other arguments
   */
  start(...args: Args): void {
    this.#tasks.start(this.#name, args, this.#hasCallback)
  }

  /** Stops the task once the current call is committed. Returns false if there is no function left to stop. */
  stop(): boolean {
    return this.#tasks.stop(this.#name)
  }

  /**
   * Sends a socket what the current attempt has broadcast so far, once the current call is committed.
   * Call it in `onConnect`. If the replay would be incomplete, for example because the output exceeds
   * 32 MiB, a WebSocket is closed with the code 1013 instead, and a watcher throws `MESSAGES_LOST`.
   * @throws GyreError `BAD_OPTION`
   */
  replay(socket: EntitySocket): void {
    this.#tasks.replay(this.#name, socket)
  }

  /**
   * Resolves with what the current attempt has broadcast, so that a method can store it and then call
   * `stop`. Later broadcasts are held back until the call is committed, and are dropped if the call
   * has stopped the task. In the task's callback, the result is the output of the task that has ended.
   *
   * `isComplete` is false if the task's runner is unreachable, or if the output has exceeded its budget.
   * `messages` then contains only the beginning, and may be empty.
   */
  readOutput(): Promise<{ messages: (string | Uint8Array)[]; isComplete: boolean }> {
    return this.#tasks.readOutput(this.#name)
  }

  get #tasks(): TurnTasks {
    const turn = turnOf(this.#entity)
    if (this.#isField && !isConstructing()) return turn.part(TurnTasks)
    const advice = 'declare it in a field, and use it in methods instead of the constructor'
    throw badOption(`the task "${this.#name}" cannot be used here; ${advice}`)
  }
}

function checkOptions(context: string, options: EntityTaskOptions): void {
  checkOptionNames(OPTION_SPECS, options, context, MISPLACED_OPTIONS)
  const { runOn = 'owner' } = options
  if (runOn !== 'owner' && runOn !== 'any') {
    throw badOption(`${context}: runOn: expected "owner" or "any", got ${formatValue(runOn)}`)
  }
  for (const name of ['retries', 'timeoutMs', 'keepFailedMs'] as const) {
    if (options[name] !== undefined)
      checkOption(`${context}: ${name}`, OPTION_SPECS[name], options[name])
  }
}

/** @throws GyreError `BAD_OPTION` */
export function checkTaskName(caller: string, name: unknown): void {
  if (typeof name === 'string' && TASK_NAME.test(name)) return
  const expected = 'a name of 1 to 64 letters, digits, dots, hyphens and underscores'
  throw badOption(`${caller}: expected ${expected}, got ${formatValue(name)}`)
}
