import type { Rng } from '../../base/hash.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { Membership } from '../membership/membership.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { ClosedWatches } from '../suspicion/closed-watches.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import type { Counters } from '../telemetry/counters.js'
import type { ProbeView } from '../telemetry/engine-views.js'
import { NOTE, type Journal } from '../telemetry/journal.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type Directory, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { ProbeOrder } from '../view/probe-order.js'
import { ALIVE, incarnationOf, isLive, stateOf, SUSPECT } from '../view/status-word.js'
import { initialMaxRtt, nextMaxRtt, pingTimeoutMs } from './adaptive-timeout.js'
import type { PacketSender } from './packet-sender.js'
import { ProbePairing } from './probe-pairing.js'
import { RelaySelection } from './relay-selection.js'

/** See `answerMs`: a part of `probeTimeoutMs`. */
const ACK_GRACE_DIVISOR = 15

/**
 * How much longer relays have, in gossip intervals, if the stream to the target was reset, as by a firewall.
 */
const RESET_INTERVALS = 3

/** See `refusals`: the hurry ends at the first answer after two of them, at the fourth in a row at last. */
const ACK_WEIGHT = 2
const MAX_REFUSALS = 8

const IDLE = 0
const DIRECT = 1
const INDIRECT = 2

interface FailureDetectorDeps {
  readonly options: ProtocolOptions
  readonly self: MemberIndex
  readonly directory: Directory
  readonly table: MemberTable
  readonly membership: Membership
  readonly gossip: GossipScheduler
  readonly sender: PacketSender
  readonly outbox: Outbox
  readonly counters: Counters
  readonly timers: Timers
  readonly rng: Rng
  readonly journal: Journal | undefined
}

/**
 * The failure detector of SWIM with Lifeguard's local health: tests one member per period. While all is
 * well, it waits for that one's ping every other time: see `Pairing`.
 *
 *     period starts   ping ────────────────► target
 *     + time-out      ping-req ─► k relays ─► target      and a ping over a stream
 *     + budget        no ack at all: accuse, and charge our health for every missing nack
 * period ends the next one, each once a pass; at once if the target's host has refused the stream
 */
export class FailureDetector implements ProbeView {
  /** Local health: 0 well … 8 worst. */
  health = 0
  private stage: typeof IDLE | typeof DIRECT | typeof INDIRECT = IDLE
  target: MemberIndex = NO_MEMBER
  /** The target's incarnation when the probe began. */
  private incarnation = 0
  private sequence = 0
  /** The sequence numbers of the pending ping, and of the ping-reqs to the relays. */
  directSequence = 0
  relaySequence = 0
  private readonly relays = new RelaySelection()
  /** The relay that has reached a member for us last; `NO_MEMBER`: none has. */
  private preferredRelay: MemberIndex = NO_MEMBER
  /** Whether a late tick has been charged already: that is done at most once per period. */
  private isLagCounted = false
  /**
   * Whether the host of the last target refused its stream: other processes may have ended with that
   * one. Until probes are answered again, the next one follows at once, with a ping over a stream from the
   * start.
   */
  private isFastMode = false
  /**
   * Refusals since the hurry began, less `ANSWER_WEIGHT` for each answer. Where most processes have ended,
   * the hurry goes on past the few that answer.
   */
  private refusals = 0
  /** Evidence from the stream ping of this probe so far. */
  private observed: Evidence = EVIDENCE.silent
  private sentAt = 0
  /** The longest recent round trip: see round-trips.ts. */
  private maxRtt: number
  /** Created when the first watched stream ends. */
  private closedWatches: ClosedWatches | undefined
  /** See `detoured`. An index that is used again keeps its count until that member's first probe. */
  private readonly indirectAcks = new Map<MemberIndex, number>()
  /**
   * Members whose last probe was answered only over TCP. A refused connection proves nothing about them,
   * because a restarting proxy looks the same and no datagram could refute the accusation.
   */
  private readonly tcpOnly = new Set<MemberIndex>()
  private readonly order: ProbeOrder
  private readonly pairing: ProbePairing
  /** The member whose turn is next; NO_MEMBER: not chosen yet. */
  private partner: MemberIndex = NO_MEMBER
  /** Whether `partner` is to ping us: if it does not, we ping it. */
  private awaitsPartner = false
  private readonly gossip: GossipScheduler

  private readonly timers: Timers
  private readonly options: ProtocolOptions
  private readonly table: MemberTable
  private readonly membership: Membership
  private readonly sender: PacketSender
  private readonly outbox: Outbox
  private readonly counters: Counters
  private readonly rng: Rng
  private readonly journal: Journal | undefined

  constructor(deps: FailureDetectorDeps) {
    const { options, self, directory, table, rng } = deps
    this.order = new ProbeOrder(table, self, rng, true)
    const { view, clock } = deps.membership
    this.pairing = new ProbePairing({ table, directory, self, view, clock }, options.periodMs)
    this.gossip = deps.gossip
    this.timers = deps.timers
    this.options = options
    this.table = table
    this.membership = deps.membership
    this.sender = deps.sender
    this.outbox = deps.outbox
    this.counters = deps.counters
    this.rng = rng
    this.journal = deps.journal
    this.sequence = rng.below(0x7fffffff)
    this.maxRtt = initialMaxRtt(options)
  }

  get pending(): boolean {
    return this.stage !== IDLE
  }

  /** The first period starts at a random time, so that members do not probe in step. */
  start(now: number): void {
    this.timers[TIMER.nextProbe] = now + this.rng.below(this.options.periodMs)
  }

  /** The next sequence number. Relayed pings use the same counter, so numbers never collide. */
  nextSequence(): number {
    // 1 … 2³¹ − 1: 0 means "none" wherever a sequence is stored.
    this.sequence = (this.sequence % 0x7fffffff) + 1
    return this.sequence
  }

  /** Makes local health worse by one since this process was slow, at most once per period. */
  recordLag(): void {
    this.counters.lateTicks++
    if (!this.isLagCounted) this.adjustHealth(1)
    this.isLagCounted = true
  }

  /** Ends the pending probe without accusing: after a stall, we may have missed the answer. */
  cancelProbe(): void {
    this.stage = IDLE
    this.timers[TIMER.probeStage] = Infinity
  }

  /** A watched stream has ended without a goodbye: its member is probed next, as soon as possible. */
  watchClosed(now: number, member: MemberIndex, isFinished: boolean): void {
    const word = this.table.word(member)
    if (!isLive(word) || this.options.watches === 0) return
    this.counters.resets++
    this.closedWatches ??= new ClosedWatches()
    this.closedWatches.record(member, incarnationOf(word), isFinished)
    this.journal?.note(now, NOTE.streamEnded, member, 0)
    if (this.stage === IDLE) this.timers[TIMER.nextProbe] = now
  }

  /**
   * The evidence for an accusation: `seen` from a stream ping, raised from `refused` to `reset` if the system
   * of that incarnation has also ended a watched stream in order.
   */
  evidenceOf(observed: Evidence, member: MemberIndex, incarnation: number): Evidence {
    if (observed !== EVIDENCE.refused) return observed
    if (this.tcpOnly.has(member)) return EVIDENCE.silent
    return this.closedWatches?.hasFinished(member, incarnation) ? EVIDENCE.reset : EVIDENCE.refused
  }

  /** Does what is due: ends a stage of the pending probe, or starts the next probe. */
  tick(now: number): void {
    const { own } = this.membership
    if (own.pendingRefutations > 0) {
      this.adjustHealth(own.pendingRefutations)
      own.pendingRefutations = 0
    }
    if (now >= this.timers[TIMER.probeStage]) {
      const isClear = this.observed === EVIDENCE.refused && (this.isFastMode || this.hasFinished)
      if (this.stage === DIRECT && this.isTargetUnchanged() && !isClear) this.askRelays(now)
      else this.failProbe(now)
    }
    if (now >= this.timers[TIMER.nextProbe] && this.stage === IDLE) this.probe(now)
  }

  /**
   * Takes in an ack. True if it answers the pending probe: its sequence fits, and it comes from the
   * target or from a relay that was asked.
   */
  ack(now: number, sequence: number, from: MemberIndex): boolean {
    if (this.stage === IDLE) return false
    const relayed = this.stage === INDIRECT && sequence === this.relaySequence && this.isRelay(from)
    if (!relayed && (sequence !== this.directSequence || from !== this.target)) return false
    if (!relayed) {
      this.maxRtt = nextMaxRtt(this.maxRtt, now - this.sentAt)
      this.journal?.roundTripMs.add(now - this.sentAt)
      this.journal?.note(now, NOTE.answered, from, now - this.sentAt)
    } else this.preferredRelay = from
    if (this.tcpOnly.size > 0) this.tcpOnly.delete(this.target)
    this.succeed(now, relayed)
    return true
  }

  /** A ping has come from a member. If it was that one's turn to ping us, neither needs another. */
  pinged(now: number, from: MemberIndex): void {
    if (!this.awaitsPartner || from !== this.partner || !this.isSteady) return
    this.partner = NO_MEMBER
    this.scheduleNext(now)
  }

  /** The ping over a stream was answered. False: it was not this probe's. */
  streamAck(now: number, sequence: number): boolean {
    if (this.stage === IDLE || sequence !== this.directSequence) return false
    this.tcpOnly.add(this.target)
    this.succeed(now, true)
    return true
  }

  /** The target's host refuses streams, or does not answer. False: it was not this probe's. */
  streamFailed(now: number, sequence: number, observed: Evidence): boolean {
    if (this.stage === IDLE || sequence !== this.directSequence) return false
    this.observed = observed
    if (observed === EVIDENCE.refused && (this.isFastMode || this.hasFinished)) {
      // A live process would have answered the ping about when its host has answered the stream.
      this.timers[TIMER.probeStage] = Math.min(this.timers[TIMER.probeStage], now + this.ackGraceMs)
    }
    const note = observed === EVIDENCE.unheard ? NOTE.streamUnanswered : NOTE.streamsRefused
    this.journal?.note(now, note, this.target, 0)
    return true
  }

  /** A relay reports that the target has not answered it. False: no such nack was awaited. */
  nack(now: number, sequence: number, from: MemberIndex): boolean {
    if (this.stage !== INDIRECT || sequence !== this.relaySequence) return false
    if (!this.relays.nack(from)) return false
    if (from === this.preferredRelay) this.preferredRelay = NO_MEMBER
    this.journal?.note(now, NOTE.nacked, this.target, from)
    return true
  }

  /** See `ProbeView`. */
  detoured(member: MemberIndex): number {
    return this.indirectAcks.get(member) ?? 0
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.health ^ this.directSequence ^ this.maxRtt ^ this.order.warm()
  }

  private probe(now: number): void {
    // The quiet path touches as little memory as it can.
    if (this.timers[TIMER.suspicion] < Infinity) {
      this.membership.notifier.remind()
      this.membership.notifier.repeatAccusations(now)
    }
    const urgent = this.closedWatches?.waiting === true
    this.target = urgent ? this.nextClosedWatch() : this.nextTarget()
    this.scheduleNext(now)
    if (this.target === NO_MEMBER) return
    this.counters.probes++
    this.incarnation = incarnationOf(this.table.word(this.target))
    this.stage = DIRECT
    this.observed = EVIDENCE.silent
    this.sentAt = now
    const timeoutMs = pingTimeoutMs(this.options, this.maxRtt, this.isFastMode)
    this.timers[TIMER.probeStage] = now + timeoutMs * this.scale
    this.directSequence = this.nextSequence()
    this.journal?.note(now, NOTE.probed, this.target, 0)
    if (this.isFastMode) this.sender.pingWithoutRumours(this.target, this.directSequence)
    else this.sender.ping(this.target, this.directSequence)
    if ((urgent || this.isFastMode) && this.options.streamPing) {
      this.outbox.streamPing(this.target, this.directSequence)
    }
  }

  /** The next live member whose watched stream has ended; without one, the next in the usual order. */
  private nextClosedWatch(): MemberIndex {
    const closedWatches = this.closedWatches as ClosedWatches
    while (closedWatches.waiting) {
      const member = closedWatches.next()
      if (this.table.has(member) && isLive(this.table.word(member))) return member
      closedWatches.clear(member)
    }
    return this.nextTarget()
  }

  private askRelays(now: number): void {
    const { relayBudgetMs, gossipIntervalMs } = this.options
    const budgetMs = relayBudgetMs * this.scale
    const graceMs = this.wasReset ? RESET_INTERVALS * gossipIntervalMs : 0
    this.stage = INDIRECT
    this.timers[TIMER.probeStage] = now + budgetMs + graceMs
    this.requestPings(now, budgetMs)
    if (this.options.streamPing && this.observed !== EVIDENCE.refused) {
      this.outbox.streamPing(this.target, this.directSequence)
    }
  }

  /** Has some other members ping the target within `budgetMs`; if it is accused then, they confirm that. */
  private requestPings(now: number, budgetMs: number): void {
    const { relays } = this
    const { liveMembers } = this.membership
    this.relaySequence = this.nextSequence()
    const count = liveMembers.sample(this.options.relays, this.rng, this.target)
    relays.choose(liveMembers.picked, count)
    if (this.shouldReuseRelay(relays)) relays.replaceFirst(this.preferredRelay)
    for (let i = 0; i < relays.size; i++) {
      this.journal?.note(now, NOTE.askedRelay, this.target, relays.at(i))
      this.sender.pingReq(relays.at(i), this.relaySequence, this.target, Math.floor(budgetMs))
    }
  }

  /** Whether to ask the relay again that has reached a member for us: perhaps it alone joins two halves. */
  private shouldReuseRelay(relays: RelaySelection): boolean {
    const { preferredRelay: helper, table } = this
    if (helper === NO_MEMBER || helper === this.target || relays.size === 0) return false
    return table.has(helper) && isLive(table.word(helper)) && !relays.has(helper)
  }

  /** Ends an unanswered probe: accuses the target if that is still valid (see `isStillThere`). */
  private failProbe(now: number): void {
    const wasRelayed = this.stage === INDIRECT
    if (wasRelayed) this.counters.probesFailed++
    this.cancelProbe()
    // An answer in time, though a refusal: we are not slow, and relays that are silent may have ended too.
    const isValid = this.isTargetUnchanged()
    const others = this.membership.liveMembers.size > 1
    if (isValid) {
      this.isFastMode = others && this.observed === EVIDENCE.refused
      this.refusals = this.isFastMode ? Math.min(MAX_REFUSALS, this.refusals + 1) : 0
    }
    if (this.isFastMode || this.closedWatches?.waiting) this.timers[TIMER.nextProbe] = now
    if (!isValid) return
    if (this.observed !== EVIDENCE.refused) this.adjustHealth(this.relays.missingNacks())
    this.journal?.note(now, NOTE.noAnswer, this.target, 0)
    // Where a firewall can have reset the stream, it counts after more time, and if there are third members.
    const isFirst = stateOf(this.table.word(this.target)) !== SUSPECT
    const evidence = this.evidenceOf(this.observed, this.target, this.incarnation)
    const isRaised = wasRelayed && others && this.wasReset && evidence === EVIDENCE.refused
    this.membership.accuse(now, this.target, isRaised ? EVIDENCE.reset : evidence)
    // Others who watch the target may not have seen its end, as when it has just joined.
    if (isFirst && !wasRelayed && this.hasFinished) this.requestPings(now, this.ackGraceMs)
  }

  /** How long an answer to a ping may take once the target's host has refused a stream. */
  private get ackGraceMs(): number {
    return Math.ceil(this.options.probeTimeoutMs / ACK_GRACE_DIVISOR) * this.scale
  }

  /** Whether the target's host has ended our watched stream in order, as it does for a killed process. */
  private get hasFinished(): boolean {
    return this.closedWatches?.hasFinished(this.target, this.incarnation) === true
  }

  /** Whether our watched stream to the target has ended in another way, as by the reset of a firewall. */
  private get wasReset(): boolean {
    return !this.hasFinished && this.closedWatches?.has(this.target, this.incarnation) === true
  }

  /** Whether the target is still live in the incarnation that we probed; if not, the result is void. */
  private isTargetUnchanged(): boolean {
    const word = this.table.word(this.target)
    return isLive(word) && incarnationOf(word) === this.incarnation
  }

  /**
   * The target is alive. `elsewhere`: the answer came through a relay or a stream, so a datagram
   * between the target and us counts as lost.
   */
  private succeed(now: number, isIndirect: boolean): void {
    if (isIndirect) {
      this.counters.probesRelayed++
      this.journal?.note(now, NOTE.answeredElsewhere, this.target, 0)
      this.indirectAcks.set(this.target, this.detoured(this.target) + 1)
    } else if (this.indirectAcks.size > 0) this.indirectAcks.delete(this.target)
    this.gossip.recordProbe(isIndirect)
    this.refusals = Math.max(0, this.refusals - ACK_WEIGHT)
    this.isFastMode &&= this.refusals > 0
    if (this.isFastMode) this.timers[TIMER.nextProbe] = now
    this.cancelProbe()
    if (this.closedWatches !== undefined) {
      this.closedWatches.clear(this.target)
      if (this.closedWatches.waiting) this.timers[TIMER.nextProbe] = now
    }
    this.adjustHealth(-1)
  }

  private adjustHealth(points: number): void {
    this.health = Math.min(this.options.healthMax, healthAfter(this.health, points))
  }

  /** Time-outs and the period are multiplied by this: 1 … 9. */
  private get scale(): number {
    return this.health + 1
  }

  isRelay(member: MemberIndex): boolean {
    return this.relays.has(member)
  }

  private nextTarget(): MemberIndex {
    const { liveMembers } = this.membership
    if (liveMembers.size === 0) return NO_MEMBER
    if (this.options.probeOrder !== 'random') return this.nextInTurn()
    liveMembers.sample(1, this.rng)
    return liveMembers.picked[0] as MemberIndex
  }

  private nextInTurn(): MemberIndex {
    const { partner, table } = this
    const isPlanned = partner !== NO_MEMBER && isLive(table.word(partner))
    this.awaitsPartner = false
    // Several got no answer: perhaps we are cut off. The sooner all others are tried, the sooner we know,
    // and take no work from the first that seems to be dead. Suspects keep their turns.
    if (this.health > 1 && !(isPlanned && stateOf(table.word(partner)) === ALIVE)) {
      const untried = this.order.nextAlive()
      if (untried !== NO_MEMBER) return untried
    }
    this.partner = NO_MEMBER
    return isPlanned ? partner : this.order.next()
  }

  /**
   * Sets time and target of the next probe. While all is well, one ping tests both of a pair: see `Pairing`.
   * Each member is tested as often as if all pinged in each period, but more evenly.
   */
  private scheduleNext(now: number): void {
    const { timers, options, pairing } = this
    const waitMs = options.periodMs * this.scale
    this.isLagCounted = false
    timers[TIMER.nextProbe] = now + waitMs
    const isPaired = options.probeOrder === 'pairs' && !this.isFastMode
    if (
      !isPaired ||
      this.partner !== NO_MEMBER ||
      this.membership.liveMembers.size < MIN_PEERS_FOR_PAIRING
    )
      return
    pairing.next(now + waitMs - options.periodMs, this.membership.liveCount)
    this.partner = this.order.next(pairing.partner)
    const { isSteady: isCalm } = this
    this.awaitsPartner = isCalm && this.partner === pairing.partner && !pairing.isOurTurn
    if (this.awaitsPartner) timers[TIMER.nextProbe] = pairing.at + options.gossipIntervalMs
    else if (isCalm || pairing.at < now + waitMs) timers[TIMER.nextProbe] = pairing.at
  }

  /** Whether nothing tells that a member may be gone, or that this process is slow. */
  private get isSteady(): boolean {
    const isQuiet =
      this.timers[TIMER.suspicion] === Infinity && this.closedWatches?.waiting !== true
    return isQuiet && this.health === 0 && !this.isFastMode
  }
}

/** The least number of others with which members probe in pairs. Of three, one would rest too often. */
const MIN_PEERS_FOR_PAIRING = 3

export const MAX_HEALTH = 8

/**
 * Local health (Lifeguard §IV.A): how likely it is that this process itself is slow. 0 is well, 8 is
 * worst; the probe period and its time-outs are multiplied by health + 1, so that a slow process
 * accuses its peers slowly.
 *
 *     probe answered                  −1
 *     probe failed, nacks missing     +1 for each missing nack
 *     probe failed, no relay asked    +1
 *     had to refute an accusation     +1
 *     a tick came late                +1, at most once per period
 */
export function healthAfter(points: number, change: number): number {
  return Math.min(MAX_HEALTH, Math.max(0, points + change))
}
