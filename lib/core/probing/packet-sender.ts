import type { Endpoint } from '../../base/endpoint.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { Membership } from '../membership/membership.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { PacketWriter, RECEIVER_BYTES, type PacketHeader } from '../packets/packet-writer.js'
import type { Counters } from '../telemetry/counters.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { ALIVE, incarnationOf, stateOf } from '../view/status-word.js'

/** Shared by all engines of a process: the outbox is done with a packet before the next one begins. */
const sharedWriter = new PacketWriter()

/** Bytes of the tag and the length before a message. */
const MESSAGE_HEAD_BYTES = 4

/** Where the pings of a member have come from while it advertised another address. */
interface PingSource {
  readonly endpoint: Endpoint
  readonly advertised: Endpoint
}

interface PacketSenderDeps {
  readonly options: ProtocolOptions
  readonly label: number
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly membership: Membership
  readonly gossip: GossipScheduler
  readonly outbox: Outbox
  readonly counters: Counters
}

/**
 * Composes and sends datagrams: header, body, then rumours up to `mtuBytes`. A receiver that is not
 * alive in our view is told that first (Lifeguard's buddy system), so that it can refute. An unknown
 * sender gets only the bare answer, shorter than an ordinary ping.
 */
export class PacketSender implements PacketHeader {
  private readonly writer = sharedWriter
  label: number
  readonly from: string
  readonly mtuBytes: number
  private readonly buddy: boolean
  private readonly table: MemberTable
  private readonly membership: Membership
  private readonly gossip: GossipScheduler
  private readonly outbox: Outbox
  private readonly counters: Counters
  /** Members whose pings come from another address than they advertise, which may be wrong. */
  private readonly sources = new Map<MemberIndex, PingSource>()

  constructor(deps: PacketSenderDeps) {
    this.label = deps.label
    this.from = deps.table.id(deps.self)
    this.mtuBytes = deps.options.mtuBytes
    this.buddy = deps.options.buddy
    this.table = deps.table
    this.membership = deps.membership
    this.gossip = deps.gossip
    this.outbox = deps.outbox
    this.counters = deps.counters
  }

  ping(to: MemberIndex, sequence: number): void {
    this.begin()
    this.writer.ping(sequence, this.table.id(to))
    this.fillAndSend(this.table.endpoint(to), to)
  }

  /** Asks a process that is said to have our own id. */
  pingRival(to: Endpoint, sequence: number): void {
    this.begin()
    this.writer.ping(sequence, this.from)
    this.send(to)
  }

  /** A ping that is hardly expected to arrive: rumours would be wasted on it. */
  pingWithoutRumours(to: MemberIndex, sequence: number): void {
    this.begin()
    this.writer.ping(sequence, this.table.id(to))
    this.appendPriorityUpdates(to)
    this.send(this.table.endpoint(to))
  }

  /**
   * Answers the address that the ping came from. If the member's record has another endpoint, it is
   * told so: it may be another process of that id.
   */
  ack(to: Endpoint, receiver: MemberIndex, sequence: number): void {
    this.begin()
    this.writer.ack(sequence)
    const advertised = receiver === NO_MEMBER ? to : this.table.endpoint(receiver)
    if (to !== advertised) {
      this.sources.set(receiver, { endpoint: to, advertised })
      this.gossip.appendUpdate(
        this.writer,
        receiver,
        this.membership.suspicions.accuserOf(receiver),
      )
    } else if (this.sources.size > 0) this.sources.delete(receiver)
    this.fillAndSend(to, receiver)
  }

  pingReq(relay: MemberIndex, sequence: number, target: MemberIndex, budgetMs: number): void {
    this.begin()
    this.writer.pingReq(sequence, this.table.id(target), budgetMs)
    this.writer.addressTo(this.table.hash(relay))
    const advertised = this.table.endpoint(relay)
    this.fillAndSend(advertised, relay)
    const source = this.sources.get(relay)
    if (source?.advertised === advertised) this.send(source.endpoint)
  }

  nack(to: Endpoint, sequence: number): void {
    this.begin()
    this.writer.nack(sequence)
    this.fillAndSend(to, NO_MEMBER)
  }

  /** Sends rumours in a packet of their own. */
  rumours(to: MemberIndex): void {
    // Without our view hash: while rumours spread, views differ anyway. Pings and acks carry it.
    this.writer.begin(this, 0, 0)
    this.writer.addressTo(this.table.hash(to))
    this.fillAndSend(this.table.endpoint(to), to)
  }

  /** Whether the next packet is to carry our own record, since its receiver has accused us. */
  refuting = false

  /** Sends our own record to a member that has accused us: the rumour of it may not come there. */
  refute(to: MemberIndex): void {
    this.writer.begin(this, 0, 0)
    this.gossip.appendUpdate(this.writer, this.membership.self, 0)
    this.send(this.table.endpoint(to))
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.label ^ this.mtuBytes ^ this.from.charCodeAt(0)
  }

  private begin(): void {
    const { view } = this.membership
    this.writer.begin(this, view.low, view.high)
  }

  /** Sends a message of the cluster's users; the room left in the datagram is filled with rumours. */
  message(to: MemberIndex, bytes: Uint8Array): void {
    this.begin()
    this.writer.reserve(bytes.length)
    this.fill(to)
    this.writer.message(bytes, this.table.hash(to), incarnationOf(this.table.word(to)))
    this.send(this.table.endpoint(to))
  }

  /** The longest message that fits into a datagram, in bytes. */
  get messageBytesMax(): number {
    this.begin()
    return this.mtuBytes - this.writer.length - MESSAGE_HEAD_BYTES - RECEIVER_BYTES
  }

  private fillAndSend(to: Endpoint, receiver: MemberIndex): void {
    if (receiver !== NO_MEMBER) this.fill(receiver)
    this.send(to)
  }

  /** Adds news to the packet: first what concerns its receiver, then rumours. */
  private fill(receiver: MemberIndex): void {
    const isNotAlive = this.appendPriorityUpdates(receiver)
    if (this.gossip.rumours.size > 0) {
      this.gossip.fill(this.writer, this.membership.liveCount, isNotAlive ? receiver : NO_MEMBER)
    }
  }

  /**
   * Adds our own record, if we are refuting; and if the receiver is not alive in our view, that news.
   * Returns whether that is so.
   */
  private appendPriorityUpdates(receiver: MemberIndex): boolean {
    if (this.refuting) this.gossip.appendUpdate(this.writer, this.membership.self, 0)
    this.refuting = false
    const isNotAlive = this.buddy && stateOf(this.table.word(receiver)) !== ALIVE
    if (isNotAlive)
      this.gossip.appendUpdate(
        this.writer,
        receiver,
        this.membership.suspicions.accuserOf(receiver),
      )
    return isNotAlive
  }

  private send(to: Endpoint): void {
    this.counters.datagramsSent++
    this.counters.bytesSent += this.writer.length
    this.outbox.send(to, this.writer.bytes, this.writer.length)
  }
}
