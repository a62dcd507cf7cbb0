import type { Allowance } from '../rules/allowance.js'
import { type Demand, NOT_WAITING } from '../rules/shares.js'
import type { Queued, TaskQueue } from './task-queue.js'

/** A host requests places only for the tasks that their rates let start within this time. */
const HORIZON_SECONDS = 0.5
/** Tasks whose admitted predecessors have found no place for this long yield to those of other hosts. */
const STALL_MS = 1_000

/** A waiting task to which rules apply. */
export interface Throttled extends Queued {
  /** Moves the task from its throttle's queue to the queue in which it competes for a place. */
  admit(): void
}

/**
 * The tasks of an owner to which the same rules apply.
 *
 *     held ── all limits have room ──► admitted ── gets a place ──► running
 */
export class Throttle {
  readonly ruleIds: readonly string[]
  readonly isPaused: boolean
  readonly allowances: readonly Allowance[]
  readonly held: TaskQueue
  readonly admitted: Set<Throttled> = new Set()
  running = 0
  /** The number of starts since the latest measurement. */
  private starts = 0
  private measuredAt = -Infinity
  /** When a task was last admitted or started. */
  private movedAt = 0

  /** Each rule that has no allowance is a pause. */
  constructor(ruleIds: readonly string[], allowances: readonly Allowance[], held: TaskQueue) {
    this.ruleIds = ruleIds
    this.isPaused = ruleIds.length > allowances.length
    this.allowances = allowances
    this.held = held
  }

  /** Whether a held task may be admitted. */
  get isOpen(): boolean {
    return !this.isPaused && this.held.size > 0 && this.allowances.every(({ free }) => free > 0)
  }

  /** Whether the held tasks wait for a limit of their type or name, and not for a rule of their group. */
  get lacksCapacity(): boolean {
    if (this.isPaused) return false
    const { allowances } = this
    const hasGroupLimit = allowances.some(({ isForGroup }) => isForGroup)
    const causes = hasGroupLimit ? allowances.filter(({ isExhausted }) => isExhausted) : allowances
    return causes.length > 0 && !causes.some(({ isForGroup }) => isForGroup)
  }

  admitNext(now: number): void {
    const task = this.held.first as Throttled
    this.movedAt = now
    this.admitted.add(task)
    for (const allowance of this.allowances) allowance.admitted++
    this.held.served(task)
    task.admit()
  }

  /** Returns false unless the task had been admitted. */
  withdraw(task: Throttled): boolean {
    if (!this.admitted.delete(task)) return false
    for (const allowance of this.allowances) allowance.admitted--
    return true
  }

  started(now: number): void {
    this.starts++
    this.movedAt = now
    for (const allowance of this.allowances) allowance.spend()
  }

  count(change: number): void {
    this.running += change
    for (const allowance of this.allowances) allowance.running += change
  }

  /** Returns what these tasks could use of their limits, or undefined if they need nothing. */
  measure(now: number, wallMs: number): Demand | undefined {
    const { allowances, admitted, held, starts } = this
    const startsPerSecond = Math.ceil((1_000 * starts) / Math.max(100, now - this.measuredAt))
    const waiting = this.isPaused ? 0 : held.size + admitted.size
    // If admitted tasks are waiting for places, a larger share would only be missing elsewhere.
    const placeable = admitted.size > 0 ? Math.min(waiting, 1 + starts) : waiting
    const startable = allowances.map((one) =>
      one.bookedInMs > 1_000 * HORIZON_SECONDS ? 0 : one.startsWithin(HORIZON_SECONDS),
    )
    const running = this.running + Math.min(placeable, ...startable)
    // An idle host keeps a share of the rate until it has earned its next start.
    const needsShare = (one: Allowance): boolean =>
      one.startsWithin(0) <= one.admitted || (held.size > 0 && one.awaitsNearBooking)
    const lacksRate = !this.isPaused && allowances.some(needsShare)
    const rate = startsPerSecond + (lacksRate ? Math.max(1, placeable) : 0)
    this.starts = 0
    this.measuredAt = now
    if (allowances.length === 0 || running + rate + waiting === 0) return undefined
    const isStalled = admitted.size > 0 && now - this.movedAt >= STALL_MS
    const [first] = admitted
    const since = isStalled ? wallMs : Math.min(held.waitingSince, first?.rank ?? Infinity)
    const limits = allowances.map(({ id }) => id)
    return {
      limits,
      running,
      rate,
      since: waiting > 0 ? since : NOT_WAITING,
      ...(isStalled && { isStalled }),
    }
  }
}
