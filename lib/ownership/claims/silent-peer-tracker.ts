/**
 * The time without a digest after which a member is considered silent, and the maximum number of
 * silent members reported in one message.
 */
const SILENT_MS = 10_000
const MAX_REPORTED = 8

/**
 * Tracks participants that are alive according to the failure detector but send no ring messages,
 * so that they cannot block the ring from bootstrapping.
 */
export class SilentPeerTracker {
  /** The time of each member's last digest, or of the first check if no digest has arrived. */
  private readonly heardAt = new Map<string, number>()
  /** For each peer, the members that it has reported as silent. */
  private readonly reports = new Map<string, readonly string[]>()

  recordDigest(now: number, from: string, silent: readonly string[] = []): void {
    this.heardAt.set(from, now)
    this.reports.set(from, silent)
  }

  /** Returns the members of `others` from which this member has received nothing for a while. */
  silentAmong(now: number, others: readonly string[]): string[] {
    return others.filter((id) => this.isSilent(now, id)).slice(0, MAX_REPORTED)
  }

  /**
   * Returns a member that a peer has reported as silent, rotating through them, because this member
   * may be able to reach it.
   */
  nextReported(turn: number, others: readonly string[]): string | undefined {
    const all = [...this.reports.values()].flat().filter((id) => others.includes(id))
    return all[(turn >> 2) % all.length]
  }

  /** Whether this member and a majority of the participants all consider the member `id` silent. */
  isAgreed(now: number, id: string, participants: readonly string[]): boolean {
    if (!this.isSilent(now, id)) return false
    const agreeing = participants.filter((one) => this.reports.get(one)?.includes(id))
    return 2 * (agreeing.length + 1) > participants.length
  }

  clear(): void {
    this.heardAt.clear()
    this.reports.clear()
  }

  private isSilent(now: number, id: string): boolean {
    if (!this.heardAt.has(id)) this.heardAt.set(id, now)
    return now - (this.heardAt.get(id) as number) >= SILENT_MS
  }
}
