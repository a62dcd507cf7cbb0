import { TransientMap } from '../../base/transient-map.js'
import type { EntityLog, EntityLogEntry } from '../logs/entity-log.js'

/** The limits of the read-ahead for one key, and of the number of such keys. They bound the memory to a few megabytes. */
const [BATCH, MAX_KEYS] = [{ from: 0, limit: 64, maxBytes: 4_096 }, 512]
/** The entries of a key that has not advanced for this long give way to those of another key. */
const IDLE_MS = 10_000

interface Ahead<T> {
  readonly taskId: string
  readonly entries: readonly EntityLogEntry<T>[]
  readonly at: number
}

/**
 * Remembers the next jobs of the busy keys, so that a backlog does not load a page for every job.
 *
 * The entries are tied to the task that the reading turn has started. A record that contains this task
 * descends from that turn's commit, so its log has the same entries, whatever owners and stores have done.
 */
export class Lookahead<T> {
  /** The key that has advanced least recently comes first. */
  private readonly keys = new TransientMap<string, Ahead<T>>()

  /** Returns the remembered entries of a key that is finishing the task `taskId`, if there are any. */
  take(key: string, taskId: string): readonly EntityLogEntry<T>[] | undefined {
    const ahead = this.keys.get(key)
    this.keys.delete(key)
    return ahead?.taskId === taskId ? ahead.entries : undefined
  }

  /** Returns the oldest entry of a log, and further entries if there is room to remember them. */
  read(log: EntityLog<T>): Promise<EntityLogEntry<T>[]> {
    return log.read(this.makeRoom() ? BATCH : { from: 0, limit: 1 })
  }

  /** Remembers the entries that follow the task `taskId`. */
  keep(key: string, taskId: string, entries: readonly EntityLogEntry<T>[]): void {
    if (entries.length > 0 && this.makeRoom())
      this.keys.set(key, { taskId, entries, at: Date.now() })
  }

  private makeRoom(): boolean {
    if (this.keys.size < MAX_KEYS) return true
    const [[key, { at }]] = this.keys
    return Math.abs(Date.now() - at) > IDLE_MS && this.keys.delete(key)
  }
}
