import { TIMEOUT_MS } from '../messages/message.js'
import type { RequestTimeouts } from './routing/request-timeouts.js'

/** The time that a leave needs after the handoff, to flush its messages and announce the departure. */
const DEPARTURE_MS = 5_000

/**
 * Derives the time limits of this member's shutdown from its ring with the highest `slowestMs`. The
 * limits cover all rings, because slow handlers may use the other rings until they finish.
 *
 * A limit that the program has given stays as it is. A contradiction is logged as soon as both the
 * limit and the ring are known, because a warning during the shutdown would come too late.
 */
export class ShutdownLimits {
  /** The time limit for leaving a ring gracefully. */
  readonly leaveMs: () => number
  private readonly given = new Map<string, number>()
  private readonly steps: (() => number)[] = []
  private slowest: RequestTimeouts | undefined

  constructor(leaveMs: number, isLeaveMsSet: boolean) {
    const limit = this.define('leaveMs', isLeaveMsSet ? leaveMs : undefined, TIMEOUT_MS)
    this.leaveMs = () => Math.max(leaveMs, limit())
  }

  /** The time by which the default limits grow. */
  get extraMs(): number {
    return this.slowest?.extraMs ?? 0
  }

  /** The longest time that the stop of the process takes, if every step reaches its limit. */
  get gracePeriodMs(): number {
    return this.steps.reduce((sum, longestMs) => sum + longestMs(), this.leaveMs() + DEPARTURE_MS)
  }

  /** Registers a step of the stop that precedes or follows the leave. */
  addStep(longestMs: () => number): void {
    this.steps.push(longestMs)
  }

  /** Returns a function that returns the current value of a limit. */
  define(setting: string, givenMs: number | undefined, defaultMs: number): () => number {
    if (givenMs === undefined) return () => defaultMs + this.extraMs
    this.given.set(setting, givenMs)
    this.slowest?.warnIfTooShort(setting, givenMs)
    return () => givenMs
  }

  addRing(requests: RequestTimeouts): void {
    if (requests.extraMs <= this.extraMs) return
    this.slowest = requests
    for (const [setting, givenMs] of this.given) requests.warnIfTooShort(setting, givenMs)
  }
}
