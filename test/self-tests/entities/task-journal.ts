import { EntityTask, type TaskContext, type TaskOutcome } from '../../../lib/entities/index.js'
import { Journal, type JournalEnv, type JournalState } from './journal.js'
import { LoggingJournal } from './logging-journal.js'

/** The key of the journal to which the callbacks make their nested calls. */
export const WITNESS_KEY = 'kim'
/** The prefix of the keys whose tasks may run on any member. */
export const ANYWHERE = 'any-'
/** The number of times that a task saves its progress. */
export const STEPS = 3
const MAX_STEP_MS = 600

/** What has happened to a task. `run` identifies one call of the task's function. */
export type TaskEvent =
  | { readonly kind: 'start' | 'stopped' | 'replaced' | 'witness'; readonly id: string }
  | { readonly kind: 'end'; readonly id: string; readonly status: string; readonly value: string }
  | {
      readonly kind: 'step'
      readonly id: string
      readonly step: number
      readonly attempt: number
      readonly run: number
      /** Whether the signal was already aborted when the run made the call. */
      readonly isLate: boolean
    }

/** Observes the functions from outside the store. */
export interface RunObserver {
  /** Records the start of a run, and returns a function that records its end. */
  started(context: TaskContext<TaskJournal>, id: string): () => void
  /** Called whenever a run has slept. */
  resumed(context: TaskContext<TaskJournal>, id: string): void
  /** Called before a callback or an alarm throws on purpose. Returns false if it has thrown often enough. */
  allowThrow(id: string): boolean
}

/** What a task needs from its process. */
interface TaskEnv extends JournalEnv {
  readonly runs: RunObserver
}

/** A journal that also runs tasks, and records everything that happens to them. */
export class TaskJournal extends LoggingJournal {
  override state: JournalState & { taskEvents?: TaskEvent[] } = new Journal().state
  private readonly local: EntityTask<TaskJournal, [id: string], string> = new EntityTask(
    this,
    'work',
    work,
    (outcome) => this.recordEnd(outcome),
  )
  private readonly anywhere: EntityTask<TaskJournal, [id: string], string> = new EntityTask(
    this,
    'anywhere',
    work,
    (outcome) => this.recordEnd(outcome),
    { runOn: 'any' },
  )

  /** An id that starts with "undone" makes the turn throw, and "failing" makes the task throw. */
  startTask(id: string): void | Promise<void> {
    if (this.work.isRunning) this.record({ kind: 'replaced', id: this.latestId })
    this.record({ kind: 'start', id })
    this.work.start(id)
    if (id.startsWith('undone')) throw new Error('the injected fault made this method throw')
    return this.env.disturb(() => {})
  }

  stopTask(): void | Promise<void> {
    if (this.work.stop()) this.record({ kind: 'stopped', id: this.latestId })
    return this.env.disturb(() => {})
  }

  destroyTasks(): void {
    this.destroy()
  }

  countSteps(id: string): number {
    return this.events.filter((one) => one.kind === 'step' && one.id === id).length
  }

  record(event: TaskEvent): void {
    this.events.push(event)
  }

  private get work(): EntityTask<TaskJournal, [id: string], string> {
    return this.key.startsWith(ANYWHERE) ? this.anywhere : this.local
  }

  private get events(): TaskEvent[] {
    return (this.state.taskEvents ??= [])
  }

  private get latestId(): string {
    return (this.events.findLast(({ kind }) => kind === 'start') as TaskEvent).id
  }

  /** A callback that throws after its change would wait for an operator, so this one throws first. */
  private async recordEnd(outcome: TaskOutcome<[id: string], string>): Promise<void> {
    const { status, result, error, args } = outcome
    const [id] = args
    this.env.repetitions.started('callback', id)
    this.record({ kind: 'end', id, status, value: result ?? error?.message ?? '' })
    await this.env.disturb(() => {})
    if (Math.random() < 0.1 && (this.env as TaskEnv).runs.allowThrow(id)) {
      throw new Error('the injected fault made this callback throw')
    }
    const witness = this.env.journals.get(WITNESS_KEY) as TaskContext<TaskJournal>['self']
    await witness.record({ kind: 'witness', id })
  }
}

/** Continues from the saved progress. The function ignores its signal, and so tests the fencing. */
async function work(context: TaskContext<TaskJournal>, id: string): Promise<string> {
  const { self, signal, attempt } = context
  const env = context.env as TaskEnv
  const run = Math.random()
  // A runner cannot observe the changes of ownership that justify a repetition.
  if (!context.key.startsWith(ANYWHERE)) env.repetitions.started('task', id)
  const ended = env.runs.started(context, id)
  try {
    for (let step = await self.countSteps(id); step < STEPS; step++) {
      await new Promise((resolve) => setTimeout(resolve, MAX_STEP_MS * Math.random() ** 2))
      env.runs.resumed(context, id)
      await self.record({ kind: 'step', id, step, attempt, run, isLate: signal.aborted })
    }
  } finally {
    ended()
  }
  if (id.startsWith('failing')) throw new Error(id)
  return id
}
