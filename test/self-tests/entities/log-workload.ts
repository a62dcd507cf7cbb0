import type { Entities } from '../../../lib/entities/index.js'
import { findDisorder, findForeignItem } from '../../../sim/histories/append-log.js'
import { History } from '../../../sim/histories/history.js'
import type { LoggingJournal } from './logging-journal.js'
import { type Workload, oneOf } from './workload.js'

/** The keys of the journals that have a log. Only the second is destroyed and created again. */
export const LOG_KEYS: readonly string[] = ['eve', 'fay']
const KINDS = 'log log log log log read read trim trim fail destroy'.split(' ')
/** Many, three or one of these entries fill a page. */
const ENTRY_LENGTHS = [0, 3_000, 9_000, 9_000]

/** Makes random calls to the logs, records them, and checks the results. */
export class LogWorkload {
  private readonly workload: Pick<Workload, 'judge'>
  /** The errors with which each log has reported a missing page. */
  private readonly missingPages = new Map<string, string>()
  private ticks = 0
  private readonly lists = new History<string | undefined, string[]>(() => ++this.ticks)

  /** `workload` records the calls that failed although their method did not throw. */
  constructor(workload: Pick<Workload, 'judge'>) {
    this.workload = workload
  }

  /** Makes one random call. The promise never rejects. */
  call(journals: Entities<LoggingJournal>, kind: string = oneOf(KINDS)): Promise<unknown> {
    const key = kind === 'destroy' ? LOG_KEYS[1] : oneOf(LOG_KEYS)
    const [item, length] = [`${kind}-${++this.ticks}`, oneOf(ENTRY_LENGTHS)]
    const journal = journals.get(key)
    const calls: Record<string, () => Promise<string[]>> = {
      log: () => journal.logItem(item, length),
      fail: () => journal.failToLog(item, length),
      read: () => journal.readLog(),
      trim: () => journal.trimLog(oneOf([0, 1, 2, 4])),
      destroy: () => journal.destroyLog(),
    }
    const input = kind === 'log' || kind === 'fail' ? item : undefined
    return this.lists.call(0, key, input, calls[kind], this.judge(key))
  }

  /** Reads the logs with these keys. Returns whether all calls have succeeded. */
  async readAll(journals: Entities<LoggingJournal>, keys: readonly string[]): Promise<boolean> {
    const reads = keys.map((key) => {
      return this.lists.call(0, key, undefined, () => journals.get(key).readLog(), this.judge(key))
    })
    return !(await Promise.all(reads)).includes(undefined)
  }

  /** Describes the first entry that is missing, repeated, foreign or out of order. */
  findViolation(keys: readonly string[]): string | undefined {
    for (const key of keys) {
      const all = this.lists.operations.filter((one) => one.key === key)
      // The first item identifies one life of an entity that is destroyed from time to time.
      const lives = [...new Set(all.map(({ output }) => output?.[0]))].map((first) => {
        return all.filter(({ output }) => output === undefined || output[0] === first)
      })
      const found = (key === LOG_KEYS[0] ? [all] : lives)
        .map((operations) => findForeignItem(operations) ?? findDisorder(operations))
        .find(Boolean)
      const problem = this.missingPages.get(key) ?? found
      if (problem !== undefined) return `the log of "${key}" is wrong: ${problem}`
    }
    return undefined
  }

  /** Returns a function that records the error of a call, and returns true for a rollback. */
  private judge(key: string): (cause: unknown) => boolean {
    const judge = this.workload.judge()
    return (cause) => {
      const error = String(cause)
      if (error.includes('is missing or damaged')) this.missingPages.set(key, error)
      return judge(cause)
    }
  }
}
