// Measures requests between two processes on loopback, with 100 bytes in each direction. gyre
// forwards each request to the owner of a key, whereas the other libraries have no concept of
// ownership. A plain TCP socket provides the baseline.
import { joinCluster } from 'gyre'
import { ServiceBroker } from 'moleculer'
import { execFileSync, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connectTo } from './forward-peer.js'
import { cpuSeconds, formatNumber, freePort, median, percentile, sleep, table } from './report.js'

const HAS_PEERS = existsSync(new URL('./peers/node_modules', import.meta.url))

/** The systems to measure. Each entry includes a check for whether the system is installed. */
const SYSTEMS = {
  gyre: { measure: measureGyre, isInstalled: () => true },
  moleculer: { measure: measureMoleculer, isInstalled: () => true },
  zeromq: { measure: (sizes) => measureTransport('zeromq', sizes), isInstalled: () => HAS_PEERS },
  grpc: { measure: (sizes) => measureTransport('grpc', sizes), isInstalled: () => HAS_PEERS },
  nats: {
    measure: (sizes) => withNatsServer((port) => measureTransport('nats', sizes, port)),
    isInstalled: () => HAS_PEERS && hasNatsServer(),
  },
  socket: { measure: (sizes) => measureTransport('socket', sizes), isInstalled: () => true },
}

/**
 * Measures the systems that are named in `only`, or all installed systems by default.
 * @param {{ seconds?: number, concurrency?: number, sequentialRequests?: number, steadyRate?: number,
 *   burst?: number, largeRequests?: number, only?: string[] }} sizes
 */
export async function benchForward(sizes = {}) {
  const results = {}
  for (const name of sizes.only ?? Object.keys(SYSTEMS)) {
    if (SYSTEMS[name].isInstalled()) results[name] = await SYSTEMS[name].measure(sizes)
  }
  return results
}

function hasNatsServer() {
  try {
    return execFileSync('nats-server', ['--version']).length > 0
  } catch {
    return false
  }
}

async function withNatsServer(work) {
  const port = await freePort()
  const server = spawn('nats-server', ['-a', '127.0.0.1', '-p', String(port)], { stdio: 'pipe' })
  try {
    await once(server.stderr, 'data')
    await sleep(500)
    return await work(port)
  } finally {
    server.kill()
  }
}

/** Measures a transport that only carries bytes to a fixed address. */
async function measureTransport(kind, sizes, port = 0) {
  const child = fork(new URL('forward-peer.js', import.meta.url), [kind, port], {
    stdio: 'inherit',
  })
  const [{ port: serverPort }] = await once(child, 'message')
  const { send, close } = await connectTo(kind, serverPort)
  const body = Buffer.alloc(100)
  const large = Buffer.alloc(LARGE_BYTES)
  // Skip the fixed-rate test. If a transport cannot sustain the rate, the test would only measure
  // the growth of its queue.
  const results = await measureLoad(() => send(body), { ...sizes, steadyRate: 0 })
  if (kind === 'socket') results.cpuMsPerMb = await measureLargeBodies(() => send(large), sizes)
  await close()
  child.kill('SIGKILL')
  await once(child, 'exit')
  return results
}

async function measureGyre(sizes) {
  const child = fork(new URL('forward-member.js', import.meta.url), { stdio: 'inherit' })
  const [{ endpoint }] = await once(child, 'message')
  const cluster = await joinCluster({ id: 'client', seeds: [endpoint], profile: 'local' })
  const ring = cluster.ring('bench', { slots: 64, role: 'owner' })
  ring.handle('echo', () => undefined, { idempotent: true })
  const body = Buffer.alloc(100)
  while (ring.owner('x')?.member.id !== 'owner') await sleep(20)
  const options = { timeoutMs: 60_000 }
  const results = await measureLoad((i) => ring.forward('echo', `key-${i}`, body, options), sizes)
  const large = Buffer.alloc(LARGE_BYTES)
  results.cpuMsPerMb = await measureLargeBodies(
    (i) => ring.forward('echo', `key-${i}`, large, options),
    sizes,
  )
  await cluster.leave()
  child.kill()
  await once(child, 'exit')
  return results
}

async function measureMoleculer(sizes) {
  const child = fork(new URL('moleculer-member.js', import.meta.url), { stdio: 'inherit' })
  const [{ options }] = await once(child, 'message')
  const broker = new ServiceBroker(options)
  await broker.start()
  await broker.waitForServices('bench', 10_000)
  const text = 'x'.repeat(100)
  const results = await measureLoad(
    (i) => broker.call('bench.echo', { key: `key-${i}`, text }),
    sizes,
  )
  await broker.stop()
  child.kill()
  await once(child, 'exit')
  return results
}

const LARGE_BYTES = 1_000_000

async function measureLoad(send, sizes) {
  const {
    seconds = 4,
    concurrency = 128,
    sequentialRequests = 20_000,
    steadyRate = 30_000,
    burst = 10_000,
  } = sizes
  let requestCount = 0
  const runClients = async (forSeconds, count = Infinity) => {
    const deadline = performance.now() + 1_000 * forSeconds
    const client = async () => {
      while (performance.now() < deadline && requestCount < count) await send(requestCount++)
    }
    await Promise.all(Array.from({ length: concurrency }, client))
  }
  // Warm up, so that the JIT compiler has optimised the code before the measurement starts.
  await runClients(2 * seconds, 50_000)
  const latencies = []
  const sequentialDeadline = performance.now() + 1_000 * seconds
  while (latencies.length < sequentialRequests && performance.now() < sequentialDeadline) {
    latencies.push(await timeRequest(send, latencies.length))
  }
  requestCount = 0
  const [startedAt, cpu] = [performance.now(), cpuSeconds()]
  await runClients(seconds)
  const perSecond = (1_000 * requestCount) / (performance.now() - startedAt)
  const perCpuSecond = requestCount / (cpuSeconds() - cpu)
  const bursts = []
  const rounds = burst > 0 ? BURSTS : 0
  for (let round = 0; round < rounds; round++) {
    const before = cpuSeconds()
    await Promise.all(Array.from({ length: burst }, (_, i) => send(i)))
    bursts.push((1e6 * (cpuSeconds() - before)) / burst)
  }
  const results = {
    perSecond,
    perCpuSecond,
    burstCpuMicros: burst > 0 ? median(bursts) : undefined,
    p50Ms: median(latencies),
    p99Ms: percentile(latencies, 0.99),
  }
  if (steadyRate === 0) return results
  const times = await measureAtFixedRate(send, steadyRate, seconds)
  return { ...results, steadyP50Ms: median(times), steadyP99Ms: percentile(times, 0.99) }
}

/** Number of bursts of concurrent requests. The median is reported. */
const BURSTS = 7

/** Returns the CPU time in milliseconds per megabyte that is sent and echoed back. */
async function measureLargeBodies(send, { largeRequests = 100 }) {
  if (largeRequests === 0) return undefined
  const rounds = []
  for (let round = 0; round < 5; round++) {
    const before = cpuSeconds()
    for (let i = 0; i < largeRequests; i += 4)
      await Promise.all([0, 1, 2, 3].map((j) => send(i + j)))
    rounds.push((1_000 * (cpuSeconds() - before)) / largeRequests / (LARGE_BYTES / 1e6))
  }
  return median(rounds)
}

/**
 * Sends requests at a fixed rate, without waiting for earlier responses, and returns their
 * latencies in milliseconds.
 */
async function measureAtFixedRate(send, perSecond, seconds) {
  const times = []
  const startedAt = performance.now()
  const sendOne = async (i) => void times.push(await timeRequest(send, i))
  let sent = 0
  for (; performance.now() - startedAt < 1_000 * seconds; await sleep(1)) {
    const due = (perSecond * (performance.now() - startedAt)) / 1_000
    for (; sent < due; sent++) void sendOne(sent)
  }
  while (times.length < sent) await sleep(1)
  return times
}

async function timeRequest(send, i) {
  const before = performance.now()
  await send(i)
  return performance.now() - before
}

const LABELS = {
  gyre: 'gyre',
  moleculer: 'Moleculer',
  zeromq: 'ZeroMQ',
  grpc: 'gRPC',
  nats: 'NATS',
  socket: 'Plain socket',
}

export function describeForward(results) {
  const names = Object.keys(LABELS).filter((name) => name in results)
  const row = (label, field, digits) => [
    label,
    ...names.map((name) => formatNumber(results[name][field], digits)),
  ]
  return table('Requests between two processes', [
    ['Measurement', ...names.map((name) => LABELS[name])],
    row('Requests/s with 128 in flight', 'perSecond'),
    row('Requests per CPU second of the client', 'perCpuSecond'),
    row('Client CPU per request in a burst of 10,000 (µs)', 'burstCpuMicros', 1),
    row('Latency of sequential requests, median (ms)', 'p50Ms', 3),
    row('Latency of sequential requests, p99 (ms)', 'p99Ms', 3),
    row('Latency at 30,000 requests/s, median (ms)', 'steadyP50Ms', 3),
    row('Latency at 30,000 requests/s, p99 (ms)', 'steadyP99Ms', 3),
    row('Client CPU per request with a 1 MB body (ms)', 'cpuMsPerMb', 1),
  ])
}
