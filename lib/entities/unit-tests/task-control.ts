import { badOption } from '../../base/error.js'
import { entityName } from '../calls/call.js'
import { errorOf } from '../calls/failure.js'
import { type StoredOutcome, type StoredTask, tasksNamed } from '../records/stored-tasks.js'
import type { IsolatedType } from './isolated-type.js'

/** Runs the tasks of one entity on request, and follows them through the entity's commits. */
export class TaskControl {
  private readonly type: IsolatedType
  private readonly key: string
  /** The runs that tests are waiting for. Each function checks whether its run is over. */
  private readonly watchers = new Set<() => void>()

  constructor(type: IsolatedType, key: string) {
    this.type = type
    this.key = key
  }

  /** Call this method after each change of the entity's record. */
  update(): void {
    for (const watcher of this.watchers) watcher()
  }

  /** See `TestEntity.runTask`. */
  async run(name: string): Promise<unknown> {
    const { type, key } = this
    const tasks = this.stored(name)
    if (tasks.length === 0) {
      const entity = entityName(type.definition.name, key)
      throw badOption(`${entity}: cannot run the task "${name}", because it has not been started`)
    }
    for (const { id } of tasks) type.work.released.add(id)
    const ended = this.follow(name, tasks)
    for (const task of tasks) this.skipDelay(task)
    type.work.hurry(key)
    void type.host.request(key, { kind: 'wake' })
    const outcome = await ended
    await type.settled()
    if (outcome instanceof Error) throw outcome
    if (outcome?.status === 'failed') throw errorOf(outcome.error)
    return outcome?.status === 'completed'
      ? type.definition.codec.decode(outcome.result)
      : undefined
  }

  /** See `TestEntity.interruptTasks`. */
  async interrupt(): Promise<void> {
    const { work, solitary, host } = this.type
    const share = { slots: [solitary.own.slot], reason: 'moved' }
    work.released.clear()
    solitary.events.emit('release', share)
    await host.request(this.key, { kind: 'wake' })
    solitary.events.emit('acquire', share)
    this.update()
  }

  /**
   * Resolves with the outcome of the last task once all tasks have been removed or interrupted, or with
   * the error of a callback once its retry has been stored.
   */
  private follow(
    name: string,
    tasks: readonly StoredTask[],
  ): Promise<StoredOutcome | Error | undefined> {
    const failures = new Map(tasks.map((task) => [task.id, task.outcome && task.failures]))
    let { id: lastId, outcome } = tasks.at(-1) as StoredTask
    return new Promise((resolve) => {
      const watcher = (): void => {
        const { released } = this.type.work
        const left = this.stored(name).filter(({ id }) => failures.has(id) && released.has(id))
        const hasFailed = left.some(
          (task) => task.outcome && task.failures !== failures.get(task.id),
        )
        for (const task of left) if (task.outcome === undefined) this.skipDelay(task)
        outcome ??= left.find(({ id }) => id === lastId)?.outcome
        if (left.length > 0 && !hasFailed) return
        this.watchers.delete(watcher)
        resolve(hasFailed ? this.type.host.workError : outcome)
      }
      this.watchers.add(watcher)
    })
  }

  private skipDelay({ retryAt = 0 }: StoredTask): void {
    const { solitary } = this.type
    solitary.wallMs = Math.max(solitary.wallMs, retryAt)
  }

  private stored(name: string): readonly StoredTask[] {
    return tasksNamed(this.type.table.recordOf(this.key).tasks, name)
  }
}
