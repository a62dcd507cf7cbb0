import type { StateName } from '../../core/index.js'
import type { LogFields, Runtime, EventNotifier } from '../../runtime/index.js'
import { isLiveMember, type Member } from './member.js'

/**
 * Maximum number of log entries per second about individual members. If much of a large cluster
 * fails, the remainder is summarised in one entry.
 */
const LINES_MAX = 20
/** The time window over which similar events are aggregated. */
const TOGETHER_MS = 1_000

/** A count of similar events that will be logged as one entry. */
interface Lot {
  count: number
  readonly tell: (count: number) => void
}

interface LogParts {
  readonly runtime: Runtime
  readonly notifier: EventNotifier
}

/** Logs membership and slot changes, and aggregates them so that the log volume stays bounded. */
export class OperatorLog {
  private readonly parts: LogParts
  private readonly lots = new Map<string, Lot>()
  /**
   * False during the initial join, when every existing member is discovered at once and should not
   * be logged.
   */
  private isOpen = false
  /** The number of entries about individual members in the current time window, by log level. */
  private lines = { debug: 0, info: 0 }
  private since = -Infinity
  private cancel: (() => void) | undefined

  constructor(parts: LogParts) {
    this.parts = parts
  }

  /** Logs that this member has joined, and enables logging of member changes. */
  open({ endpoint }: Member, members: number): void {
    this.isOpen = true
    const sentence = `joined as ${endpoint}, ${members} live`
    this.parts.notifier.log('info', { event: 'joined', endpoint, members }, sentence)
  }

  /** Logs a change of another member's state. */
  member(member: Member, was: StateName | 'absent'): void {
    if (member.isSelf) return
    const { id, state, endpoint } = member
    const wasLive = was === 'alive' || was === 'suspect'
    const level = isLiveMember(member) === wasLive ? 'debug' : 'info'
    const fields = { event: 'member', member: id, state, was, endpoint }
    this.tellOne(level, fields, `${was} → ${state}`)
  }

  /** Logs that a member has become slow or has recovered. */
  degraded({ id, degraded }: Member): void {
    const fields = { event: 'degraded', member: id, degraded }
    this.tellOne('info', fields, degraded ? 'slow' : 'no longer slow')
  }

  /** Logs slots that this member has acquired or released, or that another member also claims. */
  slots(ring: string, what: SlotsWhat, count: number, reason: string): void {
    this.count(`${ring} ${what} ${reason}`, count, (slots) => {
      const sentence = `the ring ${ring}: ${slots} slots ${what} (${reason})`
      this.parts.notifier.log('info', { event: 'ring', ring, what, slots, reason }, sentence)
    })
  }

  /** Logs all aggregated events immediately. */
  flush(): void {
    this.cancel?.()
    this.cancel = undefined
    const lots = [...this.lots.values()]
    this.lots.clear()
    for (const { count, tell } of lots) tell(count)
  }

  /** Logs an event about one member, or aggregates it if the rate limit has been reached. */
  private tellOne(level: 'debug' | 'info', fields: LogFields, what: string): void {
    if (!this.isOpen) return
    const now = this.parts.runtime.now()
    if (now >= this.since + TOGETHER_MS) {
      this.since = now
      this.lines = { debug: 0, info: 0 }
    }
    if (++this.lines[level] <= LINES_MAX) {
      return this.parts.notifier.log(level, fields, `${fields.member}: ${what}`)
    }
    this.count(what, 1, (members) => {
      const sentence = `${members} more members: ${what}`
      this.parts.notifier.log(level, { event: 'members', what, members }, sentence)
    })
  }

  private count(what: string, count: number, tell: Lot['tell']): void {
    const lot = this.lots.get(what) ?? { count: 0, tell }
    lot.count += count
    this.lots.set(what, lot)
    this.cancel ??= this.parts.runtime.after(TOGETHER_MS, () => this.flush())
  }
}

type SlotsWhat = 'acquired' | 'released' | 'contested'
