import { ArrivalWatch, MAX_PERIOD_SECONDS } from './arrival-watch.js'
import type { LoadMeter } from './load-meter.js'
import { NO_LIMIT, type OfferedSlot, type Verdict } from './messages.js'
import type { BalanceNetwork } from './pin-exchange.js'
import { ReceiverRecord } from './receiver-record.js'
import {
  NO_WORK,
  type WorkTally,
  addSlot,
  failureRatio,
  hasLessWork,
  hasMoreFailures,
} from './work-tally.js'

/** The time that a retest may take in addition to its measurement, for the handoff and for lost offers. */
const RETEST_SLACK_MS = 20_000
/** The previous owner measures for at least this long, because its first calls may still be in flight. */
const MIN_RETEST_SECONDS = 4

/** Slots that are measured again on their previous owner, because their work has dropped on a receiver. */
interface Retest {
  /** The other member. */
  readonly member: string
  /** The first slot identifies the retest. */
  readonly slots: readonly OfferedSlot[]
  /** What the slots achieved on the receiver. */
  readonly drop: WorkTally
  readonly startedAt: number
}

/**
 * Finds out whether this member can do the work of the slots that it receives. A drop alone proves
 * nothing, because a hot spot may have ended or a key may fail everywhere. The slots therefore return:
 *
 *     sender ────offer────► receiver    with the work that each slot has done
 *     sender ◄───offer───── receiver    the same slots, with the drop
 *     sender ───verdict───► receiver    whether the work has recovered
 *
 * This class plays both parts. A lost verdict blames nobody.
 */
export class MoveJudge {
  readonly record: ReceiverRecord = new ReceiverRecord()
  private readonly meter: LoadMeter
  private readonly network: BalanceNetwork
  private readonly isPlacedHere: (slot: number) => boolean
  /** A slot is in one watch at most, and the latest watch comes last. */
  private watches: ArrivalWatch[] = []
  /** The retests whose verdict this member awaits. */
  private requested: Retest[] = []
  /** The retests that this member runs for others, with their measurements so far. */
  private readonly running = new Map<Retest, WorkTally>()

  constructor(meter: LoadMeter, network: BalanceNetwork, isPlacedHere: (slot: number) => boolean) {
    this.meter = meter
    this.network = network
    this.isPlacedHere = isPlacedHere
  }

  get refusal(): 'failures' | 'trial' | undefined {
    const { trustLevel } = this.record
    if (trustLevel === 'barred') return 'failures'
    return trustLevel === 'probing' || this.requested.length > 0 ? 'trial' : undefined
  }

  /** Watches slots that this member has accepted. An offer without baselines is not watched. */
  watch(from: string, slots: readonly OfferedSlot[], now: number): void {
    this.forget((slot) => slots.some((one) => one.slot === slot))
    if (slots[0].baseline !== undefined) this.watches.push(new ArrivalWatch(from, slots))
    this.record.accepted(now)
  }

  /** Returns whether slots may do better here. During a shared outage, moving them would only add to it. */
  mayRecover(drop: WorkTally): boolean {
    const { latest } = this.meter.work
    const isFailingToo = hasMoreFailures(latest, 0) && !hasMoreFailures(drop, failureRatio(latest))
    return !isFailingToo && this.record.trustLevel !== 'barred'
  }

  /** Measures the offered slots that this member has taken back. */
  retest(member: string, slots: readonly OfferedSlot[], drop: WorkTally, now: number): void {
    this.forget((slot) => slots.some((one) => one.slot === slot))
    this.running.set({ member, slots, drop, startedAt: now }, NO_WORK)
  }

  receive(from: string, { slot, hasRecovered }: Verdict, now: number): void {
    const retest = this.requested.find((one) => one.member === from && one.slots[0].slot === slot)
    if (retest === undefined) return
    this.requested = this.requested.filter((one) => one !== retest)
    if (hasRecovered) this.record.strike(retest.startedAt, now)
  }

  /** Call this method after the meter has ended its round. */
  round(now: number): void {
    const { meter, network } = this
    const latest = this.watches.at(-1)
    this.forget((slot) => !this.isPlacedHere(slot))
    for (const watch of this.watches) {
      const drop = watch.round(meter)
      if (drop)
        this.requested.push({ member: watch.from, slots: watch.slots, drop, startedAt: now })
    }
    this.record.round(now, latest?.slots.length ? latest.latestWork : 0)
    this.requested = this.requested.filter((retest) => !isOverdue(retest, now))
    for (const { member, slots, drop } of this.requested) {
      if (!slots.some(({ slot }) => this.isPlacedHere(slot))) continue
      const { isCost } = meter
      network.send(member, { kind: 'offer', slots, limit: NO_LIMIT, trade: 0, isCost, drop })
    }
    for (const [retest, tally] of this.running) this.measure(retest, tally, now)
  }

  private measure(retest: Retest, before: WorkTally, now: number): void {
    const { member, slots, drop } = retest
    const tally = slots.reduce((sum, { slot }) => {
      return addSlot(sum, this.meter.work.latestOf(slot) ?? NO_WORK, slots.length)
    }, before)
    this.running.set(retest, tally)
    if (tally.seconds < secondsOf(retest) && !isOverdue(retest, now)) return
    this.running.delete(retest)
    const hasRecovered =
      tally.work > 0 &&
      (hasLessWork(drop, (tally.work * drop.seconds) / tally.seconds) ||
        hasMoreFailures(drop, failureRatio(tally)))
    this.network.send(member, { kind: 'verdict', slot: slots[0].slot, hasRecovered })
  }

  private forget(isGone: (slot: number) => boolean): void {
    for (const watch of this.watches) watch.slots = watch.slots.filter(({ slot }) => !isGone(slot))
    this.watches = this.watches.filter(({ slots }) => slots.length > 0)
  }
}

function secondsOf({ drop }: Retest): number {
  return Math.min(Math.max(drop.seconds, MIN_RETEST_SECONDS), MAX_PERIOD_SECONDS)
}

function isOverdue(retest: Retest, now: number): boolean {
  return now > retest.startedAt + 1_000 * secondsOf(retest) + RETEST_SLACK_MS
}
