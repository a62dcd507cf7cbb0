import pg from 'pg'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { joinCluster, type GyreError } from '../../../lib/index.js'
import { postgresLeases } from '../../../lib/databases/postgres/index.js'
import { startExample, stopExample } from '../../support/example-process.js'
import {
  checkLeaseBatches,
  checkLeaseContract,
  checkClockSetBack,
} from '../../support/lease-store-contract.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { until } from '../../support/until.js'

t.test(
  'an invalid table name is rejected, and the store works again after a database outage',
  async (t) => {
    const query = (): Promise<never> => Promise.reject(new Error('connection refused'))
    for (const table of ['x; drop table y', '1x', '']) {
      t.throws(() => postgresLeases({ query, table }), { code: 'BAD_OPTION', message: /table/ })
    }
    const request = { ring: 'c/r', holder: 'a/1', giver: '', slots: [1], token: 5n, ttlMs: 100 }
    const asked: string[] = []
    let down = true
    const leases = postgresLeases({
      table: 'ours.leases',
      query: async (text) => {
        asked.push(text.split(' ')[0])
        if (down) throw new Error('connection refused')
        return { rows: [] }
      },
    })
    await t.rejects(leases.acquire(request), { message: 'connection refused' })
    down = false
    t.same(await leases.acquire(request), { slots: [], seen: 0n })
    t.same(asked, ['insert', 'insert', 'with'])
    t.match(leases.schema, /^create table if not exists "ours"\."leases"/)
    // Simulate a database that goes down immediately after creating the table.
    const answers = [{ code: '42P01' }, undefined, new Error('connection lost')]
    const dying = postgresLeases({
      query: async () => {
        const error = answers.shift()
        if (error !== undefined) throw error
        return { rows: [] }
      },
    })
    await t.rejects(dying.acquire(request), { message: 'connection lost' })
  },
)

t.test('postgresLeases with a real server', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url, max: 4 })
  t.teardown(async () => {
    await pool.end()
    await server.stop()
  })
  const query = (text: string, values: unknown[]) => pool.query(text, values)

  t.test(
    "leases are granted, renewed and handed off, and expire by the server's clock",
    async (t) => {
      await checkLeaseContract(t, postgresLeases({ query }))
    },
  )

  t.test('each term of a batch is decided separately', (t) => {
    return checkLeaseBatches(t, postgresLeases({ query }))
  })

  t.test('a query function that can encode only arrays of integers decides a batch', (t) => {
    const encode = (value: unknown) => (Array.isArray(value) ? `{${value.join()}}` : value)
    const joining = (text: string, values: unknown[]) => query(text, values.map(encode))
    return checkLeaseBatches(t, postgresLeases({ query: joining, table: 'joined' }))
  })

  t.test('a batch locks its rows in ascending order, as every release does', async (t) => {
    const leases = postgresLeases({ query, table: 'ordered' })
    const request = { ring: 'c/r', holder: 'a/1', giver: '', token: 5n, ttlMs: 60_000 }
    await leases.acquire({ ...request, slots: [1, 2, 3, 4, 5] })
    const blocker = await pool.connect()
    t.teardown(() => blocker.release())
    await blocker.query('begin; select from ordered where slot = 3 for update')
    const terms = [
      [4, 2],
      [5, 3, 1],
    ].map((slots) => ({ giver: '', token: 5n, slots }))
    const granting = leases.acquireBatch({ ...request, terms })
    const waits = `select from pg_stat_activity where wait_event_type = 'Lock'`
    await until(async () => (await pool.query(waits)).rowCount === 1)
    const free = await blocker.query('select slot from ordered order by 1 for update skip locked')
    await blocker.query('commit')
    t.same(free.rows, [{ slot: 3 }, { slot: 4 }, { slot: 5 }])
    t.same((await granting).slots, [1, 2, 3, 4, 5])
  })

  t.test("leases expire on time even if the server's clock is set back", async (t) => {
    await checkClockSetBack(t, (seconds) => {
      const frozen = (text: string, values: unknown[]) => {
        return query(text.replaceAll('clock_timestamp()', `to_timestamp(${seconds})`), values)
      }
      return postgresLeases({ query: frozen })
    })
  })

  t.test('a role without the necessary privileges gets a permission error', async (t) => {
    await pool.query('create role service login; revoke create on schema public from public')
    const service = new pg.Pool({ connectionString: server.url.replace('gyre@', 'service@') })
    t.teardown(() => service.end())
    const leases = postgresLeases({
      query: (text, values) => service.query(text, values),
      table: 'forbidden',
    })
    const request = { ring: 'c/r', holder: 'a/1', giver: '', slots: [1], token: 5n, ttlMs: 100 }
    await t.rejects(leases.acquire(request), { message: 'permission denied for schema public' })
    await pool.query(postgresLeases({ query, table: 'forbidden' }).schema)
    await t.rejects(leases.acquire(request), { message: 'permission denied for table forbidden' })
    await pool.query('grant select, insert, update on forbidden to service')
    t.same(await leases.acquire(request), { slots: [1], seen: 0n }, 'no other privilege is needed')
  })

  t.test('a missing table is created even when several members start concurrently', async (t) => {
    const request = { ring: 'c/r', holder: 'a/1', giver: '', token: 5n, ttlMs: 60_000 }
    const starts = Array.from({ length: 12 }, (_, slot) => {
      return postgresLeases({ query, table: 'cold' }).acquire({ ...request, slots: [slot] })
    })
    t.same(
      (await Promise.all(starts)).map(({ slots }) => slots.length),
      starts.map(() => 1),
    )
  })

  t.test(
    'no member owns a slot while the database is down, and ownership resumes afterwards',
    async (t) => {
      pool.on('error', () => {})
      const faults: string[] = []
      let hasStopped = false
      // A slow response counts as an outage too, so discard those that end before the server stops.
      const info = ({ event }: Record<string, unknown>): void => {
        if (event === 'leases' && !hasStopped) faults.length = 0
      }
      const logger = { info, warn() {}, error() {} }
      const cluster = await joinCluster({
        id: 'solo',
        bind: '127.0.0.1:0',
        logger,
      })
      t.teardown(() => cluster.close())
      cluster.on('fault', (error) => void faults.push((error as GyreError).code))
      const leases = postgresLeases({ query, table: 'downtime' })
      const ring = cluster.ring('solo', { slots: 4, mode: 'lease', leases, stopAfterMs: 500 })
      const signals: AbortSignal[] = []
      ring.on('acquire', ({ signal }) => void signals.push(signal))
      const acts = async (): Promise<boolean> => {
        try {
          return await ring.runSlot(0, ({ check }) => check())
        } catch (error) {
          t.equal((error as GyreError).code, 'NOT_OWNER')
          return false
        }
      }
      await until(acts)
      await server.down()
      hasStopped = true
      await until(async () => !(await acts()))
      // `check()` reads the clock directly, but the abort signals fire only at the ring's next
      // tick, so wait for them.
      await until(() => signals.every(({ aborted }) => aborted))
      await sleep(1_000)
      t.notOk(await acts())
      t.same(faults, ['LEASES_DOWN'], 'the fault is reported once')
      await server.up()
      await until(acts)
      t.notOk(signals.at(-1)?.aborted)
    },
  )

  t.test(
    'the jobs example runs each job once while one worker is killed and another is paused',
    async (t) => {
      const env = { DATABASE_URL: server.url }
      const args = (id: string): string[] => ['--id', id, '--profile', 'local']
      const first = await startExample('jobs-postgres/worker.js', args('w0'), env)
      const seed = ['--seed', first.ready.endpoint]
      const others = await Promise.all(
        ['w1', 'w2'].map((id) =>
          startExample('jobs-postgres/worker.js', [...args(id), ...seed], env),
        ),
      )
      const all = [first, ...others]
      t.teardown(() => all.forEach(({ child }) => child.kill('SIGKILL')))
      // A trigger records every write, so that the database itself counts duplicates.
      await pool.query(`create table effects (job int)`)
      await pool.query(`create function note() returns trigger language plpgsql as
      $$ begin insert into effects values (new.id); return new; end $$`)
      await pool.query(`create trigger done after update of result on jobs
      for each row execute function note()`)
      await pool.query(
        'insert into jobs (slot, payload) select i % 32, i from generate_series(1, 2000) i',
      )
      const left = async (): Promise<number> => {
        const { rows } = await pool.query(
          'select count(*)::int as left from jobs where result is null',
        )
        return rows[0].left as number
      }
      await until(async () => (await left()) <= 1_300)
      await stopExample(others[0], 'SIGKILL')
      others[1].child.kill('SIGSTOP')
      await sleep(3_000)
      others[1].child.kill('SIGCONT')
      await t.resolves(until(async () => (await left()) === 0))
      const { rows } = await pool.query(
        'select count(*)::int as effects, count(distinct job)::int as jobs from effects',
      )
      t.same(rows, [{ effects: 2_000, jobs: 2_000 }])
      const seen = await fetch(`http://127.0.0.1:${first.ready.port}/jobs`)
      const { waiting, workers } = (await seen.json()) as {
        readonly waiting: number
        readonly workers: readonly { readonly parts: number; readonly done: number }[]
      }
      const sum = (of: 'parts' | 'done'): number => workers.reduce((all, one) => all + one[of], 0)
      t.same(
        [waiting, sum('parts'), sum('done')],
        [0, 32, 2_000],
        'the page of the example shows that all jobs are done',
      )
      const wrong = await pool.query('select id from jobs where result <> payload * 2')
      t.equal(wrong.rowCount, 0)
      await stopExample(others[1])
      await stopExample(first)
    },
  )
})
