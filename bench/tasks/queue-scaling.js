// Measures the CPU time of a queue's job on Redis, with the server's time. It fails if a backlog of 100,000
// jobs, in as many keys or in one key, costs more than twice as much per job as a tenth of that backlog.
//
//     node --import=./test/typescript.mjs bench/tasks/queue-scaling.js [COUNT]
import { Redis } from 'ioredis'
import { startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { CURRENT_BUILD, SHARED_KEYS, loadBuild } from '../entities/build.js'

const gyre = await loadBuild(CURRENT_BUILD, ['.', './entities', './redis'])
const count = Number(process.argv[2] ?? 100_000)
const CALLERS = 200
const SHAPES = { 'one job for each key': (n) => `key-${n}`, 'one key': () => 'key' }
const server = await startRedis(0, WITHOUT_LOG)
const client = new Redis({ path: server.path })

async function cpuMs() {
  const { user, system } = process.cpuUsage()
  const [, ...seconds] = /used_cpu_sys:(\S+)\s+used_cpu_user:(\S+)/.exec(await client.info('cpu'))
  return (user + system) / 1_000 + 1_000 * (Number(seconds[0]) + Number(seconds[1]))
}

/** Adds all jobs during a pause, and then runs them. Returns the CPU time of one job in milliseconds. */
async function measure(jobs, keyOf) {
  await client.flushall()
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds: [], keys: SHARED_KEYS })
  const { promise: drained, resolve } = Promise.withResolvers()
  let [added, done] = [0, 0]
  const store = gyre.redisStore({ client })
  const queue = gyre.queue(cluster, 'jobs', () => ++done === jobs && resolve(), { store })
  await queue.tasks.pause()
  const before = await cpuMs()
  const add = async () => {
    while (added < jobs) await queue.get(keyOf(added)).add({ n: added++, body: 'x'.repeat(100) })
  }
  await Promise.all(Array.from({ length: CALLERS }, add))
  await queue.tasks.resume()
  await drained
  const usedMs = (await cpuMs()) - before
  await cluster.close()
  return usedMs / jobs
}

try {
  for (const [shape, keyOf] of Object.entries(SHAPES)) {
    // The first run includes the time of the compiler.
    await measure(Math.ceil(count / 20), keyOf)
    const [small, large] = [await measure(count / 10, keyOf), await measure(count, keyOf)]
    const costs = `${small.toFixed(2)} ms with ${count / 10} jobs, ${large.toFixed(2)} ms with ${count}`
    console.log(`${shape}: ${costs} (${(large / small).toFixed(2)} times as much)`)
    if (large > 2 * small) process.exitCode = 1
  }
} finally {
  client.disconnect()
  await server.stop()
}
