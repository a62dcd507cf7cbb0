import type { Cluster, PeerClock } from '../../../index.js'
import { QUANTITIES, type Quantity } from '../../definition/task-limits.js'
import type { Allowance, Amounts } from './allowance.js'
import { type Entry, LedgerReader, RENEWAL_MS, type Sighting, isEntry } from './ledger-reader.js'
import { type Booking, type PlannedBooking, shiftBooking } from './pacer.js'
import { PlaceRotation, inRotation, roundsPerTurn, sharesPlaces } from './place-rotation.js'
import type { RuleTable } from './rule-table.js'
import { type Demand, EPSILON, divide, isWaiting } from './shares.js'

const KEY = 'gyre:shares'
/** How often a host with limited tasks reads the ledger. Many hosts take longer, to avoid conflicts. */
const [MIN_INTERVAL_MS, INTERVAL_MS_PER_HOST, MAX_INTERVAL_MS] = [200, 25, 1_500]
/** The part of the interval after which a host takes or returns a share that tasks are waiting for. */
const URGENT_FRACTION = 0.1
/** The part of its grace period after which an idle host checks whether others need its share. */
const IDLE_FRACTION = 0.1
/** A host books one start per round, so bookings would slow down hosts that start tasks more often. */
const MIN_ROUNDS_PER_BOOKING = 2
/** A scarce place moves for each booked start and is unused meanwhile, which would slow down busier places. */
const MIN_ROUNDS_PER_MOVE = 7
/** How long a host uses its shares after it has sent its entry. */
const LEASE_MS = 6_000
const NOTHING: Amounts = { running: 0, rate: 0 }

/** The tasks of this host, as the ledger sees them. */
export interface ShareHolder {
  readonly allowances: ReadonlyMap<string, Allowance>
  readonly hasGroups: boolean
  measure(): Demand[]
  /** Must withdraw the admissions that the shares no longer cover before it returns. */
  review(): void
}

interface ShareLedgerDeps {
  readonly cluster: Pick<Cluster, 'id' | 'self' | 'processState'>
  readonly clock: PeerClock
  readonly table: RuleTable
  readonly holder: ShareHolder
  /** Receives the error of each round, or undefined after a success. */
  readonly finished: (error: unknown) => void
}

/**
 * Reserves this host's shares of the limits in one row, which all hosts with limited tasks update by
 * compare-and-set. Every host computes the same division from the demands in that row, but takes only
 * what the others do not hold. A host gives up a share before its write, and uses a share after it.
 */
export class ShareLedger {
  private readonly deps: ShareLedgerDeps
  private readonly reader: LedgerReader
  private readonly rotation = new PlaceRotation()
  /** By how much the next renewal may be delayed, because this host is idle. */
  private graceMs = 0
  /** The moving average of the time that a round takes. */
  private durationMs = 0
  private stamp = 0
  private writtenAt = -Infinity
  private startedAt = -Infinity
  /** Whether the row contains an entry of this host, or should contain one. */
  private isActive = false
  /** Whether the latest round has left a demand unmet, so that an early round would gain nothing. */
  private isShort = false
  private round: Promise<void> | undefined
  private next: { readonly at: number; readonly cancel: () => void } | undefined
  private cancelLapse: (() => void) | undefined
  private isClosed = false

  constructor(deps: ShareLedgerDeps) {
    this.deps = deps
    this.reader = new LedgerReader(deps.cluster, deps.clock)
  }

  /** Reports that tasks use a limit, lack a share or a booking, or have freed a share that others want. */
  request(reason: 'used' | 'lacking' | 'unbooked' | 'freed'): void {
    const { clock } = this.deps
    const isUrgent = reason === 'lacking' ? !this.isShort : reason !== 'used'
    const idleMs = reason === 'used' ? Math.min(MAX_INTERVAL_MS, IDLE_FRACTION * this.graceMs) : 0
    const intervalMs = Math.max(idleMs, this.intervalMs) * (isUrgent ? URGENT_FRACTION : 1)
    const at = this.startedAt + intervalMs
    if (this.isClosed || at >= (this.next?.at ?? Infinity)) return
    this.next?.cancel()
    const delayMs = Math.ceil(Math.max(0, at - clock.now()) + 0.1 * intervalMs * Math.random())
    this.next = { at, cancel: clock.after(delayMs, () => void this.sync().catch(() => {})) }
  }

  /**
   * Runs a round that starts after this call.
   * @throws the error of the store
   */
  async sync(): Promise<void> {
    await this.round?.catch(() => {})
    return (this.round ??= this.run().finally(() => (this.round = undefined)))
  }

  close(): void {
    this.isClosed = true
    this.next?.cancel()
    this.cancelLapse?.()
  }

  private get intervalMs(): number {
    const forHosts = Math.min(MAX_INTERVAL_MS, INTERVAL_MS_PER_HOST * (this.reader.size + 1))
    return Math.max(MIN_INTERVAL_MS, forHosts)
  }

  /** How long a change may take to reach the ledger. */
  private get roundMs(): number {
    return this.intervalMs + this.durationMs
  }

  private async run(): Promise<void> {
    const { cluster, clock, table, holder, finished } = this.deps
    const measured = holder.measure()
    this.next = void this.next?.cancel()
    if (measured.length === 0 && !this.isActive) return
    const startedAt = (this.startedAt = clock.now())
    let [shares, isWritten, isNeeded] = [new Map<string, Amounts>(), false, true]
    let bookings = new Map<string, PlannedBooking>()
    for (const demand of measured)
      if (demand.limits.some((id) => holder.allowances.get(id)?.isBehindOthers))
        this.rotation.pass(demand)
    this.isActive = true
    try {
      await table.update(KEY, (value) => {
        const entries = Array.isArray(value) ? value.filter(isEntry) : []
        const stored = entries.find(({ instance }) => instance === cluster.self.instance)
        const foreign = entries.filter((entry) => entry !== stored)
        const sightings = this.reader.read(foreign, this.graceOf, this.durationMs)
        const others = sightings.filter(({ isExpired }) => !isExpired).map(({ entry }) => entry)
        const rivals = others.flatMap((entry) => entry.demands)
        const turnMs = roundsPerTurn(holder.allowances) * this.roundMs
        const demands =
          holder.hasGroups && sharesPlaces(holder.allowances)
            ? this.rotation.draw(measured, rivals, clock.now(), turnMs)
            : measured
        shares = this.plan(others, demands)
        this.grant((id, share) => smaller(share, shares.get(id) ?? NOTHING))
        bookings = this.book(sightings, demands)
        const own = this.entryOf(shares, bookings, demands)
        this.graceMs = this.graceOf(own)
        const isFresh = startedAt - this.writtenAt < RENEWAL_MS + this.graceMs
        isWritten = !isFresh || JSON.stringify(own) !== JSON.stringify(stored)
        if (!isWritten) return undefined
        isNeeded = own.shares.length > 0
        this.stamp = Math.max(this.stamp + 1, Math.floor(clock.now() + this.reader.epochMs))
        return isNeeded ? [...others, { ...own, stamp: this.stamp }] : others
      })
      this.durationMs += (clock.now() - startedAt - this.durationMs) / 4
      if (isWritten) this.writtenAt = startedAt
      // During the grace period, a read that finds the entry unchanged extends the lease.
      const lapsesAt = Math.min(startedAt, this.writtenAt + this.graceMs) + LEASE_MS
      this.renew(lapsesAt)
      this.isActive = isNeeded
      for (const booking of bookings.values()) booking.confirm()
      if (clock.now() < lapsesAt) this.grant((id) => shares.get(id) ?? NOTHING)
      finished(undefined)
    } catch (error) {
      this.isShort = true
      this.writtenAt = -Infinity
      finished(error)
      throw error
    } finally {
      if (this.isActive) this.request('used')
    }
  }

  /** Returns the shares that this host may use, by the ids of their limits. */
  private plan(others: readonly Entry[], demands: readonly Demand[]): Map<string, Amounts> {
    const { cluster, clock, holder } = this.deps
    const own = { instance: cluster.self.instance as string, demands }
    // The order decides ties, so it must be the same on all hosts.
    const hosts = [...others, own].sort((one, other) => (one.instance < other.instance ? -1 : 1))
    const all = hosts.flatMap((host) => host.demands)
    const shares = new Map(
      demands.flatMap(({ limits }) => limits).map((id) => [id, { ...NOTHING }]),
    )
    const ordered = inRotation(all, holder.allowances)
    const exhausted = new Set<string>()
    this.isShort = false
    for (const quantity of QUANTITIES) {
      const totalOf = (id: string): number => holder.allowances.get(id)?.total[quantity] ?? Infinity
      const amounts = divide(ordered, quantity, totalOf)
      const held = heldBy(others, quantity)
      for (const [id, used] of usedBy(all, amounts, quantity))
        if (used + EPSILON >= totalOf(id)) exhausted.add(id)
      for (const demand of demands) {
        const amount = amounts[all.indexOf(demand)]
        let granted = amount
        for (const id of demand.limits.filter((one) => totalOf(one) < Infinity)) {
          const share = shares.get(id) as Amounts
          const free = Math.max(0, totalOf(id) - (held.get(id) ?? 0) - share[quantity])
          share[quantity] += Math.min(amount, free)
          this.isShort ||= Math.min(amount, free) < demand[quantity]
          granted = Math.min(granted, free)
        }
        if (quantity === 'running' && granted > 0) this.rotation.served(demand, clock.now())
      }
    }
    for (const [id, allowance] of holder.allowances) allowance.isExhausted = exhausted.has(id)
    return shares
  }

  /** Plans the next start under each low rate, by the ids of the limits. */
  private book(
    sightings: readonly Sighting[],
    demands: readonly Demand[],
  ): Map<string, PlannedBooking> {
    const { clock, holder } = this.deps
    const rivals = new Map<string, { readonly bookings: Booking[]; waiting: number }>()
    for (const { entry, offsetMs, endedAt, isExpired } of sightings) {
      const awaited = awaitedLimits(entry.demands)
      for (const share of entry.shares) {
        const pacer = holder.allowances.get(share.limit)?.pacer
        if (pacer === undefined) continue
        const booking = shiftBooking(share, offsetMs)
        const hasLeft = isExpired || endedAt !== undefined
        if (hasLeft && booking.last !== undefined)
          pacer.remember(Math.min(clock.now(), booking.last))
        if (hasLeft) continue
        const known = rivals.getOrInsert(share.limit, { bookings: [], waiting: 0 })
        known.bookings.push(booking)
        known.waiting += Number(awaited.has(share.limit))
      }
    }
    const awaited = awaitedLimits(demands)
    const paced = demands.map(({ limits }) =>
      limits.filter((id) => holder.allowances.get(id)?.pacer),
    )
    const combined = new Set(paced.filter((ids) => ids.length > 1).flat())
    const needingPlaces = awaitedLimits(demands.filter((one) => this.placesFor(one) < Infinity))
    const plans = new Map<string, PlannedBooking>()
    for (const [id, allowance] of holder.allowances) {
      const { pacer } = allowance
      if (pacer === undefined) continue
      const { bookings = [], waiting = 0 } = rivals.get(id) ?? {}
      const roundsPerStart = 1_000 / pacer.rate / this.roundMs
      const places = this.placesUnder(allowance, demands)
      const canBook =
        places > waiting
          ? (waiting + 1) * roundsPerStart >= MIN_ROUNDS_PER_BOOKING
          : places * roundsPerStart >= MIN_ROUNDS_PER_MOVE
      // Going last would lose starts if tasks need two bookings, or if no host could fill the gap in time.
      const keepsGap = combined.has(id) || roundsPerStart < MIN_ROUNDS_PER_BOOKING
      const hasEarned = keepsGap || allowance.startsWithin(this.roundMs / 1_000) > 0
      // The share predicts a start only if the tasks wait for nothing else. A missing share costs one cycle.
      const cycleMs = (1_000 * (waiting + 1)) / pacer.rate
      const isPredictable = !combined.has(id) && !needingPlaces.has(id)
      const delayMs = isPredictable ? Math.min(allowance.earnedInMs, cycleMs) : 0
      const next = canBook ? pacer.findGap(bookings, clock.now(), hasEarned, delayMs) : 'unpaced'
      // An unearned booking may lapse and waste its gap, but scarce places need it to move in time.
      const isEarly = canBook && !hasEarned && places > waiting
      plans.set(id, pacer.plan(awaited.has(id) && !isEarly ? next : 'unbooked'))
    }
    return plans
  }

  /** Estimates how many tasks under a limit may run in the cluster, given their other limits. */
  private placesUnder({ id, total }: Allowance, demands: readonly Demand[]): number {
    let places = 0
    for (const demand of demands) if (demand.limits.includes(id)) places += this.placesFor(demand)
    return Math.min(total.running, places)
  }

  private placesFor({ limits }: Demand): number {
    const { allowances } = this.deps.holder
    return Math.min(...limits.map((id) => allowances.get(id)?.total.running ?? Infinity))
  }

  /**
   * An idle host may delay its renewal by the time in which it could earn one start. If it loses the
   * store meanwhile, the other hosts therefore lose at most that start.
   */
  private readonly graceOf = ({ isIdle, demands }: Entry): number => {
    if (isIdle !== true || demands.length === 0) return 0
    const rateOf = (id: string): number =>
      this.deps.holder.allowances.get(id)?.total.rate ?? Infinity
    const rates = demands.map(({ limits }) => Math.min(...limits.map(rateOf)))
    return 1_000 / rates.reduce((one, other) => Math.max(one, other))
  }

  /** Tasks that run beyond the share keep their part of the limit until they end. */
  private entryOf(
    planned: ReadonlyMap<string, Amounts>,
    bookings: ReadonlyMap<string, Booking>,
    demands: readonly Demand[],
  ): Entry {
    const { cluster, holder } = this.deps
    const used = [...holder.allowances.values()].filter(
      (one) => one.running > 0 || planned.has(one.id),
    )
    const shares = used.map(({ id, running }) => {
      const share = planned.get(id) ?? NOTHING
      const { last, next } = shiftBooking(bookings.get(id) ?? {}, this.reader.epochMs)
      return { limit: id, running: Math.max(running, share.running), rate: share.rate, last, next }
    })
    const instance = cluster.self.instance as string
    const isIdle =
      !demands.some(isWaiting) && [...shares, ...demands].every((one) => one.running === 0)
    return { id: cluster.id, instance, stamp: this.stamp, isIdle, shares, demands }
  }

  private renew(lapsesAt: number): void {
    const { clock } = this.deps
    this.cancelLapse?.()
    if (this.isClosed) return
    const leftMs = Math.max(0, Math.ceil(lapsesAt - clock.now()))
    this.cancelLapse = clock.after(leftMs, () => this.grant(() => NOTHING))
  }

  private grant(shareOf: (id: string, current: Amounts) => Amounts): void {
    const { holder } = this.deps
    for (const [id, allowance] of holder.allowances)
      allowance.setShare(shareOf(id, allowance.share))
    holder.review()
  }
}

function smaller(one: Amounts, other: Amounts): Amounts {
  return { running: Math.min(one.running, other.running), rate: Math.min(one.rate, other.rate) }
}

function heldBy(entries: readonly Entry[], quantity: Quantity): Map<string, number> {
  const held = new Map<string, number>()
  for (const share of entries.flatMap(({ shares }) => shares))
    held.set(share.limit, (held.get(share.limit) ?? 0) + share[quantity])
  return held
}

/** Adds up the divided amounts of each limit, without the spare amounts that no task needs yet. */
function usedBy(
  demands: readonly Demand[],
  amounts: readonly number[],
  quantity: Quantity,
): Map<string, number> {
  const used = new Map<string, number>()
  for (const [at, demand] of demands.entries())
    for (const id of demand.limits)
      used.set(id, (used.get(id) ?? 0) + Math.min(amounts[at], demand[quantity]))
  return used
}

function awaitedLimits(demands: readonly Demand[]): Set<string> {
  return new Set(demands.filter(isWaiting).flatMap(({ limits }) => limits))
}
