import type { RingClock } from '../../index.js'

const MAX_LINGER_MS = 10
/** How long nothing lingers after a wait has reached its limit. */
const PAUSE_MS = 200

/**
 * Holds back a message while more of its contents are expected, because a message costs far more
 * than a call. A wait that reaches its limit indicates slow methods or a slow store. Waiting then
 * pauses, so that slow calls rarely delay fast ones.
 */
export class Linger {
  private readonly clock: RingClock
  private readonly send: () => void
  private cancelTimer: (() => void) | undefined
  private resumesAt = -Infinity

  constructor(clock: RingClock, send: () => void) {
    this.clock = clock
    this.send = send
  }

  /** Calls `send` after a short time at the latest, unless the wait is cancelled. */
  wait(): void {
    if (this.cancelTimer !== undefined) return
    if (this.clock.now() < this.resumesAt) return this.send()
    this.cancelTimer = this.clock.after(MAX_LINGER_MS, () => {
      this.cancelTimer = undefined
      this.resumesAt = this.clock.now() + PAUSE_MS
      this.send()
    })
  }

  /** Returns whether a wait was in progress. */
  cancel(): boolean {
    const { cancelTimer } = this
    this.cancelTimer = undefined
    cancelTimer?.()
    return cancelTimer !== undefined
  }
}
