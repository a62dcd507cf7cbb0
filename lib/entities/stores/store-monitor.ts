import type { AdapterProblem, Cluster, ClusterRing, LogFields } from '../../index.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityTable } from './entity-store.js'
import { StoreProbe } from './store-probe.js'

// Durations are counted in ticks, so that a pause of this process is not mistaken for an outage.
const TICK_MS = 1_000
/** The poll for alarms gets a response in every tick, so a healthy member sends no probes. */
const PROBE_AFTER_TICKS = 3
const OUTAGE_TICKS = 10
/**
 * The number of consecutive ticks in which a successor must have reached the database. After an
 * outage of the database itself, this member's requests can take 5 s to time out and be replaced.
 */
const MIN_SUCCESSOR_PROBES = 7
/** The number of consecutive successful probes after which a member takes its slots back. */
const MIN_RECOVERY_PROBES = 10
const MAX_RECOVERY_PROBES = 320
/** If a member withdraws again within this time, it needs twice as many probes to recover. */
const RELAPSE_MS = 600_000

interface StoreMonitorDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  /** False for the memory store, which replaces its own members, and to which a withdrawal would cost a voter. */
  readonly isMonitored: boolean
}

/**
 * Withdraws this member from the ring while it cannot reach a database that other members can reach.
 *
 *     serving ── no response for 10 s, while a successor's probes succeed ──► withdrawn
 *        ▲                                                                        │
 *        └───────── its own probes keep succeeding, or no successor is left ◄─────┘
 *
 * Only availability depends on these decisions, because the store's compare-and-set keeps two owners
 * from both committing.
 */
export class StoreMonitor {
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly table: EntityTable
  private readonly probe: StoreProbe
  private silentTicks = 0
  /** The numbers of consecutive successful probes, by this member and by its successors. */
  private readonly streaks = { own: new Streak(), successors: new Streak() }
  private recoveryProbes = MIN_RECOVERY_PROBES
  /** The latest tick at which this member was not withdrawn, and had not missed a response. */
  private servedAt = 0
  private returnedAt = -Infinity
  private isWithdrawn = false
  /** Whether the member's metadata reflects `isWithdrawn`. */
  private isAnnounced = true
  private isOutageLogged = false
  private cancelTick: (() => void) | undefined

  constructor({ cluster, ring, table, deadlines, isMonitored }: StoreMonitorDeps) {
    this.cluster = cluster
    this.ring = ring
    this.table = table
    this.probe = new StoreProbe({ ring, table, deadlines, responded: this.responded })
    if (isMonitored) this.cancelTick = ring.peers.clock.after(TICK_MS, this.tick)
  }

  /** Records that an operation of the store has succeeded. */
  readonly responded = (): void => {
    this.silentTicks = 0
  }

  problems(): AdapterProblem[] {
    if (!this.isWithdrawn && this.silentTicks < OUTAGE_TICKS) return []
    return [
      {
        code: 'DATABASE_UNREACHABLE',
        message: this.describe(),
        effect: this.isWithdrawn
          ? 'Other members serve its entities until it has reached the database for a while.'
          : 'Calls to the entities that this member owns time out.',
        help: "Check the database, and this member's connection and credentials.",
        urgent: !this.isWithdrawn,
        alert: 'GyreDatabaseUnreachable',
        sinceMs: this.ring.peers.clock.now() - this.servedAt,
        ...this.readOnlyCause(),
      },
    ]
  }

  /** Returns the texts that replace those of a problem with the store, if its server is read-only. */
  readOnlyCause(): Pick<AdapterProblem, 'message' | 'help'> | undefined {
    if (!this.table.isReadOnly?.()) return undefined
    return {
      message: `${this.database} is a read-only server, such as a standby or a replica`,
      help: "Point the database's address at the primary, or make the server accept writes.",
    }
  }

  close(): void {
    this.cancelTick?.()
    this.probe.close()
  }

  private readonly tick = (): void => {
    const { ring, probe, streaks } = this
    if (this.silentTicks === 0 && !this.isWithdrawn) this.servedAt = ring.peers.clock.now()
    // A member without slots does not use the store, and may not be meant to have access to it.
    this.silentTicks = this.isWithdrawn || this.hasSlots() ? this.silentTicks + 1 : 0
    const needsProbes = this.isWithdrawn || this.silentTicks >= PROBE_AFTER_TICKS
    this.cancelTick = ring.peers.clock.after(TICK_MS, this.tick)
    if (needsProbes) {
      void streaks.own.extend(() => probe.run())
      void streaks.successors.extend(() => probe.runOnSuccessors())
    } else streaks.successors.length = 0
    if (this.isWithdrawn) this.returnIfRecovered()
    else this.withdrawIfCutOff()
    this.isAnnounced ||= ring.setWithdrawn(this.isWithdrawn)
  }

  /** Includes the slots that this member cannot acquire, because the same database holds the leases. */
  private hasSlots(): boolean {
    return this.ring.owned.length > 0 || Boolean(this.ring.loads().get(this.cluster.id))
  }

  private withdrawIfCutOff(): void {
    const { streaks } = this
    const isOutage = this.silentTicks >= OUTAGE_TICKS
    if (isOutage && streaks.successors.length >= MIN_SUCCESSOR_PROBES) {
      const isRelapse = this.ring.peers.clock.now() - this.returnedAt < RELAPSE_MS
      const doubled = Math.min(2 * this.recoveryProbes, MAX_RECOVERY_PROBES)
      this.recoveryProbes = isRelapse ? doubled : MIN_RECOVERY_PROBES
      this.setWithdrawn(true)
      this.log('warn', { event: 'entities-withdrawn' }, this.describe())
    } else if (isOutage && !this.isOutageLogged) {
      this.log('warn', { event: 'entities-database-unreachable' }, this.describe())
    } else if (!isOutage && this.isOutageLogged) {
      this.log(
        'info',
        { event: 'entities-database-reachable' },
        `the outage of ${this.database} no longer affects this member`,
      )
    }
    this.isOutageLogged = isOutage && !this.isWithdrawn
  }

  private returnIfRecovered(): void {
    const { own, successors } = this.streaks
    // A longer wait would prolong an outage if the successors have lost the database meanwhile.
    const needed = successors.length > 0 ? this.recoveryProbes : MIN_RECOVERY_PROBES
    const hasRecovered = own.length >= needed
    if (!hasRecovered && this.probe.successors.length > 0) return
    const reason = hasRecovered ? 'its database responds again' : 'no other member can own them'
    const message = `this member takes back its slots of "${this.ring.name}", because ${reason}`
    this.returnedAt = this.ring.peers.clock.now()
    successors.length = 0
    this.setWithdrawn(false)
    this.log('info', { event: 'entities-returned' }, message)
  }

  private setWithdrawn(isWithdrawn: boolean): void {
    this.isWithdrawn = isWithdrawn
    this.isAnnounced = false
    this.streaks.own.length = 0
  }

  private describe(): string {
    return this.isWithdrawn
      ? `this member has given up its slots, because it could not reach ${this.database} while other members could`
      : `this member cannot reach ${this.database}, and keeps its slots because no other member is known to reach it`
  }

  private get database(): string {
    return `the database of the entities "${this.ring.name}"`
  }

  private log(level: 'info' | 'warn', fields: LogFields, message: string): void {
    this.cluster.log(level, { ...fields, type: this.ring.name }, message)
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
