import { RESP_TYPES, createClient } from '@redis/client'
import pg from 'pg'
import t from 'tap'
import { PROBE_HOLDER } from '../../lib/base/lease-batches.js'
import { joinCluster } from '../../lib/index.js'
import { redisLeases } from '../../lib/databases/redis/index.js'
import { redisGuard, sqlGuard, tokenKeyOf, type Evaluate } from '../../lib/databases/guards.js'
import { freePort } from '../support/free-port.js'
import {
  checkLeaseBatches,
  checkLeaseContract,
  checkClockSetBack,
} from '../support/lease-store-contract.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { until } from '../support/until.js'

/** Returns a lease store for which the server's clock stands still at the given Unix time in seconds. */
function leasesAt(evaluate: Evaluate, seconds: number) {
  const frozen: Evaluate = (script, keys, args) => {
    return evaluate(script.replace("redis.call('TIME')", `{ ${seconds}, 0 }`), keys, args)
  }
  return redisLeases({ evaluate: frozen })
}

/** Moves the first request of each ring into the past, so that the ring's first lease period is over. */
async function openRings(evaluate: Evaluate, ...rings: string[]): Promise<void> {
  for (const ring of rings)
    await leasesAt(evaluate, 1).acquireBatch({ ring, holder: 'a/1', ttlMs: 1, terms: [] })
}

t.test('sqlGuard', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url, max: 4 })
  t.teardown(async () => {
    await pool.end()
    await server.stop()
  })
  const guard = sqlGuard({ table: 'public.guards' })
  await pool.query(guard.schema)
  await pool.query(guard.schema)
  await pool.query('create table effects (token bigint, writer text)')

  /**
   * Runs a transaction that checks the fencing token, waits for `pause`, and then inserts a row.
   */
  const write = async (writer: string, token: string, pause?: Promise<unknown>): Promise<void> => {
    const client = await pool.connect()
    try {
      await client.query('begin')
      const query = (sql: string, values: readonly unknown[]) => client.query(sql, [...values])
      await guard.enter(query, 'part/7', token)
      await pause
      await client.query('insert into effects values ($1, $2)', [token, writer])
      await client.query('commit')
    } catch (error) {
      await client.query('rollback')
      throw error
    } finally {
      client.release()
    }
  }
  const stale = {
    code: 'STALE_TOKEN',
    message: /part\/7": got [0-9]+, but the store has already seen [0-9]+/,
  }

  t.test('a write with a lower fencing token is rejected', async (t) => {
    await write('a', '5')
    await write('a', '5')
    await write('b', '9')
    await t.rejects(write('a', '5'), stale)
    await write('c', '9223372036854775807')
    await t.rejects(write('b', '9223372036854775806'), stale)
    const { rows } = await pool.query('select writer from effects')
    t.same(rows.map(({ writer }) => writer as string).join(''), 'aabc')
    await pool.query('delete from effects; delete from public.guards')
  })

  t.test(
    'under repeatable read, a stale writer gets a serialisation failure, and its retry is rejected',
    async (t) => {
      const old = await pool.connect()
      t.teardown(() => old.release())
      const enter = async (): Promise<void> => {
        const query = (sql: string, values: readonly unknown[]) => old.query(sql, [...values])
        await old.query('begin isolation level repeatable read; select 1')
        try {
          await guard.enter(query, 'part/8', '5')
        } finally {
          await old.query('rollback')
        }
      }
      const next = await pool.connect()
      t.teardown(() => next.release())
      await next.query('begin')
      await guard.enter((sql, values) => next.query(sql, [...values]), 'part/8', '9')
      const failed = t.rejects(enter(), { code: '40001' })
      const waits = `select from pg_stat_activity where wait_event_type = 'Lock'`
      await until(async () => (await pool.query(waits)).rowCount === 1)
      await next.query('commit')
      await failed
      await t.rejects(enter(), { code: 'STALE_TOKEN' })
    },
  )

  t.test('concurrent writes are applied in the order of their fencing tokens', async (t) => {
    let goOn = (): void => {}
    const pause = new Promise<void>((resolve) => void (goOn = resolve))
    const hasSession = async (condition: string): Promise<boolean> => {
      return (await pool.query(`select from pg_stat_activity where ${condition}`)).rowCount === 1
    }
    const old = write('old', '5', pause)
    // The writers use separate connections, so the old writer must hold the lock before the heir starts.
    await until(() => hasSession("state = 'idle in transaction' and backend_xid is not null"))
    const heir = write('heir', '9')
    const isBlocked = until(() => hasSession("wait_event_type = 'Lock'")).then(() => true)
    const waits = await Promise.race([heir.then(() => false), isBlocked])
    t.ok(waits, 'the new owner waits for the transaction that is in flight')
    goOn()
    await Promise.all([old, heir])
    await t.rejects(write('old', '5'), stale)
    const many = Array.from({ length: 40 }, (_, i) => String(10 + ((i * 17) % 40)))
    await Promise.allSettled(many.map((token) => write('many', token)))
    const { rows } = await pool.query('select token::int from effects')
    const tokens = rows.map(({ token }) => token as number)
    t.same(
      tokens,
      tokens.toSorted((a, b) => a - b),
      'writes are applied in the order of their tokens',
    )
    t.equal(tokens.at(-1), 49)
  })
})

t.test('redisGuard and redisLeases', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  const client = await createClient({ socket: { path: server.path, tls: false } }).connect()
  t.teardown(async () => {
    await client.close()
    await server.stop()
  })
  const guard = redisGuard((script, keys, args) => client.eval(script, { keys, arguments: args }))

  t.test('binary values are stored unchanged', async (t) => {
    const binary = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer })
    const bytes = redisGuard<Buffer>((script, keys, args) =>
      binary.eval(script, { keys, arguments: args }),
    )
    const value = Buffer.of(0, 0xff, 0xc3, 0x28)
    await bytes.run('binary', '1', 'SET', value)
    t.same(await bytes.run('binary', '1', 'GET'), value)
  })

  t.test('a write with a lower fencing token is rejected', async (t) => {
    t.equal(await guard.run('part', '99', 'SET', 'a'), 'OK')
    t.equal(await guard.run('part', '100', 'APPEND', 'b'), 2, 'tokens are compared as numbers')
    const stale = {
      code: 'STALE_TOKEN',
      message: 'stale fencing token for "part": got 99, but the store has already seen 100',
    }
    await t.rejects(guard.run('part', '99', 'SET', 'late'), stale)
    t.equal(await guard.run('part', '100', 'DEL'), 1)
    await t.rejects(guard.run('part', '0', 'SET', 'late'), { code: 'STALE_TOKEN' })
    t.equal(await guard.run('part', '9223372036854775807', 'SET', 'c', 'EX', '100'), 'OK')
    t.equal(await client.get('part'), 'c')
    t.ok((await client.ttl('part')) > 90)
    t.equal(await client.get(tokenKeyOf('part')), '9223372036854775807')
  })

  t.test('the error of a failed command is passed to the caller', async (t) => {
    await t.rejects(guard.run('part', '9223372036854775807', 'LPUSH', 'x'), {
      message: /WRONGTYPE/,
    })
    await t.rejects(guard.run('part', '9223372036854775807', 'NONSENSE'), { message: /Unknown/i })
  })

  t.test('concurrent writes are applied in the order of their fencing tokens', async (t) => {
    const tokens = Array.from({ length: 200 }, (_, i) => String(1 + ((i * 77) % 200)))
    await Promise.allSettled(tokens.map((token) => guard.run('list', token, 'RPUSH', token)))
    const list = (await client.lRange('list', 0, -1)).map(Number)
    t.same(
      list,
      list.toSorted((a, b) => a - b),
    )
    t.equal(list.at(-1), 200)
  })

  t.test(
    "leases are granted, renewed and handed off, and expire by the server's clock",
    async (t) => {
      const evaluate: Evaluate = (script, keys, args) =>
        client.eval(script, { keys, arguments: args })
      await openRings(evaluate, 'c/r', 'c/other', 'c/batches', 'c/clock')
      await checkLeaseContract(t, redisLeases({ evaluate }))
      await checkLeaseBatches(t, redisLeases({ evaluate }))
      await checkClockSetBack(t, (seconds) => leasesAt(evaluate, seconds))
      t.throws(() => redisLeases({ evaluate: 7 as never }), { code: 'BAD_OPTION' })
      t.throws(() => redisLeases({ evaluate, prefx: 'x' } as never), { message: /prefix/ })
      // Two members divide the slots of a ring, and one takes over all slots when the other crashes.
      const leases = redisLeases({ evaluate, prefix: 'shop:' })
      const options = {
        slots: 16,
        mode: 'lease',
        leases,
        stopAfterMs: 500,
        takeAfterMs: 700,
      } as const
      const one = await joinCluster({ id: 'one', profile: 'local' })
      const two = await joinCluster({ id: 'two', profile: 'local', seeds: [one.self.endpoint] })
      t.teardown(() => Promise.all([one.close(), two.close()]))
      const rings = [one, two].map((cluster) => cluster.ring('jobs', options))
      await Promise.all(rings.map((ring) => ring.settled()))
      t.equal(rings[0].owned.length + rings[1].owned.length, 16)
      t.ok(await rings[0].runSlot(rings[0].owned[0], ({ check }) => check()))
      await one.close()
      await until(() => rings[1].owned.length === 16)
    },
  )

  t.test(
    'a server that may have forgotten leases grants no new one for a lease period',
    async (t) => {
      const evaluate: Evaluate = (script, keys, args) =>
        client.eval(script, { keys, arguments: args })
      const ask = async (seconds: number, holder: string, slots: number[], more = {}) => {
        const request = { ring: 'c/forgetful', holder, giver: '', token: 5n, ttlMs: 10_000, slots }
        return (await leasesAt(evaluate, seconds).acquire({ ...request, ...more })).slots
      }
      const key = 'gyre:leases:c/forgetful'
      t.same(await ask(100, 'a/1', [1, 2]), [], 'a new ring looks like a forgotten one')
      t.same(await ask(109, 'a/1', [1, 2]), [])
      t.same(await ask(110, 'a/1', [1, 2]), [1, 2])
      t.same(await ask(125, 'a/1', [3, 4]), [3, 4])

      // Another process of the server has restored this data, which may lack the latest leases.
      await client.hSet(key, 'server', `${'0'.repeat(40)} 0`)
      const rival = { token: 9n }
      t.same(await ask(130, 'b/1', [1, 5], rival), [], 'no expired or unknown lease is granted')
      t.same(await ask(130, 'a/1', [2, 3]), [3], 'only an unexpired lease is renewed')
      t.same(await ask(130, 'b/1', [4], { ...rival, giver: 'a/1' }), [4], 'or handed off')
      t.same(await ask(140, 'b/1', [1, 5], rival), [1, 5])

      await client.del(key)
      t.same(await ask(141, 'c/1', [1]), [], 'an evicted lease is not granted again')
      t.same(await ask(141, PROBE_HOLDER, [9]), [9], 'a probe shows that the server works')
      t.same(await ask(151, 'c/1', [1]), [1])
    },
  )

  t.test(
    'a guarded command accepts almost 8,000 arguments, and rejects more with a clear error',
    async (t) => {
      const args = (count: number): string[] => Array.from({ length: count }, String)
      t.equal(await guard.run('long', '5', 'RPUSH', ...args(7_990)), 7_990)
      const many = { code: 'BAD_OPTION', message: /^key "long": too many arguments .*unpack/ }
      await t.rejects(guard.run('long', '5', 'RPUSH', ...args(8_000)), many)
    },
  )

  t.test(
    'in Redis Cluster, a key that contains a closing brace needs a valid hash tag',
    async (t) => {
      const flags = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort())]
      const server = await startRedis(await freePort(), flags)
      const client = await createClient({ socket: { path: server.path, tls: false } }).connect()
      t.teardown(async () => {
        await client.close()
        await server.stop()
      })
      await client.sendCommand(['CLUSTER', 'ADDSLOTSRANGE', '0', '16383'])
      const isUp = async (): Promise<boolean> => {
        return String(await client.sendCommand(['CLUSTER', 'INFO'])).includes('cluster_state:ok')
      }
      await until(isUp)
      const evaluate: Evaluate = (script, keys, args) => {
        return client.eval(script, { keys, arguments: args })
      }
      const guard = redisGuard(evaluate)
      for (const key of ['jobs:7', '{jobs}:7', 'a{b', '{a}b}']) {
        t.equal(await guard.run(key, '5', 'SET', 'x'), 'OK', key)
      }
      for (const key of ['a}b', '{}bar', 'foo{}{bar}']) {
        const refused = {
          code: 'BAD_OPTION',
          message: /^key ".*": on Redis Cluster, a guarded key must contain a hash tag.*CROSSSLOT/,
        }
        await t.rejects(guard.run(key, '5', 'SET', 'x'), refused, key)
      }
      await openRings(evaluate, 'c/r')
      const request = { ring: 'c/r', holder: 'a/1', giver: '', slots: [1], token: 5n, ttlMs: 100 }
      t.same(await redisLeases({ evaluate }).acquire(request), { slots: [1], seen: 0n })
    },
  )

  t.test('a fencing token is stored in the same Redis hash slot as its key', async (t) => {
    t.equal(tokenKeyOf('jobs:7'), '{jobs:7}:token')
    t.equal(tokenKeyOf('{jobs}:7'), '{jobs}:7:token')
    t.equal(tokenKeyOf('jobs:{}'), '{jobs:{}}:token')
  })
})
