import {
  type Entities,
  Entity,
  EntityTask,
  type TaskContext,
  type TaskOutcome,
} from '../entities/index.js'
import { continueIds, idsAtOfEndedTask, keepFailedTask } from '../entities/internal.js'
import { type Timetable, changeTiming, nextDueTime, takeDueTime } from './timetable.js'
import { type Timing, isSameTiming } from './timing.js'

/** With the backoff of tasks, a run is retried for about five minutes. */
const RETRIES = 10
const DAY_MS = 86_400_000
/**
 * How many daily checks must find no host that declares a schedule before it is deleted. The checks are
 * counted, so that an outage of the whole cluster is not mistaken for a removal.
 */
const MAX_UNDECLARED_DAYS = 7

/** What the entities need from the member on which they run. */
export interface ScheduleEnv {
  readonly type: Entities<ScheduleEntity>
  /** Whether the declarations of all live hosts are known. */
  readonly knowsAllHosts: boolean
  /** By how much this member's wall clock is known to be ahead of the other hosts. */
  readonly clockLeadMs: number
  /** Returns the timings with which the live hosts declare a schedule. */
  timingsOf(name: string): readonly Timing[]
  runJob(name: string, dueAt: number, signal: AbortSignal): unknown
  /** Reports that a turn other than `review` may change the summary of a schedule. */
  changed(name: string): void
}

interface EndedRun {
  readonly dueAt: number
  readonly status: 'completed' | 'failed' | 'cancelled'
  /** Absent if release 0.9.0 has recorded the run. */
  readonly endedAt?: number
}

/** Describes a schedule that a host declares. */
export interface ScheduleSummary {
  readonly timing: Timing
  /** The earliest due time whose run has not begun. */
  readonly nextAt: number
  /** The due time of the run that has begun, and has not ended. */
  readonly runningAt?: number | undefined
  readonly last?: EndedRun | undefined
}

interface ScheduleState {
  table?: Timetable
  /** The due times that have been taken from the table or retried by an operator. The first one runs. */
  unfinished: number[]
  /** Whether the task has been started, and its end has not been recorded. */
  isStarted: boolean
  last?: EndedRun
  /** For each unfinished run that has failed before, what `continueIds` needs. */
  idsAt?: Record<number, number>
  /** Present while no host declares the schedule. */
  undeclaredDays?: number
}

/**
 * Stores the progress of one schedule under the schedule's name. Its only task has that name too, so the
 * runs follow each other, and the commands for tasks can select them.
 *
 *     alarm ─► task ─► begin() takes a due time ─► the job ─► callback ─► the next task, or the alarm
 *
 * An entity keeps only one failed task of a name, and only until that task starts again. A failed run
 * therefore moves to an entity with the key `NAME/DUE_TIME`. The task of that entity does not run the job,
 * but returns the due time to the schedule, so that a retry cannot overlap another run.
 */
export class ScheduleEntity extends Entity<ScheduleEnv> {
  state: ScheduleState = { unfinished: [], isStarted: false }
  readonly #name = this.key.split('/')[0]
  readonly #task: EntityTask<ScheduleEntity, [], number | undefined> =
    this.key === this.#name
      ? new EntityTask<ScheduleEntity, [], number | undefined>(
          this,
          this.#name,
          runJob,
          (outcome) => this.#end(outcome),
          { runOn: 'any', retries: RETRIES },
        )
      : new EntityTask<ScheduleEntity, [], undefined>(
          this,
          this.#name,
          () => undefined,
          ({ status }) => this.#release(status === 'completed'),
        )

  /** Applies the hosts' declarations. It returns nothing, because removing a stored result would cost a commit. */
  review(): void {
    this.#advance()
  }

  /** Returns undefined if no host declares the schedule. */
  summary(): ScheduleSummary | undefined {
    const { table, unfinished, last, undeclaredDays } = this.state
    if (table === undefined || undeclaredDays !== undefined) return undefined
    return { timing: table.timing, nextAt: nextDueTime(table), runningAt: unfinished[0], last }
  }

  /** Returns the due time of the current run. It is chosen this late, because a pause can delay the task. */
  begin(): number | undefined {
    const { table, unfinished } = this.state
    this.env.changed(this.#name)
    const dueAt = table && unfinished.length === 0 ? takeDueTime(table, this.#now) : undefined
    if (dueAt !== undefined) unfinished.push(dueAt)
    return unfinished[0]
  }

  /** Queues a failed run again. A message that release 0.9.0 has stored has no `idsAt`. */
  repeat(dueAt: number, idsAt: number = dueAt): void {
    const { state } = this
    // A task that has not begun would take this run without its `idsAt`.
    if (state.unfinished.length === 0 && this.#task.stop()) state.isStarted = false
    state.unfinished.push(dueAt)
    state.idsAt = { ...state.idsAt, [dueAt]: idsAt }
    this.env.changed(this.#name)
    this.#advance()
  }

  /** Makes this entity stand for a failed run. */
  keep(dueAt: number, error: string, idsAt: number = dueAt): void {
    this.state.unfinished = [dueAt]
    this.state.idsAt = { [dueAt]: idsAt }
    keepFailedTask(this, this.#name, error, RETRIES + 1)
  }

  alarm(): void {
    const { state } = this
    if (state.undeclaredDays !== undefined) state.undeclaredDays++
    this.env.changed(this.#name)
    this.#advance()
  }

  get #now(): number {
    return Date.now() - this.env.clockLeadMs
  }

  #end({ status, result, error }: TaskOutcome<[], number | undefined>): void {
    if (status === 'failed') {
      const dueAt = this.#finish(status)
      if (dueAt !== undefined) {
        const key = `${this.#name}/${new Date(dueAt).toISOString()}`
        this.send(this.env.type, key).keep(dueAt, error.message, idsAtOfEndedTask(this))
      }
    } else if (result !== undefined) this.#finish('completed')
    else if (status === 'completed') this.state.isStarted = false
    this.env.changed(this.#name)
    this.#advance()
  }

  /** Records the end of the current run, which may not have begun, and returns its due time. */
  #finish(status: EndedRun['status']): number | undefined {
    const { state } = this
    const dueAt = this.begin()
    state.isStarted = false
    state.unfinished.shift()
    if (dueAt !== undefined) delete state.idsAt?.[dueAt]
    if (dueAt !== undefined && dueAt >= (state.last?.dueAt ?? 0))
      state.last = { dueAt, status, endedAt: this.#now }
    return dueAt
  }

  #release(isRetried: boolean): void {
    const [dueAt] = this.state.unfinished
    if (isRetried) this.send(this.env.type, this.#name).repeat(dueAt, this.state.idsAt?.[dueAt])
    this.destroy()
  }

  /** Derives the task and the alarm from the state and the declarations. It is idempotent. */
  #advance(): void {
    const { state, env } = this
    // An operator can cancel the task with or without its callback.
    if (state.isStarted && !this.#task.isRunning) this.#finish('cancelled')
    const nextAt = this.#followDeclarations()
    if (!state.isStarted && (state.unfinished.length > 0 || nextAt <= this.#now)) {
      state.isStarted = true
      this.#task.start()
      continueIds(this, this.#name, state.idsAt?.[state.unfinished[0]])
    }
    if (state.undeclaredDays !== undefined) this.#retire(state.undeclaredDays)
    else this.setAlarm(state.isStarted ? undefined : nextAt + env.clockLeadMs)
  }

  /**
   * Returns the next due time, or Infinity if no host declares the schedule. A timing stays in force while
   * any host declares it, so the versions of a rollout cannot keep replacing each other's timings.
   */
  #followDeclarations(): number {
    const { state, env } = this
    const timings = env.timingsOf(this.#name)
    if (timings.length === 0) {
      if (state.undeclaredDays === undefined) this.setAlarm(undefined)
      state.undeclaredDays ??= 0
      return Infinity
    }
    delete state.undeclaredDays
    const table = (state.table ??= { cursor: this.#now, earlier: [], timing: timings[0] })
    if (env.knowsAllHosts && !timings.some((one) => isSameTiming(one, table.timing)))
      changeTiming(table, timings[0], this.#now)
    return nextDueTime(table)
  }

  /** A run that has begun keeps waiting, and is reported, because half of its work may have been done. */
  #retire(undeclaredDays: number): void {
    const { state } = this
    if (state.unfinished.length === 0 && this.#task.stop()) state.isStarted = false
    const isExpired = state.table === undefined || undeclaredDays >= MAX_UNDECLARED_DAYS
    if (isExpired && !state.isStarted) this.destroy()
    else this.setAlarm(this.alarmAt ?? Date.now() + DAY_MS)
  }
}

async function runJob(context: TaskContext<ScheduleEntity>): Promise<number | undefined> {
  const { self, key, env, signal } = context
  const dueAt = await self.begin()
  signal.throwIfAborted()
  if (dueAt !== undefined) await env.runJob(key, dueAt, signal)
  return dueAt
}
