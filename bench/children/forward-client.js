// The client process for the `forward` benchmark. It connects to the server of one system, and then
// runs the measurements that the benchmark process requests.
//
// Every client loads both libraries, so that all clients have a heap of the same size. The cost of
// garbage collection depends on that size, especially with large bodies.
import { ServiceBroker } from 'moleculer'
import { loadBuild } from '../entities/build.js'
import { connectTo } from './forward-peer.js'
import { cpuSeconds, median, percentile, sleep } from '../report.js'

const { joinCluster } = await loadBuild(process.env.GYRE_BUILD, ['.'])

const LARGE_BYTES = 1_000_000

const body = Buffer.alloc(100)
const large = Buffer.alloc(LARGE_BYTES)

async function connectGyre({ endpoint }) {
  const keys = process.env.BENCH_KEY
  const encryption = keys ? { keys } : { unencrypted: 'allow' }
  const cluster = await joinCluster({
    id: 'client',
    seeds: [endpoint],
    ...encryption,
    profile: 'local',
  })
  const ring = cluster.ring('bench', {
    slots: 64,
    role: 'owner',
    ...JSON.parse(process.env.BENCH_RING ?? '{}'),
  })
  ring.handle('echo', () => undefined, { idempotent: true })
  while (ring.owner('x')?.member.id !== 'owner') await sleep(20)
  const options = { timeoutMs: 60_000 }
  return {
    send: (i) => ring.forward('echo', `key-${i}`, body, options),
    sendLarge: (i) => ring.forward('echo', `key-${i}`, large, options),
  }
}

async function connectMoleculer({ options }) {
  const broker = new ServiceBroker(options)
  await broker.start()
  await broker.waitForServices('bench', 10_000, 20)
  const text = 'x'.repeat(100)
  return { send: (i) => broker.call('bench.echo', { key: `key-${i}`, text }) }
}

/** Connects a transport that only carries bytes to a fixed address. */
async function connectTransport({ port }, kind) {
  const { send } = await connectTo(kind, port)
  return { send: () => send(body), sendLarge: () => send(large) }
}

const [system, server] = process.argv.slice(2)
const peer = JSON.parse(server)
const connectOther = system === 'moleculer' ? connectMoleculer : connectTransport
const { send, sendLarge } = await ('endpoint' in peer ? connectGyre : connectOther)(peer, system)

async function timeRequest(i) {
  const before = performance.now()
  await send(i)
  return performance.now() - before
}

const MEASUREMENTS = {
  /** Sends one request at a time, until `count` requests have been sent or `seconds` have passed. */
  async sequential({ count, seconds }) {
    const times = []
    const deadline = performance.now() + 1_000 * seconds
    while (times.length < count && performance.now() < deadline) {
      times.push(await timeRequest(times.length))
    }
    return { p50Ms: median(times), p99Ms: percentile(times, 0.99) }
  },

  /** Keeps `concurrency` requests in flight. */
  async concurrent({ concurrency, seconds }) {
    let count = 0
    const [startedAt, cpu] = [performance.now(), cpuSeconds()]
    const deadline = startedAt + 1_000 * seconds
    const client = async () => {
      while (performance.now() < deadline) await send(count++)
    }
    await Promise.all(Array.from({ length: concurrency }, client))
    return {
      perSecond: (1_000 * count) / (performance.now() - startedAt),
      perCpuSecond: count / (cpuSeconds() - cpu),
    }
  },

  async burst({ size }) {
    const before = cpuSeconds()
    await Promise.all(Array.from({ length: size }, (_, i) => send(i)))
    return { burstCpuMicros: (1e6 * (cpuSeconds() - before)) / size }
  },

  /** Sends requests at a fixed rate, without waiting for earlier responses. */
  async fixedRate({ perSecond, seconds }) {
    const times = []
    const startedAt = performance.now()
    const sendOne = async (i) => void times.push(await timeRequest(i))
    let sent = 0
    for (; performance.now() - startedAt < 1_000 * seconds; await sleep(1)) {
      const due = (perSecond * (performance.now() - startedAt)) / 1_000
      for (; sent < due; sent++) void sendOne(sent)
    }
    while (times.length < sent) await sleep(1)
    return { steadyP50Ms: median(times), steadyP99Ms: percentile(times, 0.99) }
  },

  /** Measures the CPU time in milliseconds per megabyte that is sent and echoed back. */
  async largeBodies({ count }) {
    const before = cpuSeconds()
    for (let i = 0; i < count; i += 4) {
      await Promise.all([0, 1, 2, 3].map((j) => sendLarge(i + j)))
    }
    return { cpuMsPerMb: (1_000 * (cpuSeconds() - before)) / count / (LARGE_BYTES / 1e6) }
  },
}

process.on('message', async ({ name, sizes }) => process.send(await MEASUREMENTS[name](sizes)))
process.once('disconnect', () => process.exit())
process.send({})
