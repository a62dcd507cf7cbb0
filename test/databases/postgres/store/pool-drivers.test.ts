import { EventEmitter } from 'node:events'
import t, { type Test } from 'tap'
import { postgresLeases, postgresStore } from '../../../../lib/databases/postgres/index.js'
import { gateOf } from '../../../../lib/databases/postgres/store/index.js'
import { postgresJsDriver } from '../../../../lib/databases/postgres/store/postgres-js-drivers.js'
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

t.test('pg: a connection may fail before the pool has handed it over', async (t) => {
  const { pool, client } = fakePg()
  pool.connect = async () => {
    pool.emit('acquire', client)
    client.emit('error', new Error('terminating connection'))
    return client
  }
  for (let round = 0; round < 3; round++) t.same(await run(pool, 'select'), ROWS)
  t.equal(client.listenerCount('error'), 1)
})

t.test('pg: a commit whose wait for the standby was cancelled fails', async (t) => {
  t.equal(await run(fakePg().pool, 'SyncRepWaitForLSN'), 'BAD_STORE')
})

t.test('pg: a stalled pool leaves a deposed primary that still responds to probes', async (t) => {
  const advance = useVirtualTimers(t)
  const { pool } = fakePg()
  const idle = []
  let [hasMoved, opened] = [false, 0]
  const open = (isStalled: boolean) => {
    opened++
    const client = Object.assign(new EventEmitter(), {
      async query(text: string) {
        if (text !== 'commit') return { rows: [{ waiting: isStalled ? 10 : 0 }] }
        return { rows: await respond(isStalled ? 'silent' : text) }
      },
      release: (mustClose = false) => void (mustClose || idle.push(client)),
    })
    return client
  }
  pool.connect = async () => idle.pop() ?? open(!hasMoved)
  for (let sent = 0; sent < 10; sent++) void run(pool, 'commit')
  await advance(5_000)
  const held = run(pool, 'commit')
  await advance(5_000)
  t.equal(await held, 'DEADLINE')
  t.ok(opened <= 10 + 6, 'the probes open about one connection per second')
  hasMoved = true
  const resumed = run(pool, 'commit')
  await advance(5_000)
  t.same(await resumed, ROWS)
})

t.test('pg: a probe leaves its connection in a transaction, even if that fails', async (t) => {
  const advance = useVirtualTimers(t)
  for (const outcome of ['begin', '08P01', 'silent']) {
    const { pool, client, releases } = fakePg()
    const sent: string[] = []
    client.query = async (text) => {
      sent.push(text)
      return { rows: await respond(text === 'begin' ? outcome : text) }
    }
    const { driver } = gateOf({ pool }, 'test') as any
    t.same(await driver('select', [], 5_000, true), { rows: ROWS }, 'the result does not wait')
    await advance(5_000)
    t.same([sent, releases], [['select', 'begin'], [true]])
  }
})

t.test('postgres.js: a probe can discard its connection', async (t) => {
  const advance = useVirtualTimers(t)
  const { pool, events } = fakePostgresJs()
  t.same(await postgresJsDriver(pool)('select', [], 5_000, true), { rows: ROWS })
  await advance(1)
  t.match(events, {
    length: 3,
    0: 'select',
    1: /terminate_backend[^]*'role', 'none'/,
    2: 'release',
  })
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
  ] as const
  for (const [options, timeoutMs, expected] of cases) {
    const { pool, events } = fakePostgresJs(options)
    const result = run(pool, 'silent')
    await advance(timeoutMs)
    t.same(events, expected)
    t.equal(await result, 'DEADLINE')
  }
})

/** The statement that ends a read-only connection succeeds on the first `healthy` connections. */
function fakeVersion3(t: Test, healthy = 0) {
  const monitors = process.listeners('uncaughtExceptionMonitor')
  t.teardown(() => {
    for (const one of process.listeners('uncaughtExceptionMonitor'))
      if (!monitors.includes(one)) process.off('uncaughtExceptionMonitor', one)
  })
  const [sent, warnings] = [[] as string[], [] as string[]]
  const unsafe = (text: string, values: unknown[]) => {
    const isEnding = text.includes('pg_terminate_backend')
    sent.push(isEnding ? 'end' : [text, ...values].join(' '))
    return respond(isEnding && healthy-- <= 0 ? '57P01' : text)
  }
  const pool = { ...fakePostgresJs({ cancel_timeout: undefined }).pool, unsafe }
  pool.reserve = () => Promise.reject(new Error('version 3 must not reserve'))
  const cluster = { log: (_: string, __: object, text: string) => warnings.push(text) }
  postgresStore({ pool }).open({ type: 'carts', cluster } as never)
  return { pool, sent, warnings }
}

t.test(
  'postgres.js 3: a read-only connection is found, and a silent one is not cancelled',
  async (t) => {
    const advance = useVirtualTimers(t)
    const { pool, sent, warnings } = fakeVersion3(t, 2)
    t.same(await run(pool, 'select'), ROWS)
    for (const code of ['23505', '25006']) t.equal(await run(pool, code), code)
    await advance(0)
    const silent = run(pool, 'silent')
    await advance(5_000)
    t.equal(await silent, 'DEADLINE')
    t.same(sent, ['select', '23505', '25006', 'end', 'end', 'end', 'silent'])
    t.match(warnings, { length: 1, 0: /upgrade to postgres\.js 4/ })
  },
)

t.test('postgres.js 3: an array converts to its literal', async (t) => {
  const { pool, sent } = fakeVersion3(t)
  await gateOf({ pool }, 'test').queryFor('carts', 5_000)('select', [
    ['a,"b\\', null, 'null', 1.5],
    2,
  ])
  t.same(sent, ['select {"a,\\"b\\\\",null,"null","1.5"} 2'])
})

t.test('postgres.js 3: only the rejection of its own type query is contained', async (t) => {
  const before = process.listeners('uncaughtExceptionMonitor')
  fakeVersion3(t)
  const monitor = process
    .listeners('uncaughtExceptionMonitor')
    .find((one) => !before.includes(one))!
  t.capture(process, 'hasUncaughtExceptionCaptureCallback', () => false)
  const isContained = (query: string, origin: NodeJS.UncaughtExceptionOrigin): boolean => {
    const listeners = process.listeners('uncaughtException')
    monitor(Object.assign(new Error('closed'), { query }), origin)
    const added = process.listeners('uncaughtException').filter((one) => !listeners.includes(one))
    for (const one of added) process.off('uncaughtException', one)
    return added.length > 0
  }
  const types = '\n select b.oid, b.typarray\n from pg_catalog.pg_type a'
  t.ok(isContained(types, 'unhandledRejection'))
  t.notOk(isContained(types, 'uncaughtException'))
  t.notOk(isContained('select 1', 'unhandledRejection'))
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
