import type { StoredTask, StoredTasks } from '../records/stored-tasks.js'
import { TaskRunner } from '../tasks/task-runner.js'

/** Hides each task from the real runner until a test releases it, so that nothing runs by itself. */
export class HeldTasks extends TaskRunner {
  /** The ids of the tasks that may run. */
  readonly released: Set<string> = new Set()

  override confirmed(key: string, tasks: StoredTasks | undefined): void {
    const isReleased = ({ id }: StoredTask): boolean => this.released.has(id)
    const lists = Object.entries(tasks ?? {}).map(([name, list]) => [name, list.filter(isReleased)])
    super.confirmed(key, Object.fromEntries(lists))
  }

  /** A task that is held back must not be stored as running. */
  override claimFor(): undefined {
    return undefined
  }
}
