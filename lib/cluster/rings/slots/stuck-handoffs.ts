import { Backoff } from '../../../base/backoff.js'
import type { RingDeps, RingReport } from './ring-deps.js'
import type { SlotFaultReporter } from './slot-fault-reporter.js'

/** The first delay is short, because a withdrawal has a deadline. Each attempt interrupts the slot's work. */
const FIRST_RETRY_MS = 1_000
const MAX_RETRY_MS = 300_000

/** Why the state of a slot has not reached the next owner. */
export interface TransferFailure {
  readonly why: string
  readonly cause: unknown
}

interface StuckHandoff {
  readonly since: number
  readonly backoff: Backoff
  why: string
  /** Undefined while an attempt is in progress. */
  cancelRetry?: (() => void) | undefined
}

interface StuckHandoffsDeps extends Pick<RingDeps, 'runtime' | 'adapters'> {
  /** The ring's name. */
  readonly name: string
  readonly faults: SlotFaultReporter
  /** Keeps a slot on this member, whatever the placement, until `resume` is called for it. */
  defer(slot: number): void
  resume(slots: readonly number[]): void
  /** Returns whether the placement assigns a slot to another member. */
  isMisplaced(slot: number): boolean
}

/** Tracks the slots that stay on this member because their state cannot move, and retries their handoffs. */
export class StuckHandoffs {
  private readonly deps: StuckHandoffsDeps
  private readonly bySlot = new Map<number, StuckHandoff>()
  private stopReporting: (() => void) | undefined

  constructor(deps: StuckHandoffsDeps) {
    this.deps = deps
  }

  /** Shows a slot in the member's status. */
  record(slot: number, why: string): StuckHandoff {
    const { runtime, adapters } = this.deps
    const stuck = this.bySlot.get(slot) ?? {
      since: runtime.now(),
      backoff: new Backoff(FIRST_RETRY_MS, MAX_RETRY_MS),
      why,
    }
    this.bySlot.set(slot, Object.assign(stuck, { why }))
    this.stopReporting ??= adapters.addStatus(() => this.report())
    return stuck
  }

  /** Keeps a slot whose handoff has failed. Only the first of its failures is a fault. */
  retryLater(slot: number, { why, cause }: TransferFailure): void {
    const { runtime, faults } = this.deps
    const problem = `has failed, so the slot stays on this member until a retry succeeds: ${why}`
    if (!this.bySlot.has(slot)) faults.userCodeFailed('the handoff', [slot], problem, cause)
    const stuck = this.record(slot, why)
    this.deps.defer(slot)
    stuck.cancelRetry = runtime.after(stuck.backoff.next(), () => this.retry([slot]))
  }

  /** Ends all delays, because this member must give up its slots. */
  retryNow(): void {
    const waiting = [...this.bySlot].filter(([, { cancelRetry }]) => cancelRetry !== undefined)
    if (waiting.length > 0) this.retry(waiting.map(([slot]) => slot))
  }

  /** Call this method when a handoff has been cancelled. A slot that waits for a retry is forgotten by that retry. */
  kept(slot: number): void {
    const isAttempt = this.bySlot.has(slot) && this.bySlot.get(slot)?.cancelRetry === undefined
    if (isAttempt && !this.deps.isMisplaced(slot)) this.forget(slot)
  }

  /** Call this method when a slot has moved or has been lost. */
  forget(slot: number): void {
    this.bySlot.get(slot)?.cancelRetry?.()
    this.bySlot.delete(slot)
  }

  close(): void {
    for (const slot of this.bySlot.keys()) this.forget(slot)
    this.stopReporting?.()
  }

  private retry(slots: readonly number[]): void {
    for (const slot of slots) {
      const stuck = this.bySlot.get(slot) as StuckHandoff
      stuck.cancelRetry = void stuck.cancelRetry?.()
      if (!this.deps.isMisplaced(slot)) this.forget(slot)
    }
    this.deps.resume(slots)
  }

  private report(): RingReport {
    const { runtime, name, isMisplaced } = this.deps
    const stuck = [...this.bySlot].filter(([slot]) => isMisplaced(slot))
    const figures = {
      adapter: 'handoffs',
      name,
      gauges: { stuckHandoffs: stuck.length },
      counters: {},
    }
    if (stuck.length === 0) return { ...figures, problems: [] }
    const [[slot, { since, why }]] = stuck
    const problem = {
      code: 'HANDOFFS_STUCK',
      message: `${stuck.length} of the slots in ring "${name}" cannot move with their state`,
      // The error of a hook can contain a key.
      keys: `for slot ${slot}, ${why}`,
      effect: 'the slots stay on this member, and lose their state if the member leaves',
      help: 'before you stop the member, search its log for HANDLER_FAILED; shrink a state that exceeds 64 MiB, repair the release hook, or call ring.carry() on every member',
      urgent: true,
      sinceMs: runtime.now() - since,
    }
    return { ...figures, problems: [problem] }
  }
}
