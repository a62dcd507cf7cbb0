import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresLeases, postgresStore } from '../../../../lib/databases/postgres/index.js'
import type { ClusterRing } from '../../../../lib/index.js'
import { Endpoint } from '../../../support/endpoint.js'
import { guidePool, type PostgresLibrary } from '../../../support/guide-clients.js'
import {
  noBouncer,
  noPostgres,
  startBouncer,
  startPostgres,
  type PostgresServer,
} from '../../../support/postgres.js'
import { cluster } from '../../../support/real-cluster.js'
import { until } from '../../../support/until.js'
import { checkResumed, CounterLoad } from '../../../entities/stores/counter-load.js'

async function sql({ url }: PostgresServer, text: string): Promise<pg.QueryResult> {
  const client = new pg.Client(url)
  await client.connect()
  return client.query(text).finally(() => client.end())
}

async function waitForStandby(primary: PostgresServer): Promise<void> {
  await sql(primary, "alter system set synchronous_standby_names = '*'")
  await sql(primary, 'select pg_reload_conf()')
  const synchronous = "select from pg_stat_replication where sync_state = 'sync'"
  await until(async () => (await sql(primary, synchronous)).rowCount === 1)
}

const options = { skip: noPostgres, timeout: 240_000 }
t.setTimeout(options.timeout)

t.test(
  "the guide's pools recover from a dead, a hung, a running and a demoted primary",
  options,
  async (t) => {
    let primary = await startPostgres()
    const servers = [primary]
    t.teardown(() => Promise.all(servers.map((server) => server.stop())))
    const { port } = await Endpoint.open(t, () => Number(new URL(primary.url).port))
    const members = await cluster(t, 2)
    for (const member of members) member.on('fault', () => {})
    const loads: CounterLoad[] = []
    const rings: ClusterRing[] = []
    for (const library of ['pg', 'postgres'] as const) {
      const url = `postgres://gyre@127.0.0.1:${port}/postgres`
      const pools = await Promise.all(members.map(() => guidePool(library, url)))
      t.teardown(() => Promise.all(pools.map(({ close }) => close())))
      const stores = pools.map(({ pool }) => postgresStore({ pool }))
      for (const type of ['a', 'b'])
        loads.push(new CounterLoad(t, `${library}-${type}`, members, stores))
      const leases = postgresLeases({ pool: pools[0].pool })
      rings.push(members[0].ring(library, { mode: 'lease', leases }))
    }
    await Promise.all(loads.map((load) => load.resumed()))

    /** `fail` takes the primary away, and `meanwhile` runs before the address leads to its successor. */
    const failOver = async (event: string, fail: () => unknown, meanwhile: () => unknown) => {
      const standby = await startPostgres(primary)
      servers.push(standby)
      await waitForStandby(primary)
      await fail()
      await standby.promote()
      await meanwhile()
      primary = standby
      await checkResumed(t, loads, event)
      for (const ring of rings) await until(() => ring.run('ann', () => true).catch(() => false))
    }

    await failOver(
      'a dead primary',
      () => primary.down(),
      () => sleep(1_000),
    )
    const hung = primary
    t.teardown(() => hung.hang(false))
    await failOver(
      'a hung primary',
      () => hung.hang(true),
      () => sleep(3_000),
    )
    await failOver(
      'a primary that keeps waiting for its standby',
      () => {},
      async () => {
        const waiting = "select from pg_stat_activity where wait_event = 'SyncRep'"
        await until(async () => (await sql(primary, waiting)).rowCount >= 20, 60_000)
        // Both pools of pg are full. Their statements must time out before the probes start.
        await sleep(12_000)
      },
    )
    await failOver(
      'a demoted primary',
      () => primary.down(),
      async () => {
        writeFileSync(join(primary.dir, 'data', 'standby.signal'), '')
        await primary.up()
        const isNamed = () => /read-only server/.test(JSON.stringify(members[0].status()))
        await t.resolves(until(isNamed, 30_000), 'the status names the read-only server')
      },
    )
    t.same(
      loads.flatMap(({ repeated }) => repeated),
      [],
      'no acknowledged call is lost',
    )
  },
)

/** Starts a primary and its synchronous standby behind one address. The role `app` acts as `owner`. */
async function startPair(t: Test) {
  const primary = await startPostgres()
  t.teardown(() => primary.stop())
  await sql(primary, 'create role owner; create role app login in role owner')
  await sql(primary, 'alter role app set role = owner; grant all on schema public to owner')
  const standby = await startPostgres(primary)
  t.teardown(() => standby.stop())
  await waitForStandby(primary)
  let current = primary
  const { port } = await Endpoint.open(t, () => Number(new URL(current.url).port))
  return { primary, standby, port, moveAddress: () => void (current = standby) }
}

async function startLoads(t: Test, library: PostgresLibrary, port: number): Promise<CounterLoad[]> {
  const members = await cluster(t, 1)
  members[0].on('fault', () => {})
  const { pool, close } = await guidePool(library, `postgres://app@127.0.0.1:${port}/postgres`)
  t.teardown(close)
  const stores = [postgresStore({ pool })]
  const loads = ['a', 'b'].map((type) => new CounterLoad(t, type, members, stores))
  await Promise.all(loads.map((load) => load.resumed()))
  return loads
}

t.test(
  'pg leaves a deposed primary behind PgBouncer',
  { ...options, skip: noPostgres ?? noBouncer },
  async (t) => {
    const { primary, standby, port, moveAddress } = await startPair(t)
    const bouncer = await startBouncer(port, 'app')
    t.teardown(() => bouncer.stop())
    const loads = await startLoads(t, 'pg', bouncer.port)
    await standby.promote()
    const waiting = "select from pg_stat_activity where wait_event = 'SyncRep'"
    await until(async () => (await sql(primary, waiting)).rowCount >= 10, 60_000)
    // The pool is full. Its statements must time out before the probes start.
    await sleep(12_000)
    moveAddress()
    await checkResumed(t, loads, 'the failover')
  },
)

for (const library of ['postgres', 'postgres-3'] as const) {
  t.test(
    `${library} leaves a demoted primary after SET ROLE`,
    { ...options, skip: noPostgres },
    async (t) => {
      const { primary, standby, port, moveAddress } = await startPair(t)
      const loads = await startLoads(t, library, port)
      await primary.down()
      await standby.promote()
      writeFileSync(join(primary.dir, 'data', 'standby.signal'), '')
      await primary.up()
      // Every connection of the pool has time to reach the read-only server.
      await sleep(8_000)
      moveAddress()
      await checkResumed(t, loads, 'the switchover')
    },
  )
}
