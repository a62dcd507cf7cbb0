import type { RingClock } from '../../index.js'

const MAX_LINGER_MS = 10
/** The age from which a wave is known to be slow, so that nothing starts to wait for it. */
const MAX_WAVE_AGE_MS = 20
/** The least time for which nothing lingers after a wait has reached its limit. */
const PAUSE_MS = 200

/** The attempts that have travelled together. */
export interface Wave {
  readonly startedAt: number
  /** The number of attempts that have no outcome yet. */
  unsettled: number
}

/**
 * Holds back a message while more of its contents are expected, because a message costs far more
 * than a call. A wait that reaches its limit indicates slow methods or a slow store. Waiting then
 * pauses until the slow calls have finished, so that they rarely delay fast ones.
 */
export class Linger {
  private readonly clock: RingClock
  private readonly send: () => void
  private cancelTimer: (() => void) | undefined
  private resumesAt = -Infinity
  private slowWave: Wave = { startedAt: 0, unsettled: 0 }

  constructor(clock: RingClock, send: () => void) {
    this.clock = clock
    this.send = send
  }

  /** Calls `send` after a short time at the latest, unless the wait for `wave` is cancelled. */
  wait(wave: Wave): void {
    if (this.cancelTimer !== undefined) return
    const now = this.clock.now()
    if (this.slowWave.unsettled === 0 && now - wave.startedAt > MAX_WAVE_AGE_MS)
      this.slowWave = wave
    if (this.slowWave.unsettled > 0 || now < this.resumesAt) return this.send()
    this.cancelTimer = this.clock.after(MAX_LINGER_MS, () => {
      this.cancelTimer = undefined
      this.resumesAt = this.clock.now() + PAUSE_MS
      this.slowWave = wave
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
