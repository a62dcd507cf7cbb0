import type { Extendable, Runtime } from '../../../runtime/index.js'
import { type InFlightWorkTracker, enclosingRunIds } from '../slots/in-flight-work-tracker.js'

interface HeldTimeDeps {
  readonly activeRuns: InFlightWorkTracker
  readonly runtime: Pick<Runtime, 'now'>
}

/**
 * Counts the time for which handoffs hold a request that has a default timeout. A handler that has sent
 * the request waits as long, so that time does not count towards the handler's own default timeout either.
 */
export class HeldTime implements Extendable {
  heldMs = 0
  private readonly enclosingRuns = enclosingRunIds()
  private readonly deps: HeldTimeDeps

  constructor(deps: HeldTimeDeps) {
    this.deps = deps
  }

  add(ms: number): void {
    const { activeRuns, runtime } = this.deps
    this.heldMs += ms
    activeRuns.noteNestedHold(this.enclosingRuns, ms, runtime.now())
  }
}
