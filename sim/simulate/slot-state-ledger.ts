import { createHash } from 'node:crypto'
import type { Reason } from '../../lib/ownership/index.js'

/** A period in which one process owns a slot. A cancelled handoff does not interrupt it. */
export interface Tenure {
  readonly index: number
  readonly reason: Reason
  readonly fromMs: number
  endedMs?: number | undefined
  /** Whether the tenure ended because the member left gracefully without a successor. */
  isShutDown?: boolean
  /** Whether a `finalize` hook has succeeded at shutdown. */
  isFinalized?: boolean
}

/**
 * One copy of a slot's state, tracked from the `acquire` call that created it until the next owner
 * receives it.
 */
interface StateCopy {
  readonly tenure: Tenure
  /** When `release` was called. */
  packedMs?: number
  /** The digest of the bytes that `release` returned. */
  digest?: string
}

/** A slot state that never reached the next owner. */
export interface Loss {
  readonly index: number
  readonly isReported: boolean
  /** Whether the conditions of a lossless handoff held for this slot. */
  readonly isAvoidable: boolean
  readonly what: string
}

export function digestOf(bytes: Uint8Array): string {
  return createHash('sha1').update(bytes).digest('hex')
}

/**
 * Tracks the state of one slot from owner to owner, to detect losses. Times are in virtual
 * milliseconds.
 */
export class SlotStateLedger {
  /** When gyre last reported a `STATE_LOST` fault for this slot. */
  reportedMs: number = -Infinity
  /** When a hook last failed in a way that gyre is not required to survive. */
  hookFailedMs: number = -Infinity
  /** When a process last gained or lost ownership of the slot. */
  private changedMs = 0
  private readonly owners = new Set<Tenure>()
  private readonly copies = new Set<StateCopy>()
  /** The digests of packed states that no `acquire` has received yet. */
  private readonly undelivered: string[] = []

  /** Whether a state returned by `release` has neither arrived nor been recorded as lost. */
  get isInTransit(): boolean {
    return [...this.copies].some(({ packedMs }) => packedMs !== undefined)
  }

  begin(tenure: Tenure, nowMs: number): void {
    tenure.endedMs = undefined
    this.owners.add(tenure)
    this.changedMs = nowMs
  }

  end(tenure: Tenure, nowMs: number): void {
    if (!this.owners.delete(tenure)) return
    tenure.endedMs = this.changedMs = nowMs
  }

  /** Records a call of `release`. The returned function takes the result of a successful call. */
  pack(tenure: Tenure, nowMs: number): (state: unknown) => void {
    const copy = this.heldBy(tenure) ?? { tenure }
    copy.packedMs ??= nowMs
    this.copies.add(copy)
    return (state) => {
      if (state instanceof Uint8Array) this.undelivered.push((copy.digest = digestOf(state)))
      else this.copies.delete(copy)
    }
  }

  /**
   * Records a successful `acquire`. Returns false if the received state is a duplicate, or did not
   * come from `release`.
   */
  open(tenure: Tenure, digest: string | undefined): boolean {
    const held = this.heldBy(tenure)
    // A failed `release` left the old state in place, and this `acquire` overwrites it.
    if (held !== undefined) held.digest = ''
    if (held !== undefined) held.packedMs ??= this.changedMs
    this.copies.add({ tenure })
    if (digest === undefined) return true
    const arrived = [...this.copies].findLast((copy) => copy.digest === digest)
    if (arrived !== undefined) this.copies.delete(arrived)
    const at = this.undelivered.indexOf(digest)
    if (at >= 0) this.undelivered.splice(at, 1)
    return at >= 0
  }

  /**
   * Returns the states that should have arrived by now, and stops tracking them. Returns an empty
   * list if ownership changed after `quietSinceMs`.
   */
  losses(quietSinceMs: number): Loss[] {
    if (this.changedMs > quietSinceMs) return []
    return [...this.copies].flatMap((copy) => {
      const { tenure, packedMs = Infinity, digest } = copy
      const { index, fromMs, endedMs = Infinity } = tenure
      const next = [...this.owners].find((other) => {
        return other !== tenure && (endedMs < Infinity || other.fromMs > fromMs)
      })
      // The slot stayed with its owner, but the owner has reported this copy as lost or reopened
      // the slot without it.
      const isDropped =
        endedMs === Infinity &&
        (this.reportedMs >= packedMs || (digest !== undefined && this.hasNewer(copy)))
      if (next === undefined && !tenure.isShutDown && !isDropped) return []
      this.copies.delete(copy)
      // A member that never knew of an earlier owner cannot tell a loss from a cold start.
      const isColdStart = next?.reason === 'join' && packedMs === Infinity && !tenure.isShutDown
      if (isColdStart || tenure.isFinalized) return []
      const atRiskMs = Math.min(packedMs, endedMs, next?.fromMs ?? Infinity)
      const where = next === undefined ? 'any owner' : `node ${next.index}`
      return {
        index,
        isReported: this.reportedMs >= atRiskMs,
        isAvoidable: this.hookFailedMs < fromMs,
        what: `the slot state that node ${index} held at ${atRiskMs} ms never reached ${where}`,
      }
    })
  }

  private heldBy(tenure: Tenure): StateCopy | undefined {
    return [...this.copies].find((copy) => copy.tenure === tenure && copy.digest === undefined)
  }

  /** Whether the same owner has opened the slot again without this copy. */
  private hasNewer(copy: StateCopy): boolean {
    const held = this.heldBy(copy.tenure)
    return held !== undefined && held.packedMs === undefined
  }
}
