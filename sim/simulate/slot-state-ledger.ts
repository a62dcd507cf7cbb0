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

/** The state of a slot from the `acquire` that opened it until the `acquire` that receives it. */
interface StateCopy {
  readonly tenure: Tenure
  /** When `release` was called. */
  packedMs?: number
  /** The digest of the bytes that `release` returned. */
  digest?: string
}

/** A state that has not arrived. */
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

/** Follows the state of one slot from owner to owner. Times are virtual milliseconds. */
export class SlotStateLedger {
  /** When a `STATE_LOST` fault last named the slot. */
  reportedMs: number = -Infinity
  /** When a hook last failed in a way that gyre is not required to survive. */
  hookFailedMs: number = -Infinity
  /** When a tenure last began or ended. */
  private changedMs = 0
  private readonly owners = new Set<Tenure>()
  private readonly copies = new Set<StateCopy>()
  /** The digests of packed states that no `acquire` has received yet. */
  private readonly undelivered: string[] = []

  /** Whether `release` was called for a state that has neither arrived nor been written off. */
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

  /** Records a successful `acquire`. Returns false if the state is a duplicate, or was never packed. */
  open(tenure: Tenure, digest: string | undefined): boolean {
    const held = this.heldBy(tenure)
    // A release that failed has left the state in place, and this call overwrites it.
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

  /** Writes off the states that should have arrived, if no owner has changed after `quietSinceMs`. */
  losses(quietSinceMs: number): Loss[] {
    if (this.changedMs > quietSinceMs) return []
    return [...this.copies].flatMap((copy) => {
      const { tenure, packedMs = Infinity, digest } = copy
      const { index, fromMs, endedMs = Infinity } = tenure
      const next = [...this.owners].find((other) => {
        return other !== tenure && (endedMs < Infinity || other.fromMs > fromMs)
      })
      // The slot has stayed with its owner, which has either reported the loss or opened it again.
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
        what: `the state that node ${index} had at ${atRiskMs} ms did not arrive at ${where}`,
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
