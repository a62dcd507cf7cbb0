import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { postgresStore } from 'gyre/postgres'
import pg from 'pg'
import t from 'tap'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { startReceiver } from '../support/receiver.js'
import { until } from '../support/until.js'
import * as jobs from './queues.js'

// Submits jobs with call ids to the queue of docs/guides/queues.md while PostgreSQL is frozen.

const OUTAGE_MS = 40_000
const logger = { debug() {}, info() {}, warn() {}, error() {} }

t.setTimeout(300_000)
t.test('each job is applied once across an outage of 40 s', { skip: noPostgres }, async (t) => {
  t.setTimeout(300_000)
  const guide = await jobs.loadGuide(t.testdir())
  const database = await startPostgres()
  t.teardown(() => database.stop())
  const receiver = await startReceiver(t)
  // On a busy machine, a request can time out and still arrive. The queue then rightly repeats it.
  const delivered: string[] = []
  const { fetch } = globalThis
  t.teardown(() => void (globalThis.fetch = fetch))
  globalThis.fetch = async (url, options) => {
    const response = await fetch(url, options)
    delivered.push(String(options?.body))
    return response
  }

  // The database freezes just before it receives a commit of the control, which it applies later.
  let isArmed = false
  let outage: Promise<void> | undefined
  function freezeBefore(values: unknown): void {
    if (!isArmed || outage !== undefined || !/plain-\d+\/5/.test(String(values))) return
    database.hang(true)
    outage = sleep(OUTAGE_MS).then(() => database.hang(false))
  }
  const starting = [0, 1, 2].map(async () => {
    const timeouts = { connectionTimeoutMillis: 2_000, query_timeout: 5_000 }
    const pool = new pg.Pool({ connectionString: database.url, ...timeouts }).on('error', () => {})
    const seeds = [`local:queues-${process.pid}`]
    const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds, minMembers: 3, logger })
    t.teardown(() => cluster.close().then(() => pool.end()))
    const store = postgresStore({
      query(text, values) {
        freezeBefore(values)
        return pool.query(text, values)
      },
    })
    return guide.register(cluster, store, receiver.url)
  })
  const [deliveries] = await Promise.all(starting)
  await deliveries.ring.settled()

  isArmed = true
  const repetitions = await Promise.all(
    jobs.METHODS.map((method) => jobs.submitAll(deliveries, method, () => {})),
  )
  await outage
  await until(() => new Set(delivered).size === 2 * jobs.SUBMISSIONS, 180_000)
  await sleep(3_000)
  const [plain, withIds] = jobs.METHODS.map((one) => jobs.arrivalsOf(one, delivered))
  t.ok(Math.min(...repetitions) > 0, `the clients have repeated ${repetitions} calls`)
  t.ok(plain.flat().length > jobs.SUBMISSIONS, `the control has ${plain.flat().length} jobs`)
  t.same(withIds, jobs.jobsOf('callId'))
})
