import type { AdapterStatus, Cluster } from '../../../index.js'
import { errorCode, quoteTableName, type Query } from './query.js'

const INTERVAL_MS = 10_000
/** An error that suggests a missing key starts a check after this time already. */
const MIN_INTERVAL_MS = 1_000
/** Matches the SQLSTATEs of an upsert without a unique index, and of a key that has two rows. */
const SYMPTOM = /^(42P10|21000)$/

const CHECK = `select 'missing' as primary_key from pg_class
  where oid = to_regclass($1) and relkind in ('r', 'p')
    and not exists (select from pg_index where indrelid = pg_class.oid and indisunique and indisvalid)`

interface Subscriber {
  readonly type: string
  readonly cluster: Pick<Cluster, 'addStatus'>
  /** Removes the problem from the member's status. It is defined while the problem is listed. */
  withdraw?: () => void
}

/**
 * Reports a table without its primary key, which a failed restore leaves behind. Errors alone are not
 * enough, because only some statements fail on such a table, while others store a key twice.
 */
export class PrimaryKeyCheck {
  private readonly send: Query
  private readonly table: string
  private readonly subscribers = new Set<Subscriber>()
  private checkedAt = performance.now()

  constructor(send: Query, table: string) {
    this.send = send
    this.table = table
  }

  /** Runs a statement, and starts a check if one is due. A store that is not used sends no checks. */
  readonly query: Query = async (text, values) => {
    try {
      const result = await this.send(text, values)
      this.checkAfter(INTERVAL_MS)
      return result
    } catch (error) {
      if (SYMPTOM.test(errorCode(error))) this.checkAfter(MIN_INTERVAL_MS)
      throw error
    }
  }

  /** Lists the problem in the status of an entity type, until the returned function is called. */
  subscribe(type: string, cluster: Pick<Cluster, 'addStatus'>): () => void {
    const subscriber: Subscriber = { type, cluster }
    // gyre's own tables belong to an entity type, and have no status.
    if (!type.startsWith('gyre:')) this.subscribers.add(subscriber)
    return () => {
      this.subscribers.delete(subscriber)
      subscriber.withdraw?.()
    }
  }

  private checkAfter(intervalMs: number): void {
    const now = performance.now()
    if (now - this.checkedAt < intervalMs) return
    this.checkedAt = now
    // A failed check changes nothing, and the store reports an outage itself.
    this.check().catch(() => {})
  }

  private async check(): Promise<void> {
    const { rows } = await this.send(CHECK, [quoteTableName(this.table)])
    for (const one of this.subscribers) {
      if (rows[0]?.primary_key === 'missing') {
        one.withdraw ??= one.cluster.addStatus(() => this.status(one.type))
      } else {
        one.withdraw?.()
        one.withdraw = undefined
      }
    }
  }

  private status(type: string): AdapterStatus {
    const problem = {
      code: 'COMMITS_REJECTED',
      message: `the PostgreSQL table ${this.table} has no primary key`,
      effect: 'Some commits fail, and an entity can be stored twice.',
      help: 'If a restore is running, let it finish. Otherwise, stop all hosts. Then repeat the restore in one transaction, or back up the table, remove duplicate rows, and add the primary key (type, key). Choose the row to keep by its data, because duplicates can differ, and their order does not show which is newer.',
      urgent: true,
    }
    return { adapter: 'entities', name: type, problems: [problem] }
  }
}
