import { countOf } from '../base/count-of.js'
import { type StatusSummary, abbreviateIds } from './status-summary.js'

/** The keys of `eachKey` that the queried members run in one ring. */
export class RunningKeys {
  private readonly ring: string
  private readonly reports: ReadonlyMap<string, StatusSummary['owned'][number]>
  /** The members that have called `eachKey`. */
  private readonly runners: readonly (readonly [id: string, keys: number])[]

  constructor(ring: string, reporters: readonly Pick<StatusSummary, 'id' | 'owned'>[]) {
    this.ring = ring
    this.reports = new Map(
      reporters.flatMap(({ id, owned }) => {
        return owned.filter(({ name }) => name === ring).map((report) => [id, report] as const)
      }),
    )
    this.runners = [...this.reports].flatMap(([id, { runningKeys }]) => {
      return runningKeys === undefined ? [] : [[id, runningKeys] as const]
    })
  }

  /** Whether the ring has keys, and several members have been queried. */
  get needsColumn(): boolean {
    return this.runners.length > 0 && this.reports.size > 1
  }

  /** Returns a member's entry in the member table. It is empty if the count is unknown. */
  cell(id: string): string {
    return this.lacksList(id) ? 'no list' : `${this.reports.get(id)?.runningKeys ?? ''}`
  }

  /** Describes the total, if the ring has keys. */
  totals(): string[] {
    const { runners } = this
    if (runners.length === 0) return []
    const total = runners.reduce((sum, [, keys]) => sum + keys, 0)
    const where = runners.length > 1 ? `${runners.length} members` : runners[0][0]
    return [`${countOf(total, 'key')} running on ${where}`]
  }

  /** Names the members whose slots have no workers, if there are any. */
  notes(): string[] {
    const ids = [...this.reports.keys()].filter((id) => this.lacksList(id))
    if (ids.length === 0) return []
    const slots = ids.reduce((sum, id) => sum + (this.reports.get(id)?.own ?? 0), 0)
    return [
      `${abbreviateIds(ids)}: the keys in ${countOf(slots, 'slot')} of ring "${this.ring}" have no workers, because no list of keys has been set; load the list before opening the ring, and then call eachKey and set`,
    ]
  }

  /** A member that has not even called `eachKey` lacks a list only if another member has called it. */
  private lacksList(id: string): boolean {
    const { own = 0, hasKeyList } = this.reports.get(id) ?? {}
    return this.runners.length > 0 && own > 0 && hasKeyList === false
  }
}
