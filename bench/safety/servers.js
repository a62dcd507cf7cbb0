import { noRedis, startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { until } from '../../test/support/until.js'
import { startRedisWithTls } from '../entities/servers.js'
import { freePort } from '../report.js'

/** Returns the CPU time that the server of an ioredis client has used, in seconds. */
export async function redisCpuSeconds(client) {
  const times = (await client.info('cpu')).matchAll(/^used_cpu_(?:user|sys):(.+)/gm)
  return [...times].reduce((sum, [, seconds]) => sum + Number(seconds), 0)
}

/**
 * Starts a primary and a replica that use TLS, and a single Redis server that does not. Passes four set-ups to
 * `use`, each with the `connection` options of ioredis, the number of `replicas`, and `serverCpuSeconds`.
 */
export async function withRedisSetUps(use) {
  if (noRedis) throw new Error(`cannot compare with Redis (${noRedis}); install redis-server`)
  const { Redis } = await import('ioredis')
  const servers = []
  function keep(server) {
    // The server may not listen yet, in which case the client reconnects.
    servers.push({ ...server, client: new Redis({ path: server.path }).on('error', () => {}) })
    return servers.at(-1)
  }
  const setUp = (connection, ...group) => ({
    connection,
    replicas: group.length - 1,
    async serverCpuSeconds() {
      const times = await Promise.all(group.map(({ client }) => redisCpuSeconds(client)))
      return times.reduce((a, b) => a + b)
    },
  })
  try {
    const [host, port] = ['127.0.0.1', await freePort()]
    const single = keep(await startRedis(port, WITHOUT_LOG))
    const primary = keep(await startRedisWithTls())
    const replica = keep(await startRedisWithTls(primary.address))
    await until(async () => (await primary.client.info('replication')).includes('state=online'))
    const secure = { host, ...primary.address }
    return await use({
      equal: setUp(secure, primary, replica),
      equalPipelined: setUp({ ...secure, enableAutoPipelining: true }, primary, replica),
      plain: setUp({ host, port }, single),
      pipelined: setUp({ path: single.path, enableAutoPipelining: true }, single),
    })
  } finally {
    for (const { client } of servers) client.disconnect()
    await Promise.all(servers.map(({ stop }) => stop()))
  }
}
