/**
 * Size of the replay window. A counter that is at least this far behind the newest counter is
 * rejected.
 */
export const WINDOW_SIZE = 1_024

/**
 * A sliding window that detects replayed datagrams by accepting each counter value from a sender
 * only once (RFC 4303, appendix A2).
 */
export class ReplayWindow {
  private newest = -1
  private readonly seen = new Uint32Array(WINDOW_SIZE >> 5)

  /**
   * Records a counter. Returns false if the counter was already accepted or is too old to be
   * checked.
   */
  accept(counter: number): boolean {
    if (!this.isNew(counter)) return false
    if (counter > this.newest) this.advance(counter)
    const place = counter % WINDOW_SIZE
    this.seen[place >> 5] |= 1 << (place & 31)
    return true
  }

  /** Whether `accept` would return true for this counter. */
  isNew(counter: number): boolean {
    if (counter > this.newest) return true
    const place = counter % WINDOW_SIZE
    return (
      counter > this.newest - WINDOW_SIZE && (this.seen[place >> 5] & (1 << (place & 31))) === 0
    )
  }

  private advance(counter: number): void {
    for (let next = Math.max(this.newest + 1, counter - WINDOW_SIZE + 1); next <= counter; next++) {
      const place = next % WINDOW_SIZE
      this.seen[place >> 5] &= ~(1 << (place & 31))
    }
    this.newest = counter
  }
}
