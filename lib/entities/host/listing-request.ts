import { type Attempt, FLAG, type Retry } from '../calls/call.js'
import type { Expiring } from '../calls/deadlines.js'
import { HOLD_MS } from '../records/open-turns.js'
import type { Turn } from '../turns/turn.js'
import { outsideTurn } from '../turns/turn-context.js'
import type { Job, LaneHost } from './lane-host.js'

export const UNLISTED: Retry = { retry: 'the caller has not listed the call', isUnlisted: true }
const NOBODY: Attempt = { settle: () => {} }

/**
 * Suspends the turn of an unlisted call that is about to change an entity, until its caller has listed
 * the call. A rollback would be simpler, but would run the method twice although nothing has failed.
 *
 *     caller                          receiver
 *       ├──── unlisted attempt ─────────►│ runs the method, and finds a change
 *       │◄─── isUnlisted ────────────────┤
 *       ├──── lists, next attempt ──────►│ commits the suspended turn
 *       │◄─── its outcome ───────────────┤
 *
 * This happens once for each method and host, because the host then refuses unlisted calls at the start,
 * unless they have the flag `probablyReads`.
 */
export class ListingRequest implements Expiring {
  readonly endsAt: number
  position = 0
  private readonly host: LaneHost
  private readonly job: Job
  private readonly turn: Turn
  private readonly wait = Promise.withResolvers<void>()

  constructor(host: LaneHost, job: Job, turn: Turn) {
    this.host = host
    this.job = job
    this.turn = turn
    this.endsAt = host.now() + HOLD_MS
    host.changingMethods.add(job.call.method)
    host.deadlines.add(this)
    outsideTurn(() => job.replaceRequester(NOBODY).settle(UNLISTED))
  }

  /** Resolves once the call is listed, or the turn has been cancelled. */
  get settled(): Promise<void> {
    return this.wait.promise
  }

  /** Returns whether a job is the awaited attempt, whose caller then receives the outcome of the turn. */
  adopt(next: Job): boolean {
    const { caller, seq, step, args } = this.job.call
    const { call } = next
    const isSameCall = call.caller === caller && call.seq === seq && call.step === step
    if (!isSameCall || call.flags & FLAG.unlisted || call.args.join('\0') !== args.join('\0'))
      return false
    if (!this.host.deadlines.delete(this)) return false
    this.job.replaceRequester(next.replaceRequester(NOBODY))
    next.resolve(UNLISTED)
    this.wait.resolve()
    return true
  }

  expire(): void {
    if (!this.turn.hasEnded) this.turn.interrupt('the method that has made the call has stopped')
    this.wait.resolve()
  }
}
