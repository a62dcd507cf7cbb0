/**
 * Detects that another process keeps renewing a lease that this member requests. A former owner stops
 * renewing, so its leases are denied for at most one lease period. One denied slot suffices as a witness.
 */
export class LeaseDenials {
  private readonly ttlMs: number
  private witness: { readonly slot: number; readonly since: number; at: number } | undefined

  constructor(ttlMs: number) {
    this.ttlMs = ttlMs
  }

  /** Records a response of the lease store. */
  record(now: number, wanted: readonly number[], granted: readonly number[]): void {
    const witness = this.currentAt(now)
    if (witness !== undefined) {
      if (granted.includes(witness.slot)) this.witness = undefined
      else if (wanted.includes(witness.slot)) witness.at = now
    } else if (granted.length < wanted.length) {
      const own = new Set(granted)
      this.witness = { slot: wanted.find((slot) => !own.has(slot)) as number, since: now, at: now }
    }
  }

  isRenewedElsewhere(now: number): boolean {
    const witness = this.currentAt(now)
    return witness !== undefined && witness.at - witness.since > 2 * this.ttlMs
  }

  /** A witness expires once this member no longer requests its slot, or the store stops responding. */
  private currentAt(now: number): LeaseDenials['witness'] {
    return this.witness && now - this.witness.at <= this.ttlMs ? this.witness : undefined
  }
}
