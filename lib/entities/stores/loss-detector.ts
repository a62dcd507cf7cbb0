import { GyreError } from '../../base/error.js'
import { attached } from '../../base/package-copies.js'
import type { AdapterProblem, Cluster, ClusterRing } from '../../index.js'
import type { FloorSampler } from '../calls/floor-sampler.js'
import { type BuiltInStore, builtInOf } from './built-in-store.js'
import type { EntityStore } from './entity-store.js'
import { LossReport, type LostPeriod, SAME_LOSS_MS } from './loss-report.js'
import { PAGES_PREFIX } from './page-rows.js'
import { type MarkUser, WriteMark } from './write-mark.js'

const TOPIC = 'entity-store-loss'
/** If only the mark keeps failing, deliveries continue without it, because receipts would pile up. */
const MAX_UNVERIFIED_MS = 30_000

interface LossDetectorDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  /** The `store` option. Only a `shared` store accepts the rows of the type `gyre:tokens`, which marks need. */
  readonly option: EntityStore
  /** Opens the tables of that store in the type's async context. */
  readonly store: EntityStore
  /** Whether the pages of logs can lose writes without the records. */
  readonly mayHaveShards: boolean
  readonly sampler: FloorSampler
  /** Makes the host forget whatever it remembers about the rows. */
  readonly repair: () => void
}

/**
 * Detects that a database has gone back in time, as after a restore or an asynchronous failover. The
 * evidence is this host's `WriteMark`, or a message that has returned to its outbox. The
 * other hosts are notified, because a host that has not written lately has no evidence of its own.
 *
 * The pages of logs have a mark of their own if they can be on another shard than the records.
 *
 * The marks miss a restore of only some rows, and a loss whose writers have all exited. Restored work then
 * resumes within about a minute, and a restored message is dropped if a receiver rejects its nested call.
 */
export class LossDetector {
  readonly counters = { slotsLost: 0 }
  /** Chooses the work that waits for `verify`. All other work goes without floors. */
  readonly sampler: FloorSampler
  private readonly deps: LossDetectorDeps
  private readonly mark: WriteMark | undefined
  private readonly pageMark: WriteMark | undefined
  private readonly user: MarkUser
  private readonly pageUser: MarkUser
  private readonly report: LossReport
  private readonly pageReport: LossReport
  private readonly stopServing: () => void
  /** The latest repair, by the monotonic clock and by the wall clock. */
  private repaired = { at: -Infinity, wallMs: -Infinity }
  /** When the first of the consecutive verifications failed. */
  private failingSince = -Infinity

  constructor(deps: LossDetectorDeps) {
    const { option, ring } = deps
    const type = ring.name
    this.deps = deps
    this.sampler = deps.sampler
    this.user = { type, lost: (period) => this.recordsLost(period) }
    this.pageUser = { type, lost: (period) => void this.pagesLost(period) }
    if (option.shared === true) {
      this.mark = markOfRecords(deps)
      this.mark.addUser(this.user)
      if (deps.mayHaveShards)
        this.pageMark = new WriteMark({ ...deps, beside: PAGES_PREFIX + type })
      this.pageMark?.addUser(this.pageUser)
    }
    this.report = new LossReport({
      place: `the database of the entities "${type}"`,
      effect: 'Entities continue from an earlier state, and their restored work runs again.',
      help: 'look for a restore, a failover or a deletion in the database, and repeat the lost calls',
    })
    this.pageReport = new LossReport({
      place: `the shard that holds the log pages of the entities "${type}"`,
      effect: 'Some logs have a gap, and a read of its entries fails.',
      help: 'look for a failover of that shard, and trim these logs or restore them from a backup',
    })
    this.stopServing = ring.peers.handle(TOPIC, async (body) => {
      if (this.canVerify) await this.mark?.check()
      if (!this.hasJustRepaired) this.repair()
      const period = decodePeriod(body)
      if (period !== undefined) this.report.narrow(period)
    })
  }

  get canVerify(): boolean {
    return this.mark?.isSet === true
  }

  /** Reports that the store has confirmed a write of an entity. */
  written(): void {
    this.mark?.written()
  }

  /** Reports that the store has confirmed a write of a page. */
  pageWritten(): void {
    this.pageMark?.written()
  }

  /**
   * Resolves with whether the floors of this host's sequence may be sent. After a loss, they would make
   * receivers reject the restored messages. The result of an earlier check would not do, because a loss
   * can reach back beyond any check. Call this method only if `canVerify` is true. Never rejects.
   *
   * With `mayJoin`, a check in flight suffices. Its result is as recent as that of a new check when it arrives.
   */
  async verify({ mayJoin = false }: { mayJoin?: boolean } = {}): Promise<boolean> {
    const { repaired } = this
    const mark = this.mark as WriteMark
    const hasFailed = (await (mayJoin ? mark.joinCheck() : mark.check())) === 'failed'
    const now = this.now()
    if (hasFailed && this.failingSince <= mark.respondedAt) this.failingSince = now
    if (this.repaired !== repaired) return false
    return !hasFailed || now - this.failingSince >= MAX_UNVERIFIED_MS
  }

  /** Reports a message that the store has brought back, although it had been removed from its outbox. */
  restored(sentAt: number): void {
    const until = this.deps.ring.peers.clock.wallMs()
    if (sentAt > this.repaired.wallMs) this.recordsLost({ from: Math.min(sentAt, until), until })
  }

  /** Must be called about once per second. */
  tick(): void {
    this.mark?.tick()
    this.pageMark?.tick()
  }

  problems(): AdapterProblem[] {
    const now = this.now()
    return [...this.report.problems(now), ...this.pageReport.problems(now)]
  }

  /** Removes the problems, because an operator has dealt with them. Returns whether there were any. */
  acknowledge(): boolean {
    return [this.report, this.pageReport].map((one) => one.clear(this.now())).includes(true)
  }

  async close(): Promise<void> {
    this.stopServing()
    await Promise.all([this.mark?.removeUser(this.user), this.pageMark?.removeUser(this.pageUser)])
  }

  private get hasJustRepaired(): boolean {
    return this.now() - this.repaired.at < SAME_LOSS_MS
  }

  private recordsLost(period: LostPeriod): void {
    const { peers } = this.deps.ring
    const notice = Buffer.from(`${Math.floor(period.from)} ${Math.ceil(period.until)}`)
    this.repair()
    for (const { id, isSelf } of peers.members) {
      if (!isSelf) peers.request(id, TOPIC, notice).catch(() => {})
    }
    this.emit(this.report, period)
  }

  /** No host caches pages, so nothing needs a repair. */
  private async pagesLost(period: LostPeriod): Promise<void> {
    if (this.canVerify) await this.mark?.check()
    // If the records have gone back too, they no longer name the lost pages.
    if (!this.hasJustRepaired && !this.deps.ring.closed) this.emit(this.pageReport, period)
  }

  private emit(report: LossReport, period: LostPeriod): void {
    const { name, slots: length, peers } = this.deps.ring
    // A mark does not reveal which entities have changed, so all slots are affected.
    const slots = Array.from({ length }, (_, slot) => slot)
    this.counters.slotsLost += length
    peers.fault(new GyreError('STATE_LOST', report.add(period, this.now()), { ring: name, slots }))
  }

  private repair(): void {
    const { ring, repair } = this.deps
    this.repaired = { at: this.now(), wallMs: ring.peers.clock.wallMs() }
    // A later check would take the same loss for a loss of the pages alone.
    if (this.pageMark?.isSet) void this.pageMark.check()
    repair()
  }

  private now(): number {
    return this.deps.ring.peers.clock.now()
  }
}

/** The types of a pooled store are in one database, so they share the mark of the first type. */
function markOfRecords(deps: LossDetectorDeps): WriteMark {
  const create = (): WriteMark => new WriteMark({ ...deps, beside: deps.ring.name })
  const builtIn = builtInOf(deps.option)
  if (!builtIn?.isPooled) return create()
  const marks = attached(deps.cluster, 'write marks', () => new WeakMap<BuiltInStore, WriteMark>())
  if (marks.get(builtIn)?.isClosed !== false) marks.set(builtIn, create())
  return marks.get(builtIn) as WriteMark
}

function decodePeriod(body: Uint8Array): LostPeriod | undefined {
  const [, from, until] = /^(\d{1,15}) (\d{1,15})$/.exec(String(Buffer.from(body))) ?? []
  return until === undefined ? undefined : { from: Number(from), until: Number(until) }
}
