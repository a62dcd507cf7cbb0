import type { EventNotifier } from '../../../runtime/index.js'

/** Applies a ring's `slowestMs` to the timeouts of the requests that this member sends. */
export class RequestTimeouts {
  /** The time by which default timeouts grow. A request can wait for a handoff, and then be slow itself. */
  readonly extraMs: number
  private readonly ring: string
  private readonly notifier: EventNotifier
  private hasWarned = false

  constructor(ring: string, slowestMs: number, notifier: EventNotifier) {
    this.ring = ring
    this.notifier = notifier
    this.extraMs = 2 * slowestMs
  }

  /** Returns the timeout that the program has given, or else the lengthened default. */
  timeoutOf(setting: string, givenMs: number | undefined, defaultMs: number): number {
    if (givenMs === undefined) return defaultMs + this.extraMs
    if (!this.hasWarned) this.hasWarned = this.warnIfTooShort(setting, givenMs)
    return givenMs
  }

  /** Logs a warning and returns true if a limit that the program has given contradicts `slowestMs`. */
  warnIfTooShort(setting: string, givenMs: number): boolean {
    const { ring, extraMs } = this
    if (extraMs === 0 || givenMs >= extraMs) return false
    const problem = `${setting} is ${givenMs}, but a request can take ${extraMs} ms during a handoff (twice slowestMs)`
    const message = `ring "${ring}": ${problem}; omit that setting unless it is a deliberate limit`
    this.notifier.log('warn', { event: 'timing', ring }, message)
    return true
  }
}
