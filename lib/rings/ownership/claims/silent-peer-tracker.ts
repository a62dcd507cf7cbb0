/**
 * A member is considered silent if it has sent no digest for `SILENT_MS`. One message lists at most
 * `MAX_REPORTED` silent members.
 */
const SILENT_MS = 10_000
const MAX_REPORTED = 8

/**
 * Tracks participants that are alive according to the failure detector but send no ring messages,
 * so that they cannot block the ring from bootstrapping.
 */
export class SilentPeerTracker {
  /**
   * The time at which each member's last digest arrived. For a member that has sent no digest, this
   * is the time at which the member was first checked.
   */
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
   * Returns one of the members that peers have reported as silent, so that this member can try to
   * reach it. `turn` selects the member in round-robin order.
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
