import { Entity, EntityTask, type TaskContext } from '../../../../lib/entities/index.js'

export const STEPS = 4

/** One call of a task's function, as recorded outside gyre. */
export interface JobRun {
  readonly key: string
  readonly attempt: number
  readonly node: number
  readonly signal: AbortSignal
  /** The process in which the function runs. `hasLeft` is set by a graceful exit. */
  readonly process: { readonly isAlive: () => boolean; hasLeft: boolean }
  hasReturned: boolean
}

/** The services that a job needs from its process. */
export interface JobEnv {
  /** Records the start of a run. */
  begin(context: TaskContext<Job>): JobRun
  /** Returns the highest attempt that has started in any process. */
  latestAttempt(key: string): number
}

export interface JobState {
  /** `isStale` means that the task had ended, or that a later run had started. */
  saves: { attempt: number; step: number; isStale: boolean }[]
  ends: string[]
  isStopped: boolean
}

/** An entity with one task, which may run on any member. */
export class Job extends Entity<JobEnv> {
  state: JobState = { saves: [], ends: [], isStopped: false }
  private readonly task: EntityTask<Job, [ms: number], string> = new EntityTask(
    this,
    'task',
    work,
    ({ status, result, error }) => this.state.ends.push(result ?? error?.message ?? status),
    { runOn: 'any' },
  )

  start(ms: number): void {
    this.task.start(ms)
  }

  stop(): void {
    if (this.task.stop()) this.state.isStopped = true
  }

  save(attempt: number, step: number): void {
    const isStale = !this.task.isRunning || attempt < this.env.latestAttempt(this.key)
    this.state.saves.push({ attempt, step, isStale })
  }
}

/** The function ignores its signal, and so tests the fencing. It awaits only every other call. */
async function work(context: TaskContext<Job>, ms: number): Promise<string> {
  const { self, env, attempt } = context
  const run = env.begin(context)
  // A run that makes its calls early can meet a fault with nothing left to send but its outcome.
  const isEarly = Math.random() < 0.5
  try {
    for (let step = 0; step < STEPS; step++) {
      if (!isEarly) await sleep(ms / STEPS)
      const saved = self.save(attempt, step)
      if (step % 2 === 0) await saved
    }
    if (isEarly) await sleep(ms)
    return `attempt ${attempt}`
  } finally {
    run.hasReturned = true
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => void setTimeout(resolve, ms))
}

/** Compares the final state of a job with the attempts that have really started. */
export function findJobViolation(
  { saves, ends, isStopped }: JobState,
  attempts: readonly number[],
): string | undefined {
  const stepsOf = (attempt: number): number[] => {
    return saves.filter((one) => one.attempt === attempt).map(({ step }) => step)
  }
  const last = Math.max(...attempts)
  if (ends.length !== 1) return `has ended ${ends.length} times`
  if (saves.some(({ isStale }) => isStale)) return 'was changed by a stale run'
  if (new Set(attempts).size < attempts.length) return `has run the attempts [${attempts}]`
  const odd = attempts.map(stepsOf).find((steps) => steps.some((step, at) => step !== at))
  if (odd !== undefined) return `has saved the steps [${odd}] of one run`
  const expected = isStopped ? 'stopped' : `attempt ${last}`
  if (ends[0] !== expected) return `has ended as "${ends[0]}" instead of "${expected}"`
  return isStopped || stepsOf(last).length === STEPS ? undefined : 'has lost calls of its last run'
}
