import { DONE, isRetry } from '../../calls/call.js'
import { hasClaim } from '../../records/stored-tasks.js'
import type { WorkerContext } from '../../work/worker.js'
import type { WorkEdit } from '../../work/work-host.js'
import { outputsOf } from '../output/task-outputs.js'
import { FENCED, type Message, type Response, type RunRequest } from '../protocol/run-messages.js'
import { FunctionWorker } from './function-worker.js'
import { TaskWorker } from './task-worker.js'

/** Passes the calls and the outcome of a run to the worker of its claim, or fences the run. */
export class RunService {
  private readonly context: WorkerContext

  constructor(context: WorkerContext) {
    this.context = context
  }

  /** `confirm` receives the number of the run's confirmed writes, before the response to a call. */
  async serve(request: RunRequest, confirm?: (writes: number) => void): Promise<Response> {
    if (request.type === 'blame') return this.blame(request)
    const { key, run } = request
    const worker = this.workerOf(key, run) ?? (await this.load(key, run))
    if (!(worker instanceof FunctionWorker)) return worker
    worker.expectWrites(run, request.writes)
    const hasEnded = request.type === 'report' && request.end !== undefined
    await outputsOf(this.context.host).reach(key, run, request.broadcasts, hasEnded)
    if (request.type === 'report') {
      if (request.end !== undefined) worker.learn(run, request.end)
      else if (request.delayMs > 0) worker.reportFatalCall(request.delayMs)
      return DONE
    }
    return worker.serve(run, request, confirm)
  }

  private workerOf(key: string, run: string): FunctionWorker | undefined {
    return this.context.workersOf(key).find((worker): worker is FunctionWorker => {
      return worker instanceof FunctionWorker && worker.holds(run)
    })
  }

  /** Confirms the record, which makes this member adopt its claims. Only a confirmed record fences a run. */
  private async load(key: string, run: string): Promise<FunctionWorker | Response> {
    let isClaimed = true
    const edit: WorkEdit = ({ tasks }) => void (isClaimed = hasClaim(tasks, run))
    const outcome = await this.context.host.request(key, { kind: 'edit', edit })
    if (isRetry(outcome)) return outcome
    if (outcome === DONE && !isClaimed) return FENCED
    return (
      this.workerOf(key, run) ?? { retry: 'the owner has not adopted the run', isLasting: true }
    )
  }

  private blame(culprit: Message<'blame'>): Promise<Response> {
    for (const worker of this.context.workersOf(culprit.key)) {
      if (worker instanceof TaskWorker && worker.name === culprit.name) worker.claim.removing()
    }
    return this.context.strays.count(culprit)
  }
}
