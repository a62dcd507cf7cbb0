import type { MemberIndex } from '../view/member-directory.js'
import type { SuspicionSpan } from './suspicion-timeout.js'

/**
 * A member is considered to be flapping after this many returns, each within `WINDOW_MS` of the
 * previous one.
 */
const MIN_FLAPS = 2
const WINDOW_MS = 600_000
const MAX_STRETCH = 8

interface Flapping {
  count: number
  at: number
}

/**
 * Dampens flapping, in which a member on an unreliable link is repeatedly declared faulty and
 * returns, moving its work back and forth each time.
 *
 * After a second return within ten minutes, the member's suspicion timeout is 4 times as long, and
 * after a third it is 8 times as long. It returns to normal after ten minutes without suspicion.
 * Evidence that the process has exited still shortens the timeout, but an unresponsive host does
 * not.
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
   * Records the end of a suspicion, which restarts the ten minutes that the member must go without
   * being suspected.
   */
  recordSuspicionEnd(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    if (known !== undefined && now - known.at < WINDOW_MS) known.at = now
  }

  /**
   * Returns the timeouts for a new suspicion of a member. They are longer than `span` if the member
   * is flapping.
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
