/** The number of tasks of one name that must fail in a row before an operator needs to act. */
const URGENT_TASKS = 10
/** How long after its latest failure a streak is reported. */
const RECENT_MS = 600_000

interface Streak {
  attempts: number
  /** The ids of the first tasks whose attempts have failed. */
  readonly tasks: Set<string>
  failedAt: number
}

/** Counts the attempts that have failed among an owner's entities since a task of the same name has completed. */
export class FailureStreaks {
  private readonly byName = new Map<string, Streak>()

  failed(name: string, id: string, now: number): void {
    const streak = this.byName.getOrInsertComputed(name, () => ({
      attempts: 0,
      tasks: new Set(),
      failedAt: now,
    }))
    streak.attempts++
    streak.failedAt = now
    if (streak.tasks.size < URGENT_TASKS) streak.tasks.add(id)
  }

  completed(name: string): void {
    this.byName.delete(name)
  }

  /** Returns the most attempts in a recent streak. */
  longest(now: number): number {
    return Math.max(0, ...this.recent(now).map(({ attempts }) => attempts))
  }

  /** A few failures are usually caused by their inputs, however often each of those tasks is retried. */
  isUrgent(now: number): boolean {
    return this.recent(now).some(({ tasks }) => tasks.size >= URGENT_TASKS)
  }

  private recent(now: number): Streak[] {
    return [...this.byName.values()].filter(({ failedAt }) => now - failedAt < RECENT_MS)
  }
}
