import type { Endpoint } from '../base/endpoint.js'
import { GyreError } from '../base/error.js'
import { Rng } from '../base/hash.js'
import { GossipRounds } from './gossip-rounds.js'
import { GossipScheduler } from './gossip/gossip-scheduler.js'
import { FROM_SYNC, Membership, type KnownView } from './membership/membership.js'
import { checkId, checkMeta } from './membership/record-validation.js'
import { SignedRecords, type Identity } from './membership/signed-records.js'
import type { ProtocolOptions } from './options/protocol-options.js'
import { PacketHandler, type ToldView } from './packet-handler.js'
import type { Outbox } from './packets/outbox.js'
import { labelOf, WIRE_VERSIONS, type WireVersions } from './packets/wire-constants.js'
import { FailureDetector } from './probing/failure-detector.js'
import { IdConflictResolver } from './probing/id-conflict-resolver.js'
import { LagMonitor } from './probing/lag-monitor.js'
import { PacketSender } from './probing/packet-sender.js'
import { ProbeRelay } from './probing/probe-relay.js'
import type { Evidence } from './suspicion/evidence.js'
import { AntiEntropy } from './sync/anti-entropy.js'
import { Reconnector } from './sync/reconnector.js'
import type { MemberRecord, SyncAnswer, SyncClose, SyncOffer } from './sync/sync-messages.js'
import type { Difference } from './sync/view-comparator.js'
import { createCounters, type Counters } from './telemetry/counters.js'
import type { Inside } from './telemetry/engine-views.js'
import type { Journal } from './telemetry/journal.js'
import { createTimers, nextDeadline, TIMER } from './time/timers.js'
import { DenseTable } from './view/dense-table.js'
import { Directory, NO_MEMBER, type MemberIndex } from './view/directory.js'
import type { MemberTable } from './view/member-table.js'
import * as W from './view/status-word.js'
import { SKEW_SECONDS_MAX } from './view/status-word.js'

/** Between two searches for tombstones to forget, at most. */
const FORGET_INTERVAL_MS = 60_000

/**
 * Protocol engine of one member: SWIM with Lifeguard. It is pure: time and bytes come in as arguments,
 * everything else leaves through the `Outbox`, and nothing is queued, awaited or cancelled.
 *
 * `now` is in milliseconds on any clock of the caller that never goes back; with whole numbers the
 * engine does not allocate. Every input returns the time on that clock at which `tick` must be called
 * next; Infinity: never. Calling `tick` too early does no harm.
 */
export class SwimNode {
  readonly table: MemberTable
  readonly counters: Counters = createCounters()
  readonly self: MemberIndex
  private readonly protocol: ProtocolOptions
  private readonly probeRelay: ProbeRelay
  private readonly gossip: GossipScheduler
  private readonly membership: Membership
  /** See `SuspectNotices`. */
  private readonly accused: MemberIndex[]
  private readonly sender: PacketSender
  private readonly detector: FailureDetector
  private readonly idConflict: IdConflictResolver
  private readonly handler: PacketHandler
  private readonly label: number
  private readonly sync: AntiEntropy
  private readonly reconnector: Reconnector
  private readonly journal: Journal | undefined
  private running = false
  private hasLeft = false
  private readonly isSigned: boolean
  private readonly timers = createTimers()
  private readonly rounds: GossipRounds
  private readonly lagMonitor: LagMonitor

  constructor(config: SwimNodeOptions) {
    const { protocol: options, cluster, id, identity, outbox, journal } = config
    const { meta = new Uint8Array(0), endpoint, incarnation, epochSeconds, known } = config
    checkId(id)
    checkMeta(meta, id, options.mtuBytes, identity !== undefined)
    const { directory = new Directory(), versions = WIRE_VERSIONS } = config
    const { table = new DenseTable(options.membersMax, directory) } = config
    const { counters, timers } = this
    const label = labelOf(cluster)
    const self = directory.enterId(id)
    const rng = new Rng(...config.seed)
    const signatures = identity && new SignedRecords(table, self, identity, cluster)
    if (signatures !== undefined) table.proofs = signatures
    this.isSigned = signatures !== undefined
    this.protocol = options
    this.label = label
    this.table = table
    this.self = self
    this.journal = journal

    // These components hold the membership list and send updates about it.
    const gossip = new GossipScheduler(options, table, timers)
    const membership = new Membership(
      {
        options,
        self,
        directory,
        table,
        signatures,
        gossip,
        outbox,
        counters,
        timers,
        rng,
        journal,
      },
      { endpoint, meta, incarnation, epochSeconds, known },
    )
    const sender = new PacketSender({
      options,
      label,
      self,
      table,
      membership,
      gossip,
      outbox,
      counters,
    })
    const { own } = membership
    this.gossip = gossip
    this.membership = membership
    this.accused = membership.notifier.accused
    this.sender = sender

    // These components detect failed members, and slowness of this process.
    const detector = new FailureDetector({
      options,
      self,
      directory,
      table,
      membership,
      gossip,
      sender,
      outbox,
      counters,
      timers,
      rng,
      journal,
    })
    const probeRelay = new ProbeRelay({
      options,
      self,
      table,
      membership,
      detector,
      sender,
      outbox,
      counters,
      timers,
    })
    const idConflict = new IdConflictResolver({ options, own, sender, outbox, timers, rng })
    this.detector = detector
    this.probeRelay = probeRelay
    this.idConflict = idConflict
    this.lagMonitor = new LagMonitor(options, timers, detector, own)

    // These components make the membership lists of all members converge.
    this.rounds = new GossipRounds({ options, self, table, membership, gossip, sender, rng })
    this.reconnector = new Reconnector({ options, membership, outbox, timers, rng })
    this.sync = new AntiEntropy({
      options,
      label,
      cluster,
      versions,
      self,
      table,
      membership,
      counters,
    })
    this.handler = new PacketHandler({
      options,
      label,
      self,
      table,
      membership,
      detector,
      probeRelay,
      sender,
      idConflict,
      outbox,
      counters,
    })
  }

  /** State of this member; `left` as soon as `leave` has been called. */
  get state(): W.State {
    return this.membership.own.state
  }

  /** Live members, ourselves included. */
  get liveCount(): number {
    return this.membership.liveCount
  }

  /** Number of departed members that are remembered only by a compact record, outside `table`. */
  get archivedCount(): number {
    return this.membership.tombstones.archived
  }

  /** Whether inputs have an effect: from `start` until `stop`, or until another process takes our id. */
  get started(): boolean {
    return this.running
  }

  /** Local health: 0 well … 8 worst. */
  get health(): number {
    return this.detector.health
  }

  /** How many rumours are still being sent. */
  get rumourCount(): number {
    return this.gossip.rumours.size
  }

  /** The hash of our view, as two int32: low and high. Equal hashes mean equal views. */
  get viewLow(): number {
    return this.membership.view.low
  }

  get viewHigh(): number {
    return this.membership.view.high
  }

  /** Whether the last peer that we heard from has the same view as we do. */
  get agreed(): boolean {
    return this.handler.comparator.agreed
  }

  /** The last peer whose view differs from ours though neither changes; undefined: there is none of late. */
  difference(now: number): Difference | undefined {
    return this.handler.comparator.difference(now, this.membership)
  }

  /** The random number that the founder of our cluster drew and all others took over; 0: unknown. */
  get genesis(): number {
    return this.sync.genesis
  }

  /** Sets the genesis if we have none: a founder passes a random number, a joiner its cluster's. */
  adoptGenesis(genesis: number): void {
    if (this.sync.genesis !== 0) return
    this.sync.genesis = genesis >>> 0
    if (this.protocol.foreignGenesis === 'merge') return
    this.handler.label = this.sender.label = this.label ^ genesis
  }

  /** Whether members with this genesis are refused for ever: see the option `foreignGenesis`. */
  isForeign(genesis: number): boolean {
    return this.sync.isForeign(genesis)
  }

  /** Suspicions, the current probe and rumours, to look at but not to change. */
  get inside(): Inside {
    const { suspicions } = this.membership
    return { suspicions, probe: this.detector, rumours: this.gossip.rumours }
  }

  /** Starts probing and gossiping. `announce`: gossip our record too, unless all know us already. */
  start(now: number, announce: boolean = true): number {
    this.running = true
    this.detector.start(now)
    this.timers[TIMER.forget] = now + this.forgetIntervalMs
    this.membership.own.announce(now, announce)
    return this.schedule(now)
  }

  /** Handles a datagram, lent for the call. A malformed one is counted and changes nothing. */
  receive(now: number, from: Endpoint, bytes: Uint8Array, length: number): number {
    const { counters } = this
    counters.datagramsReceived++
    counters.bytesReceived += length
    if (!this.running) return Infinity
    this.handler.receive(now, from, bytes, length)
    if (this.accused.length > 0) this.notifyAccused()
    return this.schedule(now)
  }

  /** Does whatever is due. Probes are concluded before members are declared faulty. */
  tick(now: number): number {
    if (!this.running) return Infinity
    const { timers } = this
    const lateMs = now - timers[TIMER.expectedTick]
    this.journal?.lateMs.add(Math.max(0, lateMs))
    this.lagMonitor.ticked(now, lateMs)
    if (now >= timers[TIMER.relayed]) this.probeRelay.tick(now)
    this.detector.tick(now)
    if (now >= timers[TIMER.lastCall]) this.membership.notifier.sendFinalNotice()
    if (this.accused.length > 0) this.notifyAccused()
    this.expireSuspicions(now)
    if (now >= timers[TIMER.gossip]) this.rounds.next(now)
    if (now >= timers[TIMER.reconnect]) this.reconnector.attempt(now)
    this.lagMonitor.updateDegraded(now)
    if (now >= timers[TIMER.rival]) this.idConflict.tick(now)
    if (now >= timers[TIMER.forget]) {
      this.membership.expireTombstones(now)
      timers[TIMER.forget] = now + this.forgetIntervalMs
    }
    return this.schedule(now)
  }

  /** A ping that the outbox was asked to send over a stream was answered. */
  streamAck(now: number, sequence: number): number {
    if (!this.detector.streamAck(now, sequence)) this.probeRelay.streamAck(sequence)
    return this.schedule(now)
  }

  /**
   * Takes in that such a ping failed: its host refused the stream (`refused`), or did not react
   * (`unheard`).
   */
  streamFailed(now: number, sequence: number, how: Evidence): number {
    if (!this.detector.streamFailed(now, sequence, how)) this.probeRelay.streamFailed(sequence, how)
    return this.schedule(now)
  }

  /** The view that we tell a member over a stream. */
  tellOf(member: MemberIndex): ToldView {
    const { view } = this.membership
    const word = member === NO_MEMBER ? 0 : this.table.word(member)
    return { viewLow: view.low >>> 0, viewHigh: view.high >>> 0, word: word >>> 0 }
  }

  /** Takes in what a member tells us over a stream: that our views differ, or that it holds us suspect. */
  told(now: number, member: MemberIndex, told: ToldView): number {
    if (this.running) this.handler.receivePeerView(now, member, told)
    return this.schedule(now)
  }

  /**
   * A stream that was kept open to a member (see `watchedBy`) ended without a goodbye. `isFinished`: the
   * member's system has ended it in order, with a FIN, as it does for a killed process and a firewall does
   * not.
   */
  streamReset(now: number, member: MemberIndex, isFinished: boolean = false): number {
    if (this.running) this.detector.watchClosed(now, member, isFinished)
    return this.schedule(now)
  }

  /** The event loop was blocked for `delayMs`. */
  delayed(now: number, delayMs: number): number {
    if (this.running) this.lagMonitor.delayed(now, delayMs)
    return this.schedule(now)
  }

  /**
   * Changes our metadata, under a new incarnation. At most 1,024 bytes, and our record must fit into a
   * packet.
   * @throws GyreError `BAD_OPTION`; `META_TOO_OFTEN` once our incarnation is more than 43,200 (half a
   *   day in seconds) ahead of the clock: it rises with each change, and others refuse one that is a
   *   day ahead.
   */
  setMeta(now: number, meta: Uint8Array): number {
    checkMeta(meta, this.table.id(this.self), this.protocol.mtuBytes, this.isSigned)
    const own = W.incarnationOf(this.table.word(this.self))
    if (own > this.membership.clock.maxIncarnation(now) - SKEW_SECONDS_MAX / 2) {
      throw new GyreError('META_TOO_OFTEN', 'expected metadata to change at most once a second')
    }
    this.membership.own.setMeta(now, meta)
    return this.schedule(now)
  }

  /**
   * Has all members take a faulty one for one that has left. Where records are signed, others believe only
   * the operator. One that has left already is forgotten, and can be learnt anew.
   */
  retire(now: number, member: MemberIndex, operator?: Pick<Identity, 'prove'>): number {
    this.membership.retire(now, member, operator)
    return this.schedule(now)
  }

  /**
   * Sends a user's message to a live member, in a datagram of its own; the room left is filled with
   * rumours.
   */
  message(now: number, to: MemberIndex, bytes: Uint8Array): number {
    this.sender.message(to, bytes)
    return this.schedule(now)
  }

  /** The longest message that fits into a datagram, in bytes. */
  get messageBytesMax(): number {
    return this.sender.messageBytesMax
  }

  /** The deputy has told others this incarnation of our record: raises the present one above it. */
  outbid(now: number, incarnation: number): number {
    this.membership.own.outrank(now, incarnation)
    return this.schedule(now)
  }

  /** Announces our leave. Keep ticking until `rumourCount` is 0, or as long as you can; then `stop`. */
  leave(now: number): number {
    this.hasLeft = true
    this.detector.cancelProbe()
    this.membership.own.leave(now)
    return this.schedule(now)
  }

  /** Stops the engine for good: inputs have no effect any more. */
  stop(): void {
    this.running = false
  }

  /** Merges records that are known from elsewhere. As after a sync, they are not gossiped on. */
  learn(now: number, records: Iterable<MemberRecord>): number {
    for (const record of records) this.sync.merge(now, record, FROM_SYNC)
    this.notifyAccused()
    return this.schedule(now)
  }

  /** Record of this member, as a sync sends it. */
  get record(): MemberRecord {
    return this.sync.record(this.self)
  }

  /** A member's record, as a sync sends it. */
  recordOf(member: MemberIndex): MemberRecord {
    return this.sync.record(member)
  }

  /**
   * Reports the wall-clock time, in seconds since 2026-01-01 UTC, with their fraction: members begin their
   * periods together. An occasional call is enough.
   */
  setClock(now: number, epochSeconds: number): void {
    this.membership.clock.set(now, epochSeconds)
  }

  /** Seconds since 2026-01-01 UTC by the wall clock; one that was set back is ignored. */
  epochSeconds(now: number): number {
    return this.membership.clock.maxIncarnation(now) - SKEW_SECONDS_MAX
  }

  /** Seconds by which a record is further ahead of our clock than the day that we allow; ≤ 0: fine. */
  secondsAhead(now: number, record: MemberRecord): number {
    return W.incarnationOf(record.word) - this.membership.clock.maxIncarnation(now)
  }

  /** Whether a record is our own present one: then we are talking to ourselves. */
  isOwn({ id, endpoint, word }: MemberRecord): boolean {
    const { table, self } = this
    const isId = table.find(id, 0, id.length) === self && word === table.word(self)
    return isId && table.sameEndpoint(self, endpoint, 0, endpoint.length)
  }

  /** Opens a sync: the first of three messages, which `Sync` explains. */
  syncOffer(joining: boolean): SyncOffer {
    return this.sync.offer(joining)
  }

  syncAnswer(now: number, offer: SyncOffer): SyncAnswer {
    const answer = this.sync.answer(now, offer)
    if (answer.refusal === '') this.adoptGenesis(offer.genesis)
    return answer
  }

  /** Merges an answer that does not refuse. Call `schedule` afterwards for the deadline. */
  syncClose(now: number, answer: SyncAnswer): SyncClose {
    const close = this.sync.close(now, answer)
    this.notifyAccused()
    return close
  }

  syncFinish(now: number, close: SyncClose): number {
    this.sync.finish(now, close)
    this.notifyAccused()
    return this.schedule(now)
  }

  /** Returns when `tick` must be called next, as the inputs do. */
  schedule(now: number): number {
    const { timers } = this
    if (timers[TIMER.superseded] <= now) this.running = false
    if (!this.running) return (timers[TIMER.expectedTick] = Infinity)
    if (this.hasLeft) {
      // Nobody gossips to a member that has left, so its view is stale and it must not probe or judge.
      timers[TIMER.nextProbe] = timers[TIMER.reconnect] = Infinity
      timers[TIMER.lastCall] = timers[TIMER.verdicts] = Infinity
    }
    return (timers[TIMER.expectedTick] = nextDeadline(timers, now))
  }

  /**
   * Reads the memory that the next input will need, and changes nothing. The simulator calls this for
   * many nodes shortly before their turns, so that the processor loads memory for all of them at once.
   * The result has no meaning; it keeps the reads from being optimised away.
   */
  warm(): number {
    const { timers, counters, table, lagMonitor: slowness } = this
    const times = timers[TIMER.probeStage] < timers[TIMER.superseded] ? 1 : 0
    const few = this.label ^ counters.bytesReceived ^ table.bound ^ slowness.warm()
    return few ^ times ^ this.detector.warm() ^ this.handler.warm() ^ this.sender.warm()
  }

  /** The same for the memory behind that: to be called after `warm`. */
  warmInside(): number {
    return this.membership.warm() ^ this.gossip.warm()
  }

  private get forgetIntervalMs(): number {
    return Math.min(FORGET_INTERVAL_MS, this.protocol.tombstoneMs)
  }

  private expireSuspicions(now: number): void {
    if (now < this.timers[TIMER.verdicts] || this.timers[TIMER.suspicion] > now) return
    const { membership } = this
    while (this.timers[TIMER.suspicion] <= now)
      membership.declareFaulty(now, membership.suspicions.nextMember)
  }

  /** Tells members that a sync reported as suspect or faulty, so that they can refute. */
  private notifyAccused(): void {
    for (const member of this.accused) {
      // It may have been forgotten already, if there were too many tombstones.
      if (this.table.has(member)) this.sender.rumours(member)
    }
    this.accused.length = 0
  }
}

/** Options of a `SwimNode`. */
export interface SwimNodeOptions {
  /** A full set of options: see `protocolOptions`. */
  readonly protocol: ProtocolOptions
  /** The cluster's name. Packets of clusters with other names are dropped. */
  readonly cluster: string
  /** Unique in the cluster: 1–128 bytes of UTF-8. */
  readonly id: string
  /** The address and port at which other members reach this one. */
  readonly endpoint: Endpoint
  /** Bytes that all other members see, of any meaning; at most 1,024. */
  readonly meta?: Uint8Array | undefined
  /**
   * The incarnation to start with, 30 bits: usually the seconds since 2026-01-01 UTC, so that a
   * restarted process outranks its earlier run.
   */
  readonly incarnation: number
  /** The wall-clock time at which the engine's clock (`now`) is 0, in seconds since 2026-01-01 UTC. */
  readonly epochSeconds: number
  /** The seed of the engine's random numbers: 64 bits. */
  readonly seed: readonly [low: number, high: number]
  /** Gets everything that the engine sends or reports. */
  readonly outbox: Outbox
  /**
   * Gives each member id its `MemberIndex`, a small number. Several engines in one process may share a
   * directory.
   * @default a new one
   */
  readonly directory?: Directory | undefined
  /**
   * Stores what this node knows about each member; must use the same directory.
   * @default a new `DenseTable`
   */
  readonly table?: MemberTable | undefined
  /**
   * Signs this member's record, and checks the signatures of others.
   * @default records are not signed: any member can make any claim about any other
   */
  readonly identity?: Identity | undefined
  /**
   * Records recent events of each member, such as probes and suspicions.
   * @default nothing is recorded
   */
  readonly journal?: Journal | undefined
  /**
   * The versions of the wire to speak.
   * @default those of this release
   */
  readonly versions?: WireVersions | undefined
  /** Totals of a `table` that is already filled, and contains this member too. */
  readonly known?: KnownView | undefined
}
