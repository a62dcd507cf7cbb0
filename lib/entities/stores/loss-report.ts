import type { AdapterProblem } from '../../index.js'

/** How long a loss is listed among the member's problems, as in the memory store. */
const PROBLEM_MS = 3_600_000
/**
 * All hosts detect a loss within this time, so reports that are closer together concern the same loss.
 * After two such losses, a socket can therefore keep an erased value until its entity's next call.
 */
export const SAME_LOSS_MS = 5_000

/** All lost writes were confirmed between these times, in milliseconds since the Unix epoch. */
export interface LostPeriod {
  /** It is 0 if the start is unknown. */
  readonly from: number
  /** When the loss was detected. */
  readonly until: number
}

/** The texts of a report. */
interface Subject extends Pick<AdapterProblem, 'effect' | 'help'> {
  /** Names the database. */
  readonly place: string
}

/** The problem that covers the recent losses of one database. `now` is a time of the monotonic clock. */
export class LossReport {
  private readonly subject: Subject
  private latest: LostPeriod = { from: Infinity, until: 0 }
  /** The start of the losses before the latest. */
  private earlierFrom = Infinity
  private reportedAt = -Infinity

  constructor(subject: Subject) {
    this.subject = subject
  }

  /** Adds a loss that this host has detected, and returns its description. */
  add(period: LostPeriod, now: number): string {
    this.earlierFrom = this.isListed(now) ? Math.min(this.earlierFrom, this.latest.from) : Infinity
    this.latest = period
    this.reportedAt = now
    return this.describe(period)
  }

  /** Uses what another host knows. The newest surviving mark of any host bounds the loss. */
  narrow({ from, until }: LostPeriod): void {
    const { latest } = this
    if (Math.abs(until - latest.until) >= SAME_LOSS_MS || from > latest.until) return
    this.latest = { from: Math.max(from, latest.from), until: Math.max(until, latest.until) }
  }

  /** Returns whether a problem was listed. */
  clear(now: number): boolean {
    const wasListed = this.isListed(now)
    this.reportedAt = -Infinity
    return wasListed
  }

  problems(now: number): AdapterProblem[] {
    if (!this.isListed(now)) return []
    const { latest, earlierFrom, subject } = this
    return [
      {
        code: 'ENTITIES_LOST',
        message: this.describe({ from: Math.min(earlierFrom, latest.from), until: latest.until }),
        effect: subject.effect,
        help: `${subject.help}; then run gyre entities acknowledge`,
        urgent: true,
        alert: 'GyreEntitiesLost',
        sinceMs: now - this.reportedAt,
      },
    ]
  }

  private isListed(now: number): boolean {
    return now - this.reportedAt < PROBLEM_MS
  }

  private describe({ from, until }: LostPeriod): string {
    const start = from > 0 ? formatSecond(Math.floor(from / 1_000)) : 'an unknown time'
    const end = formatSecond(Math.ceil(until / 1_000))
    return `${this.subject.place} has lost writes that it had confirmed between ${start} and ${end}`
  }
}

function formatSecond(second: number): string {
  return new Date(1_000 * second).toISOString().replace('.000', '')
}
