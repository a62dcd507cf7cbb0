import pg from 'pg'
import t from 'tap'
import { postgresLeases, postgresStore } from '../../../../lib/databases/postgres/index.js'
import { findRisks } from '../../../../lib/databases/postgres/store/postgres-risks.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { until } from '../../../support/until.js'

/** Records the setting that each transaction has when it commits a change of an entity. */
const RECORD_SETTINGS = `create table settings (value text);
  create function record_setting() returns trigger language plpgsql as $$ begin
    insert into settings values (current_setting('synchronous_commit'));
    return null;
  end $$;
  create constraint trigger recorder after insert or update or delete on gyre_entities
    initially deferred for each row execute function record_setting()`

const row = (etag) => ({ etag, data: '{}' })

t.test('a PostgreSQL store', { skip: noPostgres, timeout: 120_000 }, async (t) => {
  // An asynchronous commit then stays in memory for the whole test.
  const server = await startPostgres(undefined, { wal_writer_delay: '10s' })
  t.teardown(() => server.stop())
  async function connect(t, options?: string, mayLoseWrites?: boolean) {
    const pool = new pg.Pool({
      connectionString: server.url,
      options,
      max: 1,
      idleTimeoutMillis: 0,
    })
    pool.on('error', () => {})
    t.teardown(() => pool.end())
    const query = (text, values?) => pool.query(text, values)
    const store = postgresStore({ query, mayLoseWrites })
    return { query, table: store.open({ type: 'carts' } as never) }
  }

  await t.test('keeps a write through a crash, although its session was changed', async (t) => {
    const { query, table } = await connect(t)
    await table.commit('first', undefined, row('1'))
    await query('set synchronous_commit = off')
    await table.commit('second', undefined, row('1'))
    await server.down()
    await server.up()
    t.match(await (await connect(t)).table.load('second'), row('1'))
  })

  await t.test('keeps a lease through a crash, so its fencing token never falls', async (t) => {
    const acquire = (query, holder, giver, token) => {
      const request = { ring: 'jobs', slots: [0], ttlMs: 60_000, holder, giver, token }
      return postgresLeases({ query }).acquire(request)
    }
    const { query } = await connect(t)
    await acquire(query, 'a', '', 1n)
    await query('set synchronous_commit = off')
    t.match(await acquire(query, 'b', 'a', 9n), { slots: [0] })
    await server.down()
    await server.up()
    t.same(await acquire((await connect(t)).query, 'c', 'a', 2n), { slots: [], seen: 9n })
  })

  await (await connect(t)).query(RECORD_SETTINGS)
  for (const [configured, session, expected, mayLoseWrites] of [
    ['on', 'off', 'on'],
    ['on', 'local', 'on'],
    ['off', 'off', 'on'],
    ['local', 'off', 'local'],
    ['remote_apply', 'off', 'remote_apply'],
    ['local', 'remote_apply', 'remote_apply'],
    ['off', 'off', 'off', true],
  ]) {
    const title = `commits with ${expected} if ${configured} is configured and its session has ${session}`
    await t.test(mayLoseWrites ? `${title}, with mayLoseWrites` : title, async (t) => {
      const { query, table } = await connect(
        t,
        `-c synchronous_commit=${configured}`,
        mayLoseWrites,
      )
      await query(`truncate settings; set synchronous_commit = ${session}`)
      for (const keys of [['a'], ['a', 'b', 'c']]) {
        await Promise.all(keys.map((key) => table.commit(key, undefined, row('1'))))
        await Promise.all(keys.map((key) => table.commit(key, '1', row('2'))))
        await Promise.all(keys.map((key) => table.commit(key, '2', null)))
      }
      const { rows } = await query('select value, count(*)::int from settings group by value')
      t.same(rows, [{ value: expected, count: 12 }])
      t.same((await query('show synchronous_commit')).rows, [{ synchronous_commit: session }])
    })
  }

  await t.test('names the grant for a role that may not call set_config', async (t) => {
    const admin = await connect(t)
    await admin.query(`create role "Shop"; grant all on gyre_entities, settings to "Shop";
      revoke execute on function set_config from public`)
    const { query, table } = await connect(t, '-c role=Shop')
    await t.rejects(table.commit('granted', undefined, row('1')), /permission denied/)
    const [risk] = await findRisks(query, 'gyre_entities')
    await admin.query(/\(run (.*)\)/.exec(risk)![1])
    t.same(await findRisks(query, 'gyre_entities'), [])
    t.ok(await table.commit('granted', undefined, row('1')))
  })

  await t.test('names the remedy for local commits beside a synchronous standby', async (t) => {
    const admin = await connect(t)
    const risksWith = async (options) => findRisks((await connect(t, options)).query, 'none')
    async function configure(statement, expected) {
      await admin.query(statement)
      await admin.query('select pg_reload_conf()')
      await until(async () => JSON.stringify(await admin.query('show all')).includes(expected))
    }
    await admin.table.commit('before', undefined, row('1'))
    await configure('alter system set synchronous_commit = local', '"local"')
    t.same(await risksWith(), [], 'without a standby, the setting is safe')
    await configure("alter system set synchronous_standby_names = 'walreceiver'", 'walreceiver')
    const [risk] = await risksWith()
    t.match(risk, /synchronous_commit=local/)

    await admin.query(/run (ALTER ROLE .*?),/.exec(risk)![1])
    t.same(await risksWith(), [])
    t.same(await risksWith('-c synchronous_commit=local'), [risk], 'the options come first')
    const { query, table } = await connect(t)
    const commit = table.commit('before', '1', row('2'))
    const waiting = "select from pg_stat_activity where wait_event = 'SyncRep'"
    await until(async () => (await admin.query(waiting)).rows.length === 1)
    await admin.query('alter system reset all')
    await admin.query('select pg_reload_conf()')
    t.ok(await commit, 'a commit now waits for the standby, and finds the earlier data')
    await query('alter role current_user in database postgres reset all')
  })

  await t.test('names unlogged partitions at any depth, until they are logged', async (t) => {
    const { query } = await connect(t)
    t.same(await findRisks(query, 'parts'), [], 'a missing table is no risk')
    await query(`create table parts (like gyre_entities including all) partition by list (type);
      create unlogged table carts partition of parts for values in ('carts');
      create table others partition of parts default partition by hash (key);
      create table even partition of others for values with (modulus 2, remainder 0);
      create unlogged table odd partition of others for values with (modulus 2, remainder 1)`)
    t.match(await findRisks(query, 'parts'), [/SET LOGGED on carts, odd\)/])
    await query('alter table carts set logged; alter table odd set logged')
    t.same(await findRisks(query, 'parts'), [])
  })
})
