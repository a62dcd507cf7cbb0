import type { MemberIndex } from '../view/directory.js'
import type { SuspicionSpan } from './suspicion-timeout.js'

/** A member is flapping if it came back this often, each time within `WINDOW_MS` of the last. */
const MIN_FLAPS = 2
const WINDOW_MS = 600_000
const MAX_STRETCH = 8

interface Flapping {
  count: number
  at: number
}

/**
 * Dampens flapping: a member on a bad link is declared faulty and comes back, again and again, and
 * each time its work moves away and back. From the second return within ten minutes on, its
 * suspicions last 4 times as long, then 8 times, until it has not been suspected for ten minutes.
 * Evidence that the process is gone still ends such a suspicion early; that its host is silent does
 * not.
 */
export class FlapDamper {
  private readonly members = new Map<MemberIndex, Flapping>()

  /** A faulty member is alive again. */
  recordReturn(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    const recent = known !== undefined && now - known.at < WINDOW_MS
    this.members.set(member, { count: recent ? known.count + 1 : 1, at: now })
  }

  /** A suspicion of the member is over: its ten minutes without suspicion start anew. */
  recordSuspicionEnd(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    if (known !== undefined && now - known.at < WINDOW_MS) known.at = now
  }

  /** The span of a member's suspicion that starts now: longer than `span` if the member is flapping. */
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
