import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import type { EntityStore } from '../../../../lib/entities/index.js'
import { guidePool, type PostgresLibrary } from '../../../support/guide-clients.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { cluster } from '../../../support/real-cluster.js'
import { isSoak } from '../../../support/soak.js'
import { until } from '../../../support/until.js'
import { checkResumed, CounterLoad } from '../../../entities/stores/counter-load.js'

// Three hosts have three entity types and a pool of ten connections for each way of connecting.

const STALL_MS = isSoak ? 180_000 : 17_000
const HOSTS = 3
const MAX_SESSIONS = 1.5 * 10 * HOSTS
/** Each name is also that of a role, whose sessions are counted, and of its table. */
const FORMS = ['pg', 'postgres', 'postgres3', 'query'] as const
const LIBRARIES: Record<string, PostgresLibrary> = { postgres: 'postgres', postgres3: 'postgres-3' }

async function openStore(
  form: (typeof FORMS)[number],
  url: string,
  closers: (() => unknown)[],
): Promise<EntityStore> {
  const connectionString = url.replace('gyre@', `${form}@`)
  if (form !== 'query') {
    const { pool, close } = await guidePool(LIBRARIES[form] ?? 'pg', connectionString)
    closers.push(close)
    return postgresStore({ pool, table: form })
  }
  const limits = { connectionTimeoutMillis: 2_000, query_timeout: 5_000 }
  const pool = new pg.Pool({ connectionString, ...limits }).on('error', () => {})
  closers.push(() => pool.end())
  return postgresStore({ query: (text, values) => pool.query(text, values), table: form })
}

async function stall(t: Test, start: readonly string[], end: readonly string[]): Promise<void> {
  const server = await startPostgres(undefined, { max_connections: 300 })
  const [admin, observer] = [new pg.Client(server.url), new pg.Client(server.url)]
  await Promise.all([admin.connect(), observer.connect()])
  const closers: (() => unknown)[] = [() => admin.end(), () => observer.end()]
  t.teardown(() => Promise.all(closers.map((close) => close())).then(() => server.stop()))
  const members = await cluster(t, HOSTS)
  for (const member of members) member.on('fault', () => {})
  const loads: CounterLoad[] = []
  for (const form of FORMS) {
    await admin.query(`create role ${form} login; grant create on schema public to ${form}`)
    const stores = await Promise.all(members.map(() => openStore(form, server.url, closers)))
    for (const type of ['a', 'b', 'c'])
      loads.push(new CounterLoad(t, `${form}-${type}`, members, stores))
  }
  await Promise.all(loads.map((load) => load.resumed()))

  for (const statement of start) await admin.query(statement)
  await sleep(2_000)
  const acknowledged = loads.map((load) => load.acknowledged)
  const most = new Map<string, number>()
  for (const endsAt = Date.now() + STALL_MS; Date.now() < endsAt; await sleep(100)) {
    const { rows } = await observer.query(
      'select usename, count(*)::int from pg_stat_activity group by 1',
    )
    for (const { usename, count } of rows)
      most.set(usename, Math.max(most.get(usename) ?? 0, count))
  }
  t.same(
    loads.map((load) => load.acknowledged),
    acknowledged,
    'no call is acknowledged during the stall',
  )
  for (const form of FORMS) {
    t.ok(most.get(form)! <= MAX_SESSIONS, `${form} has had at most ${most.get(form)} sessions`)
  }
  for (const statement of end) await admin.query(statement)
  t.ok((await checkResumed(t, loads, 'the stall')) <= 10_000, 'calls resume within 10 s')
  t.same(
    loads.flatMap(({ repeated }) => repeated),
    [],
  )
}

const options = { skip: noPostgres, timeout: STALL_MS + 120_000 }
t.setTimeout(2 * options.timeout)

t.test('a locked table does not exhaust the connections', { ...options }, (t) => {
  return stall(t, [`begin; lock table ${FORMS.join(', ')}`], ['commit'])
})

t.test('an absent synchronous standby does not exhaust the connections', { ...options }, (t) => {
  const reload = 'select pg_reload_conf()'
  return stall(
    t,
    ["alter system set synchronous_standby_names = 'absent'", reload],
    ['alter system reset synchronous_standby_names', reload],
  )
})

t.test(
  'a commit that an operator cancels does not count as committed',
  { ...options },
  async (t) => {
    const server = await startPostgres(undefined, { synchronous_standby_names: 'absent' })
    const pool = new pg.Pool({ connectionString: server.url })
    t.teardown(() => pool.end().then(() => server.stop()))
    const store = postgresStore({ pool, timeoutMs: 60_000 })
    await pool.query(`set local synchronous_commit = local; ${store.schema}`)
    const table = store.open({ type: 'carts' } as never)
    const commit = table.commit('ann', undefined, { etag: '1', data: '{}' })
    const rejected = t.rejects(commit, { code: 'BAD_STORE', message: /was cancelled/ })
    const cancel =
      "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"
    await until(async () => (await pool.query(cancel)).rowCount === 1)
    await rejected
  },
)
