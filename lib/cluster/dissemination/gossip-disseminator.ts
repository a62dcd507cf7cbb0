import { GyreError } from '../../base/error.js'
import * as codec from '../../wire/index.js'
import {
  type ProtocolOptions,
  SKEW_SECONDS_MAX,
  type SwimNode,
  rumourBudget,
} from '../../core/index.js'
import { type EventNotifier, CoalescingTimer, type Runtime, sleep } from '../../runtime/index.js'
import { type Facts, SharedStateStore } from '../../state/index.js'
import { isLiveMember } from '../members/member.js'
import type { Roster } from '../members/member-roster.js'
import { type MessageCounters, checkBody, checkTopic } from '../messages/message.js'
import type { Messenger } from '../messages/messenger.js'
import { BroadcastTree } from './broadcast-tree.js'
import { type Arrival, Broadcasts, type KeptBroadcast } from './broadcast-buffer.js'
import { StateRumours, StateSync } from './shared-state-sync.js'
import { OrderedDelivery, type SequencePoint } from './ordered-delivery.js'

/** Interval of requests for broadcasts that gossip has missed. */
const REPAIR_MS = 2_000
const REPAIR_BYTES = 262_144
/** Until this time has passed, a broadcast may be on its way to a member that lacks it. */
const UNDER_WAY_MS = 1_000
/** With more than this many at once, repaired broadcasts are not gossiped on: others ask for them, too. */
const REPAIRED_GOSSIP_MAX = 16
/** Age of its oldest member up to which a cluster is starting: members that come later belong to it. */
const STARTING_SECONDS = 30
/** The longest body of a broadcast. */
const BROADCAST_BYTES_MAX = 65_536
/** The topic of calls between spreaders. */
const BROADCASTS = 'broadcasts'
const NO_BYTES = new Uint8Array(0)

interface SpreaderParts {
  readonly id: string
  /** The incarnation that this process started with: tells this run from earlier ones. */
  readonly incarnation: number
  readonly runtime: Runtime
  readonly node: SwimNode
  readonly protocol: ProtocolOptions
  readonly roster: Roster
  readonly messenger: Messenger
  readonly notifier: EventNotifier
}

/**
 * Spreads broadcasts and state to all members by gossip: each gossip interval one datagram goes to
 * each of `fanout` members, and members ask each other for what gossip has missed. This has rounds
 * and datagrams of its own, so that it neither delays the membership's news nor is delayed by it.
 */
export class Spreader {
  readonly states: SharedStateStore
  private readonly parts: SpreaderParts
  private readonly counters: MessageCounters
  private readonly broadcasts: Broadcasts
  private readonly tree: BroadcastTree
  private readonly inTurn: OrderedDelivery
  private readonly places: JoinOffsets
  private readonly rumours: StateRumours
  private readonly catchUp: StateSync
  /** Members whose state came in a page of all states: passed on only if a rumour of it follows. */
  private readonly untold = new Set<string>()
  private readonly jobs: Readonly<Record<'round' | 'repair', CoalescingTimer>>

  constructor(parts: SpreaderParts) {
    this.parts = parts
    const { id, incarnation, runtime, messenger } = parts
    this.counters = messenger.counters
    this.broadcasts = new Broadcasts({ origin: id, run: incarnation })
    this.states = new SharedStateStore(id, incarnation)
    this.rumours = new StateRumours({ states: this.states })
    this.jobs = {
      round: new CoalescingTimer(runtime, () => this.round()),
      repair: new CoalescingTimer(runtime, () => this.repair()),
    }
    const learn = (facts: Facts, from: string, passOn: boolean): boolean => {
      const isNew = this.learn(facts, from, passOn)
      this.wake()
      return isNew
    }
    this.catchUp = new StateSync({ ...parts, states: this.states, learn })
    const handOn = ({ topic, body, origin }: codec.Broadcast): void => {
      void this.parts.messenger.handlers.deliver(topic, Buffer.from(body), origin, 'broadcast')
    }
    const ask = (origin: string): void => void this.places.ask(origin)
    const skipped = (origin: string): void => {
      const what = `some ordered broadcasts from "${origin}" did not arrive in time`
      const effect =
        'so later ones are delivered without them; reload any state that is built from them'
      parts.notifier.fault(new GyreError('BROADCASTS_LOST', `${what}, ${effect}`))
    }
    this.inTurn = new OrderedDelivery({ runtime, handOn, ask, skipped })
    this.places = new JoinOffsets({
      ...parts,
      broadcasts: this.broadcasts,
      inTurn: this.inTurn,
      recover: (origin) => this.recover(origin),
    })
    const takeIn = (broadcast: codec.Broadcast): void => {
      // The tree reaches all by itself.
      this.takeIn(broadcast, { passOn: false })
      this.wake()
    }
    const missed = (broadcast: codec.Broadcast): void => this.gossip(broadcast)
    this.tree = new BroadcastTree({ ...parts, takeIn, missed })
    messenger.handlers.addInternal(BROADCASTS, (digest, from) => {
      return this.answerBroadcasts(digest, from)
    })
  }

  /** To be called once we are a member. Spreads our state: that of an earlier run no longer holds. */
  start(): void {
    this.rumours.queue(this.parts.id, 0)
    this.wake()
    this.catchUp.start()
  }

  /**
   * Spreads a broadcast of our own: by gossip if it is a short one among few, or else over the tree. Resolves
   * once there is room for the next.
   * @throws GyreError `BAD_OPTION`, `MESSAGE_TOO_LARGE`, `BUSY`
   */
  broadcast(topic: string, body: Uint8Array, isOrdered: boolean): Promise<void> {
    const { node } = this.parts
    const { broadcasts, tree } = this
    checkTopic(topic)
    checkBody(topic, body, BROADCAST_BYTES_MAX)
    tree.checkRoom()
    const broadcast = broadcasts.create(topic, body, isOrdered)
    this.counters.broadcastsSent++
    void this.parts.messenger.handlers.deliver(topic, Buffer.from(body), this.parts.id, 'broadcast')
    const isAlone = node.liveCount === 1
    const isLong = codec.broadcastBytes(broadcast) > node.messageBytesMax
    const byTree = !isAlone && (isLong || broadcasts.busy)
    const now = this.parts.runtime.now()
    if (byTree || isAlone) broadcasts.keep(now, broadcast, this.arrival())
    else broadcasts.spread(now, broadcast, this.arrival())
    this.wake()
    return byTree ? tree.send(broadcast) : Promise.resolve()
  }

  /** Resolves once our own broadcasts have gone out, or after `atMostMs`. */
  async sent(atMostMs: number): Promise<void> {
    const { runtime, node, protocol } = this.parts
    const { broadcasts, tree } = this
    const endsAt = runtime.now() + atMostMs
    while (runtime.now() < endsAt && node.liveCount > 1 && (broadcasts.left > 0 || !tree.idle)) {
      await sleep(runtime, protocol.gossipIntervalMs)
    }
  }

  /**
   * Raises the run number of our broadcasts to `run`. Members drop broadcasts of a lower run than the last
   * one they saw, for example after this machine's clock was set back.
   */
  outrun(run: number): void {
    this.broadcasts.outrun({ run: run - 1, sequence: Infinity })
  }

  /** Spreads the changes of our own state after a version. */
  spreadState(since: number): void {
    this.rumours.queue(this.parts.id, since)
    this.wake()
  }

  /** The ids of all live members. */
  get liveIds(): string[] {
    return this.parts.roster
      .all()
      .filter(isLiveMember)
      .map(({ id }) => id)
  }

  receive(from: string, packet: codec.ReceivedPacket): void {
    for (const broadcast of packet.broadcasts) this.takeIn(broadcast, { passOn: true })
    for (const facts of packet.facts) this.learn(facts, from)
    const { stateLow, stateHigh } = packet
    if (stateLow !== 0 || stateHigh !== 0) this.catchUp.compare(from, stateLow, stateHigh)
    this.wake()
  }

  /** A member has joined, or is back. */
  joined(id: string): void {
    this.places.note(id)
    this.inTurn.meet(id)
  }

  /** A member has been forgotten. */
  forget(id: string): void {
    this.broadcasts.forget(id)
    this.inTurn.forget(id)
    this.places.forget(id)
    this.states.forget(id)
    this.rumours.drop(id)
    this.untold.delete(id)
    this.catchUp.forget(id)
  }

  stop(): void {
    for (const job of Object.values(this.jobs)) job.stop()
    this.catchUp.stop()
    this.tree.stop()
    this.inTurn.stop()
  }

  /** Has gossip bring a broadcast to members that the tree has missed, if a datagram can take it. */
  private gossip(broadcast: codec.Broadcast): void {
    if (codec.broadcastBytes(broadcast) > this.parts.node.messageBytesMax) return
    this.broadcasts.spread(this.parts.runtime.now(), broadcast, this.arrival())
    this.wake()
  }

  /** How a broadcast comes in now. */
  private arrival(isLate: boolean = false): Arrival {
    const { node, runtime, roster } = this.parts
    const startedAt = node.epochSeconds(runtime.now()) - STARTING_SECONDS
    const isEarly = roster.oldestIncarnation >= startedAt
    return { isEarly, isLate }
  }

  /**
   * Picks the broadcasts that a member should get. If its process has started since they were sent, it is not
   * meant; or an earlier run of it was there, and has handled them: a second time, "restart" would never end.
   * Only while a cluster starts, members that come later get what was sent before, in their first run.
   */
  private isFor(id: string): (kept: KeptBroadcast) => boolean {
    const { metAt, runAt } = this.parts.roster.seen(id)
    return ({ since, isEarly }) => runAt <= since || (isEarly && runAt === metAt)
  }

  private answerBroadcasts(digest: Uint8Array, from: string): Uint8Array {
    // Who keeps none asks for none. We may have missed the only one.
    if (digest.length > 0 && !this.broadcasts.keeping) void this.fetchMissed(from)
    const isFor = this.isFor(from)
    const before = this.parts.runtime.now() - UNDER_WAY_MS
    const lacks = (kept: KeptBroadcast): boolean => kept.since <= before && isFor(kept)
    return codec.encodeBroadcasts(this.broadcasts.lacking(digest, REPAIR_BYTES, lacks))
  }

  /** Schedules the jobs for which there is something to do. */
  private wake(): void {
    const waiting = this.broadcasts.waiting || this.rumours.waiting
    if (waiting) this.jobs.round.schedule(this.parts.protocol.gossipIntervalMs)
    if (this.broadcasts.keeping) this.jobs.repair.schedule(REPAIR_MS)
  }

  private round(): void {
    const { roster, node } = this.parts
    const budget = rumourBudget('ln', node.liveCount)
    for (const to of roster.sample(this.parts.protocol.fanout)) {
      const room = node.messageBytesMax
      const broadcasts = this.broadcasts.pick(room, budget, this.isFor(to))
      const used = broadcasts.reduce((sum, one) => sum + codec.broadcastBytes(one), 0)
      const facts = this.rumours.pick(room - used, budget)
      if (broadcasts.length > 0 || facts.length > 0) {
        this.parts.messenger.post(to, codec.encodeUserPacket({ broadcasts, facts }))
      }
    }
    // When alone, what waits is kept for members that join later.
    if (node.liveCount > 1) this.wake()
  }

  /**
   * Takes in another member's broadcast. Returns whether it is new here. `passOn`: has gossip pass it on.
   * `isLate`: another member had kept it.
   */
  private takeIn(
    broadcast: codec.Broadcast,
    { passOn, isLate }: { readonly passOn: boolean; readonly isLate?: boolean },
  ): boolean {
    const { origin, run } = broadcast
    if (!this.mayBeRun(run)) return false
    if (origin === this.parts.id) this.broadcasts.outrun(broadcast)
    const others = origin !== this.parts.id && this.parts.roster.isKnown(origin)
    const isNew = others && this.broadcasts.isNew(broadcast)
    if (!isNew) {
      this.counters.broadcastsRepeated++
      return false
    }
    const now = this.parts.runtime.now()
    if (passOn) this.broadcasts.spread(now, broadcast, this.arrival(isLate))
    else this.broadcasts.keep(now, broadcast, this.arrival(isLate))
    this.inTurn.take(broadcast)
    return true
  }

  /** Asks a random member for the recent broadcasts that have not come here. */
  private async repair(): Promise<void> {
    this.broadcasts.expire(this.parts.runtime.now())
    for (const to of this.parts.roster.sample(1)) await this.fetchMissed(to)
    this.wake()
  }

  /** Fetches all the broadcasts that their sender still retains for us. Resolves with false if that fails. */
  private async recover(origin: string): Promise<boolean> {
    // A starting cluster would give a newcomer the whole history, but ordered delivery starts at its join.
    if (this.inTurn.isNewcomer(origin) && this.arrival().isEarly) return true
    const isFetched = await this.fetchMissed(origin)
    if (this.inTurn.isNewcomer(origin) || !this.inTurn.waits(origin)) return isFetched
    // The sender withholds its latest broadcasts, which it assumes to be in flight.
    await sleep(this.parts.runtime, UNDER_WAY_MS)
    return this.fetchMissed(origin)
  }

  /** Fetches the broadcasts that a member retains and we lack. Resolves with false if a request fails. */
  private async fetchMissed(from: string): Promise<boolean> {
    let [isMore, repaired] = [true, this.counters.broadcastsRepaired]
    let isFetched = true
    while (isMore) {
      const digest = this.broadcasts.digest()
      const missed = await this.parts.messenger.callInternal(from, BROADCASTS, digest).catch(() => {
        isFetched = false
        return NO_BYTES
      })
      const came = codec.decodeBroadcasts(missed)
      const areFew = came.length <= REPAIRED_GOSSIP_MAX
      for (const broadcast of came) {
        const passOn = areFew && codec.broadcastBytes(broadcast) <= this.parts.node.messageBytesMax
        if (this.takeIn(broadcast, { passOn, isLate: true })) this.counters.broadcastsRepaired++
      }
      // There may be more, if these were many.
      isMore = missed.length > REPAIR_BYTES / 2 && this.counters.broadcastsRepaired > repaired
      repaired = this.counters.broadcastsRepaired
    }
    this.wake()
    return isFetched
  }

  /** Takes in facts and passes them on, or notes that there are more. Returns whether they were new. */
  private learn(facts: Facts, from: string, passOn: boolean = true): boolean {
    const { owner } = facts
    if (!this.parts.roster.isKnown(owner) || !this.mayBeRun(facts.run)) return false
    if (owner === this.parts.id && this.states.supersedeForeignCopy(facts)) this.spreadState(0)
    const verdict = this.states.classify(facts)
    if (verdict === 'gap') this.catchUp.lacks(owner, from)
    if (verdict === 'wrong') this.counters.messagesMalformed++
    // The state came in a page before its rumour: passed on now, as if the rumour had come first.
    if (verdict === 'old' && passOn && this.untold.delete(owner)) this.pass(facts)
    if (verdict !== 'fits') return false
    this.catchUp.changed()
    for (const change of this.states.merge(facts)) {
      this.counters.stateChanges++
      const { value } = change
      this.parts.notifier.emit('state', { ...change, value: value && Uint8Array.from(value) })
    }
    if (passOn) this.pass(facts)
    else this.untold.add(owner)
    return true
  }

  /** A run has the incarnation with which it started: no member has one that is more than a day ahead. */
  private mayBeRun(run: number): boolean {
    const { node, runtime } = this.parts
    const mayBe = run <= node.epochSeconds(runtime.now()) + SKEW_SECONDS_MAX
    if (!mayBe) this.counters.messagesMalformed++
    return mayBe
  }

  private pass({ owner, since }: Facts): void {
    this.untold.delete(owner)
    this.rumours.queue(owner, since)
  }
}

/** The topic of the calls. */
const PLACE = 'place'
/** A sender may hear of us later than we hear from it. */
const TRIES = 5
const AGAIN_MS = 1_000

interface PlacesParts {
  readonly runtime: Runtime
  readonly messenger: Pick<Messenger, 'callInternal' | 'handlers'>
  readonly broadcasts: Pick<Broadcasts, 'place'>
  readonly inTurn: Pick<OrderedDelivery, 'waits' | 'enter'>
  /** Fetches the broadcasts that a sender still retains. Resolves with false if that fails. */
  readonly recover: (origin: string) => Promise<boolean>
}

/**
 * How far we were with our ordered broadcasts when each member joined, or was found alive again. It asks for
 * that, so that it does not wait for what it cannot get.
 */
export class JoinOffsets {
  private readonly parts: PlacesParts
  private readonly places = new Map<string, SequencePoint>()

  constructor(parts: PlacesParts) {
    this.parts = parts
    parts.messenger.handlers.addInternal(PLACE, (_body, from) => this.answer(from))
  }

  /** A member has joined, or is back. */
  note(id: string): void {
    this.places.set(id, this.parts.broadcasts.place)
  }

  forget(id: string): void {
    this.places.delete(id)
  }

  /** Recovers a member's ordered broadcasts, and skips those that the member does not retain. */
  async ask(origin: string): Promise<void> {
    const { runtime, messenger, inTurn, recover } = this.parts
    for (let tries = 0; tries < TRIES && inTurn.waits(origin); tries++) {
      if (tries > 0) await sleep(runtime, AGAIN_MS)
      const asked = messenger.callInternal(origin, PLACE, new Uint8Array(0))
      const [place] = codec.decodeBroadcasts(await asked.catch(() => new Uint8Array(0)))
      if (place === undefined || !(await recover(origin))) continue
      // If the gap has closed, broadcasts before `place` may still be in flight, and must not be skipped.
      if (inTurn.waits(origin)) inTurn.enter({ ...place, origin })
      return
    }
  }

  /** A place goes out as its broadcast, without what is in it. */
  private answer(from: string): Uint8Array {
    const place = this.places.get(from)
    return codec.encodeBroadcasts(place ? [{ ...place, topic: '', body: NO_BYTES }] : [])
  }
}
