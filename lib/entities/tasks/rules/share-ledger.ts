import type { Cluster, PeerClock } from '../../../index.js'
import { isString, isStrings } from '../../calls/call.js'
import { QUANTITIES, type Quantity } from '../../definition/task-limits.js'
import type { Allowance, Amounts } from './allowance.js'
import type { RuleTable } from './rule-table.js'
import { type Demand, divide } from './shares.js'

const KEY = 'gyre:shares'
/** How often a host with limited tasks reads the ledger. Many hosts take longer, to avoid conflicts. */
const [MIN_INTERVAL_MS, INTERVAL_MS_PER_HOST, MAX_INTERVAL_MS] = [200, 25, 1_500]
/** The part of the interval after which a host takes or returns a share that tasks are waiting for. */
const URGENT_FRACTION = 0.1
/** How often an entry is written although it has not changed. */
const RENEWAL_MS = 1_500
/** How long a host uses its shares after it has sent its entry. */
const LEASE_MS = 6_000
/** How long an entry must stay unchanged before other hosts remove it. */
const EXPIRY_MS = 10_000
/** How long a run may take to be counted by its next owner. */
export const HANDOVER_MS = 3_000
const NOTHING: Amounts = { running: 0, rate: 0 }

/** The shares and the demand of one process. */
interface Entry {
  readonly id: string
  readonly instance: string
  /** Changes with every write of the entry. */
  readonly stamp: number
  readonly shares: readonly (Amounts & { readonly limit: string })[]
  readonly demands: readonly Demand[]
}

/** The tasks of this host, as the ledger sees them. */
export interface ShareHolder {
  readonly allowances: ReadonlyMap<string, Allowance>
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
 * No clocks are compared, because an entry expires when its readers have seen no change for a while.
 */
export class ShareLedger {
  private readonly deps: ShareLedgerDeps
  /** The stamp of each other process, and since when that process has been silent or has ended. */
  private seen = new Map<string, { stamp: number; at: number; endedAt?: number }>()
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
  }

  /** Reports that tasks use a limit, lack a share, or have freed a share that other hosts want. */
  request(reason: 'used' | 'lacking' | 'freed'): void {
    const { clock } = this.deps
    const isUrgent = reason === 'freed' || (reason === 'lacking' && !this.isShort)
    const forHosts = Math.min(MAX_INTERVAL_MS, INTERVAL_MS_PER_HOST * (this.seen.size + 1))
    const intervalMs = Math.max(MIN_INTERVAL_MS, forHosts) * (isUrgent ? URGENT_FRACTION : 1)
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

  private async run(): Promise<void> {
    const { clock, table, holder, finished } = this.deps
    const demands = holder.measure()
    this.next = void this.next?.cancel()
    if (demands.length === 0 && !this.isActive) return
    const startedAt = (this.startedAt = clock.now())
    let [shares, isWritten, isNeeded] = [new Map<string, Amounts>(), false, true]
    this.isActive = true
    try {
      await table.update(KEY, (value) => {
        const entries = Array.isArray(value) ? value.filter(isEntry) : []
        const stored = entries.find(({ instance }) => instance === this.deps.cluster.self.instance)
        const others = this.withoutExpired(entries.filter((entry) => entry !== stored))
        shares = this.plan(others, demands)
        this.grant((id, share) => smaller(share, shares.get(id) ?? NOTHING))
        const own = this.entryOf(shares, demands)
        const isFresh = startedAt - this.writtenAt < RENEWAL_MS
        isWritten = !isFresh || JSON.stringify(own) !== JSON.stringify(stored)
        if (!isWritten) return undefined
        isNeeded = own.shares.length > 0
        return isNeeded ? [...others, { ...own, stamp: ++this.stamp }] : others
      })
      if (isWritten) this.renew(startedAt)
      this.isActive = isNeeded
      if (clock.now() < this.writtenAt + LEASE_MS) this.grant((id) => shares.get(id) ?? NOTHING)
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
    const { cluster, holder } = this.deps
    const own = { instance: cluster.self.instance as string, demands }
    // The order decides ties, so it must be the same on all hosts.
    const hosts = [...others, own].sort((one, other) => (one.instance < other.instance ? -1 : 1))
    const all = hosts.flatMap((host) => host.demands)
    const shares = new Map(
      demands.flatMap(({ limits }) => limits).map((id) => [id, { ...NOTHING }]),
    )
    this.isShort = false
    for (const quantity of QUANTITIES) {
      const totalOf = (id: string): number => holder.allowances.get(id)?.total[quantity] ?? Infinity
      const amounts = divide(all, quantity, totalOf)
      const held = heldBy(others, quantity)
      for (const demand of demands) {
        const amount = amounts[all.indexOf(demand)]
        for (const id of demand.limits.filter((one) => totalOf(one) < Infinity)) {
          const share = shares.get(id) as Amounts
          const free = Math.max(0, totalOf(id) - (held.get(id) ?? 0) - share[quantity])
          share[quantity] += Math.min(amount, free)
          this.isShort ||= Math.min(amount, free) < demand[quantity]
        }
      }
    }
    return shares
  }

  /** Tasks that run beyond the share keep their part of the limit until they end. */
  private entryOf(planned: ReadonlyMap<string, Amounts>, demands: readonly Demand[]): Entry {
    const { cluster, holder } = this.deps
    const used = [...holder.allowances.values()].filter(
      (one) => one.running > 0 || planned.has(one.id),
    )
    const shares = used.map(({ id, running }) => {
      const share = planned.get(id) ?? NOTHING
      return { limit: id, running: Math.max(running, share.running), rate: share.rate }
    })
    const instance = cluster.self.instance as string
    return { id: cluster.id, instance, stamp: this.stamp, shares, demands }
  }

  private withoutExpired(entries: readonly Entry[]): Entry[] {
    const { cluster, clock } = this.deps
    const [before, now] = [this.seen, clock.now()]
    this.seen = new Map()
    return entries.filter(({ id, instance, stamp }) => {
      const known = before.get(instance)
      const seen = known?.stamp === stamp ? known : { stamp, at: now }
      const state = cluster.processState(id, instance)
      if (state !== 'live' && state !== 'unknown') seen.endedAt ??= now
      this.seen.set(instance, seen)
      return now < Math.min(seen.at + EXPIRY_MS, (seen.endedAt ?? Infinity) + HANDOVER_MS)
    })
  }

  private renew(sentAt: number): void {
    const { clock } = this.deps
    this.writtenAt = sentAt
    this.cancelLapse?.()
    if (this.isClosed) return
    const leftMs = Math.max(0, Math.ceil(sentAt + LEASE_MS - clock.now()))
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

function isEntry(value: unknown): value is Entry {
  const { id, instance, shares, demands } = Object(value)
  const hasAmounts = (one: Amounts): boolean =>
    QUANTITIES.every((quantity) => Number.isFinite(one?.[quantity]) && one[quantity] >= 0)
  if (![id, instance].every(isString) || ![shares, demands].every(Array.isArray)) return false
  return (
    [...shares, ...demands].every(hasAmounts) &&
    demands.every(({ limits }: Demand) => isStrings(limits))
  )
}
