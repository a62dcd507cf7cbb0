import { Redis } from 'ioredis'
import t from 'tap'
import { redisGuard } from '../../../lib/databases/guards.js'
import { redisLeases, redisStore } from '../../../lib/databases/redis/index.js'
import { Entity, entities } from '../../../lib/entities/index.js'
import { serversOf } from '../../../lib/entities/stores/built-in-store.js'
import { guideClient } from '../../support/guide-clients.js'
import { join } from '../../support/real-cluster.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { until } from '../../support/until.js'
import { DATABASES } from '../seeds/databases.js'

// Each test follows the advice of a refusal on a server that has data.

const options = { skip: noRedis }
const LEASE = { ring: 'jobs', holder: 'gyre:probe/1', giver: '', token: 7n, ttlMs: 500, slots: [1] }

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}

async function startServer(t, ...flags) {
  const server = await startRedis(0, flags)
  t.teardown(() => server.stop())
  const connect = (login) => {
    const client = new Redis({ path: server.path, enableReadyCheck: false, ...login })
    t.teardown(() => client.disconnect())
    return client.on('error', () => {})
  }
  const admin = connect()
  async function connectWithout(command) {
    await admin.call('ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all', `-${command}`)
    return connect({ username: 'app', password: 'secret' })
  }
  const follow = ({ message }) =>
    admin.config('SET', ...message.match(/(?<=SET )\S+ \w+/)[0].split(' '))
  return { admin, connectWithout, follow }
}

async function startHost(t, storeOptions) {
  const cluster = await join(t, { profile: 'lan' })
  const faults = []
  cluster.on('fault', (error) => faults.push(error))
  const store = redisStore(storeOptions)
  const [counters] = ['counters', 'others'].map((name) =>
    entities(cluster, name, Counter, { store, ring: { slots: 4 } }),
  )
  return { cluster, faults, add: () => counters.get('ann').add() }
}

function risksOf(client) {
  const ring = {}
  redisStore({ client }).open({ type: 'carts', ring })
  const [find] = serversOf(ring)
  return find()
}

t.jobs = 3

t.test('a store refuses a late flush until the server is corrected', options, async (t) => {
  const { admin, follow } = await startServer(t, '--appendfsync', 'everysec')
  const former = await startHost(t, { client: admin, mayLoseWrites: true })
  t.same([await former.add(), former.faults], [1, []])
  await former.cluster.leave()

  const { cluster, faults, add } = await startHost(t, { client: admin })
  await until(() => faults.length > 0 || cluster.readiness().ready)
  t.match(faults[0], { code: 'BAD_STORE', message: /has appendfsync everysec .*mayLoseWrites/ })
  t.notOk(cluster.readiness().ready)
  await follow(faults[0])
  t.equal(await add(), 2)
})

t.test('a hidden appendfsync refuses nothing', options, async (t) => {
  const { admin, connectWithout } = await startServer(t, '--appendfsync', 'no')
  t.match(await risksOf(admin), [/has appendfsync no /])
  t.same(await risksOf(await connectWithout('config')), [])
  const renamed = await startServer(t, '--appendfsync', 'no', '--rename-command', 'CONFIG', '')
  t.same(await risksOf(renamed.admin), [])
})

for (const database of ['Redis', 'Sentinel', 'Redis Cluster']) {
  t.test(`every client reads appendfsync from ${database}`, options, async (t) => {
    const { port, deployment } = (await DATABASES[database](t)).address
    const admin = await guideClient('ioredis', deployment, [port])
    const other = await guideClient('node-redis', deployment, [port])
    await admin.client.ping()
    const primary = admin.client.nodes?.('master').at(-1) ?? admin.client
    for (const value of ['always', 'everysec']) {
      await primary.config('SET', 'appendfsync', value)
      for (const { client } of [admin, other])
        t.equal((await risksOf(client)).length, Number(value === 'everysec'), value)
    }
    await Promise.all([admin.close(), other.close()])
  })
}

t.test('mayLoseWrites accepts eviction, but reports it once', options, async (t) => {
  const { admin } = await startServer(t, '--maxmemory-policy', 'allkeys-lfu')
  const { cluster, faults, add } = await startHost(t, { client: admin, mayLoseWrites: true })
  await until(() => cluster.readiness().ready)
  t.equal(await add(), 1)
  t.match(faults, [{ code: 'BAD_STORE', message: /allkeys-lfu \(set maxmemory-policy noeviction/ }])
  t.equal(faults.length, 1)
})

const USES = {
  'a lease store'(client) {
    const leases = redisLeases({ client })
    return async () => (await leases.acquire(LEASE)).slots.length
  },
  'a guard'(client) {
    const guard = redisGuard((script, keys, args) => client.eval(script, keys.length, keys, args))
    return () => guard.run('jobs:1', '7', 'RPUSH', 'done').then(() => 1)
  },
}

for (const [name, create] of Object.entries(USES)) {
  t.test(`${name} refuses an allkeys- policy that it can see`, options, async (t) => {
    const policy = ['--maxmemory-policy', 'allkeys-lru']
    const { admin, connectWithout, follow } = await startServer(t, ...policy)
    await admin.set('other', 'data')
    const use = create(admin)
    const refusal = { code: 'BAD_STORE', message: /evicts keys with allkeys-lru; run CONFIG SET/ }
    await t.rejects(use(), refusal)
    await t.rejects(use(), refusal, 'so does the next use')
    t.same(await admin.keys('*'), ['other'], 'nothing is written')
    t.equal(await create(await connectWithout('info'))(), 1, 'a hidden policy refuses nothing')

    await follow(await use().catch((error) => error))
    t.same([await use(), await admin.get('other')], [1, 'data'])
    await admin.config('SET', 'maxmemory-policy', 'volatile-lru')
    t.equal(await create(admin)(), 1, 'a volatile- policy is accepted')
  })
}
