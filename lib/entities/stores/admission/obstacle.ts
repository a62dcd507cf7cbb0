/** Why a host is withheld. Anybody can read `reason` and `advice`, because `/readyz` shows them. */
export interface Obstacle {
  readonly reason: string
  /** The remedy. An obstacle without one is a wait, which is normally brief. */
  readonly advice?: string
  /**
   * The code of the fault that reports the obstacle.
   * @default 'RING_MISMATCH'
   */
  readonly code?: 'BAD_STORE'
  /** The error of the store, which can reveal addresses and user names. */
  readonly cause?: unknown
}
