import type { MemoryAccount } from '../../base/load/memory-account.js'

/** The failures of one kind in one log. */
export interface FailureGroup {
  readonly bytes: number
  /** Whether a caller has received each of the errors, so that the log is not their only trace. */
  readonly isExpendable: boolean
  dropOldest(): void
}

const budgets = new WeakMap<MemoryAccount, FailureBudget>()

/**
 * Bounds the failure logs of all types of a process together, because an outage of a shared service makes
 * all of them fail at once. The logs must fit into the part of the heap that a full store leaves free.
 */
export class FailureBudget {
  private readonly memory: MemoryAccount
  /** The groups that are not empty. */
  private readonly groups = new Set<FailureGroup>()
  private bytes = 0

  private constructor(memory: MemoryAccount) {
    this.memory = memory
  }

  static of(memory: MemoryAccount): FailureBudget {
    return budgets.getOrInsertComputed(memory, () => new FailureBudget(memory))
  }

  /** Must be called after a group has grown by `bytes`, or has shrunk if `bytes` is negative. */
  charge(group: FailureGroup, bytes: number): void {
    this.bytes += bytes
    if (group.bytes > 0) this.groups.add(group)
    else this.groups.delete(group)
    if (bytes < 0) return
    while (this.bytes > this.memory.maxFailureBytes) this.leastValuable().dropOldest()
  }

  /** Among equals, the largest group gives way, so that it displaces no other. */
  private leastValuable(): FailureGroup {
    return [...this.groups].reduce((one, other) => {
      if (one.isExpendable !== other.isExpendable) return one.isExpendable ? one : other
      return other.bytes > one.bytes ? other : one
    })
  }
}
