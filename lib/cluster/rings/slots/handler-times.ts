import type { RingSettings } from '../options/ring-settings.js'

/** The share of `leaveMs` for which a leave waits for runs. The rest is for moving their slots. */
export const RUNS_SHARE_OF_LEAVE = 0.8
/** The time for moving the slots that a raised `drainMs` leaves. It is the rest of the default `leaveMs`. */
const MIN_RESERVE_MS = 5_000

/** Returns how long a leave waits for runs. A program that has raised both limits gets its whole `drainMs`. */
export function runsLimitOf(leaveMs: number, drainMs: number): number {
  return Math.max(RUNS_SHARE_OF_LEAVE * leaveMs, Math.min(drainMs, leaveMs - MIN_RESERVE_MS))
}

type Limits = Pick<RingSettings, 'drainMs' | 'isDrainMsSet' | 'slowestMs'>

/** Measures a ring's handlers for its handoffs, and recommends `slowestMs` if they are too slow. */
export class HandlerTimes {
  /** The longest time that a handler has taken, or that the program has announced. */
  longestMs: number
  /** False for the ring of an entity type, which rejects `slowestMs`. */
  givesAdvice = true
  private hasAbortedRuns = false
  private readonly limits: Limits
  private readonly leaveMs: () => number

  constructor(limits: Limits, leaveMs: () => number) {
    this.limits = limits
    this.leaveMs = leaveMs
    this.longestMs = limits.slowestMs
  }

  /** The text to append to an error that a slow handler may have caused. */
  get advice(): string {
    if (!this.givesAdvice) return ''
    const remedy = `${this.limits.slowestMs > 0 ? 'check' : 'set'} the ring's slowestMs option`
    return `; if your code can take this long, ${remedy}, and omit timeoutMs`
  }

  /** The options that limit how long a handoff waits for a run. */
  get limitNames(): string {
    return this.limits.isDrainMsSet || !this.givesAdvice ? 'drainMs and leaveMs' : 'slowestMs'
  }

  get status(): { readonly slowHandlerMs?: number; readonly hasAbortedRuns?: boolean } {
    if (!this.givesAdvice) return {}
    const { longestMs, hasAbortedRuns } = this
    const { drainMs, isDrainMsSet, slowestMs } = this.limits
    const limitMs = Math.min(
      runsLimitOf(this.leaveMs(), drainMs),
      isDrainMsSet ? drainMs : Infinity,
    )
    return {
      ...(longestMs > Math.max(limitMs, slowestMs) && { slowHandlerMs: Math.ceil(longestMs) }),
      ...(hasAbortedRuns && { hasAbortedRuns }),
    }
  }

  record(durationMs: number): void {
    if (durationMs > this.longestMs) this.longestMs = durationMs
  }

  /** Records that a handoff has given up a run. */
  recordAbort(): void {
    this.hasAbortedRuns = true
  }
}
