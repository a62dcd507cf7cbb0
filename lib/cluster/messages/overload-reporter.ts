import type { OverloadProblem } from '../../base/load/overload-problem.js'
import { Histogram, type HistogramView } from '../../membership/core/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { CallBacklog } from './call-backlog.js'
import { HandlerLoad } from './handler-load.js'

/** A subset of `AdapterStatus`, which a higher layer defines. */
interface OverloadReport {
  readonly adapter: string
  readonly name: string
  readonly counters: Readonly<Record<string, number>>
  readonly histograms: Readonly<Record<string, HistogramView>>
  readonly problems: readonly OverloadProblem[]
}

export interface OverloadReporterDeps {
  readonly adapter: 'routes' | 'topics'
  readonly name: string
  readonly runtime: Pick<Runtime, 'now'>
  readonly backlog: CallBacklog
  readonly adapters: { addStatus(report: () => OverloadReport): () => void }
  /** Called repeatedly during an overload that further slots would make worse. */
  readonly overloaded?: () => void
}

/**
 * Reports the overload of a ring's handlers, or of the handlers of a member's topics. Handlers whose
 * requests never wait add nothing to the status.
 */
export class OverloadReporter {
  private readonly deps: OverloadReporterDeps
  /** The handlers whose requests have been slow or refused. */
  private readonly loads = new Set<HandlerLoad>()
  private readonly waitMs = new Histogram()
  private refusals = 0
  private stopReporting: (() => void) | undefined
  private isClosed = false

  constructor(deps: OverloadReporterDeps) {
    this.deps = deps
  }

  /** Starts to measure a handler, which `subject` names in the status. */
  add(subject: string): HandlerLoad {
    const { runtime, backlog, overloaded } = this.deps
    const load: HandlerLoad = new HandlerLoad(subject, {
      runtime,
      backlog,
      strained: (isRefusal, lacksCapacity) => {
        if (isRefusal) this.refusals++
        if (lacksCapacity) overloaded?.()
        this.loads.add(load)
        this.startReporting()
      },
    })
    return load
  }

  forget(load: HandlerLoad): void {
    this.loads.delete(load)
  }

  /** Records how long one of this member's requests has waited for room. */
  waited(waitedMs: number): void {
    this.waitMs.add(waitedMs)
    this.startReporting()
  }

  close(): void {
    this.isClosed = true
    this.stopReporting?.()
  }

  private startReporting(): void {
    if (!this.isClosed) this.stopReporting ??= this.deps.adapters.addStatus(() => this.report())
  }

  private report(): OverloadReport {
    const { adapter, name } = this.deps
    return {
      adapter,
      name,
      counters: { requestsRefused: this.refusals },
      histograms: { waitMs: this.waitMs.view },
      problems: [...this.loads].flatMap((load) => load.problem() ?? []),
    }
  }
}
