import type { ProtocolOptions } from '../options/protocol-options.js'
import type { PacketWriter } from '../packets/packet-writer.js'
import { MAX_UPDATES } from '../packets/wire-constants.js'
import { TIMER, type Timers } from '../time/timers.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { NO_RUMOUR, rumourBudget, RumourQueue, type Rumour } from './rumour-queue.js'

/** Scratch shared by all nodes of this process: the rumours of the packet that is being filled. */
const picked = new Int32Array(MAX_UPDATES)

/** A packet counts as full once this many rumours were too long for the rest of it. */
const MAX_MISFITS = 4

/**
 * Sends of a confirmation. With 3 it reaches 94 of 100 members in a cluster of any size,
 * since the part s that it misses is e^(−3·(1 − s)).
 */
const CONFIRM_SENDS = 3
/** Sends of a suspicion: it reaches 98 of 100 members, and its confirmations reach more. */
const SUSPECT_SENDS = 4

/** New rumours go out at once, unless more than this many rounds are ahead of `PACE` already. */
const BURST = 3
/** The value of `lost` when all probes are lost. */
const LOSS_SCALE = 65_536
/** The greatest factor by which loss raises a budget. */
const MAX_LOSS_FACTOR = 2
/** The least time between rounds on average, in gossip intervals. */
const PACE = 0.5

/**
 * Decides which rumours are sent, and when. They are added to packets that are sent anyway. New
 * ones also go out at once, in a round of gossip, and then every gossip interval until each has
 * been sent as often as its budget says. After many deaths news comes faster than rounds may follow
 * each other: then one round carries many rumours.
 */
export class GossipScheduler {
  readonly rumours: RumourQueue = new RumourQueue()
  private budget = 0
  private budgetMembers = 0
  /** The part of probes whose ping or ack was lost, times 2¹⁶: a moving average over about 16 probes. */
  private lost = 0
  /** Time at which the next round would be due if all kept the average pace (the GCRA of ITU-T I.371). */
  private pacedUntil = 0
  private readonly options: ProtocolOptions
  private readonly table: MemberTable
  private readonly timers: Timers

  constructor(options: ProtocolOptions, table: MemberTable, timers: Timers) {
    this.options = options
    this.table = table
    this.timers = timers
  }

  /** Starts a rumour about a member. With the option `forward` it is sent at once, by the next tick. */
  spread(now: number, member: MemberIndex, accuser: number): void {
    this.rumours.queue(member, accuser)
    this.scheduleRound(now)
  }

  /**
   * Starts a rumour about a member that has changed. A suspicion is sent less often: a member that
   * misses it still hears how it ends, and the suspect itself is told with every packet to it.
   */
  spreadChange(
    now: number,
    member: MemberIndex,
    accuser: number,
    suspected: boolean,
    liveMembers: number,
  ): void {
    const sendsToSkip = suspected ? this.sendsToSkip(SUSPECT_SENDS, liveMembers) : 0
    this.rumours.queue(member, accuser, sendsToSkip)
    this.scheduleRound(now)
  }

  /**
   * Starts a rumour that confirms a suspicion which is known already. It only shortens the time-out
   * of the suspicion, so it need not reach all members.
   */
  confirm(now: number, member: MemberIndex, accuser: number, liveMembers: number): void {
    this.rumours.queue(member, accuser, this.sendsToSkip(CONFIRM_SENDS, liveMembers))
    this.scheduleRound(now)
  }

  /** How many sends to skip, so that a rumour is sent only `sends` times (more often under loss). */
  private sendsToSkip(sends: number, liveMembers: number): number {
    if (this.options.rumourBudget !== 'ln') return 0
    return Math.max(0, this.budgetFor(liveMembers) - Math.ceil(sends * this.lossFactor))
  }

  /** Measures loss by a probe whose target is alive; `lost`: the direct ping or its ack was lost. */
  recordProbe(lost: boolean): void {
    if (!lost && this.lost === 0) return
    this.lost += ((lost ? LOSS_SCALE : 0) - this.lost) >> 4
    this.budgetMembers = 0
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.budget ^ this.rumours.warm()
  }

  private scheduleRound(now: number): void {
    // With a fanout of 0 there are no rounds: rumours only go out with other packets.
    if (this.options.fanout === 0) return
    const { forward, gossipIntervalMs } = this.options
    const earliest = this.pacedUntil - BURST * PACE * gossipIntervalMs
    const at = forward ? Math.max(now, earliest) : now + gossipIntervalMs
    this.timers[TIMER.gossip] = Math.min(this.timers[TIMER.gossip], at)
  }

  /** A round has gone out to `peers` members. If there were none, rumours wait for the next newcomer. */
  finishRound(now: number, peers: number): void {
    this.pacedUntil = Math.max(now, this.pacedUntil) + PACE * this.options.gossipIntervalMs
    const idle = this.rumours.size === 0 || peers === 0
    this.timers[TIMER.gossip] = idle ? Infinity : now + this.options.gossipIntervalMs
  }

  /** Adds an update about one member to a packet, out of turn, without counting it as a send. */
  appendUpdate(writer: PacketWriter, member: MemberIndex, accuser: number): void {
    writer.update(this.table, member, this.rumours.accuserOf(member) || accuser)
  }

  /** Fills the rest of a packet with rumours, except the one about `told`, which is in it already. */
  fill(writer: PacketWriter, liveMembers: number, alreadyIncluded: MemberIndex = NO_MEMBER): void {
    const { rumours } = this
    let count = 0
    let misfits = 0
    let rumour = rumours.first()
    while (rumour !== NO_RUMOUR && misfits < MAX_MISFITS && count < MAX_UPDATES) {
      const member = rumours.memberOf(rumour)
      if (member !== alreadyIncluded) {
        const alone = writer.updates === 0 && !writer.reserved
        const fits = writer.update(this.table, member, rumours.accuser(rumour))
        // Too long for a packet of its own: counted as sent, or it would stay for ever.
        if (fits || alone) picked[count++] = rumour
        if (!fits) misfits++
      }
      rumour = rumours.after(rumour)
    }
    const budget = this.budgetFor(liveMembers)
    for (let i = 0; i < count; i++) rumours.recordSend(picked[i] as Rumour, budget)
  }

  /** Sends of a rumour. Cached: a logarithm per packet is measurable. */
  private budgetFor(liveMembers: number): number {
    if (this.budgetMembers !== liveMembers) {
      this.budgetMembers = liveMembers
      const { rumourBudget: formula } = this.options
      const lossFactor = formula === 'ln' ? this.lossFactor : 1
      this.budget = Math.ceil(lossFactor * rumourBudget(formula, liveMembers))
    }
    return this.budget
  }

  /**
   * The factor that makes up for loss: 1 / (1 − p), where p is the part of packets that is lost.
   * The square root is there because `lost` covers a ping and its ack, which both arrive with a
   * chance of (1 − p)².
   */
  private get lossFactor(): number {
    return Math.min(MAX_LOSS_FACTOR, 1 / Math.sqrt(1 - this.lost / LOSS_SCALE))
  }
}
