import type { StoredTask } from '../../records/stored-tasks.js'

/**
 * Tells whether a record still contains the confirmed writes of one run. After the store has gone back in
 * time, a run would otherwise continue from its local variables, and skip the work that was lost.
 *
 * Each call through `self` that writes increments the task's `writes`. The owner remembers the highest
 * confirmed count, and so does the runner, which passes it to the next owner with its calls and its outcome.
 */
export class WriteProof {
  /** The highest count that any owner is known to have confirmed. */
  confirmed = 0

  note(writes: number = 0): void {
    this.confirmed = Math.max(this.confirmed, writes)
  }

  /** A stored task may have no count, and then proves nothing. */
  isLostIn(task: StoredTask | undefined): boolean {
    return task?.writes !== undefined && task.writes < this.confirmed
  }

  /** Returns the count that includes one more write. */
  next({ writes = this.confirmed }: StoredTask): number {
    return writes + 1
  }
}
