import type { Runtime } from '../../runtime/index.js'

/** On average, consecutive refreshes are this far apart for each known member. */
const INTERVAL_MS_PER_MEMBER = 0.2
/** Refreshes run immediately until they are this far ahead of the average rate. */
const BURST_MS = 50

interface RefreshPacerDeps {
  readonly runtime: Pick<Runtime, 'now' | 'after'>
  readonly roster: { readonly size: number }
  readonly refresh: () => void
}

/**
 * Limits how often the rings process a changed member list. A refresh visits every member, and a cold
 * start or the loss of a zone changes most of them, so one refresh for each change would take quadratic
 * time. A single change is not delayed, and neither are the changes of a small cluster.
 */
export class RefreshPacer {
  /** The time by which the refreshes so far would have run at the average rate. */
  private pacedUntil = 0
  private cancelTimer: (() => void) | undefined
  private readonly deps: RefreshPacerDeps

  constructor(deps: RefreshPacerDeps) {
    this.deps = deps
  }

  /** Calls `refresh` as soon as the rate allows. Requests that have to wait share one call. */
  request(): void {
    if (this.cancelTimer !== undefined) return
    const { runtime } = this.deps
    const waitMs = Math.ceil(this.pacedUntil - runtime.now() - BURST_MS)
    if (waitMs > 0) this.cancelTimer = runtime.after(waitMs, () => this.run())
    else this.run()
  }

  close(): void {
    this.cancelTimer?.()
  }

  private run(): void {
    const { runtime, roster, refresh } = this.deps
    this.cancelTimer = undefined
    const intervalMs = INTERVAL_MS_PER_MEMBER * roster.size
    this.pacedUntil = Math.max(runtime.now(), this.pacedUntil) + intervalMs
    refresh()
  }
}
