import { noRedis, startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { until } from '../../test/support/until.js'
import { freePort } from '../report.js'

/** Returns the CPU time that the server of an ioredis client has used, in seconds. */
export async function redisCpuSeconds(client) {
  const times = (await client.info('cpu')).matchAll(/^used_cpu_(?:user|sys):(.+)/gm)
  return [...times].reduce((sum, [, seconds]) => sum + Number(seconds), 0)
}

/**
 * Starts a single Redis server, and a primary with a replica. Passes four set-ups to `use`, each with
 * the `connection` options of ioredis, the number of `replicas`, and `serverCpuSeconds`.
 */
export async function withRedisSetUps(use) {
  if (noRedis) throw new Error(`cannot compare with Redis (${noRedis}); install redis-server`)
  const { Redis } = await import('ioredis')
  const servers = []
  async function start(...args) {
    const port = await freePort()
    const { path, stop } = await startRedis(port, [
      ...WITHOUT_LOG,
      '--repl-diskless-sync-delay',
      '0',
      ...args,
    ])
    // The server may not listen yet, in which case the client reconnects.
    servers.push({ port, path, stop, client: new Redis({ path }).on('error', () => {}) })
    return servers.at(-1)
  }
  function setUp(isPipelined, ...group) {
    const [{ port, path }] = group
    return {
      connection: isPipelined ? { path, enableAutoPipelining: true } : { host: '127.0.0.1', port },
      replicas: group.length - 1,
      async serverCpuSeconds() {
        const times = await Promise.all(group.map(({ client }) => redisCpuSeconds(client)))
        return times.reduce((a, b) => a + b)
      },
    }
  }
  try {
    const [single, primary] = [await start(), await start()]
    const replica = await start('--replicaof', '127.0.0.1', String(primary.port))
    await until(async () => (await primary.client.info('replication')).includes('state=online'))
    return await use({
      plain: setUp(false, single),
      pipelined: setUp(true, single),
      replicated: setUp(false, primary, replica),
      pipelinedReplicated: setUp(true, primary, replica),
    })
  } finally {
    for (const { client } of servers) client.disconnect()
    await Promise.all(servers.map(({ stop }) => stop()))
  }
}
