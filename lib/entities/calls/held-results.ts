import { type MemoryAccount, textBytes } from '../../base/load/memory-account.js'
import { MIN_CHARGED_LENGTH, type Outcome, type Retry } from './call.js'
import type { Failure } from './failure.js'

/** A member that holds less than this share of the budget is never refused. */
const FREE_SHARE = 1 / 8
/** How many times the budget may be used before a member that keeps up is refused, and before results are discarded. */
const [MAX_FAST_FACTOR, DISCARD_FACTOR] = [2, 2.5]
/** No result is discarded while less than this waits for its link, however small the budget is. */
const MIN_DISCARD_BYTES = 8 * 2 ** 20

const DISCARDED: Retry = {
  retry: 'the owner had no memory for the result, because this member reads its results too slowly',
  mayHaveRun: true,
}

const ledgers = new WeakMap<MemoryAccount, HeldResults>()

/**
 * Charges the results of calls from the end of their turn until they are written, and counts them for each
 * calling member. All types of a process share one instance, because a member is slow for all of them.
 *
 *     turn ─► waits for the commit ─► waits for a congested link ─► written
 */
export class HeldResults {
  private readonly memory: MemoryAccount
  private readonly uncommitted = new Map<string, number>()
  private readonly unwritten = new Map<string, number>()

  private constructor(memory: MemoryAccount) {
    this.memory = memory
  }

  static of(memory: MemoryAccount): HeldResults {
    return ledgers.getOrInsertComputed(memory, () => new HeldResults(memory))
  }

  /** Returns whether a member's calls must not start, because its results fill the memory. */
  isBacklogged(member: string): boolean {
    const { memory } = this
    if (memory.resultBytes === 0 || memory.resultBytes <= memory.maxResultBytes) return false
    const unwritten = this.unwritten.get(member) ?? 0
    const bytes = unwritten + (this.uncommitted.get(member) ?? 0)
    if (bytes <= FREE_SHARE * memory.maxResultBytes) return false
    return unwritten > 0 || memory.resultBytes > MAX_FAST_FACTOR * memory.maxResultBytes
  }

  /** Charges a result that waits for its commit, or refunds it if `bytes` is negative. */
  chargeUncommitted(member: string, bytes: number): void {
    this.charge(this.uncommitted, member, bytes)
  }

  /**
   * Charges an outcome that waits for a link, and returns what must be sent instead of it. Nested calls and
   * turns that have started cannot be refused, so their results are treated as lost as a last resort.
   */
  holdUnwritten(member: string, outcome: Outcome): Outcome {
    const { resultBytes, maxResultBytes } = this.memory
    const bytes = outcomeBytes(outcome)
    if (bytes === 0) return outcome
    const isSlow = (this.unwritten.get(member) ?? 0) > MIN_DISCARD_BYTES
    if (isSlow && resultBytes > DISCARD_FACTOR * maxResultBytes) return DISCARDED
    this.charge(this.unwritten, member, bytes)
    return outcome
  }

  /** Refunds an outcome that `holdUnwritten` has returned. */
  releaseUnwritten(member: string, outcome: Outcome): void {
    this.charge(this.unwritten, member, -outcomeBytes(outcome))
  }

  private charge(totals: Map<string, number>, member: string, bytes: number): void {
    const total = (totals.get(member) ?? 0) + bytes
    if (total === 0) totals.delete(member)
    else totals.set(member, total)
    this.memory.chargeResults(bytes)
    if (bytes > 0) this.memory.reclaim()
  }
}

/** Returns the memory that is charged for a result or an error. The response to a fenced run is null. */
export function outcomeBytes(outcome: Outcome): number {
  const text = typeof outcome === 'string' ? outcome : ((outcome as Failure | null)?.message ?? '')
  return text.length < MIN_CHARGED_LENGTH ? 0 : textBytes(text)
}
