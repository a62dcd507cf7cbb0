import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import t from 'tap'
import { redisLeases, redisStore } from '../../../../lib/databases/redis/index.js'
import { shareWrites } from '../../../../lib/databases/redis/store/primary-probes.js'
import { Endpoint } from '../../../support/endpoint.js'
import { freePort } from '../../../support/free-port.js'
import { loadClient, REDIS_CLIENTS } from '../../../support/guide-clients.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { until } from '../../../support/until.js'

// A primary hangs and resumes, with and without a failover in between. Each store has a client of its own.

const STORE_KEYS = [
  ...['layout', 'heads', 'data', 'due'].map((suffix) => `~gyre:entities:*:${suffix}`),
  ...REDIS_CLIENTS.map((ring) => `~gyre:leases:${ring}`),
]
const ACLS = {
  'with INFO': ['+@all'],
  'without INFO': ['+@all', '-@dangerous'],
  'without INFO or DEL': ['+@all', '-@dangerous', '-del'],
  'without INFO or other keys': ['+@all', '-@dangerous', 'resetkeys', ...STORE_KEYS],
}

/** Each function returns a function that performs one write of a store. */
const STORES = {
  entities(client, type) {
    const table = redisStore({ client }).open({ type, cluster: { log() {} } })
    return () => table.commit(crypto.randomUUID(), undefined, { etag: '1', data: '{}' })
  },
  leases(client, ring) {
    const leases = redisLeases({ client })
    return () =>
      leases.acquire({ ring, holder: 'a', giver: '', token: 1n, ttlMs: 9_000, slots: [0] })
  },
}

async function startServer(t, acl, flags = []) {
  const port = await freePort()
  const server = await startRedis(port, ['--repl-diskless-sync-delay', '0', ...flags])
  const admin = new Redis(server.path).on('error', () => {})
  t.teardown(() => (admin.disconnect(), server.hang(false), server.stop()))
  await admin.acl('SETUSER', 'app', 'on', '>secret', '~gyre:*', ...acl)
  return { ...server, port, admin }
}

/** Opens both stores with every client. `write` resolves with whether all of them have written. */
async function openStores(t, port) {
  const url = `redis://app:secret@127.0.0.1:${port}`
  const [clients, writers] = [[], []]
  for (const library of REDIS_CLIENTS) {
    const { Redis: IoRedis, createClient } = loadClient(library)
    for (const open of Object.values(STORES)) {
      const client = IoRedis
        ? new IoRedis(url, { enableReadyCheck: false })
        : await createClient({ url }).connect()
      t.teardown(() => (client.destroy ? client.destroy() : client.disconnect()))
      clients.push(client)
      writers.push(open(client, library))
    }
  }
  const write = async () => {
    const results = await Promise.allSettled(writers.map((one) => one()))
    await sleep(200)
    return results.every(({ status }) => status === 'fulfilled')
  }
  await until(write, 30_000)
  return { clients, write }
}

const options = { skip: noRedis, timeout: 120_000 }
t.setTimeout(2 * options.timeout)
t.jobs = 4

for (const [name, acl] of Object.entries(ACLS)) {
  t.test(
    `${name}, no write returns to a primary that has been replaced`,
    { ...options },
    async (t) => {
      const [old, next] = [await startServer(t, acl), await startServer(t, acl)]
      await next.admin.replicaof('127.0.0.1', old.port)
      await until(async () => /link_status:up/.test(await next.admin.info()), 30_000)
      let target = old
      const { clients, write } = await openStores(
        t,
        (await Endpoint.open(t, () => target.port)).port,
      )
      old.hang(true)
      await next.admin.replicaof('NO', 'ONE')
      target = next
      await until(write, 30_000)
      old.hang(false)
      // The old server first runs the abandoned scripts that it had received before the failover.
      await Promise.all(clients.map((client) => client.ping()))
      const changes = async () =>
        /rdb_changes_since_last_save:(\d+)/.exec(await old.admin.info())[1]
      const before = await changes()
      for (let round = 0; round < 15; round++) await until(write, 30_000)
      t.equal(await changes(), before)
    },
  )

  t.test(`${name}, the stores return to their clients after a stall`, { ...options }, async (t) => {
    const { admin, port, hang } = await startServer(t, acl)
    const { clients, write } = await openStores(t, port)
    const connections = async () => (await admin.client('LIST')).match(/user=app/g).length
    const accepted = async () =>
      Number(/total_connections_received:(\d+)/.exec(await admin.info())[1])
    const before = await accepted()
    hang(true)
    t.notOk(await write())
    hang(false)
    await until(async () => (await write()) && (await connections()) === clients.length, 30_000)
    t.ok((await accepted()) > before, 'duplicates have been opened and closed')
    const keys = await admin.keys('*')
    const hashes = keys.filter((key) => /:leases:|:data$/.test(key))
    const fields = await Promise.all(hashes.map((key) => admin.hkeys(key)))
    t.notMatch([keys, fields].join(), /probe:/)
  })
}

t.test('a full server accepts the temporary key and the field', { ...options }, async (t) => {
  const { admin } = await startServer(t, [], ['--maxmemory', '1'])
  const evaluate = (script, keys, args) => admin.eval(script, keys.length, ...keys, ...args)
  for (const rule of ['+set', '-set']) {
    await admin.acl('SETUSER', 'default', rule)
    t.ok(await shareWrites(evaluate, evaluate, 'gyre:entities:{jobs}:data'), rule)
    t.equal(await admin.dbsize(), 0)
  }
})

t.test(
  'a cluster accepts the temporary key, with or without a hash tag',
  { ...options },
  async (t) => {
    const flags = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort())]
    const { admin } = await startServer(t, [], flags)
    await admin.cluster('ADDSLOTSRANGE', 0, 16_383)
    await until(async () => /cluster_state:ok/.test(await admin.cluster('INFO')), 30_000)
    const evaluate = (script, keys) => admin.eval(script, keys.length, ...keys)
    for (const key of ['gyre:leases:jobs', 'gyre:entities:{jobs}:heads'])
      t.ok(await shareWrites(evaluate, evaluate, key), key)
  },
)
