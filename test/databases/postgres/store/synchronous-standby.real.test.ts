import pg from 'pg'
import t from 'tap'
import { type Entities, Entity, entities } from '../../../../lib/entities/index.js'
import { postgresStore, type Query } from '../../../../lib/databases/postgres/index.js'
import { type Cluster, joinCluster } from '../../../../lib/index.js'
import { type PostgresServer, noPostgres, startPostgres } from '../../../support/postgres.js'
import { until } from '../../../support/until.js'

// When a primary restarts, the commits that were waiting for its synchronous standby become visible,
// although a promotion of the standby loses them. Nothing may be derived from such a commit.

interface Env {
  readonly counters: Entities<Counter>
  /** What has left the entities, whether as a result or through a method's side effect. */
  readonly exposed: string[]
}

class Counter extends Entity<Env> {
  state = 0
  add(): number {
    return ++this.state
  }
  read(): number {
    return this.state
  }
  post(to: string): void {
    this.send(this.env.counters, to).receive()
  }
  receive(): void {
    this.env.exposed.push('a message')
  }
  remind(): void {
    this.setAlarm(0)
  }
  alarm(): void {
    this.env.exposed.push('an alarm')
  }
}

const connect = (connectionString: string): pg.Pool => {
  return new pg.Pool({ connectionString, max: 30 }).on('error', () => {})
}

const queryOf = (pool: () => pg.Pool): Query => {
  return (text, values) => pool().query(text, values)
}

async function restart(server: PostgresServer, pool: pg.Pool): Promise<void> {
  await server.down()
  await until(() => pool.idleCount === 0, 60_000)
  await server.up()
}

async function countWaiting(pool: pg.Pool): Promise<number> {
  const { rows } = await pool.query("select from pg_stat_activity where wait_event = 'SyncRep'")
  return rows.length
}

t.test('nothing is exposed that a promotion then loses', { skip: noPostgres }, async (t) => {
  const primary = await startPostgres()
  let pool = connect(primary.url)
  await pool.query("alter system set synchronous_standby_names = '*'")
  await restart(primary, pool)
  const standby = await startPostgres(primary)
  const pools = [pool, connect(standby.url)]
  const clusters: Cluster[] = []
  t.teardown(async () => {
    await Promise.all(clusters.map((cluster) => cluster.close()))
    await Promise.all([primary.stop(), standby.stop()])
    await Promise.all(pools.map((one) => one.end()))
  })
  await pools[1].query('alter system reset synchronous_standby_names')

  const store = postgresStore({ query: queryOf(() => pool), timeoutMs: 120_000 })
  const exposed: string[] = []
  const watch = (name: string, result: Promise<unknown>): Promise<unknown> => {
    return result.finally(() => exposed.push(name))
  }
  const join = async (): Promise<Cluster> => {
    const cluster = await joinCluster({})
    clusters.push(cluster.on('fault', () => {}))
    return cluster
  }
  /** Each case has its own type, so that it cannot be delayed by the batches of another case. */
  const open = (cluster: Cluster, name: string): Entities<Counter> => {
    const env = { exposed } as { exposed: string[]; counters: Entities<Counter> }
    return (env.counters = entities(cluster, name, Counter, { store, env, timeoutMs: 300_000 }))
  }
  const [survivor, crashed, successor] = [await join(), await join(), await join()]
  const retried = open(survivor, 'retried').get('a')
  const [read, posted, reminded] = ['read', 'posted', 'reminded'].map((name) => {
    return open(crashed, name).get('a')
  })
  for (const counter of [retried, read, posted, reminded]) await counter.add()
  const deleted = store.open({ type: 'deleted' } as never)
  const deleter = store.open({ type: 'deleted' } as never)
  t.ok(await deleted.commit('a', undefined))
  await deleter.commit('a', undefined, { etag: '1', data: 'kept' })
  t.ok(await deleter.commit('warm', undefined, { etag: '1', data: '' }))

  await standby.down()
  const retry = watch('a retry', retried.add())
  const lost = [read.add(), posted.post('b'), reminded.remind(), deleter.commit('a', '1', null)]
  for (const call of lost) call.catch(() => {})
  await until(async () => (await countWaiting(pool)) >= 5, 60_000)
  await crashed.close()
  await restart(primary, pool)

  t.ok(await deleter.commit('warm', '1'), 'a row that is known to be durable needs no standby')
  const coldRead = watch('a read', open(successor, 'read').get('a').read())
  for (const name of ['posted', 'reminded']) open(successor, name)
  const absence = watch('a deletion', deleted.commit('a', undefined)).catch(() => 'unknown')
  await until(async () => exposed.length > 0 || (await countWaiting(pool)) >= 5, 60_000)
  t.same(exposed, [], 'every case waits for the standby')

  exposed.length = 0
  await primary.down()
  await standby.up()
  await standby.promote()
  pool = pools[1]
  t.equal(await retry, 2)
  t.equal(await retried.read(), 2)
  t.equal(await coldRead, 1)
  t.equal(await absence, 'unknown')
  t.equal((await deleted.load('a'))?.data, 'kept')
  t.notMatch(exposed.join(), /message|alarm/)
})

t.test('a comparison waits even if the layout row is missing', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = connect(server.url)
  t.teardown(() => pool.end().then(server.stop))
  const table = postgresStore({ query: queryOf(() => pool), timeoutMs: 120_000 }).open({
    type: 'counters',
  } as never)
  await table.load('a')
  await pool.query('truncate gyre_entities')
  await pool.query("alter system set synchronous_standby_names = '*'")
  await restart(server, pool)
  let results = 0
  const compare = (key: string) => table.commit(key, undefined).finally(() => results++)
  const first = compare('a')
  await until(async () => results > 0 || (await countWaiting(pool)) === 1, 60_000)
  const second = compare('b')
  const blocked = "select from pg_stat_activity where wait_event = 'transactionid'"
  await until(async () => results > 0 || (await pool.query(blocked)).rows.length === 1, 60_000)
  t.equal(results, 0)
  await pool.query('alter system reset synchronous_standby_names')
  await pool.query('select pg_reload_conf()')
  t.same(await Promise.all([first, second]), [true, true])
})

t.test('a comparison adds no layout row during a restore', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = connect(server.url)
  t.teardown(() => pool.end().then(server.stop))
  const table = postgresStore({ query: queryOf(() => pool) }).open({ type: 'counters' } as never)
  await table.load('a')
  // `pg_restore` creates the table, copies the rows, and only then adds the primary key.
  await pool.query('truncate gyre_entities')
  await pool.query('alter table gyre_entities drop constraint gyre_entities_pkey')
  await pool.query('alter system set synchronous_commit = local')
  await pool.query("alter system set synchronous_standby_names = '*'")
  await restart(server, pool)
  await t.rejects(table.commit('a', undefined))
  t.same((await pool.query('select key from gyre_entities')).rows, [])
})
