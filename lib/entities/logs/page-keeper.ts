import { GyreError, errorMessage } from '../../base/error.js'
import { type Outcome, entityName, isRetry } from '../calls/call.js'
import type { Deadlines } from '../calls/deadlines.js'
import { backgroundDelayMs } from '../calls/retry-delays.js'
import type { EntityRecord } from '../records/entity-record.js'
import {
  type StoredLog,
  type StoredLogs,
  fullPagesOf,
  hasTrimmedPage,
  wakeTimeOfLogs,
} from '../records/stored-logs.js'
import {
  edited,
  endOfPage,
  mapLogs,
  sealed,
  withRechecks,
  withoutDeletion,
  withoutPagesBefore,
} from './log-changes.js'
import { type PageStore, allFinished, forEachPage } from './page-store.js'

/** The most pages of one log that are deleted between two commits of the record. */
const MAX_DELETED_PAGES = 256

/** The services that the keepers of a type share. */
export interface KeeperHost {
  readonly definition: { readonly name: string }
  readonly deadlines: Deadlines
  readonly pages: PageStore
  readonly failures: {
    add(key: string, kind: 'log', message: string): void
    clear(key: string, kind: 'log'): void
  }
  readonly reporter: { retrying(topic: string, error: GyreError): void }
  now(): number
  wallMs(): number
  owns(key: string): boolean
}

/** Applies a step to the working copy of a log, which later turns may have changed. */
type Change = (current: StoredLog) => StoredLog

/** The lane of the entity. */
export interface Committer {
  /** Requests a commit of the working copy, or only its verification. `resume` must follow. */
  commit(isChanged: boolean, done: (outcome: Outcome) => void): void
  resume(): void
}

/**
 * Writes and deletes the pages of one entity's logs in the background, in rounds. A round acts only on
 * what has been committed, and then commits its progress, which starts the next round.
 *
 *     append ─► commit the tail ─► write its full pages ─► commit the shorter tail
 *     trim   ─► commit a pending deletion ─► delete the pages ─► commit the rest of the deletion
 *
 * A record therefore never names a page that does not exist, and never forgets a page that does.
 */
export class PageKeeper {
  /** Whether a round is in flight, is waiting for its backoff, or is being committed. */
  isBusy = false
  /** The number of consecutive rounds that have failed. */
  failures = 0
  private readonly host: KeeperHost
  private readonly key: string
  /** The working copy that contains the logs. */
  private readonly record: EntityRecord
  private readonly lane: Committer
  /** The steps of the current round that have finished. */
  private readonly progress: [name: string, Change][] = []
  private isAbandoned = false

  constructor(host: KeeperHost, key: string, record: EntityRecord, lane: Committer) {
    this.host = host
    this.key = key
    this.record = record
    this.lane = lane
  }

  /** Starts the work that is possible now that the store holds exactly these logs. */
  committed(logs: StoredLogs): void {
    if (this.isBusy || wakeTimeOfLogs(logs) > this.host.wallMs() || !this.isWanted) return
    this.isBusy = true
    void this.runRound(logs)
  }

  /** Leaves the remaining work to the next activation, which may be on another member. */
  abandon(): void {
    this.isAbandoned = true
  }

  // A commit by a former owner would only make the new owner repeat a turn.
  private get isWanted(): boolean {
    return !this.isAbandoned && this.host.owns(this.key)
  }

  private async runRound(logs: StoredLogs): Promise<void> {
    const { host, key, lane } = this
    // The steps are independent, so a store that is too full for writes still gets its deletions.
    const steps = Object.entries(logs).flatMap(([name, log]) => {
      return [this.seal(name, log), this.releaseTrimmed(name, log), this.deleteDue(name, log)]
    })
    try {
      await allFinished(steps)
      if (this.failures > 0) host.failures.clear(key, 'log')
      this.failures = 0
    } catch (error) {
      if (this.isWanted) await this.backOff(error)
    }
    const progress = this.progress.splice(0)
    if (this.isWanted) {
      for (const [name, change] of progress) this.change(name, change)
      lane.commit(true, () => (this.isBusy = false))
    } else this.isBusy = false
    lane.resume()
  }

  private async seal(name: string, log: StoredLog): Promise<void> {
    const { host, key } = this
    const { id, to } = log
    const pages = fullPagesOf(log)
    if (pages.length === 0) return
    try {
      await forEachPage(to, to + pages.length, (number) => {
        return host.pages.write(key, id, number, pages[number - to], this.isCurrent)
      })
    } catch (error) {
      this.change(name, (current) => withRechecks(current, host.wallMs()))
      throw error
    }
    this.progress.push([name, (current) => (current.id === id ? sealed(current, pages) : current)])
  }

  /** The record does not list the positions of the pages, so the new first page must be searched. */
  private async releaseTrimmed(name: string, log: StoredLog): Promise<void> {
    if (!hasTrimmedPage(log)) return
    if (log.start >= log.tailStart) {
      return void this.progress.push([name, (current) => edited(current, [], current.start)])
    }
    const [number, page] = await this.host.pages.find(this.key, log, log.start)
    const release: Change = (current) => withoutPagesBefore(current, number, endOfPage(page))
    this.progress.push([name, (current) => (current.id === log.id ? release(current) : current)])
  }

  private async deleteDue(name: string, log: StoredLog): Promise<void> {
    const { host, key } = this
    let left = MAX_DELETED_PAGES
    for (const range of log.deletions.filter(({ at = 0 }) => at <= host.wallMs())) {
      const { id, from } = range
      const to = Math.min(range.to, from + left)
      // A recheck can include pages that are still part of the log.
      const end = id === log.id ? Math.min(to, log.from) : to
      await forEachPage(from, end, (number) => host.pages.delete(key, id, number))
      this.progress.push([name, (current) => withoutDeletion(current, { ...range, to })])
      left -= to - from
    }
  }

  private change(name: string, change: Change): void {
    const { record } = this
    record.logs = mapLogs(record.logs, (log, other) => (other === name ? change(log) : log))
  }

  private readonly isCurrent = (): Promise<boolean> => {
    return new Promise((resolve) => {
      this.lane.commit(false, (outcome) => resolve(!isRetry(outcome)))
      this.lane.resume()
    })
  }

  private backOff(cause: unknown): Promise<void> {
    const { host, key } = this
    const name = entityName(host.definition.name, key)
    const problem = `the log pages of ${name} cannot be written or deleted, and will be retried: ${errorMessage(cause)}`
    const endsAt = host.now() + backgroundDelayMs(++this.failures)
    host.failures.add(key, 'log', problem)
    // A failover causes a single failure.
    if (this.failures > 1) host.reporter.retrying('log', new GyreError('BAD_STORE', problem))
    // The calls that were waiting for this round must not wait for the backoff.
    this.lane.resume()
    return new Promise((expire) => host.deadlines.add({ endsAt, position: 0, expire }))
  }
}
