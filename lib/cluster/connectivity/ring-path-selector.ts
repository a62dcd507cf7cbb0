/** Messages go to a member by detour once it has left this many questions unanswered, and for this long. */
const MAX_UNANSWERED_REQUESTS = 2
const FALLBACK_DURATION_MS = 30_000
/** A member that was not asked for so long is most often gone. */
const RETENTION_MS = 600_000
/** A question that is repeated sooner may cross with the answer to the first. */
const ROUND_TRIP_MS = 100

/**
 * Notices which members our datagrams do not reach. The failure detector learns that too, but only when it
 * next probes them: too late for a right that lasts two seconds.
 */
export class RingPathSelector {
  /** Questions to each member that were not answered, and when the last one was sent. */
  private unanswered = new Map<string, { count: number; at: number }>()
  private fallbackUntil = new Map<string, number>()

  /** Whether a message that is sent now goes by detour. */
  isDue(now: number, to: string, isRequest: boolean): boolean {
    if (now < (this.fallbackUntil.get(to) ?? 0)) return true
    if (!isRequest) return false
    const asked = this.unanswered.get(to) ?? { count: 0, at: -Infinity }
    if (asked.count === 0) this.prune(now)
    this.unanswered.set(to, asked)
    if (now >= asked.at + ROUND_TRIP_MS) {
      asked.count++
      asked.at = now
    }
    if (asked.count <= MAX_UNANSWERED_REQUESTS) return false
    this.fallbackUntil.set(to, now + FALLBACK_DURATION_MS)
    // After that a single datagram is tried.
    asked.count = MAX_UNANSWERED_REQUESTS - 1
    return true
  }

  /** Forgets members that are gone: there may be many in the life of a process. */
  private prune(now: number): void {
    const recent = [...this.unanswered].filter(([, { at }]) => now < at + RETENTION_MS)
    this.unanswered = new Map(recent)
    this.fallbackUntil = new Map(
      [...this.fallbackUntil].filter(([, fallbackUntil]) => now < fallbackUntil),
    )
  }

  recordReceived(now: number, from: string, isResponse: boolean, viaFallback: boolean): void {
    // Our datagrams are unlikely to get through where its own do not.
    if (viaFallback) this.fallbackUntil.set(from, now + FALLBACK_DURATION_MS)
    else if (isResponse) this.unanswered.delete(from)
  }
}
