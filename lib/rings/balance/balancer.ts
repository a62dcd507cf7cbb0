import type { Participant } from '../ownership/index.js'
import { ImbalanceDetector } from './imbalance-detector.js'
import { LoadBoard, isComparable } from './load-board.js'
import type { LoadMeter, MeteredSlots } from './load-meter.js'
import {
  type BalanceMessage,
  type LoadFigure,
  MAX_PINS_PER_PAGE,
  MAX_RANK,
  NO_LIMIT,
  type Offer,
  type OfferedSlot,
  PAGES,
  type Pin,
  type Refusal,
  type SlotLoad,
  isValidMessage,
} from './messages.js'
import { MoveDamper } from './move-damper.js'
import { MoveJudge } from './move-judge.js'
import { GOAL, type PlannedOffer, cheapestFirst, fill, planOffer, sumOf } from './offer-planner.js'
import { type BalanceNetwork, PinExchange } from './pin-exchange.js'
import type { WorkTally } from './work-tally.js'

/** The interval at which `Balancer.round` must be called. */
export const ROUND_MS = 2_000
/** The pins of each page that only a slot's unpinned owner may use, so that pins can always be retired. */
const RESERVED_PINS = 16
/** The part of a trade after which no further slots are added, because they would be tiny. */
const TRADE_FILL = 0.9
/** A member does not know its load while a larger fraction of its slots has not been measured. */
const MAX_UNMEASURED = 0.1
/** Below this many calls per second, a slot is not reported as hot, because chance can explain it. */
const MIN_HOT_CALLS = 1
/** A slot that equals a fair share is not hot, even after a rounding error. */
const HOT_SHARES = 1.001
/** The part of its fair share that a member accepts while its ability to do the work is in doubt. */
const PROBE_SHARE = 0.15
const JUST_MOVED_SECONDS = 60

export interface BalancerHost extends BalanceNetwork, Omit<MeteredSlots, 'isPlacedHere'> {
  /** Returns the member on which a slot is placed if pins are ignored. */
  unpinnedOwner(slot: number): string | undefined
  /** Whether a slot has data that this member's version cannot run. */
  isTooNew(slot: number): boolean
  /** Whether the member can own slots, according to the ring's options. */
  isEligible(member: Participant): boolean
  /** Returns a reason if the member is short of memory, or could not do the work of further slots yet. */
  refusesSlots(): Refusal | undefined
}

/** The measured load of the slots that are placed on this member. */
interface Survey {
  /** The slots that have load, heaviest first. */
  readonly slots: readonly SlotLoad[]
  readonly load: number
}

/**
 * Moves load from overloaded members to others, without a leader:
 *
 *     every member ──load───► all         its load, which lets each member compute the mean
 *     sender ────────offer──► receiver    slots with their loads, once the sender is clearly overloaded
 *     receiver ──────pins───► all         a pin for each slot that the receiver accepts
 *
 * The receiver decides from its own current load, so several senders cannot swamp it. A pin only changes
 * the placement, and the ownership protocol then moves the slot by an ordinary handoff. Read `pins` after
 * each input. `MoveJudge` keeps slots from a member that cannot do their work, and `MoveDamper` makes
 * moves rarer while they do not pay.
 */
export class Balancer {
  /** The members that keep all pins from applying, because they lack the option. */
  blockers: readonly string[] = []
  /** The number of slots that this member has accepted from other members. */
  acceptedSlots = 0
  private readonly id: string
  private readonly slots: number
  /** Undefined if this member only applies the pins of the others. */
  private readonly meter: LoadMeter | undefined
  private readonly host: BalancerHost
  private readonly exchange: PinExchange
  private readonly board: LoadBoard
  private readonly detector = new ImbalanceDetector()
  private readonly damper = new MoveDamper()
  private readonly judge: MoveJudge | undefined
  /** The members that announce another version. They are left out of this member's balancing. */
  private otherVersions: ReadonlySet<string> = new Set()
  private roundAt: number | undefined
  /** The previous round's offer. Its receiver is skipped once, because it may be unable to accept. */
  private lastOffer: PlannedOffer | undefined
  /** The heaviest slot that was refused for lack of a free pin since the previous round. */
  private crowdedOut: SlotLoad | undefined

  constructor(id: string, slots: number, meter: LoadMeter | undefined, host: BalancerHost) {
    this.id = id
    this.slots = slots
    this.meter = meter
    this.host = host
    this.exchange = new PinExchange(id, host)
    this.board = new LoadBoard(id)
    this.judge = meter && new MoveJudge(meter, host, (slot) => this.targetOf(slot) === id)
  }

  /** The member to which each pinned slot belongs. The map is replaced whenever it changes. */
  get pins(): ReadonlyMap<number, string> {
    return this.exchange.table.owners
  }

  /** Returns the latest figure of each member whose load can be compared with the local load. */
  figures(): Map<string, LoadFigure> {
    const own = this.board.figureOf(this.id)
    if (own === undefined) return new Map()
    const others = this.board.others(own.isCost).map((other) => [other.id, other] as const)
    return new Map([[this.id, own], ...others])
  }

  /** Handles a change of the members. */
  follow(members: readonly Participant[]): void {
    const { id, exchange, board } = this
    const live = members.filter(({ part, state }) => {
      return part !== 'out' && (state === 'alive' || state === 'suspect')
    })
    const lacking = live.filter(({ balanceId }) => !balanceId).map((member) => member.id)
    this.blockers = lacking.length < live.length ? lacking.sort() : []
    const active = lacking.length === 0 ? live : []
    const eligible = active.filter((member) => this.host.isEligible(member) && member.weight !== 0)
    const announcing = members.filter(({ balanceId }) => balanceId)
    exchange.table.follow(
      new Map(announcing.map((member) => [member.id, member.balanceId as number])),
      eligible.map((member) => member.id),
    )
    const own = members.find((member) => member.id === id)?.version
    const differing = eligible.filter(({ version }) => own && version && version !== own)
    this.otherVersions = new Set(differing.map((member) => member.id))
    const equals = eligible.filter((member) => !this.otherVersions.has(member.id))
    const weights = new Map(equals.map((member) => [member.id, member.weight ?? 1]))
    if (board.follow(weights)) {
      this.detector.membersChanged()
      this.damper.membersChanged()
    }
    exchange.setPeers(active.map((member) => member.id).filter((other) => other !== id))
    if (weights.has(id)) return
    this.roundAt = undefined
    this.dropPins(() => true)
  }

  /** Handles a message from another member. Returns false, and changes nothing, if it is invalid. */
  receive(from: string, message: BalanceMessage): boolean {
    if (!isValidMessage(message, this.slots)) return false
    if (message.kind === 'poll') this.exchange.answer(from, message.hashes)
    else if (message.kind === 'pins') this.exchange.receive(message)
    else if (message.kind === 'offer') this.consider(from, message)
    else if (message.kind === 'verdict') this.judge?.receive(from, message, this.roundAt ?? 0)
    else if (message.kind === 'load' && this.board.weightOf(from) > 0) {
      this.board.record(from, message)
      this.exchange.compareVersion(from, message.pinsVersion)
    }
    return true
  }

  /** Measures and publishes this member's load, and offers slots if the member is overloaded. */
  round(now: number): void {
    const { id, meter, judge, host, exchange, roundAt } = this
    exchange.poll()
    if (!meter || !judge || this.board.weightOf(id) === 0) return
    this.dropPins(({ slot }) => this.isObsolete(slot))
    if (roundAt === undefined) meter.reset()
    this.roundAt = now
    meter.roll(Math.max(1, now - (roundAt ?? now)) / 1_000, {
      holds: (slot) => host.holds(slot),
      countKeys: (slot) => host.countKeys(slot),
      runsOf: (slot) => host.runsOf(slot),
      isPlacedHere: (slot) => this.targetOf(slot) === id,
    })
    judge.round(now)
    if (judge.record.trustLevel === 'barred') this.giveBack(meter)
    const survey = this.survey(meter)
    if (survey === undefined) return
    const mean = this.board.meanWith(survey.load, meter.isCost)
    this.announce(meter, survey, mean)
    this.shed(meter, survey, mean, now)
    this.makeRoom(meter, mean)
  }

  private targetOf(slot: number): string | undefined {
    return this.pins.get(slot) ?? this.host.unpinnedOwner(slot)
  }

  /** Returns undefined if too many slots have only just been placed here. */
  private survey(meter: LoadMeter): Survey | undefined {
    const slots: SlotLoad[] = []
    let [placed, unmeasured] = [0, 0]
    for (let slot = 0; slot < this.slots; slot++) {
      if (this.targetOf(slot) !== this.id) continue
      const load = meter.loadOf(slot)
      placed++
      if (load === undefined) unmeasured++
      else if (load > 0) slots.push({ slot, load })
    }
    if (unmeasured > MAX_UNMEASURED * placed) return undefined
    return { slots: slots.sort((one, other) => other.load - one.load), load: sumOf(slots) }
  }

  /** Returns why this member accepts no additional load. */
  private refusal(meter: LoadMeter): Refusal | undefined {
    const overload = meter.isOverloaded ? 'overload' : undefined
    return this.host.refusesSlots() ?? this.judge?.refusal ?? overload
  }

  private announce(meter: LoadMeter, { slots: [heaviest], load }: Survey, mean: number): void {
    const { id, board, exchange, host } = this
    const least = Math.max(HOT_SHARES * mean * board.weightOf(id), MIN_HOT_CALLS * meter.dispersion)
    const hotSlot = heaviest !== undefined && heaviest.load > least ? heaviest.slot : undefined
    const [refusal, damping] = [this.refusal(meter), this.damper.level]
    const figure = { load, isCost: meter.isCost, refusal, damping, hotSlot }
    const message = { kind: 'load', pinsVersion: exchange.table.versionOf(id), ...figure } as const
    for (const to of board.announce(figure, exchange.peers)) host.send(to, message)
  }

  private shed(meter: LoadMeter, { slots, load }: Survey, mean: number, now: number): void {
    const { id, board, detector, damper, host, lastOffer } = this
    const { isCost, dispersion, isSilent, slotsWithTasks } = meter
    const others = board.others(isCost)
    const weight = board.weightOf(id)
    const fairShare = mean * weight
    const heaviest = slots[0]?.load ?? 0
    // A slot that is too large only for this member is no reason to stop, because it can move.
    const maxWeight = others.reduce((max, other) => Math.max(max, other.weight), weight)
    const floor = Math.max(fairShare, (heaviest * weight) / maxWeight)
    const variance = ((floor > fairShare ? load - heaviest : load) * dispersion * 1_000) / ROUND_MS
    const reading = { load, fairShare, floor, variance, lagRounds: board.lagRounds }
    this.lastOffer = undefined
    damper.update(now, reading, Math.max(0, ...others.map(({ damping }) => damping ?? 0)))
    if (!detector.update(reading, GOAL) || isSilent || !damper.permitsOffer(now)) return
    const mayRestart = damper.permitsTaskRestart(now)
    const offer = planOffer({
      sender: { id, load, weight },
      slots: slots.filter(({ slot }) => mayRestart || !slotsWithTasks.has(slot)),
      reluctanceOf: (slot) => reluctanceOf(meter, slot),
      floor,
      mean,
      candidates: others.filter((other) => !other.refusal && other.id !== lastOffer?.to),
      minGain: detector.minGain,
      random: host.random() >>> 0,
    })
    if (offer === undefined) return
    detector.offered()
    damper.offered(now)
    this.lastOffer = offer
    if (offer.trade === 0 || this.isAble()) this.offer(meter, offer)
  }

  private offer({ work, isCost }: LoadMeter, { to, slots, limit, trade }: PlannedOffer): void {
    const described = slots.map((one) => ({ ...one, baseline: work.baselineOf(one.slot) }))
    this.host.send(to, { kind: 'offer', slots: described, limit, trade, isCost })
  }

  /** Returns whether this member can do the work of further slots, even if it is overloaded. */
  private isAble(): boolean {
    return (this.host.refusesSlots() ?? this.judge?.refusal) === undefined
  }

  /** Accepts the offered slots that fit, and publishes their pins. */
  private consider(from: string, offer: Offer): void {
    const { id, meter, judge, host, board, roundAt, lastOffer } = this
    const { limit, isCost } = offer
    if (!meter || !judge || roundAt === undefined || host.refusesSlots()) return
    // A barred member must be able to give back its pins, whatever the version of their unpinned owner.
    if (this.otherVersions.has(from) && (limit < NO_LIMIT || offer.drop)) return
    if (offer.drop) return this.takeBack(judge, from, offer.slots, offer.drop, roundAt)
    const own = this.survey(meter)
    if (own === undefined || !isComparable({ load: own.load, isCost: meter.isCost }, isCost)) return
    if (judge.refusal !== undefined) return
    const weight = board.weightOf(id)
    const fairShare = board.meanWith(own.load, isCost) * weight
    // The slots that complete this member's own trade leave it with less load than before.
    const mayGrow = !meter.isOverloaded || (lastOffer?.to === from && lastOffer.trade > 0)
    const hasRoom = mayGrow && (own.load === 0 || own.load < fairShare)
    const isProbe = judge.record.trustLevel === 'doubted'
    const trade = isProbe || !mayGrow ? 0 : offer.trade
    const tradable = cheapestFirst(own.slots, (slot) => reluctanceOf(meter, slot))
    const traded = fill(tradable, TRADE_FILL * trade, trade)
    const room = limit * weight - own.load + sumOf(traded)
    const slots = isProbe ? probeOf(offer.slots, fairShare) : offer.slots
    const accepted = this.pin(from, slots, room, hasRoom)
    if (accepted.length === 0) return
    for (const one of accepted) meter.inherit(one.slot, one.load)
    judge.watch(from, accepted, roundAt)
    if (traded.length > 0) this.offer(meter, { to: from, slots: traded, limit, trade: 0 })
  }

  /** Accepts slots whose work has dropped on the sender. Their load is unknown until it has been measured. */
  private takeBack(
    judge: MoveJudge,
    from: string,
    slots: readonly OfferedSlot[],
    drop: WorkTally,
    now: number,
  ): void {
    if (!judge.mayRecover(drop)) {
      return this.host.send(from, { kind: 'verdict', slot: slots[0].slot, hasRecovered: false })
    }
    if (this.pin(from, slots, Infinity, true).length > 0) judge.retest(from, slots, drop, now)
  }

  /**
   * Pins the slots whose load fits into `room`, and returns them. Unless `mayGrow` is set, only slots
   * whose unpinned owner is this member qualify, so that pins can always be retired.
   */
  private pin(
    from: string,
    slots: readonly OfferedSlot[],
    room: number,
    mayGrow: boolean,
  ): OfferedSlot[] {
    const { id, host, exchange } = this
    const accepted: OfferedSlot[] = []
    const pages = new Map<number, Pin[]>()
    for (const offered of slots) {
      const { slot } = offered
      const isReturning = host.unpinnedOwner(slot) === id
      const rank = (exchange.table.winnerOf(slot)?.rank ?? 0) + 1
      // The slot is no longer the sender's if the offer is a duplicate or is late.
      if (this.targetOf(slot) !== from || rank > MAX_RANK) continue
      if (!(mayGrow || isReturning) || sumOf(accepted) + offered.load > room) continue
      const index = slot % PAGES
      const before = pages.get(index) ?? exchange.table.pinsOf(id, index)
      const pins = before.filter((pin) => pin.slot !== slot)
      if (pins.length >= MAX_PINS_PER_PAGE - (isReturning ? 0 : RESERVED_PINS)) {
        if (offered.load > (this.crowdedOut?.load ?? 0)) this.crowdedOut = offered
        continue
      }
      pages.set(index, [...pins, { slot, rank }])
      accepted.push(offered)
    }
    for (const [index, pins] of pages) exchange.publish(index, pins)
    this.acceptedSlots += accepted.length
    return accepted
  }

  /** Offers the pinned slots of a barred member to their unpinned owners, one owner in each round. */
  private giveBack(meter: LoadMeter): void {
    const { id, host } = this
    const pinned = [...this.pins]
      .filter(([slot, member]) => member === id && host.unpinnedOwner(slot) !== id)
      .map(([slot]) => ({ slot, load: meter.loadOf(slot) ?? 0 }))
    if (pinned.length === 0) return
    const { to, theirs } = this.chooseOwner(pinned)
    this.offer(meter, { to, slots: fill(theirs, Infinity, Infinity), limit: NO_LIMIT, trade: 0 })
  }

  /** Returns the unpinned owner of a random one of the slots, with all slots that it would own. */
  private chooseOwner(slots: readonly SlotLoad[]): { to: string; theirs: SlotLoad[] } {
    const { host } = this
    const to = host.unpinnedOwner(slots[(host.random() >>> 0) % slots.length].slot) as string
    return { to, theirs: slots.filter(({ slot }) => host.unpinnedOwner(slot) === to) }
  }

  /**
   * Frees pins for a slot that was refused, by offering much colder slots back to their unpinned owner.
   * Simply dropping a pin would make its slot bounce until both members knew of the change.
   */
  private makeRoom(meter: LoadMeter, mean: number): void {
    const { id, host, crowdedOut } = this
    if (crowdedOut === undefined) return
    this.crowdedOut = undefined
    const cold = this.exchange.table
      .pinsOf(id, crowdedOut.slot % PAGES)
      .map(({ slot }) => ({ slot, load: meter.loadOf(slot) ?? Infinity }))
      .filter(({ slot, load }) => 2 * load < crowdedOut.load && host.unpinnedOwner(slot) !== id)
      .sort((one, other) => one.load - other.load)
    if (cold.length === 0) return
    const { to, theirs } = this.chooseOwner(cold)
    const slots = fill(theirs.slice(0, RESERVED_PINS), Infinity, crowdedOut.load / 2)
    // The overloaded sender gains even from taking these slots back, because it then loses a heavier one.
    const limit = to === this.targetOf(crowdedOut.slot) ? NO_LIMIT : GOAL * mean
    this.offer(meter, { to, slots, limit, trade: 0 })
  }

  /** Returns whether this member's pin of a slot can be removed without changing the placement. */
  private isObsolete(slot: number): boolean {
    const winner = this.exchange.table.winnerOf(slot)
    if (winner?.member !== this.id || this.host.isTooNew(slot)) return true
    return !winner.isContested && this.host.unpinnedOwner(slot) === this.id
  }

  private dropPins(shouldDrop: (pin: Pin) => boolean): void {
    for (const { index, pins } of this.exchange.table.pagesOf(this.id)) {
      const kept = pins.filter((pin) => !shouldDrop(pin))
      if (kept.length < pins.length) this.exchange.publish(index, kept)
    }
  }
}

function reluctanceOf({ slotsWithTasks, work }: LoadMeter, slot: number): number {
  return slotsWithTasks.has(slot) ? 2 : Number(work.heldSecondsOf(slot) < JUST_MOVED_SECONDS)
}

/** Returns a small part of an offer, or else its last slot. */
function probeOf(slots: readonly OfferedSlot[], fairShare: number): readonly OfferedSlot[] {
  const small = fill(slots, Infinity, PROBE_SHARE * fairShare)
  return small.length > 0 ? small : slots.slice(-1)
}
