import { errorMessage } from '../../../base/error.js'
import { invariant } from '../../../base/invariant.js'
import { FLAG, type Retry, isRetry } from '../../calls/call.js'
import { type Failure, errorOf } from '../../calls/failure.js'
import { type Entity, turnOf } from '../../definition/entity.js'
import { type StoredTask, withChanges } from '../../records/stored-tasks.js'
import type { Attempts } from '../../work/attempts.js'
import { hasCrashed, runsAlone, withFirstCrash } from '../../work/crashes.js'
import { TurnAttempt, type TurnSubject } from '../../work/turn-attempt.js'
import type { Work } from '../../work/work-host.js'
import { declarationOf, functionOf } from '../declaration/task-declarations.js'
import { TurnTasks } from '../declaration/turn-tasks.js'
import { TaskWorker } from './task-worker.js'

/** Runs the callback of a task that has ended, until a turn has committed the task's removal. */
export class CallbackWorker extends TaskWorker implements TurnSubject {
  get isFinishing(): boolean {
    return !this.isFailing
  }

  override start(): Promise<void> {
    this.inheritFailures()
    return super.start()
  }

  findIn(work: Work): StoredTask | undefined {
    return this.claim.isOwn ? this.find(work, this.claim.run) : undefined
  }

  change(work: Work, changes: Attempts): Work | undefined {
    if (!this.claim.isOwn) return undefined
    return this.replace(work, this.claim.run, (task) => withChanges(task, changes))
  }

  expectCrash(): Attempts {
    return withFirstCrash(this.item)
  }

  postpone(work: Work, next: Attempts, outcome: Failure | Retry): Work | undefined {
    const cause = isRetry(outcome) ? outcome.retry : errorOf(outcome)
    const { retryAt, failures } = next
    DEV: invariant(retryAt !== undefined && failures !== undefined, 'a failure to be counted')
    const delayMs = retryAt - this.host.wallMs()
    // A failover can leave two attempts without an outcome.
    const isQuiet = (isRetry(outcome) && failures < 3) || this.repetition !== undefined
    const level = isQuiet ? 'quiet' : undefined
    this.report(this.retryError(`failed: ${errorMessage(cause)}`, delayMs, cause), delayMs, level)
    return this.release(work, this.claim.run, (task) => withChanges(task, next))
  }

  protected override get title(): string {
    return `the callback of ${super.title}`
  }

  protected act(): Promise<void> {
    switch (this.claim.state) {
      case 'waiting':
        return this.propose()
      case 'proposed':
        return this.commitProposal(() => ({ retryAt: undefined }))
      case 'held':
        return this.runCallback()
      case 'abandoned':
        return this.takeOver()
      case 'contested':
        return this.yieldToRival()
      default:
        // A callback has no runner, so only an edited record can name one.
        return this.retract()
    }
  }

  private async propose(): Promise<void> {
    try {
      // The check constructs an instance, so only a callback that has failed pays for it.
      if (this.item.failures) functionOf(this.host, this.key, this.name)
    } catch (error) {
      return this.awaitDeployment(errorMessage(error))
    }
    if (runsAlone(this.item)) await this.occupy(this.shared.suspects.callbacks.request())
    const run = this.shared.newRun(this.key)
    if (run === undefined) await this.nap(Infinity)
    else if (this.claim.state === 'waiting') this.claim.proposed(run)
  }

  private async runCallback(): Promise<void> {
    const { name } = this
    const { crashes = 0 } = this.item
    if (this.places.length === 0 && runsAlone(this.item))
      return this.occupy(this.shared.suspects.callbacks.request())
    const attempt = new TurnAttempt(this.host, this, this.item, hasCrashed(this.item))
    attempt.strayed = this.context.strays.watch(this.key, name, crashes)
    // The callback's own result is ignored, so it need not be a storable value.
    async function body(this: Entity): Promise<void> {
      const tasks = turnOf(this).part(TurnTasks)
      const outcome = tasks.takeOutcome(name)
      const { onEnd, keepFailedMs } = declarationOf(this, name)
      tasks.keepFailed(keepFailedMs)
      await onEnd?.call(this, outcome as never)
    }
    attempt.body = body
    const call = { method: `${name}.onEnd`, flags: FLAG.durable, trace: this.item.trace }
    const outcome = await attempt.run('callback', call)
    this.vacate()
    await this.pauseAfter(outcome)
  }
}
