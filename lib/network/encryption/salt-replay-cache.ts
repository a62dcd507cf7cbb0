/**
 * Remembers the salts of the most recent inbound connections, in order to detect replayed
 * handshakes.
 */
export class SaltReplayCache {
  private readonly capacity: number
  /** The remembered salts, oldest first. */
  private readonly known = new Set<string>()

  constructor(capacity: number) {
    this.capacity = capacity
  }

  /**
   * Records the salt of a connection. Returns false if the salt was seen before, which indicates a
   * replay.
   */
  record(salt: string): boolean {
    if (this.known.has(salt)) return false
    this.known.add(salt)
    if (this.known.size > this.capacity)
      this.known.delete(this.known.values().next().value as string)
    return true
  }
}
