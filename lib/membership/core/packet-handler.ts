import type { Endpoint } from '../../base/endpoint.js'
import { utf8Equals } from '../../base/utf8.js'
import type { GossipScheduler } from './gossip/gossip-scheduler.js'
import { FROM_GOSSIP, type Membership } from './membership/membership.js'
import type { EngineOptions } from './options/protocol-options.js'
import type { Outbox } from './packets/outbox.js'
import { PACKET, PacketReader } from './packets/packet-reader.js'
import type { FailureDetector } from './probing/failure-detector.js'
import type { IdConflictResolver } from './probing/id-conflict-resolver.js'
import type { PacketSender } from './probing/packet-sender.js'
import type { ProbeRelay } from './probing/probe-relay.js'
import { ViewComparator } from './sync/view-comparator.js'
import type { Counters } from './telemetry/counters.js'
import { NO_MEMBER, type MemberIndex } from './view/member-directory.js'
import type { MemberTable } from './view/member-table.js'
import { isLive, stateOf, SUSPECT } from './view/status-word.js'

/**
 * All `SwimNode` instances in the process share one packet reader. Each reader preallocates 127
 * updates, so one reader per node would use too much memory in a simulation of thousands of nodes.
 * Sharing is safe because `receive` is never re-entered.
 */
const sharedReader = new PacketReader()

/**
 * The membership summary that is included in a TCP ping or ack. It lets two members stay in sync
 * even if UDP is blocked.
 */
export interface ToldView {
  /**
   * The two halves of the hash of the sender's membership list. Both are 0 if the hash is not
   * provided.
   */
  readonly viewLow?: number
  readonly viewHigh?: number
  /** The receiver's state and incarnation according to the sender, packed as a `Word`. */
  readonly word?: number
}

/** This object is reused for every ping-req, to avoid allocating. */
const request = {
  from: '' as Endpoint,
  requester: NO_MEMBER,
  requesterSequence: 0,
  target: NO_MEMBER,
  budgetMs: 0,
}

interface PacketHandlerDeps {
  readonly options: EngineOptions
  readonly label: number
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly membership: Membership
  readonly gossip: GossipScheduler
  readonly detector: FailureDetector
  readonly probeRelay: ProbeRelay
  readonly sender: PacketSender
  readonly idConflict: IdConflictResolver
  readonly outbox: Outbox
  readonly counters: Counters
}

/**
 * Handles incoming datagrams. It validates the whole packet, merges the piggybacked updates, and
 * then dispatches the ping, ack or other body to the responsible component.
 */
export class PacketHandler {
  private readonly reader = sharedReader
  private readonly options: EngineOptions
  /** The hash of our cluster's name. Packets with a different label are dropped. */
  label: number
  private readonly self: MemberIndex
  private readonly table: MemberTable
  private readonly membership: Membership
  private readonly gossip: GossipScheduler
  private readonly detector: FailureDetector
  private readonly probeRelay: ProbeRelay
  private readonly sender: PacketSender
  private readonly idConflict: IdConflictResolver
  private readonly outbox: Outbox
  private readonly counters: Counters
  readonly comparator: ViewComparator

  constructor(deps: PacketHandlerDeps) {
    this.options = deps.options
    this.label = deps.label
    this.self = deps.self
    this.table = deps.table
    this.membership = deps.membership
    this.gossip = deps.gossip
    this.detector = deps.detector
    this.probeRelay = deps.probeRelay
    this.sender = deps.sender
    this.idConflict = deps.idConflict
    this.outbox = deps.outbox
    this.counters = deps.counters
    this.comparator = new ViewComparator(deps.options)
  }

  /**
   * Handles a datagram. The bytes are not retained after the call. Returns false for a datagram that
   * is malformed or belongs to another cluster, which is counted and dropped.
   */
  receive(now: number, from: Endpoint, bytes: Uint8Array, length: number): boolean {
    const { counters, reader } = this
    if (!reader.read(bytes, length)) counters.droppedMalformed++
    else if (reader.label !== this.label) counters.droppedLabel++
    else {
      this.apply(now, from, bytes)
      return true
    }
    return false
  }

  /** Handles the membership summary in a peer's TCP ping or ack. */
  receivePeerView(
    now: number,
    member: MemberIndex,
    { viewLow = 0, viewHigh = 0, word = 0 }: ToldView,
  ): void {
    if (member === NO_MEMBER || !isLive(this.table.word(member))) return
    // If the peer suspects us, our UDP packets may not be getting through. Start a sync, which
    // delivers our refutation over TCP so that the peer can gossip it.
    if (this.membership.own.refuteIfAccused(now, word | 0) && this.options.sync)
      this.outbox.sync(member)
    else this.compareViews(now, member, viewLow | 0, viewHigh | 0)
  }

  private apply(now: number, from: Endpoint, bytes: Uint8Array): void {
    const { counters, reader, membership } = this
    const sender = this.senderOf(bytes)
    if (sender === this.self) this.handleOwnId(now, from, bytes)
    else if (reader.kind === PACKET.ping && !this.isForUs(bytes)) counters.droppedTarget++
    else if (this.isMisdelivered) {
      if (sender !== NO_MEMBER && reader.kind === PACKET.message) counters.droppedMessages++
      else counters.droppedTarget++
    } else {
      if (reader.updatesRefused > 0) counters.refusedBounds += reader.updatesRefused
      for (let i = 0; i < reader.updateCount; i++) {
        if (reader.isAnnouncement) membership.mergeAnnounced(now, reader.updates[i], bytes)
        else membership.merge(now, reader.updates[i], bytes, FROM_GOSSIP)
      }
      if (sender !== NO_MEMBER && stateOf(this.table.word(sender)) === SUSPECT)
        membership.suspicions.recordDatagram(sender)
      if (membership.own.isAccusedInPacket) this.refute(sender)
      // The address of an unknown sender may be spoofed, so we send such a sender an ack without
      // rumours. This prevents traffic amplification attacks.
      if (reader.kind === PACKET.ping) this.sender.ack(from, sender, reader.sequence)
      this.handleBody(now, from, bytes, sender === NO_MEMBER ? this.senderOf(bytes) : sender)
    }
  }

  /**
   * Handles a packet whose sender has our own member id. It may be a ping or ack from another
   * process that is checking for an id conflict. It may also be one of our own packets, reflected
   * back to us by the network.
   */
  private handleOwnId(now: number, from: Endpoint, bytes: Uint8Array): void {
    const { reader, idConflict, sender } = this
    const { kind, sequence } = reader
    if (kind === PACKET.ack && idConflict.ack(now, sequence)) return
    const asks = kind === PACKET.ping && this.isForUs(bytes) && !idConflict.isOurs(sequence)
    if (asks) sender.ack(from, NO_MEMBER, sequence)
    else this.counters.droppedReflected++
  }

  private refute(accuser: MemberIndex): void {
    this.membership.own.isAccusedInPacket = false
    if (accuser === NO_MEMBER || !this.options.challenge) return
    // Piggyback the refutation on the ack if we are about to send one.
    if (this.reader.kind === PACKET.ping) this.sender.refuting = true
    else this.sender.refute(accuser)
  }

  /** Dispatches the body of a packet, and then compares the sender's membership hash with ours. */
  private handleBody(now: number, from: Endpoint, bytes: Uint8Array, sender: MemberIndex): void {
    const { counters, reader } = this
    if (reader.kind === PACKET.ping) this.detector.pinged(now, sender)
    else if (reader.kind === PACKET.pingReq) this.relay(now, from, bytes, sender)
    else if (reader.kind === PACKET.ack) {
      const ours = this.detector.ack(now, reader.sequence, sender)
      if (!ours) this.probeRelay.forwardAck(reader.sequence, sender)
    } else if (reader.kind === PACKET.nack) {
      if (!this.detector.nack(now, reader.sequence, sender)) counters.staleAnswers++
    } else if (reader.kind === PACKET.message) this.deliverMessage(bytes, sender)
    if (sender === NO_MEMBER || !isLive(this.table.word(sender))) return
    this.compareViews(now, sender, reader.viewLow, reader.viewHigh)
  }

  /**
   * Passes an application message to the outbox, provided that it comes from a live member and is
   * addressed to this process.
   */
  private deliverMessage(bytes: Uint8Array, sender: MemberIndex): void {
    const { messageOffset, messageLength, receiver, receiverIncarnation } = this.reader
    const isOurs = (this.table.hash(this.self) ^ receiver) === 0
    // Drop a message that is addressed to an earlier process with our id, because it was either
    // delayed or replayed.
    const isNow = receiverIncarnation >= this.membership.own.startIncarnation
    const isLiveSender = sender !== NO_MEMBER && isLive(this.table.word(sender))
    if (!isLiveSender || !isOurs || !isNow) this.counters.droppedMessages++
    else this.outbox.message?.(sender, bytes.subarray(messageOffset, messageOffset + messageLength))
  }

  private senderOf(bytes: Uint8Array): MemberIndex {
    return this.table.find(bytes, this.reader.fromOffset, this.reader.fromLength)
  }

  /**
   * True if the packet is addressed to a different member. This can happen if we have reused an
   * address to which another cluster is still sending packets. A known sender proves nothing, because
   * both clusters may use the same ids.
   */
  private get isMisdelivered(): boolean {
    const { receiver } = this.reader
    return receiver !== 0 && (receiver ^ this.table.hash(this.self)) !== 0
  }

  private isForUs(bytes: Uint8Array): boolean {
    const { targetOffset, targetLength } = this.reader
    return utf8Equals(this.table.id(this.self), bytes, targetOffset, targetLength)
  }

  private relay(now: number, from: Endpoint, bytes: Uint8Array, requester: MemberIndex): void {
    const { reader } = this
    request.from = from
    request.requester = requester
    request.requesterSequence = reader.sequence
    request.target = this.table.find(bytes, reader.targetOffset, reader.targetLength)
    request.budgetMs = reader.budgetMs >>> 0
    this.probeRelay.relay(now, request, this.detector.nextSequence())
  }

  private compareViews(now: number, peer: MemberIndex, low: number, high: number): void {
    const { membership } = this
    if (low === 0 && high === 0) return
    const { view } = membership
    const equal = low === view.low && high === view.high
    const pair = equal ? 0 : (Math.imul(low, 0x9e3779b1) ^ view.low) | 1
    const repair = this.comparator.observe(
      now,
      pair,
      membership,
      peer,
      equal ? 0 : this.gossip.backoffMs,
    )
    if (repair && this.options.sync) this.outbox.sync(peer)
  }
}
