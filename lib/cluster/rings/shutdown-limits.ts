import { TIMEOUT_MS } from '../messages/message.js'
import type { SlowRequests } from './routing/slow-requests.js'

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
  private slowest: SlowRequests | undefined

  constructor(leaveMs: number, isLeaveMsSet: boolean) {
    const limit = this.define('leaveMs', isLeaveMsSet ? leaveMs : undefined, TIMEOUT_MS)
    this.leaveMs = () => Math.max(leaveMs, limit())
  }

  /** Returns a function that returns the current value of a limit. */
  define(setting: string, givenMs: number | undefined, defaultMs: number): () => number {
    if (givenMs === undefined) return () => defaultMs + (this.slowest?.extraMs ?? 0)
    this.given.set(setting, givenMs)
    this.slowest?.warnIfTooShort(setting, givenMs)
    return () => givenMs
  }

  addRing(requests: SlowRequests): void {
    if (requests.slowestMs <= (this.slowest?.slowestMs ?? 0)) return
    this.slowest = requests
    for (const [setting, givenMs] of this.given) requests.warnIfTooShort(setting, givenMs)
  }
}
