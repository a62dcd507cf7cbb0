import type { StateName } from '../../core/index.js'
import type { LogFields, Runtime, EventNotifier } from '../../runtime/index.js'
import { isLiveMember, type Member } from './member.js'

/** Most lines a second about single members: if half of a large cluster goes, one line tells of the rest. */
const LINES_MAX = 20
/** For how long things are counted that are told together. */
const TOGETHER_MS = 1_000

/** Things that are told in one line. */
interface Lot {
  count: number
  readonly tell: (count: number) => void
}

interface LogParts {
  readonly runtime: Runtime
  readonly notifier: EventNotifier
}

/** Logs what happens to members and slots: in few lines, however much happens. */
export class OperatorLog {
  private readonly parts: LogParts
  private readonly lots = new Map<string, Lot>()
  /** False while we join: then we hear of all members at once, which is no news. */
  private isOpen = false
  /** The lines about single members since `since`. */
  private lines = { debug: 0, info: 0 }
  private since = -Infinity
  private cancel: (() => void) | undefined

  constructor(parts: LogParts) {
    this.parts = parts
  }

  /** Logs that we have joined: from now on members are news. */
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

  /** Logs that a member says that it is slow, or no longer slow. */
  degraded({ id, degraded }: Member): void {
    const fields = { event: 'degraded', member: id, degraded }
    this.tellOne('info', fields, degraded ? 'slow' : 'no longer slow')
  }

  /** Logs slots that this member has acquired or released, or that another member claims as well. */
  slots(ring: string, what: SlotsWhat, count: number, reason: string): void {
    this.count(`${ring} ${what} ${reason}`, count, (slots) => {
      const sentence = `the ring ${ring}: ${slots} slots ${what} (${reason})`
      this.parts.notifier.log('info', { event: 'ring', ring, what, slots, reason }, sentence)
    })
  }

  /** Tells what has been counted. */
  flush(): void {
    this.cancel?.()
    this.cancel = undefined
    const lots = [...this.lots.values()]
    this.lots.clear()
    for (const { count, tell } of lots) tell(count)
  }

  /** Tells what has happened to one member; if that is so for many, counts them. */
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
