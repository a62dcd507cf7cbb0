import { once } from 'node:events'
import { Redis } from 'ioredis'
import pg from 'pg'
import type { Test } from 'tap'
import { newKey } from '../../lib/index.js'
import { noPostgres, startPostgres } from './postgres.js'
import { noRedis, startRedis } from './redis.js'
import { until } from './until.js'

/** A real database that counts the statements of its lease stores, and the leases that they grant. */
export interface LeaseDatabase {
  readonly counts: { statements: number; leases: number }
  /** Creates a lease store with the exports of a build. */
  storeOf(gyre: any): any
}

async function openPostgres(t: Test): Promise<LeaseDatabase> {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url, max: 8 })
  t.teardown(() => pool.end().then(() => server.stop()))
  const counts = { statements: 0, leases: 0 }
  async function query(text: string, values: unknown[]) {
    const result = await pool.query(text, values)
    counts.statements++
    counts.leases += result.rows.filter((row) => 'slot' in row).length
    return result
  }
  return { counts, storeOf: (gyre) => gyre.postgresLeases({ query }) }
}

async function openRedis(t: Test): Promise<LeaseDatabase> {
  const server = await startRedis()
  const client = new Redis(server.path)
  t.teardown(() => server.stop())
  t.teardown(() => client.disconnect())
  const counts = { statements: 0, leases: 0 }
  async function evaluate(script: string, keys: string[], args: string[]) {
    const reply: any = await client.eval(script, keys.length, ...keys, ...args)
    counts.statements++
    counts.leases += reply[1].length
    return reply
  }
  return { counts, storeOf: (gyre) => gyre.redisLeases({ evaluate }) }
}

export const LEASE_DATABASES = [
  { name: 'PostgreSQL', skip: noPostgres, open: openPostgres },
  { name: 'Redis', skip: noRedis, open: openRedis },
]

/**
 * Encrypted members with a worker for each slot of a `lease` ring. They run in this process, so their
 * ownership can be compared at one instant.
 */
export class LeaseFleet {
  readonly members: { cluster: any; ring: any }[] = []
  /** The slots for which `check()` has returned true on two members at the same time. */
  readonly contested = new Set<number>()
  readonly faults: string[] = []
  private readonly workers: Set<any>[]
  private readonly clusters: any[] = []
  private readonly keys = newKey()
  private readonly database: LeaseDatabase
  private readonly ringOptions: object

  constructor(database: LeaseDatabase, ringOptions: { slots: number; stopAfterMs: number }) {
    this.database = database
    this.ringOptions = ringOptions
    this.workers = Array.from({ length: ringOptions.slots }, () => new Set())
  }

  /** Adds members that open their rings together, and waits until the slots have moved. */
  async add(gyre: any, count: number): Promise<void> {
    await this.start(gyre, count)
    await this.settle()
  }

  /** Starts a member that finds no peers, and therefore requests every slot from the store. */
  async addRival(gyre: any): Promise<any> {
    return this.openRing(gyre, await this.join(gyre, []))
  }

  /** Replaces the oldest members, as one step of a rolling update does. */
  async replace(gyre: any, count: number): Promise<void> {
    await this.add(gyre, count)
    await Promise.all(this.members.splice(0, count).map(({ cluster }) => cluster.leave()))
    await this.settle()
  }

  async close(): Promise<void> {
    await Promise.all(this.clusters.map((cluster) => cluster.close()))
  }

  private async start(gyre: any, count: number): Promise<void> {
    const clusters = this.members.map(({ cluster }) => cluster)
    const size = clusters.length + count
    while (clusters.length < size) clusters.push(await this.join(gyre, clusters.slice(-3)))
    await until(() => clusters.every((cluster) => cluster.members.length === size))
    for (const cluster of clusters.slice(-count)) {
      cluster.on('fault', ({ message }: Error) => void this.faults.push(message))
      this.members.push({ cluster, ring: this.openRing(gyre, cluster) })
    }
  }

  private async join(gyre: any, peers: any[]): Promise<any> {
    const seeds = peers.map(({ self }) => self.endpoint)
    const logger = { info() {}, warn() {}, error() {} }
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: this.keys, seeds, logger })
    this.clusters.push(cluster)
    return cluster
  }

  private openRing(gyre: any, cluster: any): any {
    const leases = this.database.storeOf(gyre)
    const ring = cluster.ring('jobs', { mode: 'lease', leases, ...this.ringOptions })
    ring.each(async (own: any) => {
      const workers = this.workers[own.slot].add(own)
      if ([...workers].filter(({ check }) => check()).length > 1) this.contested.add(own.slot)
      if (!own.signal.aborted) await once(own.signal, 'abort')
      workers.delete(own)
    })
    return ring
  }

  private settle(): Promise<void> {
    const isSettled = ({ cluster, ring }: any): boolean => {
      const [{ settled, moving, unowned, shares }] = cluster.status().rings
      const owners = shares.filter(({ owned }: any) => owned > 0).length
      const isWorking = ring.owned.every((slot: number) => this.workers[slot].size > 0)
      return settled && moving + unowned === 0 && owners === this.members.length && isWorking
    }
    return until(() => this.contested.size > 0 || this.members.every(isSettled))
  }
}
