import { type RingSettings, runLimitMs } from '../options/ring-settings.js'

/** Notices that a ring's handlers are too slow for its handoffs, and recommends `slowestMs`. */
export class SlowHandlerAdvisor {
  /** How long a handoff waits for a run. */
  readonly limitMs: number
  /** False for the ring of an entity type, which rejects the option. */
  isEnabled = true
  private readonly isOptionSet: boolean
  private longestMs = 0
  private hasAbortedRuns = false

  constructor(settings: Pick<RingSettings, 'drainMs' | 'slowestMs'>) {
    this.limitMs = runLimitMs(settings)
    this.isOptionSet = settings.slowestMs > 0
  }

  /** The text to append to an error that a slow handler may have caused. */
  get advice(): string {
    if (!this.isEnabled) return ''
    const remedy = `${this.isOptionSet ? 'check' : 'set'} the ring's slowestMs option`
    return `; if your code can take this long, ${remedy}, and omit timeoutMs`
  }

  get status(): { readonly slowHandlerMs?: number; readonly hasAbortedRuns?: boolean } {
    const { longestMs, hasAbortedRuns } = this
    if (!this.isEnabled) return {}
    return {
      ...(longestMs > this.limitMs && { slowHandlerMs: Math.ceil(longestMs) }),
      ...(hasAbortedRuns && { hasAbortedRuns }),
    }
  }

  recordHandler(durationMs: number): void {
    this.longestMs = Math.max(this.longestMs, durationMs)
  }

  /** Records that a handoff has stopped waiting for a run. */
  recordAbort(): void {
    this.hasAbortedRuns = true
  }
}
