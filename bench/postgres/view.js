// Compares the server's CPU time for the report of docs/guides/entity-queries.md with that for a plain cast.
// Exits with code 1 if the report takes more than six times as long.
import pg from 'pg'
import { postgresStore } from '../../lib/databases/postgres/index.js'
import { sqlWith } from '../../test/docs/entity-queries.js'
import { startPostgres } from '../../test/support/postgres.js'
import { median } from '../report.js'
import { cpuMicrosOf } from './server.js'

const MAX_RATIO = 6
const ORDERS = 50_000
const ROUNDS = 7
const CAST = `select data::jsonb -> 'state' ->> 'status', count(*) from gyre_entities
  where type = 'orders' group by 1`

const server = await startPostgres(undefined, { fsync: 'off', max_parallel_workers_per_gather: 0 })
const client = new pg.Client(server.url)
try {
  await client.connect()
  await client.query(postgresStore({ query: () => {} }).schema)
  await client.query(sqlWith('create function'))
  const lines = Array.from({ length: 3 }, (_, at) => ({ item: `item ${at}`, count: at }))
  const record = { format: 2, version: 1, state: { status: 'open', lines }, receipts: [] }
  await client.query(
    `insert into gyre_entities (type, key, etag, data) select 'orders', n, '1', $1 from generate_series(1, $2) as n`,
    [JSON.stringify(record), ORDERS],
  )
  await client.query('vacuum analyze')
  const [{ pid }] = (await client.query('select pg_backend_pid() as pid')).rows
  const cpuMs = async (text) => {
    const before = cpuMicrosOf(pid)
    await client.query(text)
    return Math.round((cpuMicrosOf(pid) - before) / 1_000)
  }
  // The queries take turns, because the speed of a shared machine changes within seconds.
  const [casts, reports] = [[], []]
  for (let round = 0; round < ROUNDS; round++) {
    casts.push(await cpuMs(CAST))
    reports.push(await cpuMs(sqlWith('count(*)')))
  }
  const [castMs, reportMs] = [median(casts), median(reports)]
  const ratio = median(reports.map((ms, round) => ms / casts[round]))
  console.log(
    `${ORDERS} orders: cast ${castMs} ms, report ${reportMs} ms, ratio ${ratio.toFixed(1)}`,
  )
  process.exitCode = ratio <= MAX_RATIO ? 0 : 1
} finally {
  await client.end()
  await server.stop()
}
