import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { freePort } from '../../support/free-port.js'
import { noBouncer, noPostgres, startBouncer, startPostgres } from '../../support/postgres.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { until } from '../../support/until.js'

export const skip = noPostgres ?? noBouncer ?? noRedis

async function send(port, ...command) {
  const client = new Redis({ host: '127.0.0.1', port })
  return client.call(...command).finally(() => client.disconnect())
}

/** Each function starts servers until the test ends. Redis keeps no data between `down` and `up`. */
export const DATABASES = {
  async PostgreSQL(t) {
    const server = await startPostgres()
    t.teardown(() => server.stop())
    return { ...server, address: { url: server.url } }
  },
  async PgBouncer(t) {
    const url = new URL((await DATABASES.PostgreSQL(t)).url)
    const bouncer = await startBouncer(Number(url.port), 'gyre')
    t.teardown(() => bouncer.stop())
    url.port = String(bouncer.port)
    return { address: { url: url.href } }
  },
  async Redis(t, flags = []) {
    const port = await freePort()
    let server = await startRedis(port, flags)
    t.teardown(() => server?.stop())
    return {
      address: { port, deployment: 'One server' },
      hang: (hangs) => server.hang(hangs),
      down: async () => (server = await server.stop()),
      up: async () => (server = await startRedis(port, flags)),
    }
  },
  async 'Redis Cluster'(t) {
    const nodes = []
    for (const slots of [
      [0, 4_999],
      [5_000, 9_999],
      [10_000, 16_383],
    ]) {
      const bus = String(await freePort())
      const { port } = (
        await DATABASES.Redis(t, ['--cluster-enabled', 'yes', '--cluster-port', bus])
      ).address
      await send(port, 'CLUSTER', 'ADDSLOTSRANGE', ...slots)
      for (const other of nodes) await send(other, 'CLUSTER', 'MEET', '127.0.0.1', port, bus)
      nodes.push(port)
    }
    for (const port of nodes)
      await until(async () => (await send(port, 'CLUSTER', 'INFO')).includes('cluster_state:ok'))
    return { address: { port: nodes[0], deployment: 'Cluster' } }
  },
  async Sentinel(t) {
    const { address } = await DATABASES.Redis(t)
    const port = await freePort()
    const config = `bind 127.0.0.1\nport ${port}\nsentinel monitor main 127.0.0.1 ${address.port} 1\n`
    const child = spawn('redis-server', [join(t.testdir({ config }), 'config'), '--sentinel'])
    t.teardown(() => child.kill('SIGKILL'))
    let output = ''
    child.stdout.on('data', (text) => (output += text))
    await until(() => output.includes('+monitor'))
    return { address: { port, deployment: 'Sentinel' } }
  },
}
