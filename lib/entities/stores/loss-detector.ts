import { GyreError } from '../../base/error.js'
import type { AdapterProblem, Cluster, ClusterRing } from '../../index.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityStore } from './entity-store.js'
import { WriteMark } from './write-mark.js'

const TOPIC = 'entity-store-loss'
/** How long a loss is listed among the member's problems, as in the memory store. */
const PROBLEM_MS = 3_600_000
/** All hosts detect a loss within this time, so a notice that follows a repair concerns the same loss. */
const SAME_LOSS_MS = 5_000
/** If only the mark keeps failing, deliveries continue without it, because receipts would pile up. */
const MAX_UNVERIFIED_MS = 30_000

interface LossDetectorDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly store: EntityStore
  /** Only a `shared` store accepts the rows of the type `gyre:tokens`, which the mark needs. */
  readonly isShared: boolean
  readonly deadlines: Deadlines
  /** Makes the host forget whatever it remembers about the rows. */
  readonly repair: () => void
}

/**
 * Detects that a database has gone back in time, as after a restore or an asynchronous failover. The
 * evidence is this host's `WriteMark`, or a message that has returned to its outbox. The
 * other hosts are notified, because a host that has not written lately has no evidence of its own.
 */
export class LossDetector {
  readonly counters = { slotsLost: 0 }
  private readonly deps: LossDetectorDeps
  private readonly mark: WriteMark | undefined
  private readonly stopServing: () => void
  private reportedAt = -Infinity
  /** The latest repair, by the monotonic clock and by the wall clock. */
  private repaired = { at: -Infinity, wallMs: -Infinity }
  /** When the first of the consecutive verifications failed. */
  private failingSince: number | undefined

  constructor(deps: LossDetectorDeps) {
    this.deps = deps
    this.mark = deps.isShared ? new WriteMark({ ...deps, lost: () => this.report() }) : undefined
    this.stopServing = deps.ring.peers.handle(TOPIC, async () => {
      if (this.canVerify) await this.mark?.check()
      if (this.now() - this.repaired.at >= SAME_LOSS_MS) this.repair()
      return new Uint8Array(0)
    })
  }

  get canVerify(): boolean {
    return this.mark?.isSet === true
  }

  /** Reports that the store has confirmed a write of an entity. */
  written(): void {
    this.mark?.written()
  }

  /**
   * Resolves with whether the floors of this host's sequence may be sent. After a loss, they would make
   * receivers reject the restored messages. Call this method only if `canVerify` is true. Never rejects.
   */
  async verify(): Promise<boolean> {
    const { repaired } = this
    const hasFailed = (await (this.mark as WriteMark).check()) === 'failed'
    const now = this.now()
    this.failingSince = hasFailed ? (this.failingSince ?? now) : undefined
    if (this.repaired !== repaired) return false
    return this.failingSince === undefined || now - this.failingSince >= MAX_UNVERIFIED_MS
  }

  /** Reports a message that the store has brought back, although it had been removed from its outbox. */
  restored(sentAt: number): void {
    if (sentAt > this.repaired.wallMs) this.report()
  }

  /** Must be called about once per second. */
  tick(): void {
    this.mark?.tick()
  }

  problems(): AdapterProblem[] {
    const sinceMs = this.now() - this.reportedAt
    if (sinceMs >= PROBLEM_MS) return []
    return [
      {
        code: 'ENTITIES_LOST',
        message: this.describe(),
        effect: 'Entities continue from an earlier state, and their restored work runs again.',
        help: 'look for a restore, a failover or a deletion in the database, and repeat the lost calls',
        urgent: true,
        alert: 'GyreEntitiesLost',
        sinceMs,
      },
    ]
  }

  async close(): Promise<void> {
    this.stopServing()
    await this.mark?.close()
  }

  private report(): void {
    const { name, slots: length, peers } = this.deps.ring
    // The mark does not reveal which entities have changed, so all slots are affected.
    const slots = Array.from({ length }, (_, slot) => slot)
    this.reportedAt = this.now()
    this.counters.slotsLost += length
    this.repair()
    for (const { id, isSelf } of peers.members) {
      // A member of an earlier release has no handler.
      if (!isSelf) peers.request(id, TOPIC, new Uint8Array(0)).catch(() => {})
    }
    peers.fault(new GyreError('STATE_LOST', this.describe(), { ring: name, slots }))
  }

  private repair(): void {
    const { ring, repair } = this.deps
    this.repaired = { at: this.now(), wallMs: ring.peers.clock.wallMs() }
    repair()
  }

  private describe(): string {
    return `the database of the entities "${this.deps.ring.name}" has lost writes that it had confirmed`
  }

  private now(): number {
    return this.deps.ring.peers.clock.now()
  }
}
