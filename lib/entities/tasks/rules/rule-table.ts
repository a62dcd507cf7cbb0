import { parseJson } from '../../../base/attempt.js'
import type { PeerClock } from '../../../index.js'
import { randomId } from '../../calls/call-sequence.js'
import type { Deadlines } from '../../calls/deadlines.js'
import type { EntityTable } from '../../stores/entity-store.js'

const TIMEOUT_MS = 4_000
/** The range over which the hosts that have written a row at the same time spread their retries. */
const [FIRST_SPREAD_MS, MAX_SPREAD_MS] = [20, 320]

interface RuleTableDeps {
  readonly clock: PeerClock
  readonly deadlines: Deadlines
  /** Returns the table. It is first called when a row is needed. */
  readonly open: () => EntityTable
}

/** Reads and updates the JSON rows in the table that holds the rules of one type. */
export class RuleTable {
  private readonly deps: RuleTableDeps

  constructor(deps: RuleTableDeps) {
    this.deps = deps
  }

  /**
   * Replaces a row with the result of `change`, unless that is undefined. After a conflict, `change` is
   * called again. It receives undefined for a row that is missing or is not JSON.
   * @throws the error of the store or of `change`, or an error after `TIMEOUT_MS`
   */
  async update(key: string, change: (value: unknown) => object | undefined): Promise<void> {
    const { clock, open } = this.deps
    const endsAt = clock.now() + TIMEOUT_MS
    for (let spreadMs = FIRST_SPREAD_MS; ; spreadMs = Math.min(2 * spreadMs, MAX_SPREAD_MS)) {
      const row = await this.limit(open().load(key), endsAt)
      const value = change(row?.data && parseJson(row.data))
      if (value === undefined) return
      const next = { etag: randomId(), data: JSON.stringify(value) }
      if (await this.limit(open().commit(key, row?.etag, next), endsAt)) return
      const delayMs = Math.ceil(spreadMs * Math.random())
      if (clock.now() + delayMs >= endsAt) throw new Error('other hosts keep changing the row')
      await new Promise<void>((resolve) => void clock.after(delayMs, resolve))
    }
  }

  /** Rejects if an operation of the store is late, or if the type closes first. */
  limit<T>(operation: Promise<T>, endsAt: number = this.deps.clock.now() + TIMEOUT_MS): Promise<T> {
    return this.deps.deadlines.limit(Promise.resolve(operation), endsAt, TIMEOUT_MS)
  }
}
