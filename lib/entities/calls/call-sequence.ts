import { type FinishedCalls, summarise } from './finished-calls.js'

/** How far the floor may be behind before calls carry summaries. */
const MIN_LAG = 512
/** A summary is sent once per this many attempts, or more rarely if it is large. */
const MIN_SUMMARY_INTERVAL = 16
/** The most runs in a summary, which keeps a summary below 256 kB. */
const MAX_SUMMARY_RUNS = 32_768
/** How many lists of targets may become empty, beyond half of all lists, before they are removed. */
const SPARE_LISTS = 32

/** Returns a random id of 12 characters. */
export function randomId(): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(9))).toString('base64url')
}

/** No random id starts with this character. */
const TRANSIENT_MARK = '.'

/** Returns the id of a caller whose calls are never stored, so that no backup can bring them back. */
export function transientCallerId(): string {
  return `${TRANSIENT_MARK}${randomId().slice(1)}`
}

export function isTransientCaller(id: string): boolean {
  return id.startsWith(TRANSIENT_MARK)
}

/** An element of a circular list of unfinished calls, in ascending order of `seq`. */
class Link {
  readonly seq: number
  previous: Link = this
  next: Link = this

  /** Appends the link to the list that starts at `head`, or creates the head of a new list. */
  constructor(seq: number, head?: Link) {
    this.seq = seq
    if (head === undefined) return
    this.previous = head.previous
    this.next = head
    head.previous = head.previous.next = this
  }

  remove(): void {
    this.previous.next = this.next
    this.next.previous = this.previous
    // A link in the old generation would otherwise keep every later link alive.
    this.previous = this.next = this
  }
}

/**
 * The list of unfinished calls for each target. Empty lists are removed in bulk, because V8 allocates a
 * new table for nearly every deletion from a small `Map`.
 */
class TargetLists {
  private heads = new Map<string, Link>()
  private emptied = 0

  headOf(target: string): Link {
    let head = this.heads.get(target)
    if (head === undefined) this.heads.set(target, (head = new Link(0)))
    return head
  }

  noteEmptied(): void {
    if (++this.emptied > this.heads.size / 2 + SPARE_LISTS) this.removeEmpty()
  }

  private removeEmpty(): void {
    const kept = new Map<string, Link>()
    this.heads.forEach((head, target) => head.next === head || kept.set(target, head))
    this.heads = kept
    this.emptied = 0
  }
}

/**
 * Numbers calls, and tracks which of them are unfinished. Entities use the lowest unfinished
 * numbers to discard receipts, so a record needs only one short entry per sequence.
 */
export class CallSequence {
  readonly id: string
  private readonly all = new Link(0)
  private readonly byTarget = new TargetLists()
  private count = 0
  private summary: FinishedCalls = []
  /** The `count` from which the summary must be updated. */
  private summaryOutdatedAt = 0
  private attemptsUntilSummary = 0

  constructor(id: string = transientCallerId()) {
    this.id = id
  }

  /** Numbers a new call to `target`. */
  take(target: string): Ticket {
    const { all, byTarget } = this
    return new SequenceTicket(this, byTarget, all, byTarget.headOf(target), ++this.count)
  }

  /** Occasionally returns the finished calls, if a slow call is holding back the floor. */
  summarise(): FinishedCalls | undefined {
    const { all, count } = this
    if (count - all.next.seq < MIN_LAG || --this.attemptsUntilSummary > 0) return undefined
    if (count >= this.summaryOutdatedAt) this.updateSummary()
    const { summary } = this
    // A fixed interval could always pick the same kind of call from a regular workload.
    const interval = Math.max(MIN_SUMMARY_INTERVAL, summary.length / 32)
    this.attemptsUntilSummary = interval * (1 + Math.random())
    return summary.length <= MAX_SUMMARY_RUNS ? summary : undefined
  }

  /** An update visits every unfinished call, so a summary is reused if there are many. */
  private updateSummary(): void {
    const { all, count } = this
    const unfinished: number[] = []
    for (let link = all.next; link !== all; link = link.next) unfinished.push(link.seq)
    this.summary = summarise(unfinished, count + 1)
    this.summaryOutdatedAt = count + unfinished.length / 32
  }
}

/** The number of an unfinished call. */
export interface Ticket {
  readonly caller: string
  readonly seq: number
  /** The lowest unfinished number among the calls to the same target. */
  readonly floor: number
  /** The lowest unfinished number among all calls. */
  readonly rootFloor: number
  /** See `CallSequence.summarise`. */
  summarise(): FinishedCalls | undefined
  /** Declares that the call will never be repeated. Call this method at most once. */
  finish(): void
}

class SequenceTicket implements Ticket {
  readonly caller: string
  readonly seq: number
  private readonly sequence: CallSequence
  private readonly byTarget: TargetLists
  private readonly all: Link
  private readonly ofTarget: Link
  private readonly inAll: Link
  private readonly inTarget: Link

  constructor(
    sequence: CallSequence,
    byTarget: TargetLists,
    all: Link,
    ofTarget: Link,
    seq: number,
  ) {
    this.sequence = sequence
    this.caller = sequence.id
    this.seq = seq
    this.byTarget = byTarget
    this.all = all
    this.ofTarget = ofTarget
    this.inAll = new Link(seq, all)
    this.inTarget = new Link(seq, ofTarget)
  }

  get floor(): number {
    return this.ofTarget.next.seq
  }

  get rootFloor(): number {
    return this.all.next.seq
  }

  summarise(): FinishedCalls | undefined {
    return this.sequence.summarise()
  }

  finish(): void {
    this.inAll.remove()
    this.inTarget.remove()
    if (this.ofTarget.next === this.ofTarget) this.byTarget.noteEmptied()
  }
}

/**
 * Numbers the calls whose identity is stored in a record, which are messages and alarms. Another
 * member may have to repeat such a call, so its ticket is finished only once the call has been
 * removed from the stored record.
 */
export class DurableSequence {
  /** Whether an alarm or a callback has made a nested call, for which it takes a ticket without a target. */
  hasNumberedTurns = false
  private current = new CallSequence(randomId())

  take(target: string): Ticket {
    this.hasNumberedTurns ||= target === ''
    return this.current.take(target)
  }

  /**
   * Gives up a ticket without finishing it. The floors of its sequence can never pass the ticket,
   * so later calls use a new sequence.
   */
  abandon({ caller }: Pick<Ticket, 'caller'>): void {
    if (caller === this.current.id) this.restart()
  }

  restart(): void {
    this.current = new CallSequence(randomId())
  }
}
