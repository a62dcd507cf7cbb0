import { GyreError } from '../base/error.js'
import {
  ABSENT,
  STATE_NAMES,
  type Endpoint,
  type Standing,
  type MemberIndex,
} from '../core/index.js'
import type { EventNotifier, LogFields, LogLevel, Runtime } from '../runtime/index.js'
import type { Stream } from '../transport/index.js'
import type { ChannelOpen, KeyChange, PathMessage, Told } from '../conversations/index.js'
import { decodePosted, decodeUserPacket } from '../wire/index.js'
import type { Driver, DriverListener } from './driver/network-driver.js'
import type { Shutdown } from './shutdown-coordinator.js'
import { isLiveMember } from './members/member.js'
import type { StallRecords } from './members/stall-announcer.js'
import type { Roster } from './members/member-roster.js'
import { type Messenger, POST } from './messages/messenger.js'
import { explain, toldOf } from './diagnostics/explain-member.js'
import type { ClusterKeys } from './admin/cluster-keys.js'
import type { NetworkFaults } from './diagnostics/network-diagnosis.js'
import { answerView, type Judge, VIEW } from './diagnostics/cluster-diagnosis.js'
import { type ClusterStatus, STATUS, statsOf, statusOf } from './diagnostics/status.js'
import type { RelayServer } from './connectivity/relay-server.js'
import type { Paths } from './connectivity/peer-dialer.js'
import type { Joiner } from './joining/cluster-joiner.js'
import type { Reachability } from './connectivity/reachability-monitor.js'
import type { Snapshot } from './joining/snapshot-file.js'
import type { OperatorLog } from './members/cluster-event-logger.js'
import type { RingRegistry } from './rings/ring-registry.js'
import type { RingInquiry } from './dissemination/ring-list-fetcher.js'
import type { Spreader } from './dissemination/gossip-disseminator.js'

/** Minimum interval between reachability checks. */
const LOOK_MS = 250
/** Minimum interval between two reports that file descriptors have run out. */
const UNOPENED_TOLD_MS = 60_000

const NO_BYTES = new Uint8Array(0)

/** The components to which inbound events are dispatched. */
export interface InboundParts {
  readonly id: string
  /** The name of the cluster. */
  readonly name: string
  readonly runtime: Runtime
  readonly driver: Driver
  readonly joiner: Joiner
  readonly reachability: Reachability
  readonly dialer: Pick<Paths, 'fromStandby'>
  readonly relayServer: RelayServer
  readonly rings: RingRegistry
  readonly messenger: Messenger
  readonly spreader: Spreader
  readonly inquiry: RingInquiry
  readonly snapshot: Snapshot | undefined
  readonly notifier: EventNotifier
  readonly operatorLog: OperatorLog
  /** The incarnation that this process started with. */
  readonly incarnation: number
  readonly roster: Roster
  readonly shutdown: Shutdown
  readonly keys: ClusterKeys | undefined
  /** Whether the options or the snapshot provide any address to join through. */
  readonly hasSeeds: boolean
  /** Whether a process without a key can join over the network. */
  readonly open: boolean
  readonly networkFaults: NetworkFaults
  readonly judge: Judge
  /** Called when another member is seen for the first time. */
  readonly met: () => void
}

/**
 * Dispatches the events and messages from the network driver to the components that handle them.
 */
export class Inbound implements DriverListener {
  /**
   * Prepares the announcements that the heartbeat thread sends during a stall. Undefined without
   * that thread.
   */
  stallRecords: StallRecords | undefined
  private readonly parts: InboundParts
  private wasAlone = false
  private lookAt = 0
  /**
   * The number of connections that had failed for lack of a file descriptor at the last report, and
   * the time of that report.
   */
  private unopened = { count: 0, toldMs: -Infinity }

  constructor(parts: InboundParts) {
    this.parts = parts
    parts.messenger.handlers.addInternal(STATUS, () => this.statusAsJson())
    parts.messenger.handlers.addInternal(POST, (body, from) => this.posted(from, body))
    parts.messenger.handlers.addInternal(VIEW, (question) => answerView(parts.roster, question))
  }

  /**
   * Whether this member has no live peers although it should, because the seeds point to other
   * members or a member is faulty.
   */
  get alone(): boolean {
    const { joiner, roster } = this.parts
    const misses = (): boolean => roster.all().some(({ state }) => state === 'faulty')
    return this.isSingle && (joiner.expectsOthers || misses())
  }

  /**
   * Whether this member has seeds but no live peers. Peers may still appear even if the seeds
   * currently resolve only to this member.
   */
  private get isSingle(): boolean {
    const { hasSeeds, driver, shutdown } = this.parts
    return hasSeeds && driver.node.liveCount === 1 && !shutdown.over
  }

  changed(slot: MemberIndex, from: Standing, to: Standing): void {
    const { roster, messenger, spreader, snapshot, notifier, operatorLog } = this.parts
    if (to === ABSENT) {
      const gone = roster.remove(slot)
      messenger.disconnect(gone.id, false)
      spreader.forget(gone.id)
      notifier.enqueue(() => notifier.emit('forgotten', gone))
      return
    }
    const was = STATE_NAMES[from]
    const { member, before, isNews } = roster.update(slot, was)
    const hasSlowed = member.degraded !== (before?.degraded ?? false)
    notifier.enqueue(() => {
      if (member.state !== was) operatorLog.member(member, was)
      if (hasSlowed) operatorLog.degraded(member)
    })
    const hasJumped = before !== undefined && member.incarnation > before.incarnation + 1
    if (member.isSelf && hasJumped) spreader.outrun(member.incarnation)
    const wasLive = before !== undefined && isLiveMember(before)
    if (isLiveMember(member) && !wasLive) spreader.joined(member.id)
    if (from === ABSENT) this.parts.met()
    this.parts.inquiry.follow(member.id)
    if (!isLiveMember(member)) messenger.disconnect(member.id, member.state === 'left')
    else if (before && before.endpoint !== member.endpoint) messenger.disconnect(member.id, false)
    else if (before && before.incarnation < member.incarnation) messenger.redial(member.id)
    snapshot?.touch()
    if (isNews) notifier.enqueue(() => notifier.emit('member', member, was))
  }

  superseded(by: Endpoint): void {
    this.parts.notifier.enqueue(() => this.parts.shutdown.supersede(by))
  }

  settled(): void {
    const { notifier, rings, driver } = this.parts
    this.stallRecords?.look()
    if (driver.loop.latest >= this.lookAt) {
      this.lookAt = driver.loop.latest + LOOK_MS
      const now = this.parts.runtime.now()
      this.parts.reachability.look(now)
      this.parts.networkFaults.look(now)
    }
    if (!notifier.flush(this.refreshRings)) return
    rings.yieldSlotsIfIsolated()
    this.watchAlone()
    if (driver.transport.failures.streamsUnopened > this.unopened.count) this.tellUnopened()
  }

  private readonly refreshRings = (): void => this.parts.rings.refresh()

  failed(error: unknown): void {
    this.parts.shutdown.fail(error)
  }

  message(from: string, bytes: Uint8Array): void {
    const kept = Buffer.from(bytes)
    this.parts.notifier.enqueue(() => this.receive(from, kept, false))
  }

  explain(about: string): Told {
    const { id, driver, roster } = this.parts
    const of = about || id
    return toldOf(explain(driver, of, roster.get(of)))
  }

  status(): ClusterStatus {
    const { driver, messenger, shutdown } = this.parts
    const { name, runtime, roster, rings, keys, open, networkFaults, reachability } = this.parts
    const stats = statsOf(driver, messenger.counters)
    const seen = statusOf({
      name,
      runtime,
      driver,
      roster,
      rings,
      keys,
      open,
      networkFaults,
      reachability,
      stats,
      phase: shutdown.phase,
      alone: this.alone,
    })
    return { ...seen, troubles: this.parts.judge.troubles(seen) }
  }

  /** Writes a log entry on behalf of an adapter or operator. */
  log(level: LogLevel, fields: LogFields, sentence: string): void {
    this.parts.notifier.log(level, fields, sentence)
  }

  /**
   * Returns a member's status as JSON. The status of a peer is fetched on behalf of the operator,
   * who may be unable to reach that peer.
   */
  async statusAsJson(of: string = ''): Promise<Uint8Array> {
    const { id, messenger } = this.parts
    if (of === '' || of === id) return Buffer.from(JSON.stringify(this.status()))
    return messenger.callInternal(of, STATUS, NO_BYTES).catch(() => NO_BYTES)
  }

  channel(stream: Stream, open: ChannelOpen): Promise<void> {
    return this.parts.messenger.serve(stream, open)
  }

  fromStandby(member: string): Promise<Stream> | undefined {
    return this.parts.dialer.fromStandby(member)
  }

  path(stream: Stream, first: PathMessage): Promise<boolean> {
    return this.parts.relayServer.serve(stream, first)
  }

  keyChange(change: KeyChange): Promise<string> {
    return this.parts.keys?.change(change) ?? Promise.resolve('we have no keys')
  }

  /** Handles a packet that was sent over TCP because datagrams do not get through. */
  private posted(from: string, body: Uint8Array): Uint8Array {
    const posted = decodePosted(body)
    const isForUs = posted !== undefined && posted.receiverIncarnation >= this.parts.incarnation
    if (isForUs && this.parts.roster.isLive(from)) this.receive(from, posted.packet, true)
    return NO_BYTES
  }

  /** Decodes and dispatches an application packet from a live member. */
  private receive(from: string, bytes: Uint8Array, isDetoured: boolean): void {
    const { messenger, rings, spreader } = this.parts
    const packet = decodeUserPacket(bytes)
    if (packet === undefined) {
      messenger.counters.messagesMalformed++
      return
    }
    const { topic, body } = packet.datagram
    if (topic !== '') void messenger.handlers.deliver(topic, body, from, 'send')
    const { ring, reverse } = packet
    if (reverse) void this.parts.relayServer.answerReverse(from, reverse)
    if (ring && !rings.receive(from, ring.name, ring.message, isDetoured))
      messenger.counters.messagesUnhandled++
    spreader.receive(from, packet)
  }

  private tellUnopened(): void {
    const { driver, runtime, notifier } = this.parts
    const now = runtime.now()
    if (now < this.unopened.toldMs + UNOPENED_TOLD_MS) return
    const { streamsUnopened } = driver.transport.failures
    const count = streamsUnopened - this.unopened.count
    this.unopened = { count: streamsUnopened, toldMs: now }
    const sentence = `no file descriptor was left for ${count} streams to other members`
    notifier.fault(new GyreError('NO_DESCRIPTORS', `${sentence}: raise the limit (ulimit -n)`))
  }

  private watchAlone(): void {
    const { driver, shutdown, joiner, runtime, notifier } = this.parts
    const alone = this.isSingle && driver.node.started && !shutdown.begun
    if (alone && !this.wasAlone) {
      joiner.keepTrying()
      runtime.soon(() => {
        notifier.log('info', { event: 'alone' }, 'no other member can be reached: trying again')
        notifier.emit('alone')
      })
    }
    this.wasAlone = alone
  }
}
