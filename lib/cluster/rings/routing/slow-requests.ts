import { IntegerMap } from '../../../base/integer-map.js'
import type { EventNotifier } from '../../../runtime/index.js'

const ALWAYS = (): boolean => true

/** Applies a ring's `slowestMs` to the requests that this member sends: to their timeouts, and to its leave. */
export class SlowRequests {
  /** The ring's option, or 0 if the option is off. */
  readonly slowestMs: number
  /** The time by which default timeouts grow. A request can wait for a handoff, and then be slow itself. */
  readonly extraMs: number
  private readonly ring: string
  private readonly notifier: EventNotifier
  /** Undefined if the option is off. */
  private readonly tracked: IntegerMap<() => boolean> | undefined
  private lastId = 0
  private isTracking = true
  private hasWarnedOfTimeout = false

  constructor(ring: string, slowestMs: number, notifier: EventNotifier) {
    this.ring = ring
    this.notifier = notifier
    this.slowestMs = slowestMs
    this.extraMs = 2 * slowestMs
    this.tracked = slowestMs > 0 ? new IntegerMap() : undefined
  }

  /** Whether a leave must still wait for a request. */
  get isAwaited(): boolean {
    const { tracked } = this
    return tracked !== undefined && tracked.keys().some((id) => tracked.get(id)?.())
  }

  /** Returns the timeout that the program has given, or else the extended default. */
  timeoutOf(setting: string, givenMs: number | undefined, defaultMs: number): number {
    if (givenMs === undefined) return defaultMs + this.extraMs
    this.hasWarnedOfTimeout ||= this.warnIfTooShort(setting, givenMs)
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

  /**
   * Makes a leave wait until the returned function is called, or until `isAwaited` returns false.
   * Returns undefined if a leave will not wait.
   */
  track(isAwaited: () => boolean = ALWAYS): (() => void) | undefined {
    const { tracked } = this
    if (tracked === undefined || !this.isTracking) return undefined
    const id = ++this.lastId
    tracked.add(id, isAwaited)
    return () => void tracked.delete(id)
  }

  /** Called when the leave starts, because a steady load would otherwise prolong the leave until its limit. */
  ignoreLaterRequests(): void {
    this.isTracking = false
  }
}
