import { UnloadableError } from './module-run.js'
import { catalogue } from './catalogue.js'
import type { SubordinateKind } from './subordinate.js'
import type { RunSummary, SweepJob } from './sweep.js'
import { WorkerHandle } from './worker-handle.js'

/** Whether a run can leave state behind. Scenarios and the built-in simulations leave none. */
export function runsUserCode({ plan: { module } }: SweepJob): boolean {
  return module !== undefined && !catalogue.simulations.has(module)
}

/** Executes one run in a new thread. */
export function runIsolated(job: SweepJob): Promise<RunSummary> {
  const runner = new JobRunner(Infinity, false)
  return runner.run(job).finally(() => runner.close())
}

/**
 * Combines a failed run with its failed repetition. If they differ, the first run's files may have
 * caused the second failure, or the used thread the first one, so both are kept.
 */
function originalFailure(original: RunSummary, repeated: RunSummary): RunSummary {
  const isSame = original.first?.what === repeated.first?.what
  // A run that has hit the time limit has no failure of its own.
  if (isSame || original.first?.check === 'wall') return repeated
  return { ...original, repetition: repeated.first }
}

/**
 * Executes runs outside the current thread, one at a time. A new thread spends most of its first run
 * on loading and optimising gyre, so the runner keeps one warm thread for as long as that thread can
 * undo its runs. A failure in the warm thread is repeated in a fresh one, so that its token replays.
 */
export class JobRunner {
  private kind: SubordinateKind = 'thread'
  private warm: WorkerHandle | undefined
  /** The number of accepted results minus the number of results that need a fresh thread. */
  private credit = 0
  private isClosed = false
  private reusesThreads: boolean
  private readonly workers = new Set<WorkerHandle>()
  private readonly wallMs: number

  constructor(wallMs: number, reusesThreads: boolean) {
    this.wallMs = wallMs
    this.reusesThreads = reusesThreads
  }

  /** `accepts` selects the results that need no confirmation in a fresh thread. */
  async run(
    job: SweepJob,
    accepts = (summary: RunSummary): boolean => summary.verdict === 'pass',
  ): Promise<RunSummary> {
    const { warm } = this
    if (!runsUserCode(job)) return warm ? this.runIn(warm, job) : this.runFresh(job)
    // While most runs fail, trying the warm thread first would cost more than it saves.
    const triesWarm = warm !== undefined && this.credit > 0
    const first = triesWarm ? await this.runIn(warm, job).catch(() => undefined) : undefined
    const summary = first && accepts(first) ? first : await this.runFresh(job)
    this.credit += accepts(summary) ? 1 : -1
    if (triesWarm && (first?.hash !== summary.hash || first.verdict !== summary.verdict)) {
      // The simulation depends on state that the cleaner cannot detect.
      const hasVanished = first !== undefined && summary.verdict === 'pass'
      const stands = hasVanished && !(await this.failsAgainIn(warm, job))
      this.reusesThreads = false
      await this.stopWorkers()
      if (stands) return first
    }
    return first === undefined || accepts(summary) ? summary : originalFailure(first, summary)
  }

  /** Stops all workers. The result of a run in flight is then meaningless. */
  async close(): Promise<void> {
    this.isClosed = true
    await this.stopWorkers()
  }

  /**
   * Whether a failure can be blamed on the warm thread. Otherwise, the fresh run may have passed only
   * by chance, or because of the files that the failed run has left behind.
   */
  private async failsAgainIn(warm: WorkerHandle, job: SweepJob): Promise<boolean> {
    if (warm !== this.warm) return false
    const again = await this.runIn(warm, job).catch(() => undefined)
    return again?.verdict !== 'pass'
  }

  private async runFresh(job: SweepJob): Promise<RunSummary> {
    if (this.isClosed) throw new Error('cannot start a run, because the runner has been closed')
    const worker = new WorkerHandle(this.kind)
    this.workers.add(worker)
    if (this.reusesThreads) this.warm ??= worker
    try {
      const summary = await this.runIn(worker, job)
      // If even a single passing run cannot be undone, further attempts would only cost time.
      if (this.warm === undefined && summary.verdict === 'pass') this.reusesThreads = false
      return summary
    } catch (error) {
      if (!(error instanceof UnloadableError) || this.kind === 'process') throw error
      this.kind = 'process'
      return this.runFresh(job)
    }
  }

  private async runIn(worker: WorkerHandle, job: SweepJob): Promise<RunSummary> {
    const isWarm = worker === this.warm
    const cleans = isWarm && runsUserCode(job)
    let isReusable = false
    try {
      const { summary, isClean } = await worker.run(
        { job, cleans, preload: catalogue.module },
        this.wallMs,
      )
      isReusable = cleans ? isClean : isWarm && worker.state === 'ready'
      return summary
    } finally {
      if (!isReusable) await this.stop(worker)
    }
  }

  private stopWorkers(): Promise<unknown> {
    return Promise.all(Array.from(this.workers, (worker) => this.stop(worker)))
  }

  private stop(worker: WorkerHandle): Promise<unknown> {
    if (worker === this.warm) this.warm = undefined
    this.workers.delete(worker)
    return worker.stop()
  }
}
