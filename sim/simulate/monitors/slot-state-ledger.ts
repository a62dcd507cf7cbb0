import { createHash } from 'node:crypto'
import type { Reason } from '../../../lib/rings/ownership/index.js'

/**
 * A continuous period in which one process owns a slot. A cancelled handoff does not end the
 * period.
 */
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
 * One copy of a slot's state. The copy is created by an `acquire` call and is tracked until the
 * next owner receives it.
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
  /**
   * True if gyre should have preserved the state, because no hook for this slot failed or ran too
   * long.
   */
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
  /** The last time that a hook failed in a way that allows gyre to lose the slot's state. */
  hookFailedMs: number = -Infinity
  /** When a process last gained or lost ownership of the slot. */
  private changedMs = 0
  private readonly owners = new Set<Tenure>()
  private readonly copies = new Set<StateCopy>()
  /**
   * The digests of the states that `release` has returned and that no `acquire` hook has received
   * yet.
   */
  private readonly undelivered: string[] = []

  /**
   * True if a state returned by `release` has not yet reached the next owner and has not been
   * recorded as lost.
   */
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

  /**
   * Records a call to the `release` hook. If the hook succeeds, pass its result to the returned
   * function.
   */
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
    // If this owner still holds an older copy of the state, then a `release` failed, and this
    // `acquire` overwrites that copy.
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
   * Returns the slot states that are overdue at their next owner, and stops tracking them. Returns
   * an empty list if ownership changed after `quietSinceMs`.
   */
  losses(quietSinceMs: number): Loss[] {
    if (this.changedMs > quietSinceMs) return []
    return [...this.copies].flatMap((copy) => {
      const { tenure, packedMs = Infinity, digest } = copy
      const { index, fromMs, endedMs = Infinity } = tenure
      const next = [...this.owners].find((other) => {
        return other !== tenure && (endedMs < Infinity || other.fromMs > fromMs)
      })
      // A copy can be lost even if the slot never moved. This happens if the owner reported the
      // state as lost, or reopened the slot without the state.
      const isDropped =
        endedMs === Infinity &&
        (this.reportedMs >= packedMs || (digest !== undefined && this.hasNewer(copy)))
      if (next === undefined && !tenure.isShutDown && !isDropped) return []
      this.copies.delete(copy)
      // A new owner that never knew of a previous owner assumes that the slot is new, so it cannot
      // be expected to report a loss.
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

  /**
   * Returns true if the owner of this copy has since reopened the slot with a different copy of the
   * state.
   */
  private hasNewer(copy: StateCopy): boolean {
    const held = this.heldBy(copy.tenure)
    return held !== undefined && held.packedMs === undefined
  }
}
