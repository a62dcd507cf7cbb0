import type { MemberIndex } from '../view/member-directory.js'
import type { SuspicionSpan } from './suspicion-timeout.js'

/**
 * A member is considered to be flapping once it has returned from the faulty state this many times,
 * with at most `WINDOW_MS` between consecutive returns.
 */
const MIN_FLAPS = 2
const WINDOW_MS = 600_000
const MAX_STRETCH = 8

interface Flapping {
  count: number
  at: number
}

/**
 * Dampens flapping. A member on an unreliable link can be declared faulty and return over and over.
 * Each time, its work moves to another member and back.
 *
 * After the member's second return within ten minutes, its suspicion timeout is 4 times as long,
 * and after the third return it is 8 times as long. The timeout goes back to normal after ten
 * minutes without a suspicion. Evidence that the process has exited still shortens the timeout, but
 * evidence that the host is unreachable does not.
 */
export class FlapDamper {
  private readonly members = new Map<MemberIndex, Flapping>()

  /** Records that a faulty member has become alive again. */
  recordReturn(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    const recent = known !== undefined && now - known.at < WINDOW_MS
    this.members.set(member, { count: recent ? known.count + 1 : 1, at: now })
  }

  /**
   * Records that a suspicion of a member has ended. The member must go another ten minutes without
   * being suspected before its timeout returns to normal.
   */
  recordSuspicionEnd(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    if (known !== undefined && now - known.at < WINDOW_MS) known.at = now
  }

  /**
   * Returns the timeouts for a new suspicion of a member. If the member is flapping, the returned
   * timeouts are longer than the normal timeouts in `span`.
   */
  stretch(span: SuspicionSpan, now: number, member: MemberIndex): SuspicionSpan {
    const known = this.members.get(member)
    if (known === undefined || known.count < MIN_FLAPS) return span
    if (now - known.at >= WINDOW_MS) return span
    const by = Math.min(MAX_STRETCH, 2 ** known.count)
    const minMs = by * span.minMs
    return { ...span, minMs, maxMs: Math.max(minMs, span.maxMs), unheardMs: Infinity }
  }

  forget(member: MemberIndex): void {
    this.members.delete(member)
  }
}
