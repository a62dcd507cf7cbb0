import { TIMEOUT_MS } from '../messages/message.js'
import type { RequestTimeouts } from './routing/request-timeouts.js'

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
  private slowest: RequestTimeouts | undefined

  constructor(leaveMs: number, isLeaveMsSet: boolean) {
    const limit = this.define('leaveMs', isLeaveMsSet ? leaveMs : undefined, TIMEOUT_MS)
    this.leaveMs = () => Math.max(leaveMs, limit())
  }

  /** The time by which the default limits grow. */
  get extraMs(): number {
    return this.slowest?.extraMs ?? 0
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
