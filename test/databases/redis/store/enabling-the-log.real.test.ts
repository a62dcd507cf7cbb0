import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import t, { type Test } from 'tap'
import { redisStore } from '../../../../lib/databases/redis/index.js'
import { Entity, entities } from '../../../../lib/entities/index.js'
import { joinCluster } from '../../../../lib/index.js'
import { noRedis, startRedis, WITHOUT_LOG } from '../../../support/redis.js'
import { until } from '../../../support/until.js'

// Makes a Redis with data durable, by running the commands that the refusal and the guide contain.

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

const KEYS = Array.from({ length: 20 }, (_, index) => `k${index}`)
const GUIDE = readFileSync('docs/guides/entity-stores.md', 'utf8')

async function startServer(t: Test, dir: string, settings: readonly string[]) {
  const server = await startRedis(0, ['--dir', dir, '--save', '3600 1', ...settings])
  const client = new Redis({ path: server.path }).on('error', () => {})
  let stopping
  const stop = () => (stopping ??= (client.disconnect(), server.stop()))
  t.teardown(stop)
  return { client, stop }
}

async function startHost(t: Test, client: Redis, mayLoseWrites = false) {
  const cluster = await joinCluster()
  t.teardown(() => cluster.close())
  const faults: Error[] = []
  cluster.on('fault', (error) => void faults.push(error))
  const store = redisStore({ client, mayLoseWrites })
  const counters = entities(cluster, 'counters', Counter, { store, ring: { slots: 4 } })
  return { cluster, faults, addAll: () => Promise.all(KEYS.map((key) => counters.get(key).add())) }
}

t.jobs = 2

for (const source of ['refusal', 'guide']) {
  t.test(`following the ${source} keeps every entity`, { skip: noRedis }, async (t) => {
    // A folder of tap would be removed too early, and Redis does not stop while it cannot save.
    const dir = mkdtempSync(join(tmpdir(), 'gyre-redis-'))
    t.teardown(() => rmSync(dir, { recursive: true }))
    const { client, stop } = await startServer(t, dir, WITHOUT_LOG)
    const former = await startHost(t, client, true)
    await former.addAll()
    await former.cluster.leave()
    const refused = await startHost(t, client)
    await until(() => refused.faults.length > 0)
    await refused.cluster.close()
    const advice = source === 'guide' ? GUIDE : refused.faults[0].message

    // A slow snapshot postpones the first log, so no rewrite is in progress although there is no log.
    await client.config('SET', 'rdb-key-save-delay', '200000')
    await client.bgsave()
    await client.config('SET', 'rdb-key-save-delay', '0')
    for (const [, name, value] of advice.matchAll(/CONFIG\sSET\s([\w-]+)\s(\w+)/g))
      await client.config('SET', name, value)
    const awaited = advice.match(/aof_\w+:\w+/g) ?? []
    await until(async () => {
      const info = await client.info('persistence')
      return awaited.every((line) => info.includes(line))
    })
    await stop()

    const restarted = await startServer(t, dir, ['--appendonly', 'yes', '--appendfsync', 'always'])
    const host = await startHost(t, restarted.client)
    t.same(await host.addAll(), Array(KEYS.length).fill(2))
  })
}
