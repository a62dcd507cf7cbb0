import { TransientMap } from '../../../base/transient-map.js'
import type { StoredTask, StoredTasks } from '../../records/stored-tasks.js'
import type { OutputLog, OutputLogs } from './output-log.js'

/** The data that is needed to create an `OutputFeed` later. */
export interface DormantFeed {
  readonly name: string
  readonly log: OutputLog
  /** The task in the first confirmed record of its attempt, and in the latest. */
  readonly first: StoredTask
  latest: StoredTask
}

/**
 * Stands in for the feeds of the entities whose only task runs on this member and has broadcast
 * nothing. Most jobs end in that state, without any turn or socket that reads their output.
 */
export class DormantFeeds {
  private readonly logs: OutputLogs
  private readonly awaken: (key: string) => void
  private readonly byKey = new TransientMap<string, DormantFeed>()

  /** `awaken` is called before the first broadcast of a dormant feed's run. */
  constructor(logs: OutputLogs, awaken: (key: string) => void) {
    this.logs = logs
    this.awaken = awaken
  }

  get(key: string): DormantFeed | undefined {
    return this.byKey.size === 0 ? undefined : this.byKey.get(key)
  }

  keys(): Iterable<string> {
    return this.byKey.keys()
  }

  /** Returns whether the tasks of a confirmed record need only a dormant feed, and adds it if so. */
  add(
    key: string,
    tasks: StoredTasks | undefined,
    remoteRunnerOf: (run: string) => string | undefined,
  ): boolean {
    const name = tasks && onlyName(tasks)
    if (name === undefined) return false
    const [task] = (tasks as StoredTasks)[name]
    if (task.run === undefined || task.outcome !== undefined || task.attempt === 0) return false
    if (remoteRunnerOf(task.run) !== undefined) return false
    const log = this.logs.acquire(task.run)
    if (log.count > 0) {
      this.logs.release(log)
      return false
    }
    log.onFirstMessage = this.awaken.bind(undefined, key)
    this.byKey.set(key, { name, log, first: task, latest: task })
    return true
  }

  /** Applies a confirmed record to a dormant feed. Returns false if there is none, or if it must awaken. */
  follow(key: string, tasks: StoredTasks | undefined): boolean {
    const feed = this.get(key)
    if (feed === undefined) return false
    if (tasks === undefined) {
      this.delete(key)
      return true
    }
    if (onlyName(tasks) !== feed.name) return false
    const [task] = tasks[feed.name]
    const { id, attempt, run } = feed.first
    // The successor of a task that is gone can have a dormant feed of its own.
    if (task.id !== id) this.delete(key)
    if (task.id !== id || task.attempt !== attempt) return false
    // If the function has not run in this process, its sockets may have missed broadcasts.
    if (task.outcome === undefined ? task.run !== run : !feed.log.isOriginal) return false
    feed.latest = task
    return true
  }

  delete(key: string): void {
    const feed = this.get(key)
    if (feed === undefined) return
    this.byKey.delete(key)
    feed.log.onFirstMessage = undefined
    this.logs.release(feed.log)
  }
}

/** Returns the name of an entity's task, provided that the entity has exactly one task. */
function onlyName(tasks: StoredTasks): string | undefined {
  const names = Object.keys(tasks)
  return names.length === 1 && tasks[names[0]].length === 1 ? names[0] : undefined
}
