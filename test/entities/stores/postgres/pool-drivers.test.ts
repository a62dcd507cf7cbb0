import { EventEmitter } from 'node:events'
import t from 'tap'
import { postgresLeases, postgresStore } from '../../../../lib/adapters/postgres/index.js'
import { gateOf } from '../../../../lib/entities/stores/postgres/index.js'
import { useVirtualTimers } from '../../../support/virtual-timers.js'

// These tests use fake pools. failovers.release.real.test.ts uses the real clients.

const ROWS = [{ slot: 1 }]

/** Responds as the statement's text demands, which is `select`, `silent` or a SQLSTATE. */
async function respond(text: string): Promise<typeof ROWS> {
  if (text === 'silent') return new Promise(() => {})
  if (/^\d/.test(text)) throw Object.assign(new Error(text), { code: text })
  return ROWS
}

function fakePg() {
  const releases: boolean[] = []
  const client = Object.assign(new EventEmitter(), {
    async query(text: string) {
      client.emit('notice', { routine: text })
      return { rows: await respond(text) }
    },
    release: (mustClose = false) => void releases.push(mustClose),
  })
  const members = { options: { max: 10 }, totalCount: 0, connect: async () => client }
  return { pool: Object.assign(new EventEmitter(), members), client, releases }
}

function fakePostgresJs(options: object = {}) {
  const events: string[] = []
  const connection = {
    unsafe(text: string) {
      events.push(text)
      let cancel!: () => Promise<void>
      // A commit that is cancelled while it waits for a standby reports success.
      const result = new Promise((resolve, reject) => {
        respond(text).then(resolve, reject)
        cancel = async () => {
          events.push('cancel')
          resolve(ROWS)
        }
      })
      return Object.assign(result, { cancel })
    },
    release: () => void events.push('release'),
  }
  const transform = { column: {}, value: {}, row: {} }
  const all = { max: 10, transform, cancel_timeout: 5, ...options }
  return { pool: { options: all, reserve: async () => connection }, events }
}

/** Resolves with the rows, or with the code of the error. */
function run(pool: object, text: string): Promise<unknown> {
  const query = gateOf({ pool }, 'test').queryFor('carts', 5_000)
  return query(text, []).then(
    ({ rows }) => rows,
    ({ code }) => code,
  )
}

t.test('pg: a connection is discarded only if it is silent, read-only or broken', async (t) => {
  const advance = useVirtualTimers(t)
  const { pool, client, releases } = fakePg()
  t.same(await run(pool, 'select'), ROWS)
  for (const code of ['23505', '25006', '57P01']) t.equal(await run(pool, code), code)
  const silent = run(pool, 'silent')
  await advance(1_000)
  t.doesNotThrow(() => client.emit('error', new Error('reset')))
  await advance(4_000)
  t.equal(await silent, 'DEADLINE')
  t.same(releases, [false, false, true, true, true])
  t.same(client.eventNames(), [], 'no listener remains on the connection')
  t.doesNotThrow(() => pool.emit('error', new Error('restart')))
})

t.test('pg: a commit whose wait for the standby was cancelled fails', async (t) => {
  t.equal(await run(fakePg().pool, 'SyncRepWaitForLSN'), 'BAD_STORE')
})

t.test('a connection that arrives after the timeout is returned unused', async (t) => {
  const advance = useVirtualTimers(t)
  const { pool, client, releases } = fakePg()
  let connected!: (connection: typeof client) => void
  pool.connect = () => new Promise((resolve) => (connected = resolve))
  const result = run(pool, 'select')
  await advance(5_000)
  t.equal(await result, 'DEADLINE')
  connected(client)
  await advance(0)
  t.same(releases, [false])
})

t.test('postgres.js: only a read-only connection is terminated', async (t) => {
  const advance = useVirtualTimers(t)
  const { pool, events } = fakePostgresJs()
  t.same(await run(pool, 'select'), ROWS)
  for (const code of ['23505', '25006']) t.equal(await run(pool, code), code)
  await advance(0)
  t.match(events, [
    'select',
    'release',
    '23505',
    'release',
    '25006',
    /pg_terminate_backend/,
    'release',
  ])
})

t.test('postgres.js: a cancelled statement fails, even if it reports success', async (t) => {
  const advance = useVirtualTimers(t)
  const cases = [
    [{}, 5_000, ['silent', 'cancel', 'release']],
    [{ query_timeout: 2 }, 2_000, ['silent', 'cancel', 'release']],
    // Version 3 cannot close a silent connection, so the connection stays reserved.
    [{ cancel_timeout: undefined }, 5_000, ['silent']],
  ] as const
  for (const [options, timeoutMs, expected] of cases) {
    const { pool, events } = fakePostgresJs(options)
    const result = run(pool, 'silent')
    await advance(timeoutMs)
    t.same(events, expected)
    t.equal(await result, 'DEADLINE')
  }
})

t.test('the stores of one pool share a limit', async (t) => {
  const { pool } = fakePg()
  t.equal(gateOf({ pool }, 'test'), gateOf({ pool }, 'test'))
  const request = { ring: 'jobs', holder: 'a', giver: '', token: 7n, ttlMs: 500, slots: [1] }
  t.same(await postgresLeases({ pool, timeoutMs: 100 }).acquire(request), { slots: [1], seen: 0n })
})

t.test('anything but a usable pool is rejected immediately', async (t) => {
  const { pool, client } = fakePg()
  const camel = fakePostgresJs({ transform: { column: {}, value: {}, row: { from: String } } }).pool
  const cases = [
    [pool, /\(\{ pool \}\)/],
    [{ pool, query: client.query }, /expected either/],
    [{ pool: client }, /^pool: .*pg\.Pool/],
    [{ pool: 'postgres://ann:secret@db' }, /got a string$/],
    [{ pool: camel }, /without a transform/],
    [{ pool, timeoutMs: 0 }, /^timeoutMs/],
  ] as const
  for (const [options, message] of cases) {
    t.throws(() => postgresStore(options as never), { code: 'BAD_OPTION', message })
    t.throws(() => postgresLeases(options as never), { code: 'BAD_OPTION', message })
  }
})
