/** A single drop that has recovered elsewhere can be a coincidence. */
const STRIKES_TO_BAR = 2
/** The pause of a barred member doubles with each further strike. */
const [FIRST_PAUSE_MS, MAX_PAUSE_MS] = [60_000, 960_000]
/** The time for which a probe must show no drop. It is long enough to reveal calls that hang. */
const PROBE_MS = 60_000
/** A probe with less work proves nothing. */
const MIN_PROBE_WORK = 10
/** The time after a passed probe at which the strikes are forgotten. */
const FORGET_MS = 600_000

/**
 * - `trusted`: the member accepts slots as usual.
 * - `doubted`: it accepts one small offer, which is the probe.
 * - `probing`: it accepts nothing until the probe has passed.
 * - `barred`: it accepts nothing, and gives back its pins.
 */
type TrustLevel = 'trusted' | 'doubted' | 'probing' | 'barred'

/**
 * Decides whether this member may receive slots. A strike is a move whose work has dropped here and has
 * recovered elsewhere.
 *
 *     trusted ──strike──► doubted ──accepts──► probing ──passes──► trusted
 *                            ▲                    │ strike
 *                            └─────pause───── barred
 */
export class ReceiverRecord {
  trustLevel: TrustLevel = 'trusted'
  private strikes = 0
  private struckAt = -Infinity
  /** The time at which the current level of trust ends. */
  private endsAt = Infinity
  private probeWork = 0

  /** Drops that were noticed before the latest strike belong to the same incident, and count once. */
  strike(noticedAt: number, now: number): void {
    if (noticedAt <= this.struckAt) return
    this.struckAt = now
    const doublings = ++this.strikes - STRIKES_TO_BAR
    if (doublings < 0) this.enter('doubted', Infinity)
    else this.enter('barred', now + Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** doublings))
  }

  accepted(now: number): void {
    if (this.trustLevel === 'doubted') this.enter('probing', now + PROBE_MS)
  }

  /** `work` is what the most recently received slots have done in this round. */
  round(now: number, work: number): void {
    this.probeWork += work
    if (now < this.endsAt) return
    if (this.trustLevel === 'trusted') this.strikes = 0
    else if (this.trustLevel === 'probing' && this.probeWork >= MIN_PROBE_WORK) {
      this.enter('trusted', now + FORGET_MS)
    } else this.enter('doubted', Infinity)
  }

  private enter(trustLevel: TrustLevel, endsAt: number): void {
    this.trustLevel = trustLevel
    this.endsAt = endsAt
    this.probeWork = 0
  }
}
