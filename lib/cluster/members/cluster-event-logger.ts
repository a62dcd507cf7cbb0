import { countOf } from '../../base/count-of.js'
import type { StateName } from '../../membership/core/index.js'
import type { LogFields, Runtime, EventNotifier } from '../../runtime/index.js'
import { isLiveMember, type Member } from './member.js'

/**
 * Maximum number of log entries per second about individual members. Further events are summarised
 * in one entry, which keeps the log short when many members fail at once.
 */
const MAX_ENTRIES_PER_WINDOW = 20
/** The time window over which similar events are aggregated. */
const WINDOW_MS = 1_000

/** A count of similar events that will be logged as one entry. */
interface Aggregate {
  count: number
  readonly log: (count: number) => void
}

interface ClusterEventLoggerDeps {
  readonly runtime: Runtime
  readonly notifier: EventNotifier
}

/** Logs membership and slot changes, and aggregates them so that the log volume stays bounded. */
export class ClusterEventLogger {
  private readonly deps: ClusterEventLoggerDeps
  private readonly aggregates = new Map<string, Aggregate>()
  /**
   * Whether membership changes are logged. Logging is off during the initial join, when all
   * existing members are discovered at once.
   */
  private isOpen = false
  /** The number of entries about individual members in the current time window, by log level. */
  private lines = { debug: 0, info: 0 }
  private since = -Infinity
  private cancel: (() => void) | undefined

  constructor(deps: ClusterEventLoggerDeps) {
    this.deps = deps
  }

  /** Logs that this member has joined, and enables logging of member changes. */
  open({ endpoint }: Member, members: number): void {
    this.isOpen = true
    const message = `joined the cluster at ${endpoint} (live members: ${members})`
    this.deps.notifier.log('info', { event: 'joined', endpoint, members }, message)
  }

  /** Logs a change of another member's state. */
  member(member: Member, was: StateName | 'absent'): void {
    if (member.isSelf) return
    const { id, state, endpoint } = member
    const wasLive = was === 'alive' || was === 'suspect'
    const level = isLiveMember(member) === wasLive ? 'debug' : 'info'
    const fields = { event: 'member', member: id, state, was, endpoint }
    this.logMemberEvent(level, fields, `${was} → ${state}`)
  }

  /** Logs that a member has become slow or has recovered. */
  degraded({ id, degraded }: Member): void {
    const fields = { event: 'degraded', member: id, degraded }
    this.logMemberEvent('info', fields, degraded ? 'slow' : 'no longer slow')
  }

  /**
   * Logs that this member has acquired or released slots, or that another member has made a
   * competing claim on them.
   */
  slots(ring: string, what: SlotEvent, count: number, reason: string): void {
    this.count(`${ring} ${what} ${reason}`, count, (slots) => {
      const message = `ring "${ring}": ${countOf(slots, 'slot')} ${what} (${reason})`
      this.deps.notifier.log('info', { event: 'ring', ring, what, slots, reason }, message)
    })
  }

  /** Logs all aggregated events immediately. */
  flush(): void {
    this.cancel?.()
    this.cancel = undefined
    const aggregates = [...this.aggregates.values()]
    this.aggregates.clear()
    for (const { count, log: tell } of aggregates) tell(count)
  }

  /** Logs an event about one member, or aggregates it if the rate limit has been reached. */
  private logMemberEvent(level: 'debug' | 'info', fields: LogFields, what: string): void {
    if (!this.isOpen) return
    const now = this.deps.runtime.now()
    if (now >= this.since + WINDOW_MS) {
      this.since = now
      this.lines = { debug: 0, info: 0 }
    }
    if (++this.lines[level] <= MAX_ENTRIES_PER_WINDOW) {
      return this.deps.notifier.log(level, fields, `${fields.member}: ${what}`)
    }
    this.count(what, 1, (members) => {
      const message = `${members} more members: ${what}`
      this.deps.notifier.log(level, { event: 'members', what, members }, message)
    })
  }

  private count(what: string, count: number, log: Aggregate['log']): void {
    this.aggregates.getOrInsert(what, { count: 0, log }).count += count
    this.cancel ??= this.deps.runtime.after(WINDOW_MS, () => this.flush())
  }
}

type SlotEvent = 'acquired' | 'released' | 'contested'
