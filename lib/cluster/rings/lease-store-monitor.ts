import type { LeaseRequestMonitor } from './driver/lease-client.js'
import type { RingDeps } from './slots/ring-deps.js'
import type { RingInstance } from './slots/ring-instance.js'
import {
  MIN_SUCCESSOR_PROBES,
  STORE_PROBE_TIMEOUT_MS,
  STORE_TICK_MS,
  StoreWithdrawal,
  type WithdrawableRing,
} from './store-withdrawal.js'

/** The reserved ring name under which a probe requests its lease. */
const PROBE_RING = 'gyre:probe'
const MAX_SLOT = 65_535
/** Even an unsteady member is a better owner than a successor that cannot reach the store. */
const RESCUE_PROBES = 3
/**
 * After a database failover, DNS caches and connection pools let the members recover at different times.
 * Without a longer wait, the first member to recover would receive every slot.
 */
const SHARED_OUTAGE = { minFailures: 3, successorRounds: 30 }
/** This member sends its own probe only in the round after a successor's first success. */
const MIN_UNBLOCKING_ROUNDS = 2
/** More frequent cancellations would leave the slots with a member that only rarely reaches the store. */
const MIN_CANCEL_INTERVAL_MS = 30_000

interface LeaseStoreMonitorDeps extends Pick<RingDeps, 'cluster' | 'notifier' | 'runtime'> {
  readonly ring: WithdrawableRing
  readonly ringInstance: () => RingInstance
  /** Returns whether this member holds state that a takeover of its slots could lose. */
  readonly holdsState: () => boolean
}

/**
 * Runs a `StoreWithdrawal` for a ring's lease store. The ticks start with a failed request, so a
 * healthy store costs neither probes nor a timer.
 */
export class LeaseStoreMonitor implements LeaseRequestMonitor {
  private readonly deps: LeaseStoreMonitorDeps
  private readonly withdrawal: StoreWithdrawal
  private cancelTick: (() => void) | undefined
  private withdrawnAt = -Infinity
  private cancelledAt = -Infinity
  private isClosed = false

  constructor(deps: LeaseStoreMonitorDeps) {
    this.deps = deps
    this.withdrawal = new StoreWithdrawal({
      ring: deps.ring,
      store: 'lease-store',
      probe: () => this.probe(),
      blocksSlots: () => this.blocksSlots(),
      rescueProbes: RESCUE_PROBES,
      shouldWithdraw: () => this.mayWithdraw() && this.hasBetterSuccessor(),
      withdrawn: () => this.withdrawn(),
      returned: (hasRecovered) => this.returned(hasRecovered),
    })
  }

  get isWithdrawn(): boolean {
    return this.withdrawal.isWithdrawn
  }

  record(hasSucceeded: boolean): void {
    if (hasSucceeded) this.withdrawal.responded()
    else if (this.cancelTick === undefined && !this.isClosed) this.tick()
  }

  close(): void {
    this.isClosed = true
    this.cancelTick?.()
    this.withdrawal.close()
  }

  private tick(): void {
    this.cancelTick = this.deps.runtime.after(STORE_TICK_MS, () => {
      if (this.withdrawal.isServing) this.cancelTick = undefined
      else this.tick()
    })
    this.withdrawal.tick()
  }

  private async probe(): Promise<boolean> {
    const { cluster, ringInstance } = this.deps
    const { leases, ring } = ringInstance()
    if (leases?.isProbeEarly && !this.withdrawal.needsOwnProbe) return false
    // The ring does not use this slot, in case a custom store ignores the names of rings.
    const slot = Math.min(ring.slots, MAX_SLOT)
    const probing = leases?.probe(`${cluster}/${PROBE_RING}`, slot, STORE_PROBE_TIMEOUT_MS)
    // A later generation of the ring may need no lease store.
    if ((await probing) === false) return false
    // If only the real leases fail, for example on locked rows, a successor would fail too.
    this.withdrawal.responded()
    if (this.isWithdrawn && !this.isClosed) this.cancelIfInTime()
    return true
  }

  private cancelIfInTime(): void {
    const now = this.deps.runtime.now()
    const { graceMs } = this.deps.ringInstance().ringMembers.options
    // The successors wait for the grace period, and both announcements take about equally long to arrive.
    const isInTime = now - this.withdrawnAt < graceMs
    if (!isInTime || now - this.cancelledAt < MIN_CANCEL_INTERVAL_MS) return
    this.cancelledAt = now
    this.withdrawal.cancel()
  }

  /** No successor can take over before the leases have expired, whereas this member may recover. */
  private mayWithdraw(): boolean {
    const { ring, ringInstance, holdsState } = this.deps
    const silentMs = this.withdrawal.silentTicks * STORE_TICK_MS
    // Late grants of a slow store can keep the leases valid.
    const hasExpired = silentMs >= ringInstance().settings.takeAfterMs && ring.ownedCount === 0
    return hasExpired && !holdsState()
  }

  private hasBetterSuccessor(): boolean {
    const { ring } = this.deps
    const { isLocalOutage, isOutage, sharedFailures, successorRounds, successorSuccesses } =
      this.withdrawal
    if (successorRounds < MIN_UNBLOCKING_ROUNDS) return false
    if (!this.blocksSlots()) return isLocalOutage && !this.mayRecoverSoon()
    // If all of its slots are assigned to others, a withdrawal moves nothing that would otherwise stay.
    if (!ring.loads().get(ring.peers.self.id)) return true
    // A member that reaches the store most of the time must receive the slots that are assigned to it.
    const neededSuccesses = Math.max(MIN_SUCCESSOR_PROBES, sharedFailures)
    return isLocalOutage || (isOutage && successorSuccesses >= neededSuccesses)
  }

  private mayRecoverSoon(): boolean {
    const { sharedFailures, successorRounds } = this.withdrawal
    return (
      sharedFailures >= SHARED_OUTAGE.minFailures && successorRounds < SHARED_OUTAGE.successorRounds
    )
  }

  /** A handoff needs a valid lease, so this member keeps even the slots that are assigned to others. */
  private blocksSlots(): boolean {
    const { ownership, ringMembers } = this.deps.ringInstance()
    const { id, claims } = ownership
    // The successors of a member that has withdrawn for another reason need no handoff.
    if (ringMembers.isUnannounced(id)) return false
    for (let slot = 0; slot < claims.slots; slot++)
      if (claims.holder(slot) === id && ringMembers.target(slot) !== id) return true
    return false
  }

  private withdrawn(): void {
    const { notifier, ring, runtime } = this.deps
    this.withdrawnAt = runtime.now()
    const message = `this member has given up its slots of ring "${ring.name}", because it could not reach the lease store while other members could; check this member's connection and credentials`
    notifier.log('warn', { event: 'leases-withdrawn', ring: ring.name }, message)
  }

  private returned(hasRecovered: boolean): void {
    const { ringInstance, notifier, ring } = this.deps
    // The member may get no slot back, and then sends no request that would end the reported outage.
    if (hasRecovered) ringInstance().leases?.recordSuccess()
    const reason = hasRecovered ? 'the lease store responds again' : 'no other member can own them'
    const message = `this member takes back its slots of ring "${ring.name}", because ${reason}`
    notifier.log('info', { event: 'leases-returned', ring: ring.name }, message)
  }
}
