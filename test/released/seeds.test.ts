import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t from 'tap'
import { postgresSeeds } from '../../lib/databases/postgres/index.js'
import { redisSeeds } from '../../lib/databases/redis/index.js'
import { DATABASES, skip } from '../databases/seeds/databases.js'
import { until } from '../support/until.js'
import { fixturesOf } from './releases.js'

// The fixtures have the layout of 0.7.0. Members of different releases share the entries, so every
// release must read and write this layout.

const OWN = '10.0.0.3:7946'
const fixture = (file) => readFileSync(`${fixturesOf('seeds')}/${file}`, 'utf8')
const timeout = 120_000
t.setTimeout(120_000)
t.jobs = 2

async function check(t, sourceOf) {
  const source = sourceOf('shop')
  t.strictSame(
    [...(await source.find()).ids],
    [
      ['[2001:db8::2]:7946', ['"crème"']],
      ['10.0.0.1:7946', ['web 1']],
    ],
  )
  t.teardown(source.announce(OWN, 'web 3'))
  await sleep(15_000)
  await until(async () => (await source.find()).endpoints.join() === OWN)
  t.pass('entries from the past and from the future expire')
  t.same((await sourceOf('blog').find()).endpoints, ['10.0.0.9:7946'], 'other names are untouched')
}

t.test('the table of seeds keeps its layout', { skip, timeout }, async (t) => {
  const pool = new pg.Pool({ connectionString: (await DATABASES.PostgreSQL(t)).url })
  t.teardown(() => pool.end())
  await pool.query(fixture('postgres.sql'))
  await check(t, (name) => postgresSeeds({ pool, name }))
  const { rows } = await pool.query(
    "select name, endpoint, id from gyre_seeds where seen > now() - interval '1 minute'",
  )
  t.strictSame(rows, [{ name: 'shop', endpoint: OWN, id: 'web 3' }])
  const columnsOf = (sql) => /\([^;]*/.exec(sql)[0].replaceAll(/\s+/g, ' ')
  t.equal(
    columnsOf(postgresSeeds({ pool, name: 'shop' }).schema),
    columnsOf(fixture('postgres.sql')),
  )
})

t.test('the hash of seeds keeps its layout', { skip, timeout }, async (t) => {
  const client = new Redis((await DATABASES.Redis(t)).address.port, '127.0.0.1')
  t.teardown(() => client.disconnect())
  for (const command of JSON.parse(fixture('redis.json'))) await client.call(...command)
  await check(t, (name) => redisSeeds({ client, name }))
  t.match(await client.hget('gyre:seeds:shop', OWN), /^\d{13} web 3$/)
})
