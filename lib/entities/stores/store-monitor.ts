import type { AdapterProblem, Cluster, ClusterRing, LogFields } from '../../index.js'
import { STORE_PROBE_TIMEOUT_MS, STORE_TICK_MS, StoreWithdrawal } from '../../internal.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityTable } from './entity-store.js'

/** The key that a probe compares. It does not matter whether an entity has this key. */
export const PROBE_KEY = 'gyre:probe'

interface StoreMonitorDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  /** False for the memory store, which replaces its own members, and to which a withdrawal would cost a voter. */
  readonly isMonitored: boolean
}

/**
 * Runs a `StoreWithdrawal` for the database of an entity type, and reports the database's outages.
 * The poll for alarms gets a response in every tick, so a healthy member sends no probes.
 */
export class StoreMonitor {
  /** Records that an operation of the store has succeeded. */
  readonly responded: () => void
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly table: EntityTable
  private readonly withdrawal: StoreWithdrawal
  /** The latest tick at which this member was not withdrawn, and had not missed a response. */
  private servedAt = 0
  private isOutageLogged = false
  private cancelTick: (() => void) | undefined

  constructor({ cluster, ring, table, deadlines, isMonitored }: StoreMonitorDeps) {
    this.cluster = cluster
    this.ring = ring
    this.table = table
    this.withdrawal = new StoreWithdrawal({
      ring,
      store: 'entity-store',
      probe: () => this.probe(deadlines),
      withdrawn: () => this.log('warn', { event: 'entities-withdrawn' }, this.describe()),
      returned: (hasRecovered) => this.logReturn(hasRecovered),
    })
    this.responded = this.withdrawal.responded
    if (isMonitored) this.cancelTick = ring.peers.clock.after(STORE_TICK_MS, this.tick)
  }

  /** Whether the database has responded to nothing for a whole tick, which distinguishes an outage from an overload. */
  get isSilent(): boolean {
    return this.withdrawal.silentTicks > 1
  }

  problems(): AdapterProblem[] {
    const { isOutage, isWithdrawn } = this.withdrawal
    if (!isWithdrawn && !isOutage) return []
    return [
      {
        code: 'DATABASE_UNREACHABLE',
        message: this.describe(),
        effect: isWithdrawn
          ? 'Other members serve its entities until it has reached the database for a while.'
          : 'Calls to the entities that this member owns time out.',
        help: "Check the database, and this member's connection and credentials.",
        urgent: !isWithdrawn,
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
    this.withdrawal.close()
  }

  private readonly tick = (): void => {
    const { withdrawal } = this
    const { clock } = this.ring.peers
    const wasWithdrawn = withdrawal.isWithdrawn
    if (withdrawal.isServing) this.servedAt = clock.now()
    this.cancelTick = clock.after(STORE_TICK_MS, this.tick)
    withdrawal.tick()
    if (wasWithdrawn || withdrawal.isWithdrawn) this.isOutageLogged = false
    else if (withdrawal.isOutage !== this.isOutageLogged) this.logOutage(withdrawal.isOutage)
  }

  /** A probe is a commit that only compares, so it changes nothing, but fails on a read-only server. */
  private probe(deadlines: Deadlines): Promise<boolean> {
    return new Promise((resolve) => {
      const endsAt = this.ring.peers.clock.now() + STORE_PROBE_TIMEOUT_MS
      const wait = { endsAt, position: 0, expire: () => resolve(false) }
      const commit = async (): Promise<boolean> => {
        await this.table.commit(PROBE_KEY, undefined)
        this.responded()
        return true
      }
      deadlines.add(wait)
      void commit()
        .then(resolve, wait.expire)
        .finally(() => deadlines.delete(wait))
    })
  }

  private logOutage(isOutage: boolean): void {
    const recovery = `the outage of ${this.database} no longer affects this member`
    this.isOutageLogged = isOutage
    if (isOutage) this.log('warn', { event: 'entities-database-unreachable' }, this.describe())
    else this.log('info', { event: 'entities-database-reachable' }, recovery)
  }

  private logReturn(hasRecovered: boolean): void {
    const reason = hasRecovered ? 'its database responds again' : 'no other member can own them'
    const message = `this member takes back its slots of "${this.ring.name}", because ${reason}`
    this.log('info', { event: 'entities-returned' }, message)
  }

  private describe(): string {
    return this.withdrawal.isWithdrawn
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
