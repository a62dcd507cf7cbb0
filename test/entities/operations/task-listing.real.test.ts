import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { entities } from '../../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { Job, KEEP_MS, Site, keysOf } from '../../support/failing-jobs.js'

t.test(
  'PostgreSQL is searched once, and only matches are loaded',
  { skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    const pool = new pg.Pool({ connectionString: server.url }).on('error', () => {})
    t.teardown(() => pool.end().then(() => server.stop()))
    const statements: { text: string; values: string }[] = []
    const store = postgresStore({
      query(text, values) {
        statements.push({ text, values: JSON.stringify(values) })
        return pool.query(text, values as unknown[])
      },
    })
    const [table, at] = [store.open({ type: 'jobs' } as never), Date.now() + KEEP_MS]
    const data = JSON.stringify({ format: 1, version: 1, receipts: [], alarm: { at }, state: {} })
    const row = { etag: 'e', data, wakeAt: at }
    await Promise.all(
      Array.from({ length: 2_000 }, (_, n) => table.commit(`idle-${n}`, undefined, row)),
    )
    const [members, site] = [await cluster(t, 3), new Site()]
    const [jobs] = members.map((member) => {
      member.on('fault', () => {})
      return entities(member, 'jobs', Job, { store, env: site, ring: { slots: 16 } })
    })
    const keys = Array.from({ length: 10 }, (_, n) => `job-${n}`)
    await Promise.all(keys.map((key) => jobs.get(key).submit()))
    await until(async () => (await keysOf(jobs.tasks.list({ status: 'failed' }))).length === 10)
    await until(() => new Set(jobs.ring.slotOwners).size === 3)
    await jobs.ring.settled()

    statements.length = 0
    t.same(await keysOf(jobs.tasks.list()), keys)
    const searches = statements.filter(({ text }) => text.includes('is_match'))
    t.ok(searches.length <= 6, `${searches.length} searches`)
    const loads = statements.filter(({ text }) => text.includes('unnest'))
    t.notOk(loads.some(({ values }) => values.includes('idle-')))
  },
)
