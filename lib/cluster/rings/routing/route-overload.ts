import { LATE_MS, OverloadDetector } from '../../../base/overload-detector.js'
import { type OverloadAdvice, overloadProblem } from '../../../base/overload-problem.js'
import { Histogram } from '../../../membership/core/index.js'
import type { RingKey } from '../../../rings/placement/index.js'
import type { Abortable } from '../../../runtime/index.js'
import type { RingDeps, RingReport } from '../slots/ring-deps.js'
import type { HandlerTimes } from '../slots/handler-times.js'

const ADVICE: Readonly<Record<'limit' | 'key' | 'dependency', OverloadAdvice>> = {
  limit: [
    'a free place (inFlightMax)',
    'add members, or change inFlightMax if the handler can serve more or fewer requests at once',
  ],
  key: [
    'earlier requests for the same key',
    'spread the requests over more keys, or make the handler faster',
  ],
  dependency: [
    'something that the handler awaits, such as a connection pool',
    'set inFlightMax to the number of requests that this resource can serve at once',
  ],
}

/** A route that is registered on this member. */
interface Route {
  readonly name: string
  readonly inFlight: number
  readonly isFull: boolean
}

interface RouteOverloadDeps extends Pick<RingDeps, 'adapters' | 'runtime'> {
  readonly ring: string
  /** Called repeatedly during an overload that further slots would make worse. */
  readonly overloaded: () => void
  readonly times: HandlerTimes
}

/** Reports the overload of a ring's routes. A ring whose requests never wait adds nothing to the status. */
export class RouteOverload {
  private readonly deps: RouteOverloadDeps
  private readonly detectors = new Map<Route, OverloadDetector>()
  private readonly waitMs = new Histogram()
  private refusals = 0
  private stopReporting: (() => void) | undefined
  private isClosed = false

  constructor(deps: RouteOverloadDeps) {
    this.deps = deps
  }

  now(): number {
    return this.deps.runtime.now()
  }

  /** Records a request that had no room, either on its owner or behind this member's own requests. */
  refused(route: Route, key: RingKey): void {
    const text = typeof key === 'object' ? Buffer.from(key).toString() : String(key)
    this.refusals++
    this.startReporting()
    this.detectorOf(route).waited(this.now(), route.isFull ? 'limit' : 'key', text, true)
    this.checkCapacity(route)
  }

  /** Records how long one of this member's requests has waited for room. */
  waited(waitedMs: number): void {
    this.waitMs.add(waitedMs)
    this.startReporting()
  }

  /** Records the end of an asynchronous handler. */
  ran(route: Route, startedAt: number, request: Abortable): void {
    const now = this.now()
    // Reading the signal creates it, which only a slow request is worth.
    const isSlow = now - startedAt >= LATE_MS
    this.detectorOf(route).ran(now, '', now - startedAt, isSlow && request.signal.aborted)
    this.deps.times.record(now - startedAt)
    if (!isSlow) return
    this.startReporting()
    this.checkCapacity(route)
  }

  forget(route: Route): void {
    this.detectors.delete(route)
  }

  close(): void {
    this.isClosed = true
    this.stopReporting?.()
  }

  private detectorOf(route: Route): OverloadDetector {
    let detector = this.detectors.get(route)
    if (detector === undefined) {
      this.detectors.set(route, (detector = new OverloadDetector(() => route.inFlight)))
    }
    return detector
  }

  private checkCapacity(route: Route): void {
    if (this.detectorOf(route).lacksCapacity(this.now())) this.deps.overloaded()
  }

  private startReporting(): void {
    if (!this.isClosed) this.stopReporting ??= this.deps.adapters.addStatus(() => this.report())
  }

  private report(): RingReport {
    const { ring } = this.deps
    const now = this.now()
    const problems = [...this.detectors].flatMap(([{ name }, detector]) => {
      const overload = detector.overload(now)
      if (overload === undefined) return []
      const advice = ADVICE[overload.bottleneck as keyof typeof ADVICE]
      return [overloadProblem(`route "${name}" of ring "${ring}"`, overload, advice, now)]
    })
    return {
      adapter: 'routes',
      name: ring,
      counters: { requestsRefused: this.refusals },
      histograms: { waitMs: this.waitMs.view },
      problems,
    }
  }
}
