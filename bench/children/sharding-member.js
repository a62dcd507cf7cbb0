// A member process for the `sharding` benchmark. The arguments are the library (`gyre` or `effect`)
// and its options as JSON. The owner of each key keeps a counter for that key in memory.
import { loadBuild } from '../entities/build.js'

const [library, json] = process.argv.slice(2)
const options = JSON.parse(json)

/** Starts the counter service with gyre. */
async function startGyre({ build, id, port, seeds, options: ringOptions }) {
  const { joinCluster } = await loadBuild(build, ['.'])
  const cluster = await joinCluster({ id, bind: `127.0.0.1:${port}`, seeds })
  process.once('SIGTERM', () => void cluster.leave().then(() => process.exit()))
  const sums = new Map()
  const ring = cluster.ring('counters', ringOptions)
  ring.carry({
    release: ({ slot }) => Buffer.from(JSON.stringify([...sums.get(slot)])),
    acquire: ({ slot }, state) => {
      sums.set(slot, new Map(state ? JSON.parse(String(state)) : []))
    },
  })
  const [add, where] = [ring.route('add'), ring.route('where')]
  add.handle(({ key, body, own }) => {
    const slotSums = sums.get(own.slot)
    const sum = (slotSums.get(key) ?? 0) + body
    slotSums.set(key, sum)
    return sum
  })
  where.handle(() => process.pid)
  const forwardOptions = { timeoutMs: 60_000, idempotent: true }
  return {
    add: (key) => add.forward(key, 1, forwardOptions),
    where: (key) => where.forward(key, null, forwardOptions),
  }
}

const start = library === 'gyre' ? startGyre : (await import('../peers/counter.js')).start
const { add, where } = await start(options)

const commands = {
  add: ({ key }) => add(key),
  where: ({ keys }) => Promise.all(keys.map(where)),
  /** Runs one sequential client per key, and returns the total number of requests per second. */
  async load({ keys, seconds }) {
    const startedAt = performance.now()
    let done = 0
    const client = async (key) => {
      for (; performance.now() - startedAt < 1_000 * seconds; done++) await add(key)
    }
    await Promise.all(keys.map(client))
    return (1_000 * done) / (performance.now() - startedAt)
  },
}
process.on('message', async ({ id, command, ...args }) => {
  process.send({ id, result: await commands[command](args) })
})
await where('any key')
process.send({ ready: true })
