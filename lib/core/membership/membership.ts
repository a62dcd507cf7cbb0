import { readEndpoint } from '../../base/endpoint.js'
import { assert } from '../../base/error.js'
import type { Rng } from '../../base/hash.js'
import { utf8Read } from '../../base/utf8.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import type { UpdateView } from '../packets/packet-reader.js'
import { accuserOf, EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import { FlapDamper } from '../suspicion/flap-damper.js'
import { suspicionSpan, type SuspicionSpan } from '../suspicion/suspicion-timeout.js'
import { SuspicionTracker } from '../suspicion/suspicion-tracker.js'
import type { Counters } from '../telemetry/counters.js'
import { NOTE, type Journal } from '../telemetry/journal.js'
import type { Timers } from '../time/timers.js'
import { WallClock } from '../time/wall-clock.js'
import { NO_MEMBER, type Directory, type MemberIndex } from '../view/directory.js'
import { LiveMembers } from '../view/live-members.js'
import type { MemberTable } from '../view/member-table.js'
import * as W from '../view/status-word.js'
import { ViewHash } from '../view/view-hash.js'
import { OwnRecord, type InitialRecord } from './own-record.js'
import type { Identity, SignedRecords } from './signed-records.js'
import { SuspectNotifier } from './suspect-notifier.js'
import { Tombstones } from './tombstones.js'

/** Allowance for clock skew and detection time when a restart is distinguished from a refutation. */
const RESTART_SLACK_SECONDS = 5

/** A claim from gossip, or from our own probe: it is gossiped on. */
export const FROM_GOSSIP = 0
/**
 * A claim from a sync: not gossiped on, or old news would circulate for ever. The two members' own
 * records count as `HEARD`.
 */
export const FROM_SYNC = 1
/** Source of a claim, which decides whether it is gossiped on. */
export type UpdateSource = typeof FROM_GOSSIP | typeof FROM_SYNC

/** Totals of a `MemberTable` that is already filled: live members, this one included, and view hash. */
export interface KnownView {
  readonly live: number
  readonly viewLow: number
  readonly viewHigh: number
}

/** Start of a node: its own record, the time, and totals if its table is already filled. */
export interface InitialState extends InitialRecord {
  readonly epochSeconds: number
  readonly known: KnownView | undefined
}

interface MembershipDeps {
  readonly options: ProtocolOptions
  readonly self: MemberIndex
  readonly directory: Directory
  readonly table: MemberTable
  readonly signatures: SignedRecords | undefined
  readonly gossip: GossipScheduler
  readonly outbox: Outbox
  readonly counters: Counters
  readonly timers: Timers
  readonly rng: Rng
  readonly journal: Journal | undefined
}

/**
 * View of the cluster from this node: the state and incarnation of every member. Every claim about a
 * member, from gossip, sync or our own probes, ends in `become`, the one place where the word of a
 * known member changes:
 *
 *     merge ── bounds ── find ─┬─ unknown ──► introduce ─┐
 *                              ├─ ourselves ─► OwnRecord ├──► become ──► view hash, liveMembers,
 *     accuse / condemn ────────┴─ outranks ──────────────┘               suspicions, rumours,
 *                                                                        Outbox.changed
 */
export class Membership {
  readonly self: MemberIndex
  readonly own: OwnRecord
  readonly liveMembers: LiveMembers
  readonly suspicions: SuspicionTracker
  readonly view: ViewHash = new ViewHash()
  readonly notifier: SuspectNotifier
  readonly tombstones: Tombstones
  /** Created when the first faulty or left member comes back. */
  private flapDamper: FlapDamper | undefined
  /** Cached time-outs of suspicions, valid while there are `spanMembers` live members. */
  private span: SuspicionSpan | undefined
  private spanMembers = 0

  private readonly options: ProtocolOptions
  private readonly directory: Directory
  private readonly table: MemberTable
  private readonly gossip: GossipScheduler
  private readonly outbox: Outbox
  private readonly counters: Counters
  private readonly journal: Journal | undefined
  readonly clock: WallClock
  /** Undefined: records are not signed. */
  private readonly signatures: SignedRecords | undefined

  constructor(deps: MembershipDeps, record: InitialState) {
    const { options, self, table, gossip, outbox, counters, timers, rng } = deps
    const { view } = this
    const liveMembers = new LiveMembers(table, self)
    const suspicions = new SuspicionTracker(timers, options.probeTimeoutMs, options.challenge)
    this.options = options
    this.self = self
    this.directory = deps.directory
    this.table = table
    this.signatures = deps.signatures
    this.gossip = gossip
    this.outbox = outbox
    this.counters = counters
    this.journal = deps.journal
    this.liveMembers = liveMembers
    this.suspicions = suspicions
    this.tombstones = new Tombstones(options, table, timers)
    this.clock = new WallClock(record.epochSeconds)
    this.notifier = new SuspectNotifier({
      options,
      self,
      table,
      liveMembers,
      suspicions,
      gossip,
      rng,
    })
    this.own = new OwnRecord({ self, table, view, gossip, outbox, counters, timers })
    if (record.known === undefined) this.own.initialise(record)
    else {
      liveMembers.size = record.known.live - 1
      view.low = record.known.viewLow
      view.high = record.known.viewHigh
    }
  }

  /** Live members, ourselves included. */
  get liveCount(): number {
    return this.liveMembers.size + 1
  }

  /** Merges a claim from the network. Its lengths and formats have been checked already. */
  merge(now: number, update: UpdateView, bytes: Uint8Array, source: UpdateSource): void {
    // An accused member needs a higher incarnation to refute, and others must accept that one too.
    const room = W.stateOf(update.word) === W.ALIVE ? 0 : 1
    if (W.incarnationOf(update.word) + room > this.clock.maxIncarnation(now)) {
      this.counters.refusedIncarnation++
      return
    }
    const member = this.table.find(bytes, update.idOffset, update.idLength)
    if (!this.isAuthentic(member, update, bytes)) return void this.counters.refusedSignature++
    if (member === NO_MEMBER) return this.addUnknown(now, update, bytes, source)
    this.signatures?.storeProof(member, update, bytes)
    if (member === this.self) this.own.merge(now, update, bytes)
    else {
      if (update.endpointLength > 0) this.mergeAddress(now, member, update, bytes)
      const word = this.table.word(member)
      if (W.outranks(update.word, word)) {
        const isFaultyClaim = W.stateOf(update.word) === W.FAULTY && W.isLive(word)
        if (isFaultyClaim && this.options.challenge) this.challenge(now, member, update, source)
        else this.transition(now, member, update.word, update.accuser, source)
      } else if (update.word === word && W.stateOf(word) === W.SUSPECT) {
        this.confirm(now, member, update.accuser, source)
      }
    }
  }

  /** Whether a claim is signed as it needs to be (see `Proofs`); without identities: always. */
  isAuthentic(member: MemberIndex, update: UpdateView, bytes: Uint8Array): boolean {
    return this.signatures === undefined || this.signatures.isAuthentic(member, update, bytes)
  }

  /** Raises a suspicion after our own probe of a member failed, or confirms the existing one. */
  accuse(now: number, member: MemberIndex, evidence: Evidence): void {
    const word = this.table.word(member)
    const accuser = accuserOf(this.table.hash(this.self), evidence)
    this.counters.accusations++
    if (W.stateOf(word) === W.SUSPECT) this.confirm(now, member, accuser, FROM_GOSSIP)
    else this.transition(now, member, word | W.SUSPECT, accuser, FROM_GOSSIP)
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
    if (suspected && this.own.state !== W.LEFT) this.confirm(now, member, accuser, FROM_GOSSIP)
  }

  /** A suspicion has ended without being refuted: declares the member faulty. */
  declareFaulty(now: number, member: MemberIndex): void {
    const word = W.wordOf(W.incarnationOf(this.table.word(member)), W.FAULTY)
    const evidence = this.suspicions.isGone(member) ? EVIDENCE.reset : EVIDENCE.silent
    this.counters.verdicts++
    this.transition(now, member, word, accuserOf(this.table.hash(this.self), evidence), FROM_GOSSIP)
  }

  /**
   * Handles another member's verdict that this one is faulty. It is believed if we have known of accusers for
   * a while, a shorter one if its process seems gone: it could have refuted. If not, it may be what the other
   * side of a partition believes: the accused is told, and has a short time to refute, which further verdicts
   * do not change.
   */
  private challenge(
    now: number,
    member: MemberIndex,
    update: UpdateView,
    source: UpdateSource,
  ): void {
    const doubted = W.wordOf(W.incarnationOf(update.word), W.SUSPECT)
    const { probeTimeoutMs, relayBudgetMs, gossipIntervalMs } = this.options
    const usualMs = probeTimeoutMs + relayBudgetMs + 3 * gossipIntervalMs
    if (this.table.word(member) !== doubted) this.transition(now, member, doubted, 0, FROM_SYNC)
    const graceMs = Math.min(usualMs, this.suspicions.evidenceMsOf(member, update.accuser))
    const startedAt = this.suspicions.startOf(member)
    if (this.suspicions.accuserOf(member) !== 0 && now - startedAt >= graceMs) {
      return this.transition(now, member, update.word, update.accuser, source)
    }
    this.suspicions.endBy(member, Math.max(now, startedAt + graceMs))
  }

  /** An operator says that a faulty member will not come back: it counts as one that has left. */
  retire(now: number, member: MemberIndex, operator?: Pick<Identity, 'prove'>): void {
    if (W.stateOf(this.table.word(member)) === W.LEFT) return this.drop(member)
    const word = W.wordOf(W.incarnationOf(this.table.word(member)), W.LEFT)
    if (operator !== undefined) this.signatures?.retire(member, word, operator)
    this.transition(now, member, word, 0, FROM_GOSSIP)
  }

  /** Forgets members that have been faulty or left for `tombstoneMs`. */
  expireTombstones(now: number): void {
    for (const member of this.tombstones.departedBy(now - this.options.tombstoneMs))
      this.drop(member)
    this.tombstones.expireArchive(now - this.options.tombstoneMs)
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return (
      this.self ^
      this.spanMembers ^
      this.view.low ^
      this.own.pendingRefutations ^
      this.liveMembers.size
    )
  }

  private addUnknown(
    now: number,
    update: UpdateView,
    bytes: Uint8Array,
    source: UpdateSource,
  ): void {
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
    this.storeAddress(member, update, bytes)
    this.signatures?.storeProof(member, update, bytes)
    this.addAlive(member, update.word & ~W.SUSPECT)
    if (source === FROM_GOSSIP) this.gossip.spread(now, member, 0)
    if (W.stateOf(update.word) === W.SUSPECT) {
      this.transition(now, member, update.word, update.accuser, source)
    }
  }

  /** Adds a member that we did not know, as alive. */
  private addAlive(member: MemberIndex, word: W.Word): void {
    this.table.setWord(member, word)
    this.view.add(this.table.hash(member), this.table.hashHigh(member), word)
    this.liveMembers.size++
    this.tombstones.noteArrival()
    this.outbox.changed(member, W.ABSENT, W.ALIVE)
  }

  /** Changes the word of another member that we know; nothing else does. (Ours: see `OwnRecord`.) */
  private transition(
    now: number,
    member: MemberIndex,
    word: W.Word,
    accuser: number,
    source: UpdateSource,
  ): void {
    const old = this.table.word(member)
    this.journal?.changed(now, member, W.stateOf(old), W.stateOf(word), accuser)
    this.journal?.endSuspicion(now, this.suspicions.of(member))
    assert(W.outranks(word, old), 'a word above the one that is held', word)
    this.view.replace(this.table.hash(member), this.table.hashHigh(member), old, word)
    this.table.setWord(member, word)
    this.updateLiveness(now, member, old, word)
    if (W.stateOf(word) === W.SUSPECT) {
      const span = this.suspicionSpan()
      const stretched = this.flapDamper?.stretch(span, now, member) ?? span
      this.suspicions.start(now, member, accuser, stretched)
    } else {
      this.suspicions.stop(member)
      if (W.stateOf(old) === W.SUSPECT) this.flapDamper?.recordSuspicionEnd(now, member)
    }
    const doubted = W.stateOf(word) === W.SUSPECT
    if (source === FROM_GOSSIP)
      this.gossip.spreadChange(now, member, accuser, doubted, this.liveCount)
    else this.gossip.rumours.setAccuser(member, accuser)
    const isUnconditional = source === FROM_SYNC
    if (doubted || (isUnconditional && W.stateOf(word) === W.FAULTY))
      this.notifier.enqueue(member, isUnconditional)
    this.outbox.changed(member, W.stateOf(old), W.stateOf(word))
    const evicted = this.tombstones.evict()
    if (evicted !== NO_MEMBER) this.drop(evicted)
  }

  /** Updates the count of live members, and the tombstones, after a change of state. */
  private updateLiveness(now: number, member: MemberIndex, old: W.Word, word: W.Word): void {
    const [wasLive, live] = [W.isLive(old), W.isLive(word)]
    if (wasLive && !live) {
      this.liveMembers.size--
      this.tombstones.add(member, now, this.liveCount + 1)
    } else if (!wasLive && live) {
      this.liveMembers.size++
      const isRefutation =
        W.stateOf(old) === W.FAULTY && !this.isNewProcess(word, this.tombstones.timeOf(member))
      this.tombstones.delete(member)
      if (!isRefutation) this.flapDamper?.forget(member)
      else if (this.options.flapDamping)
        (this.flapDamper ??= new FlapDamper()).recordReturn(now, member)
    } else if (!live) this.tombstones.reclassify(member)
    else if (this.flapDamper !== undefined && this.isNewProcess(word, now))
      this.flapDamper.forget(member)
  }

  /**
   * Whether a record belongs to a process that started at about `since` or later. A process starts with the
   * wall clock as its incarnation, and a refutation adds only one, so an older process lags behind the clock.
   */
  private isNewProcess(word: W.Word, since: number): boolean {
    const seconds = this.clock.maxIncarnation(since) - W.SKEW_SECONDS_MAX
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
  private confirm(now: number, member: MemberIndex, accuser: number, source: UpdateSource): void {
    const news = this.suspicions.confirm(member, accuser, now)
    if (news) this.journal?.note(now, NOTE.confirmed, member, accuser)
    if (news && source === FROM_GOSSIP) this.gossip.confirm(now, member, accuser, this.liveCount)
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
    if (incarnation > held) this.storeAddress(member, update, bytes)
    else if (!this.table.sameEndpoint(member, bytes, endpointOffset, endpointLength)) {
      const rival = readEndpoint(bytes, endpointOffset, endpointLength)
      if (rival > this.table.endpoint(member)) this.storeAddress(member, update, bytes)
      this.gossip.spread(now, member, this.gossip.rumours.accuserOf(member))
    }
  }

  private storeAddress(member: MemberIndex, update: UpdateView, bytes: Uint8Array): void {
    this.table.setAddress(member, W.incarnationOf(update.word), update, bytes)
  }

  /** Forgets a member altogether. */
  private drop(member: MemberIndex): void {
    this.outbox.changed(member, W.stateOf(this.table.word(member)), W.ABSENT)
    this.gossip.rumours.drop(member)
    this.table.remove(member)
    this.tombstones.delete(member)
    this.flapDamper?.forget(member)
    this.signatures?.forget(member)
  }
}
