import type { SuspicionView } from '../telemetry/engine-views.js'
import { DEADLINE, DeadlineHeap, PAYLOAD } from '../time/deadline-heap.js'
import { TIMER, type Timers } from '../time/timers.js'
import type { MemberIndex } from '../view/directory.js'
import { MemberHashMap } from '../view/member-hash-map.js'
import { EVIDENCE, evidenceOf, indicatesProcessExit, isSameAccuser } from './evidence.js'
import { suspicionTimeoutMs, type SuspicionSpan } from './suspicion-timeout.js'

/**
 * The offsets in a suspicion's cell: its entry, how many accusers are known, how many confirmations
 * are awaited (K), and the accusers by the hashes of their ids: the first accuser, then those who
 * confirmed.
 */
const ENTRY = 1
const KNOWN = 2
const AWAITED = 3
const ACCUSERS = 4
const MAX_ACCUSERS = 9
/** How many accusers with evidence end the suspicion early; 0: evidence does not count. */
const NEEDED = 13
/** Whether the suspect has been told for the last time. */
const NOTIFIED = 14
/** Whether enough accusers have evidence that the process is gone. */
const GONE = 15
const CELL = 16
/** Round trips that a suspicion lasts at least if it has a last call: shorter ones have evidence. */
const MIN_ROUND_TRIPS_FOR_NOTICE = 4
/** The offsets in its entry in `DeadlineHeap`. */
const START = PAYLOAD
const MIN_MS = PAYLOAD + 1
const MAX_MS = PAYLOAD + 2
const MEMBER = PAYLOAD + 3
const EVIDENCE_MS = PAYLOAD + 4
const UNHEARD_MS = PAYLOAD + 5

/** The object that `of` returns, reused for each call. */
const view = {
  startedAt: 0,
  deadline: 0,
  minMs: 0,
  known: 0,
  accusers: new Int32Array(MAX_ACCUSERS),
}

/**
 * The suspicions of one node: at most one per member, in a heap by deadline. Confirmations from
 * distinct accusers move a deadline earlier, never later; the first accuser does not count as one.
 * After many deaths many accusations arrive, and each looks up its suspicion: so all that it needs
 * is in one cache line.
 */
export class SuspicionTracker {
  private readonly index = new MemberHashMap(CELL)
  private readonly deadlines = new DeadlineHeap()
  /** The time of the present confirmation. */
  private now = 0
  private readonly timers: Timers
  private readonly roundTripMs: number
  private readonly sendsFinalNotice: boolean

  constructor(timers: Timers, roundTripMs: number, sendsFinalNotice: boolean) {
    this.timers = timers
    this.roundTripMs = roundTripMs
    this.sendsFinalNotice = sendsFinalNotice
  }

  get size(): number {
    return this.deadlines.size
  }

  /** Time at which the next suspicion ends; Infinity if there is none. */
  get nextDeadline(): number {
    return this.timers[TIMER.suspicion]
  }

  /** The member whose suspicion ends next. */
  get nextMember(): MemberIndex {
    return this.memberAt(0)
  }

  /** The member of the suspicion at `place`, 0 … size − 1, in no particular order. */
  memberAt(place: number): MemberIndex {
    const { deadlines } = this
    return deadlines.entries[deadlines.entryAt(place) + MEMBER] as MemberIndex
  }

  /** @deprecated Use `memberAt`. */
  slotAt(place: number): MemberIndex {
    return this.memberAt(place)
  }

  /** The suspicion of a member, if any. The object is reused: read it before the next call. */
  of(member: MemberIndex): SuspicionView | undefined {
    const at = this.index.find(member)
    if (at < 0) return undefined
    const { cells } = this.index
    const { entries } = this.deadlines
    const entry = cells[at + ENTRY]
    view.startedAt = entries[entry + START]
    view.deadline = entries[entry + DEADLINE]
    view.minMs = entries[entry + MIN_MS]
    view.known = cells[at + KNOWN]
    for (let i = 0; i < view.known; i++) view.accusers[i] = cells[at + ACCUSERS + i]
    return view
  }

  /** The first accuser of a member; 0: it is not suspected, or the accuser is not known. */
  accuserOf(member: MemberIndex): number {
    const at = this.index.find(member)
    return at < 0 ? 0 : this.index.cells[at + ACCUSERS]
  }

  /** Starts a suspicion, in place of the one that stands, if any. */
  start(now: number, member: MemberIndex, accuser: number, span: SuspicionSpan): void {
    this.stop(member)
    const entry = this.deadlines.add(now + suspicionTimeoutMs(span, 0))
    const at = this.index.add(member)
    const { cells } = this.index
    cells[at + ENTRY] = entry
    cells[at + KNOWN] = 1
    cells[at + AWAITED] = span.confirmations
    cells[at + NEEDED] = span.evidenceNeeded
    cells[at + ACCUSERS] = accuser
    cells[at + NOTIFIED] = 0
    cells[at + GONE] = 0
    const { entries } = this.deadlines
    entries[entry + START] = now
    entries[entry + MIN_MS] = span.minMs
    entries[entry + MAX_MS] = span.maxMs
    entries[entry + EVIDENCE_MS] = span.evidenceMs
    entries[entry + UNHEARD_MS] = span.unheardMs
    entries[entry + MEMBER] = member
    // Among two members, the only accuser's evidence is enough.
    if (span.evidenceNeeded === 1) this.applyEvidence(at)
    this.updateTimers()
  }

  /** A suspect that is to be told now that it is accused: its suspicion ends a round trip later, at most. */
  takeFinalNotice(): MemberIndex {
    const member = this.nextMember
    this.index.cells[this.index.find(member) + NOTIFIED] = 1
    this.updateTimers()
    return member
  }

  stop(member: MemberIndex): void {
    const at = this.index.find(member)
    if (at < 0) return
    this.deadlines.remove(this.index.cells[at + ENTRY])
    this.index.remove(at)
    this.updateTimers()
  }

  /**
   * Adds an accuser. True: it was news, either a new accuser that still counts, or new evidence. The
   * suspicion may end by that, but not before `now`. If it should have ended long ago, that news was held
   * up, and the suspect's answer may have been too: it gets one more round trip.
   */
  confirm(member: MemberIndex, accuser: number, now: number = 0): boolean {
    this.now = now
    const at = this.index.find(member)
    // A sync does not name the accuser: 0 confirms nothing, and the first name that comes replaces it.
    if (at < 0 || accuser === 0) return false
    const { cells } = this.index
    const known = cells[at + KNOWN]
    if (cells[at + ACCUSERS] === 0) cells[at + ACCUSERS] = accuser
    if (this.isKnown(at, known, accuser)) return this.upgradeEvidence(at, accuser)
    // Once enough accusers have confirmed, further ones matter only with evidence.
    const wanted = evidenceOf(accuser) === EVIDENCE.silent ? cells[at + AWAITED] : this.wanted(at)
    if (known > wanted) return false
    cells[at + ACCUSERS + known] = accuser
    cells[at + KNOWN] = known + 1
    this.shorten(cells[at + ENTRY], Math.min(known, cells[at + AWAITED]), cells[at + AWAITED])
    if (evidenceOf(accuser) !== EVIDENCE.silent) this.applyEvidence(at)
    return true
  }

  /** The name under which a member with this hash accuses a suspect, with its evidence; 0: it does not. */
  accusationBy(member: MemberIndex, hash: number): number {
    const at = this.index.find(member)
    const { cells } = this.index
    for (let i = at + ACCUSERS; i < at + ACCUSERS + cells[at + KNOWN]; i++) {
      if (isSameAccuser(cells[i], hash)) return cells[i]
    }
    return 0
  }

  /** Whether a suspicion has ended, or will, by evidence that the member's process is gone. */
  isGone(member: MemberIndex): boolean {
    return this.index.cells[this.index.find(member) + GONE] === 1
  }

  /**
   * How long a suspect has to refute, at least, a verdict by `accuser`: a short time if this one, or another
   * that we know, has seen a stream to it end; else Infinity.
   */
  evidenceMsOf(member: MemberIndex, accuser: number): number {
    const at = this.index.find(member)
    const { cells } = this.index
    const known = cells[at + KNOWN]
    let isReset = cells[at + ACCUSERS] !== 0 && evidenceOf(accuser) === EVIDENCE.reset
    for (let i = at + ACCUSERS; i < at + ACCUSERS + known; i++) {
      if (evidenceOf(cells[i]) === EVIDENCE.reset) isReset = true
    }
    return isReset ? this.deadlines.entries[cells[at + ENTRY] + EVIDENCE_MS] : Infinity
  }

  /** Time at which the suspicion of a member began. */
  startOf(member: MemberIndex): number {
    return this.deadlines.entries[this.index.cells[this.index.find(member) + ENTRY] + START]
  }

  /** Has the suspicion of a member end at `deadline`, unless it ends sooner. */
  endBy(member: MemberIndex, deadline: number): void {
    const entry = this.index.cells[this.index.find(member) + ENTRY]
    const { entries } = this.deadlines
    this.now = -Infinity
    entries[entry + MIN_MS] = Math.min(entries[entry + MIN_MS], deadline - entries[entry + START])
    this.advance(entry, deadline)
  }

  /** How many accusers with evidence there may be besides the first one. */
  private wanted(at: number): number {
    const { cells } = this.index
    return Math.max(cells[at + AWAITED], cells[at + NEEDED] - 1)
  }

  private isKnown(at: number, known: number, accuser: number): boolean {
    const { cells } = this.index
    for (let i = 0; i < known; i++) {
      if (isSameAccuser(cells[at + ACCUSERS + i], accuser)) return true
    }
    return false
  }

  /** Takes over new evidence of a known accuser. False: it has none that says more. */
  private upgradeEvidence(at: number, accuser: number): boolean {
    const { cells } = this.index
    for (let i = at + ACCUSERS; i < at + ACCUSERS + cells[at + KNOWN]; i++) {
      if (!isSameAccuser(cells[i], accuser)) continue
      const known = evidenceOf(cells[i])
      if (!indicatesProcessExit(evidenceOf(accuser)) || evidenceOf(accuser) === known) return false
      if (known === EVIDENCE.reset) return false
      cells[i] = accuser
    }
    this.applyEvidence(at)
    return true
  }

  /**
   * Enough accusers with evidence end a suspicion early. The process is gone: its host refused
   * their streams, and one of them saw an open stream end. Or not a single accuser has heard from it:
   * its host is gone, or refuses all of them.
   */
  private applyEvidence(at: number): void {
    const { cells } = this.index
    let [gone, unheard, reset] = [0, 0, false]
    for (let i = at + ACCUSERS; i < at + ACCUSERS + cells[at + KNOWN]; i++) {
      const evidence = evidenceOf(cells[i])
      if (indicatesProcessExit(evidence)) gone++
      else if (evidence !== EVIDENCE.silent) unheard++
      if (evidence === EVIDENCE.reset) reset = true
    }
    const needed = cells[at + NEEDED]
    if (reset && gone >= needed) {
      cells[at + GONE] = 1
      this.lower(cells[at + ENTRY], EVIDENCE_MS)
    }
    const silent = Math.max(gone, unheard)
    if (silent >= needed && silent === cells[at + KNOWN]) this.lower(cells[at + ENTRY], UNHEARD_MS)
  }

  private lower(entry: number, to: typeof EVIDENCE_MS | typeof UNHEARD_MS): void {
    const { entries } = this.deadlines
    const leastMs = entries[entry + to]
    entries[entry + MIN_MS] = Math.min(entries[entry + MIN_MS], leastMs)
    this.advance(entry, entries[entry + START] + leastMs)
  }

  private shorten(entry: number, confirmed: number, confirmations: number): void {
    const { entries } = this.deadlines
    const span = { minMs: entries[entry + MIN_MS], maxMs: entries[entry + MAX_MS], confirmations }
    this.advance(entry, entries[entry + START] + suspicionTimeoutMs(span, confirmed))
  }

  /** Moves a deadline earlier, never later. */
  private advance(entry: number, wanted: number): void {
    const late = wanted < this.now - this.roundTripMs
    const deadline = late ? this.now + this.roundTripMs : Math.max(wanted, this.now)
    if (this.deadlines.advance(entry, deadline)) this.updateTimers()
  }

  private updateTimers(): void {
    const deadline = this.deadlines.next
    this.timers[TIMER.suspicion] = deadline
    if (this.sendsFinalNotice) this.timers[TIMER.lastCall] = this.finalNoticeAt(deadline)
  }

  private finalNoticeAt(deadline: number): number {
    if (deadline === Infinity) return Infinity
    const { deadlines } = this
    const lastsMs = deadline - deadlines.entries[deadlines.entryAt(0) + START]
    const isCalled = this.index.cells[this.index.find(this.nextMember) + NOTIFIED] === 1
    return isCalled || lastsMs < MIN_ROUND_TRIPS_FOR_NOTICE * this.roundTripMs
      ? Infinity
      : deadline - this.roundTripMs
  }
}
