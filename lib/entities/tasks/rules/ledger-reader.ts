import type { Cluster, PeerClock } from '../../../index.js'
import { isString, isStrings } from '../../calls/call.js'
import { QUANTITIES } from '../../definition/task-limits.js'
import type { Amounts } from './allowance.js'
import type { Booking } from './pacer.js'
import type { Demand } from './shares.js'

/** How often an entry is written although it has not changed. */
export const RENEWAL_MS = 1_500
/** How long an entry must stay unchanged before other hosts remove it. */
const EXPIRY_MS = 10_000
/** How long a run may take to be counted by its next owner. */
export const HANDOVER_MS = 3_000

/** The shares and the demand of one process. */
export interface Entry {
  readonly id: string
  readonly instance: string
  /** Changes with every write. In an entry with bookings, it is the time of the write on their clock. */
  readonly stamp: number
  /** Whether the process only earns its next starts. */
  readonly isIdle?: boolean
  readonly shares: readonly (Amounts & Booking & { readonly limit: string })[]
  readonly demands: readonly Demand[]
}

/** This host's observations of the entry of another process. */
export interface Sighting {
  readonly entry: Entry
  /** When the entry's stamp was first read. */
  readonly at: number
  /** When the process was first known to have ended. */
  readonly endedAt: number | undefined
  /** The offset that converts the entry's times to this host's monotonic clock. */
  readonly offsetMs: number
  readonly isExpired: boolean
}

/**
 * Follows the entries of other processes from read to read. Expiry compares no clocks, because an entry
 * expires when its readers have seen no change for a while.
 */
export class LedgerReader {
  /** Converts this host's monotonic time to the time in its entry, which ignores steps of the wall clock. */
  readonly epochMs: number
  private readonly cluster: Pick<Cluster, 'processState'>
  private readonly clock: PeerClock
  private seen = new Map<string, Sighting>()
  private readAt = -Infinity

  constructor(cluster: Pick<Cluster, 'processState'>, clock: PeerClock) {
    this.cluster = cluster
    this.clock = clock
    this.epochMs = clock.wallMs() - clock.now()
  }

  get size(): number {
    return this.seen.size
  }

  /**
   * `graceOf` returns by how many milliseconds a live process may delay the renewal of its entry.
   * A write that the previous read has missed can have been stamped up to `latencyMs` before that read ended.
   */
  read(
    entries: readonly Entry[],
    graceOf: (entry: Entry) => number,
    latencyMs: number,
  ): Sighting[] {
    const now = this.clock.now()
    const sightings = entries.map((entry) => {
      const before = this.seen.get(entry.instance)
      const same = before?.entry.stamp === entry.stamp ? before : undefined
      const state = this.cluster.processState(entry.id, entry.instance)
      const graceMs = state === 'live' ? graceOf(entry) : 0
      const at = same?.at ?? now
      const endedAt = same?.endedAt ?? (state === 'live' || state === 'unknown' ? undefined : now)
      const expiresAt = Math.min(at + EXPIRY_MS + graceMs, (endedAt ?? Infinity) + HANDOVER_MS)
      // The clocks are assumed to agree, unless the stamp contradicts when it can have been written.
      const renewedAt = state === 'live' ? now - RENEWAL_MS - graceMs : -Infinity
      const earliest = Math.max(this.readAt, renewedAt) - latencyMs
      const assumed = entry.stamp + (before?.offsetMs ?? -this.epochMs)
      const offsetMs = same?.offsetMs ?? Math.min(now, Math.max(earliest, assumed)) - entry.stamp
      return { entry, at, endedAt, offsetMs, isExpired: now >= expiresAt }
    })
    this.seen = new Map(sightings.map((one) => [one.entry.instance, one]))
    this.readAt = now
    return sightings
  }
}

export function isEntry(value: unknown): value is Entry {
  const { id, instance, shares, demands } = Object(value)
  const hasAmounts = (one: Amounts): boolean =>
    QUANTITIES.every((quantity) => Number.isFinite(one?.[quantity]) && one[quantity] >= 0)
  if (![id, instance].every(isString) || ![shares, demands].every(Array.isArray)) return false
  return (
    [...shares, ...demands].every(hasAmounts) &&
    demands.every(({ limits, ticket = 0 }: Demand) => isStrings(limits) && Number.isFinite(ticket))
  )
}
