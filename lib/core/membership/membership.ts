import * as W from '../view/incarnation-word.js'
import type { NodeParts } from './node-parts.js'
import type { Counters } from '../telemetry/counters.js'
import {
  EVIDENCE,
  type Evidence,
  accuserOf,
  evidenceOf,
  isOfProcess,
} from '../suspicion/evidence.js'
import { readEndpoint } from '../../base/endpoint.js'
import { assert } from '../../base/error.js'
import type { Gossip } from '../gossip/gossip.js'
import { type Journal, NOTE } from '../telemetry/journal.js'
import { Living } from '../view/live-members.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Identity, Proofs } from './signed-records.js'
import { type Beginning, OwnRecord } from './own-record.js'
import type { UpdateView } from '../packets/packet-reader.js'
import { Flaps, type SuspicionSpan, suspicionSpan } from '../suspicion/suspicion-timeout.js'
import { Suspicions } from '../suspicion/suspicions.js'
import { type Directory, type MemberIndex, NO_SLOT } from '../view/member-ids.js'
import type { MemberTable } from '../view/member-table.js'
import { ViewHash } from '../view/view-hash.js'
import { WallClock } from '../view/incarnation-word.js'
import type { Outbox } from '../seam/agenda.js'
import { Tombstones } from './tombstones.js'
import { utf8Read } from '../../base/utf8.js'

/** Allowance for clock skew and detection time when a restart is distinguished from a refutation. */
const RESTART_SLACK_SECONDS = 5

/** A claim from gossip, or from our own probe: it is gossiped on. */
export const HEARD = 0
/**
 * A claim from a sync: not gossiped on, or old news would circulate for ever. The two members' own
 * records count as `HEARD`.
 */
export const SYNCED = 1
/** Source of a claim, which decides whether it is gossiped on. */
export type Source = typeof HEARD | typeof SYNCED

/** Totals of a `MemberTable` that is already filled: live members, this one included, and view hash. */
export interface KnownView {
  readonly live: number
  readonly viewLow: number
  readonly viewHigh: number
}

/** Start of a node: its own record, the time, and totals if its table is already filled. */
export interface OwnBeginning extends Beginning {
  readonly epochSeconds: number
  readonly known: KnownView | undefined
}

/** Collaborators of the parts that know the members. */
export interface MembershipParts extends NodeParts {
  readonly membership: Membership
}

/**
 * View of the cluster from this node: the state and incarnation of every member. Every claim about a
 * member, from gossip, sync or our own probes, ends in `become`, the one place where the word of a
 * known member changes:
 *
 *     merge ── bounds ── find ─┬─ unknown ──► introduce ─┐
 *                              ├─ ourselves ─► OwnRecord ├──► become ──► view hash, living,
 *     accuse / condemn ────────┴─ outranks ──────────────┘               suspicions, rumours,
 *                                                                        Outbox.changed
 */
export class Membership {
  readonly self: MemberIndex
  readonly own: OwnRecord
  readonly living: Living
  readonly suspicions: Suspicions
  readonly view: ViewHash = new ViewHash()
  readonly notices: SuspectNotices
  readonly tombstones: Tombstones
  /** Created when the first faulty or left member comes back. */
  private flaps: Flaps | undefined
  /** Cached time-outs of suspicions, valid while there are `spanMembers` live members. */
  private span: SuspicionSpan | undefined
  private spanMembers = 0

  private readonly options: ProtocolOptions
  private readonly directory: Directory
  private readonly table: MemberTable
  private readonly gossip: Gossip
  private readonly outbox: Outbox
  private readonly counters: Counters
  private readonly journal: Journal | undefined
  readonly clock: WallClock
  /** Undefined: records are not signed. */
  private readonly proofs: Proofs | undefined

  constructor(parts: NodeParts, record: OwnBeginning) {
    const { options } = parts
    const { probeTimeoutMs: roundTripMs, challenge: calls } = options
    this.suspicions = new Suspicions(parts, { roundTripMs, calls })
    this.tombstones = new Tombstones(parts)
    this.options = options
    this.directory = parts.directory
    this.table = parts.table
    this.gossip = parts.gossip
    this.outbox = parts.outbox
    this.counters = parts.counters
    this.journal = parts.journal
    this.clock = new WallClock(record.epochSeconds)
    this.proofs = parts.proofs
    this.self = parts.self
    this.living = new Living(parts)
    const { living, suspicions, view } = this
    this.notices = new SuspectNotices({ ...parts, living, suspicions })
    this.own = new OwnRecord({ ...parts, view })
    if (record.known === undefined) this.own.begin(record)
    else {
      this.living.size = record.known.live - 1
      this.view.low = record.known.viewLow
      this.view.high = record.known.viewHigh
    }
  }

  /** Live members, ourselves included. */
  get liveCount(): number {
    return this.living.size + 1
  }

  /** Merges a claim from the network. Its lengths and formats have been checked already. */
  merge(now: number, update: UpdateView, bytes: Uint8Array, source: Source): void {
    // An accused member needs a higher incarnation to refute, and others must accept that one too.
    const room = W.stateOf(update.word) === W.ALIVE ? 0 : 1
    if (W.incarnationOf(update.word) + room > this.clock.ceiling(now)) {
      this.counters.refusedIncarnation++
      return
    }
    const member = this.table.find(bytes, update.idOffset, update.idLength)
    if (!this.believes(member, update, bytes)) return void this.counters.refusedSignature++
    if (member === NO_SLOT) return this.introduce(now, update, bytes, source)
    this.proofs?.keep(member, update, bytes)
    if (member === this.self) this.own.merge(now, update, bytes)
    else {
      if (update.endpointLength > 0) this.mergeAddress(now, member, update, bytes)
      const word = this.table.word(member)
      if (W.outranks(update.word, word)) {
        const isVerdict = W.stateOf(update.word) === W.FAULTY && W.isLive(word)
        if (isVerdict && this.options.challenge) this.challenge(now, member, update, source)
        else this.become(now, member, update.word, update.accuser, source)
      } else if (update.word === word && W.stateOf(word) === W.SUSPECT) {
        this.confirm(now, member, update.accuser, source)
      }
    }
  }

  /** Whether a claim is signed as it needs to be (see `Proofs`); without identities: always. */
  believes(member: MemberIndex, update: UpdateView, bytes: Uint8Array): boolean {
    return this.proofs === undefined || this.proofs.believes(member, update, bytes)
  }

  /** Raises a suspicion after our own probe of a member failed, or confirms the existing one. */
  accuse(now: number, member: MemberIndex, evidence: Evidence): void {
    const word = this.table.word(member)
    const accuser = accuserOf(this.table.hash(this.self), evidence)
    this.counters.accusations++
    if (W.stateOf(word) === W.SUSPECT) this.confirm(now, member, accuser, HEARD)
    else this.become(now, member, word | W.SUSPECT, accuser, HEARD)
  }

  /** A ping that we sent for another member went unanswered: confirms the suspicion, if there is one. */
  confirmUnanswered(
    now: number,
    member: MemberIndex,
    incarnation: number,
    evidence: Evidence,
  ): void {
    const suspected = this.table.word(member) === W.wordOf(incarnation, W.SUSPECT)
    const accuser = accuserOf(this.table.hash(this.self), evidence)
    if (suspected && this.own.state !== W.LEFT) this.confirm(now, member, accuser, HEARD)
  }

  /** A suspicion has ended without being refuted: declares the member faulty. */
  condemn(now: number, member: MemberIndex): void {
    const word = W.wordOf(W.incarnationOf(this.table.word(member)), W.FAULTY)
    const evidence = this.suspicions.isGone(member) ? EVIDENCE.reset : EVIDENCE.silent
    this.counters.verdicts++
    this.become(now, member, word, accuserOf(this.table.hash(this.self), evidence), HEARD)
  }

  /**
   * Handles another member's verdict that this one is faulty. It is believed if we have known of accusers for
   * a while, a shorter one if its process seems gone: it could have refuted. If not, it may be what the other
   * side of a partition believes: the accused is told, and has a short time to refute, which further verdicts
   * do not change.
   */
  private challenge(now: number, member: MemberIndex, update: UpdateView, source: Source): void {
    const doubted = W.wordOf(W.incarnationOf(update.word), W.SUSPECT)
    const { probeTimeoutMs, relayBudgetMs, gossipIntervalMs } = this.options
    const usualMs = probeTimeoutMs + relayBudgetMs + 3 * gossipIntervalMs
    if (this.table.word(member) !== doubted) this.become(now, member, doubted, 0, SYNCED)
    const askingMs = Math.min(usualMs, this.suspicions.evidenceMsOf(member, update.accuser))
    const startedAt = this.suspicions.startOf(member)
    if (this.suspicions.accuserOf(member) !== 0 && now - startedAt >= askingMs) {
      return this.become(now, member, update.word, update.accuser, source)
    }
    this.suspicions.endBy(member, Math.max(now, startedAt + askingMs))
  }

  /** An operator says that a faulty member will not come back: it counts as one that has left. */
  retire(now: number, member: MemberIndex, operator?: Pick<Identity, 'prove'>): void {
    if (W.stateOf(this.table.word(member)) === W.LEFT) return this.drop(member)
    const word = W.wordOf(W.incarnationOf(this.table.word(member)), W.LEFT)
    if (operator !== undefined) this.proofs?.retire(member, word, operator)
    this.become(now, member, word, 0, HEARD)
  }

  /** Forgets members that have been faulty or left for `tombstoneMs`. */
  forget(now: number): void {
    for (const member of this.tombstones.diedBy(now - this.options.tombstoneMs)) this.drop(member)
    this.tombstones.expireArchive(now - this.options.tombstoneMs)
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.self ^ this.spanMembers ^ this.view.low ^ this.own.refuted ^ this.living.size
  }

  private introduce(now: number, update: UpdateView, bytes: Uint8Array, source: Source): void {
    if (update.endpointLength === 0 || !W.isLive(update.word)) return
    if (this.tombstones.archived > 0) {
      const id = utf8Read(bytes, update.idOffset, update.idLength)
      if (!this.tombstones.admit(id, update.word)) return
    }
    if (this.table.full && this.tombstones.size > 0) this.drop(this.tombstones.oldest)
    if (this.table.full) {
      this.counters.refusedFull++
      return
    }
    const member = this.directory.enter(bytes, update.idOffset, update.idLength)
    this.table.add(member)
    this.takeAddress(member, update, bytes)
    this.proofs?.keep(member, update, bytes)
    this.enter(member, update.word & ~W.SUSPECT)
    if (source === HEARD) this.gossip.spread(now, member, 0)
    if (W.stateOf(update.word) === W.SUSPECT) {
      this.become(now, member, update.word, update.accuser, source)
    }
  }

  /** Adds a member that we did not know, as alive. */
  private enter(member: MemberIndex, word: W.Word): void {
    this.table.setWord(member, word)
    this.view.add(this.table.hash(member), this.table.hashHigh(member), word)
    this.living.size++
    this.tombstones.noteArrival()
    this.outbox.changed(member, W.ABSENT, W.ALIVE)
  }

  /** Changes the word of another member that we know; nothing else does. (Ours: see `OwnRecord`.) */
  private become(
    now: number,
    member: MemberIndex,
    word: W.Word,
    accuser: number,
    source: Source,
  ): void {
    const old = this.table.word(member)
    this.journal?.changed(now, member, W.stateOf(old), W.stateOf(word), accuser)
    this.journal?.endSuspicion(now, this.suspicions.of(member))
    assert(W.outranks(word, old), 'a word above the one that is held', word)
    this.view.replace(this.table.hash(member), this.table.hashHigh(member), old, word)
    this.table.setWord(member, word)
    this.resettle(now, member, old, word)
    if (W.stateOf(word) === W.SUSPECT) {
      const span = this.suspicionSpan()
      const stretched = this.flaps?.stretched(span, now, member) ?? span
      this.suspicions.start(now, member, accuser, stretched)
    } else {
      this.suspicions.stop(member)
      if (W.stateOf(old) === W.SUSPECT) this.flaps?.doubted(now, member)
    }
    const doubted = W.stateOf(word) === W.SUSPECT
    if (source === HEARD) this.gossip.news(now, member, accuser, doubted, this.liveCount)
    else this.gossip.rumours.correct(member, accuser)
    const isSure = source === SYNCED
    if (doubted || (isSure && W.stateOf(word) === W.FAULTY)) this.notices.accuse(member, isSure)
    this.outbox.changed(member, W.stateOf(old), W.stateOf(word))
    const evicted = this.tombstones.evict()
    if (evicted !== NO_SLOT) this.drop(evicted)
  }

  /** Updates the count of live members, and the tombstones, after a change of state. */
  private resettle(now: number, member: MemberIndex, old: W.Word, word: W.Word): void {
    const [wasLive, live] = [W.isLive(old), W.isLive(word)]
    if (wasLive && !live) {
      this.living.size--
      this.tombstones.add(member, now, this.liveCount + 1)
    } else if (!wasLive && live) {
      this.living.size++
      const isRefutation =
        W.stateOf(old) === W.FAULTY && !this.isNewProcess(word, this.tombstones.timeOf(member))
      this.tombstones.delete(member)
      if (!isRefutation) this.flaps?.forget(member)
      else if (this.options.flapDamping) (this.flaps ??= new Flaps()).note(now, member)
    } else if (!live) this.tombstones.reclassify(member)
    else if (this.flaps !== undefined && this.isNewProcess(word, now)) this.flaps.forget(member)
  }

  /**
   * Whether a record belongs to a process that started at about `since` or later. A process starts with the
   * wall clock as its incarnation, and a refutation adds only one, so an older process lags behind the clock.
   */
  private isNewProcess(word: W.Word, since: number): boolean {
    const seconds = this.clock.ceiling(since) - W.SKEW_SECONDS_MAX
    return W.incarnationOf(word) >= seconds - RESTART_SLACK_SECONDS
  }

  /** Computed again only when the number of live members has changed. */
  private suspicionSpan(): SuspicionSpan {
    if (this.span === undefined || this.spanMembers !== this.liveCount) {
      this.spanMembers = this.liveCount
      this.span = suspicionSpan(this.options, this.liveCount)
    }
    return this.span
  }

  /** Counts another accuser of a suspected member, and gossips that if it is news. */
  private confirm(now: number, member: MemberIndex, accuser: number, source: Source): void {
    const news = this.suspicions.confirm(member, accuser, now)
    if (news) this.journal?.note(now, NOTE.confirmed, member, accuser)
    if (news && source === HEARD) this.gossip.confirm(now, member, accuser, this.liveCount)
  }

  /**
   * Takes over endpoint and metadata, which belong to an incarnation. Ours are older than the member's
   * word if an accusation reached us before the alive record of that incarnation. Two endpoints with
   * the same incarnation mean two processes with one id: the greater endpoint, compared as text, is
   * kept, and gossiped so that both processes learn of each other.
   */
  private mergeAddress(
    now: number,
    member: MemberIndex,
    update: UpdateView,
    bytes: Uint8Array,
  ): void {
    const incarnation = W.incarnationOf(update.word)
    const held = this.table.addressIncarnation(member)
    if (incarnation < held) return
    const { endpointOffset, endpointLength } = update
    if (incarnation > held) this.takeAddress(member, update, bytes)
    else if (!this.table.sameEndpoint(member, bytes, endpointOffset, endpointLength)) {
      const rival = readEndpoint(bytes, endpointOffset, endpointLength)
      if (rival > this.table.endpoint(member)) this.takeAddress(member, update, bytes)
      this.gossip.spread(now, member, this.gossip.rumours.accuserOf(member))
    }
  }

  private takeAddress(member: MemberIndex, update: UpdateView, bytes: Uint8Array): void {
    this.table.setAddress(member, W.incarnationOf(update.word), update, bytes)
  }

  /** Forgets a member altogether. */
  private drop(member: MemberIndex): void {
    this.outbox.changed(member, W.stateOf(this.table.word(member)), W.ABSENT)
    this.gossip.rumours.drop(member)
    this.table.remove(member)
    this.tombstones.delete(member)
    this.flaps?.forget(member)
    this.proofs?.forget(member)
  }
}

/** How many members, about, tell one that it is suspected; and how many suspects one member reminds. */
const TELLERS = 4
/** How many tell it so for the last time. */
const LAST_TELLERS = 32
const REMINDED = 4
/** How many of our accusations are repeated at a time. */
const REPEATED = 4

/**
 * Tells suspects what is said of them, so that they can refute it: their accusers may not reach them. In a
 * large cluster some members do that, by chance.
 */
class SuspectNotices {
  /** Members that are to be told now. */
  readonly accused: MemberIndex[] = []
  private readonly parts: NodeParts
  private readonly living: Living
  private readonly suspicions: Suspicions

  constructor(parts: NodeParts & { readonly living: Living; readonly suspicions: Suspicions }) {
    this.parts = parts
    this.living = parts.living
    this.suspicions = parts.suspicions
  }

  /** A member is suspected, or called faulty. `isSure`: it is told in any case. */
  accuse(member: MemberIndex, isSure: boolean): void {
    if ((isSure || this.isTeller(member)) && !this.accused.includes(member))
      this.accused.push(member)
  }

  /**
   * Tells some of the suspects again what is said of them, once a period: contact may have returned
   * since, and they have no other way to know.
   */
  remind(): void {
    const { suspicions, accused } = this
    const few = Math.min(suspicions.size, REMINDED)
    for (let i = 0; i < few; i++) {
      if (this.isTeller(suspicions.slotAt(i))) accused.push(suspicions.slotAt(i))
    }
  }

  /** Has some of those who suspect a member tell it so for a last time, before its suspicion ends. */
  lastCall(): void {
    const member = this.suspicions.lastCall()
    if (this.isTeller(member, LAST_TELLERS)) this.accused.push(member)
  }

  /**
   * Gossips some of our rumours again where most members are suspected, as after a failure of many, so that
   * suspicions are confirmed: most accusations were sent to members that are down, and their sends are used
   * up. Those with evidence that a process is gone are repeated in any case, also for the last few of many.
   */
  repeat(now: number): void {
    const { suspicions, living } = this
    const { options, rng, gossip, table, self } = this.parts
    if (!options.challenge) return
    const isMost = 2 * suspicions.size > living.size
    const count = isMost ? REPEATED : Math.min(suspicions.size, REPEATED)
    for (let i = 0; i < count; i++) {
      const member = suspicions.slotAt(isMost ? rng.below(suspicions.size) : i)
      const ours = suspicions.accusationBy(member, table.hash(self))
      const isRepeated = isMost || isOfProcess(evidenceOf(ours))
      if (ours !== 0 && isRepeated) gossip.confirm(now, member, ours, living.size + 1)
    }
  }

  /** Whether we are one of those who tell a suspect. */
  private isTeller(member: MemberIndex, tellers: number = TELLERS): boolean {
    const { options, table, rng } = this.parts
    // One that is degraded has more than enough to do.
    if (!options.challenge || table.degraded(member)) return false
    const live = this.living.size + 1
    return live <= tellers || rng.below(live) < tellers
  }
}
