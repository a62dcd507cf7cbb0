// Compares gyre's Socket.IO adapter with @socket.io/redis-adapter. Each system has three server
// processes with one client each. The first server emits events to a room that holds all clients.
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { io } from 'socket.io-client'
import { formatNumber, freePort, median, percentile, table, waitUntil } from './report.js'

const SERVER = fileURLToPath(new URL('./children/socket-io-server.js', import.meta.url))
const SERVERS = 3
const EVENT_BYTES = 100
const LARGE_EVENT_BYTES = 1_000_000
const SYSTEMS = { gyre: 'gyre', redis: 'Redis adapter' }

/** Returns the CPU time of all threads of a process, in seconds. */
function cpuSecondsOf({ pid }) {
  const folder = `/proc/${pid}/task`
  const nanos = (thread) => parseInt(readFileSync(`${folder}/${thread}/schedstat`, 'utf8'))
  return readdirSync(folder).reduce((sum, thread) => sum + nanos(thread), 0) / 1e9
}

/** The servers, clients and broker of one system. */
class Deployment {
  processes = []
  clients = []
  sent = 0
  /** The number of events that arrived out of order or more than once. */
  misordered = 0
  /** The latencies of the events that crossed from one server to another. */
  latencies = []

  async start(system) {
    let address = system === 'gyre' ? '' : await this.startRedis()
    for (let index = 0; index < SERVERS; index++) {
      const child = fork(SERVER, [system, address], { execArgv: [] })
      this.processes.push(child)
      this.emitter ??= child
      const [{ port, endpoint }] = await once(child, 'message')
      address ||= endpoint
      await this.connect(port, index > 0)
    }
  }

  async startRedis() {
    const port = await freePort()
    const args = ['--bind', '127.0.0.1', '--port', `${port}`, '--save', '', '--dir', tmpdir()]
    const redis = spawn('redis-server', args, { stdio: ['ignore', 'pipe', 'inherit'] })
    await once(redis, 'spawn')
    this.processes.push(redis)
    for await (const line of createInterface({ input: redis.stdout })) {
      if (line.includes('Ready to accept')) return `127.0.0.1:${port}`
    }
    throw new Error('redis-server exited before it was ready')
  }

  async connect(port, isRemote) {
    const socket = io(`http://127.0.0.1:${port}`, { transports: ['websocket'] })
    const client = { socket, next: 0, bytes: 0 }
    this.clients.push(client)
    socket.on('event', ({ number, sentAt, text }) => {
      if (isRemote) this.latencies.push(Number(process.hrtime.bigint()) / 1e6 - sentAt)
      if (number < client.next) this.misordered++
      client.next = number + 1
      client.bytes += text.length
    })
    await new Promise((resolve) => socket.once('connect', resolve))
  }

  /** Emits events, waits until the last one has arrived, and returns the measurements. */
  async emit({ count, bytes = EVENT_BYTES, intervalMs = 0 }) {
    const cpuSeconds = () => this.processes.reduce((sum, child) => sum + cpuSecondsOf(child), 0)
    const [cpuBefore, startedAt] = [cpuSeconds(), performance.now()]
    for (const client of this.clients) client.bytes = 0
    this.latencies = []
    this.emitter.send({ first: this.sent, count, bytes, intervalMs })
    this.sent += count
    await waitUntil(() => this.clients.every(({ next }) => next === this.sent))
    return {
      ms: performance.now() - startedAt,
      perCpuSecond: count / (cpuSeconds() - cpuBefore),
      lost: Math.max(...this.clients.map((client) => count - Math.floor(client.bytes / bytes))),
      latencies: this.latencies,
    }
  }

  stop() {
    for (const { socket } of this.clients) socket.close()
    for (const child of this.processes) child.kill('SIGKILL')
  }
}

/** @param {{ rounds?: number, burst?: number, steady?: number }} sizes */
export async function benchSocketIo({ rounds = 5, burst = 10_000, steady = 1_000 } = {}) {
  const loads = {
    burst: { count: burst },
    large: { count: 1, bytes: LARGE_EVENT_BYTES },
    steady: { count: steady, intervalMs: 1 },
    quiet: { count: Math.ceil(steady / 10), intervalMs: 10 },
  }
  const systems = Object.keys(SYSTEMS).map((name) => ({
    name,
    deployment: new Deployment(),
    trials: [],
  }))
  try {
    for (const { name, deployment } of systems) await deployment.start(name)
    for (let round = 0; round <= rounds; round++) await runRound(systems, loads, round === 0)
    return { burst, systems: systems.map(summarise) }
  } finally {
    for (const { deployment } of systems) deployment.stop()
  }
}

/** The systems take turns, so that other load on the machine affects all of them alike. */
async function runRound(systems, loads, isWarmUp) {
  for (const [load, size] of Object.entries(loads)) {
    for (const { deployment, trials } of systems) {
      trials.push({ load, isWarmUp, ...(await deployment.emit(size)) })
    }
  }
}

function summarise({ name, deployment, trials }) {
  const of = (load) => trials.filter((trial) => trial.load === load && !trial.isWarmUp)
  const medianOf = (load, field) => median(of(load).map((trial) => trial[field]))
  const latencies = (load) => of(load).flatMap((trial) => trial.latencies)
  return {
    name,
    lost: trials.reduce((sum, { lost }) => sum + lost, 0),
    misordered: deployment.misordered,
    burstMs: medianOf('burst', 'ms'),
    largeMs: median(latencies('large')),
    quietMedianMs: median(latencies('quiet')),
    steadyMedianMs: median(latencies('steady')),
    steadyP99Ms: percentile(latencies('steady'), 0.99),
    burstPerCpuSecond: medianOf('burst', 'perCpuSecond'),
    steadyPerCpuSecond: medianOf('steady', 'perCpuSecond'),
  }
}

export function describeSocketIo({ burst, systems }) {
  const row = (label, field, digits) => [
    label,
    ...systems.map((system) => formatNumber(system[field], digits)),
  ]
  return table('Socket.IO events across three servers', [
    ['Measurement', ...systems.map(({ name }) => SYSTEMS[name])],
    row('Events lost', 'lost'),
    row('Events out of order or repeated', 'misordered'),
    row(`Time for a burst of ${formatNumber(burst)} events (ms)`, 'burstMs'),
    row('Latency of a 1 MB event (ms)', 'largeMs', 1),
    row('Median latency, one event every 10 ms (ms)', 'quietMedianMs', 2),
    row('Median latency, one event every millisecond (ms)', 'steadyMedianMs', 2),
    row('p99 latency, one event every millisecond (ms)', 'steadyP99Ms', 2),
    row('Events per CPU second, in bursts', 'burstPerCpuSecond'),
    row('Events per CPU second, one event every millisecond', 'steadyPerCpuSecond'),
  ])
}
