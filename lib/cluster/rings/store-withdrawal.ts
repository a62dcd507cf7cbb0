import { singleFlight } from '../../base/single-flight.js'
import type { Member } from '../members/member.js'
import type { RingPeers } from './ring-peers.js'

/** Durations are counted in ticks, so that a pause of this process is not mistaken for an outage. */
export const STORE_TICK_MS = 1_000
/** A store that takes longer is too slow to be a reason for moving slots to a member. */
export const STORE_PROBE_TIMEOUT_MS = 2_000
const PROBE_AFTER_TICKS = 3
const OUTAGE_TICKS = 10
/** The number of successors that are requested to probe at a time. */
const MAX_PEERS = 3
/**
 * The number of consecutive ticks in which a successor must have reached the store. After an outage
 * of the store itself, this member's requests can take 5 s to time out and be replaced.
 */
export const MIN_SUCCESSOR_PROBES = 7
/** The number of consecutive successful probes after which a member takes its slots back. */
const MIN_RECOVERY_PROBES = 10
const MAX_RECOVERY_PROBES = 320
/** If a member withdraws again within this time, it needs twice as many probes to recover. */
const RELAPSE_MS = 600_000

/** A member is withdrawn from a ring while any reason applies, so no reason can undo another. */
export type WithdrawalReason = 'user' | 'entity-store' | 'lease-store'

/** The part of `ClusterRing` that a withdrawal needs. */
export interface WithdrawableRing {
  readonly name: string
  readonly peers: RingPeers
  readonly ownedCount: number
  loads(): Map<string, number>
  setWithdrawnFor(reason: WithdrawalReason, isWithdrawn: boolean): boolean
}

interface StoreWithdrawalDeps {
  readonly ring: WithdrawableRing
  readonly store: Exclude<WithdrawalReason, 'user'>
  /** Resolves with whether the store responds within `STORE_PROBE_TIMEOUT_MS`. Never rejects. */
  readonly probe: () => Promise<boolean>
  /** Returns whether this member blocks slots that it can neither serve nor hand off. */
  readonly blocksSlots?: () => boolean
  /** The number of successful probes that end a withdrawal if no successor reaches the store. */
  readonly rescueProbes?: number
  /** Replaces the default condition for a withdrawal, which is `isLocalOutage`. */
  readonly shouldWithdraw?: () => boolean
  readonly withdrawn: () => void
  /** `hasRecovered` is false if the member returns only because no successor is left. */
  readonly returned: (hasRecovered: boolean) => void
}

/**
 * Withdraws this member from a ring while it cannot reach a store that other members can reach.
 *
 *     serving ── no response for 10 s, while a successor's probes succeed ──► withdrawn
 *        ▲                                                                        │
 *        └───────── its own probes keep succeeding, or no successor is left ◄─────┘
 *
 * Successors probe on request, because an idle member has no recent responses to report. Only
 * availability depends on these decisions, because the store itself excludes a second owner.
 */
export class StoreWithdrawal {
  /** Stops responding to other members. */
  readonly close: () => void
  isWithdrawn = false
  /** The number of ticks for which this member has needed the store without getting a response. */
  silentTicks = 0
  /** The number of rounds of the current outage in which no successor has reached the store either. */
  sharedFailures = 0
  /** The number of the other rounds of the current outage. */
  successorSuccesses = 0
  private readonly deps: StoreWithdrawalDeps
  private readonly topic: string
  /** The numbers of consecutive successful probes, by this member and by its successors. */
  private readonly streaks = { own: new Streak(), successors: new Streak() }
  /** The position among the successors at which the next round of requests starts. */
  private offset = 0
  private recoveryProbes = MIN_RECOVERY_PROBES
  private returnedAt = -Infinity
  /** Whether the member's metadata reflects `isWithdrawn`. */
  private isAnnounced = true

  constructor(deps: StoreWithdrawalDeps) {
    this.deps = deps
    this.topic = `${deps.store}-probe`
    const respond = async (): Promise<Uint8Array> => Uint8Array.of(Number(await this.probe()))
    this.close = deps.ring.peers.handle(this.topic, respond)
  }

  get isOutage(): boolean {
    return this.silentTicks >= OUTAGE_TICKS
  }

  /** Whether a successor has steadily reached the store during this member's outage. */
  get isLocalOutage(): boolean {
    return this.isOutage && this.successorRounds >= MIN_SUCCESSOR_PROBES
  }

  /** Whether this member has missed no response, and has no withdrawal to end. */
  get isServing(): boolean {
    return this.silentTicks === 0 && !this.isWithdrawn && this.isAnnounced
  }

  /** The number of consecutive rounds in which a successor has reached the store. */
  get successorRounds(): number {
    return this.streaks.successors.length
  }

  /** Whether a probe of this member can prevent or end a withdrawal. */
  get needsOwnProbe(): boolean {
    return this.isWithdrawn || this.successorRounds > 0
  }

  /** Records that an operation of the store has succeeded. */
  readonly responded = (): void => {
    this.silentTicks = 0
  }

  tick(): void {
    const { own, successors } = this.streaks
    // A member without slots does not use the store, and may not be meant to have access to it.
    this.silentTicks = this.isWithdrawn || this.hasSlots() ? this.silentTicks + 1 : 0
    if (this.isWithdrawn || this.silentTicks >= PROBE_AFTER_TICKS) {
      void own.extend(() => this.probe())
      void successors.extend(() => this.probeOnSuccessors())
    } else successors.length = this.sharedFailures = this.successorSuccesses = 0
    if (this.isWithdrawn) this.returnIfRecovered()
    else this.withdrawIfNeeded()
    this.announce()
  }

  /** Ends a withdrawal that has moved no slot yet, so that the next one is not treated as a relapse. */
  cancel(): void {
    this.setWithdrawn(false)
    this.announce()
    this.deps.returned(true)
  }

  private announce(): void {
    this.isAnnounced ||= this.deps.ring.setWithdrawnFor(this.deps.store, this.isWithdrawn)
  }

  /** Includes the slots that this member cannot acquire, because the store holds the leases. */
  private hasSlots(): boolean {
    const { ring, blocksSlots } = this.deps
    return ring.ownedCount > 0 || blocksSlots?.() || Boolean(ring.loads().get(ring.peers.self.id))
  }

  private withdrawIfNeeded(): void {
    const { ring, shouldWithdraw, withdrawn } = this.deps
    if (!(shouldWithdraw?.() ?? this.isLocalOutage)) return
    const isRelapse = ring.peers.clock.now() - this.returnedAt < RELAPSE_MS
    const doubled = Math.min(2 * this.recoveryProbes, MAX_RECOVERY_PROBES)
    this.recoveryProbes = isRelapse ? doubled : MIN_RECOVERY_PROBES
    this.setWithdrawn(true)
    withdrawn()
  }

  private returnIfRecovered(): void {
    const { own, successors } = this.streaks
    const { rescueProbes = MIN_RECOVERY_PROBES } = this.deps
    // A longer wait would prolong an outage if the successors have lost the store meanwhile.
    const needed = successors.length > 0 ? this.recoveryProbes : rescueProbes
    const hasRecovered = own.length >= needed
    if (!hasRecovered && this.successors.length > 0) return
    this.returnedAt = this.deps.ring.peers.clock.now()
    successors.length = 0
    this.setWithdrawn(false)
    this.deps.returned(hasRecovered)
  }

  private setWithdrawn(isWithdrawn: boolean): void {
    this.isWithdrawn = isWithdrawn
    this.isAnnounced = false
    this.streaks.own.length = 0
  }

  /** The other members to which the ring would assign this member's slots. */
  private get successors(): Member[] {
    const { name, peers } = this.deps.ring
    return peers.members.filter(({ weight, rings }) => {
      return (
        weight > 0 && rings.some((part) => part.name === name && !part.leaving && !part.hanging)
      )
    })
  }

  /** Concurrent calls share one probe. */
  private readonly probe = singleFlight(() => this.deps.probe())

  /** Resolves with whether one of a few successors reaches the store. Never rejects. */
  private async probeOnSuccessors(): Promise<boolean> {
    const { successors } = this
    const { peers } = this.deps.ring
    const requests = successors.slice(0, MAX_PEERS).map(async (_, index) => {
      const { id } = successors[(this.offset + index) % successors.length]
      const options = { timeoutMs: STORE_PROBE_TIMEOUT_MS }
      const [hasSucceeded] = await peers.request(id, this.topic, new Uint8Array(0), options)
      if (hasSucceeded !== 1) throw new Error('the probe has failed')
    })
    try {
      await Promise.any(requests)
      this.successorSuccesses++
      return true
    } catch {
      this.offset += MAX_PEERS
      this.sharedFailures++
      return false
    }
  }
}

/** Counts the consecutive successes of a test, of which at most one is in flight. */
class Streak {
  length = 0
  private isTesting = false

  async extend(test: () => Promise<boolean>): Promise<void> {
    if (this.isTesting) return
    this.isTesting = true
    const hasSucceeded = await test()
    this.length = hasSucceeded ? this.length + 1 : 0
    this.isTesting = false
  }
}
