import { entityName } from '../calls/call.js'
import type { FailedTask } from '../records/kept-tasks.js'
import type { WorkHost } from './work-host.js'
import type { Pending, WorkHandle } from './worker.js'

export function pendingFailedTasks(
  host: WorkHost,
  key: string,
  item: readonly FailedTask[],
): Pending {
  return { id: 'failed tasks', item, create: () => new FailedTaskReport(host, key) }
}

/**
 * Keeps an entity's failed tasks in the status until an operator acts. An outage can fail very many tasks,
 * so the handle has no timer, and is treated like a queued task, whose record is rarely verified. Each
 * verification renews the report.
 */
class FailedTaskReport implements WorkHandle<readonly FailedTask[]> {
  readonly kind = 'kept'
  readonly key: string
  readonly holdsLane = false
  readonly isQueued = true
  readonly isFailing = true
  private readonly host: WorkHost

  constructor(host: WorkHost, key: string) {
    this.host = host
    this.key = key
  }

  start(): void {}

  hurry(): void {}

  accepts(): boolean {
    return true
  }

  update(tasks: readonly FailedTask[]): void {
    const { host, key, kind } = this
    const { name, error, failedAt: at } = tasks.at(-1) as FailedTask
    const message = `the task "${name}" of ${entityName(host.definition.name, key)} has failed: ${error}`
    host.failures.set({ key, kind, message, count: tasks.length, since: tasks[0].failedAt, at })
  }

  dismiss(): void {
    this.host.failures.clear(this.key, this.kind)
  }
}
