// Requests between two processes on loopback, 100 bytes each way: forwarded to the owner of a key, and called over
// others, which know no owners. A plain socket shows what there is to win.
import { joinCluster } from 'gyre'
import { ServiceBroker } from 'moleculer'
import { execFileSync, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connectTo } from './forward-peer.js'
import { cpuSeconds, freePort, median, percentile, sleep, table } from './report.js'

const PEERS = existsSync(new URL('./peers/node_modules', import.meta.url))

/** By name: how it is measured, and whether it can be here. */
const KINDS = {
  gyre: { of: forwarding, isHere: () => true },
  moleculer: { of: calling, isHere: () => true },
  zeromq: { of: (sizes) => asking('zeromq', sizes), isHere: () => PEERS },
  grpc: { of: (sizes) => asking('grpc', sizes), isHere: () => PEERS },
  nats: {
    of: (sizes) => withNatsServer((port) => asking('nats', sizes, port)),
    isHere: () => PEERS && hasNatsServer(),
  },
  socket: { of: (sizes) => asking('socket', sizes), isHere: () => true },
}

/**
 * `only`: names of those to measure.
 * @param {{ seconds?: number, atOnce?: number, singles?: number, steady?: number, burst?: number, larges?: number,
 *   only?: string[] }} sizes
 */
export async function benchForward(sizes = {}) {
  const figures = {}
  for (const name of sizes.only ?? Object.keys(KINDS)) {
    if (KINDS[name].isHere()) figures[name] = await KINDS[name].of(sizes)
  }
  return figures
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

/** The same over something that only carries bytes. */
async function asking(kind, sizes, port = 0) {
  const child = fork(new URL('forward-peer.js', import.meta.url), [kind, port], {
    stdio: 'inherit',
  })
  const [{ port: at }] = await once(child, 'message')
  const { ask, close } = await connectTo(kind, at)
  const body = Buffer.alloc(100)
  const large = Buffer.alloc(LARGE_BYTES)
  // A rate that it does not reach would only measure how its queue grows.
  const figures = await load(() => ask(body), { ...sizes, steady: 0 })
  if (kind === 'socket') figures.cpuMsPerMb = await loadLarge(() => ask(large), sizes)
  await close()
  child.kill('SIGKILL')
  await once(child, 'exit')
  return figures
}

async function forwarding(sizes) {
  const child = fork(new URL('forward-member.js', import.meta.url), { stdio: 'inherit' })
  const [{ endpoint }] = await once(child, 'message')
  const cluster = await joinCluster({ id: 'asker', seeds: [endpoint], profile: 'local' })
  const ring = cluster.ring('bench', { slots: 64, role: 'owner' })
  ring.handle('echo', () => undefined, { idempotent: true })
  const body = Buffer.alloc(100)
  while (ring.owner('x')?.member.id !== 'owner') await sleep(20)
  const wait = { timeoutMs: 60_000 }
  const figures = await load((i) => ring.forward('echo', `key-${i}`, body, wait), sizes)
  const large = Buffer.alloc(LARGE_BYTES)
  figures.cpuMsPerMb = await loadLarge((i) => ring.forward('echo', `key-${i}`, large, wait), sizes)
  await cluster.leave()
  child.kill()
  await once(child, 'exit')
  return figures
}

async function calling(sizes) {
  const child = fork(new URL('moleculer-member.js', import.meta.url), { stdio: 'inherit' })
  const [{ options }] = await once(child, 'message')
  const broker = new ServiceBroker(options)
  await broker.start()
  await broker.waitForServices('bench', 10_000)
  const text = 'x'.repeat(100)
  const figures = await load((i) => broker.call('bench.echo', { key: `key-${i}`, text }), sizes)
  await broker.stop()
  child.kill()
  await once(child, 'exit')
  return figures
}

const LARGE_BYTES = 1_000_000

async function load(ask, sizes) {
  const { seconds = 4, atOnce = 128, singles = 20_000, steady = 30_000, burst = 10_000 } = sizes
  let answered = 0
  const many = async (forSeconds, count = Infinity) => {
    const until = performance.now() + 1_000 * forSeconds
    const client = async () => {
      while (performance.now() < until && answered < count) await ask(answered++)
    }
    await Promise.all(Array.from({ length: atOnce }, client))
  }
  // Until the code is compiled.
  await many(2 * seconds, 50_000)
  const alone = []
  const aloneUntil = performance.now() + 1_000 * seconds
  while (alone.length < singles && performance.now() < aloneUntil) {
    alone.push(await timed(ask, alone.length))
  }
  answered = 0
  const [startedAt, cpu] = [performance.now(), cpuSeconds()]
  await many(seconds)
  const perSecond = (1_000 * answered) / (performance.now() - startedAt)
  const perCpuSecond = answered / (cpuSeconds() - cpu)
  const bursts = []
  const rounds = burst > 0 ? BURSTS : 0
  for (let round = 0; round < rounds; round++) {
    const before = cpuSeconds()
    await Promise.all(Array.from({ length: burst }, (_, i) => ask(i)))
    bursts.push((1e6 * (cpuSeconds() - before)) / burst)
  }
  const figures = {
    perSecond,
    perCpuSecond,
    burstCpuMicros: burst > 0 ? median(bursts) : undefined,
    p50Ms: median(alone),
    p99Ms: percentile(alone, 0.99),
  }
  if (steady === 0) return figures
  const times = await atRate(ask, steady, seconds)
  return { ...figures, steadyP50Ms: median(times), steadyP99Ms: percentile(times, 0.99) }
}

/** Rounds of many requests at once, of which the median counts. */
const BURSTS = 7

/** Milliseconds of CPU for each megabyte that is sent and comes back. */
async function loadLarge(ask, { larges = 100 }) {
  if (larges === 0) return undefined
  const rounds = []
  for (let round = 0; round < 5; round++) {
    const before = cpuSeconds()
    for (let i = 0; i < larges; i += 4) await Promise.all([0, 1, 2, 3].map((j) => ask(i + j)))
    rounds.push((1_000 * (cpuSeconds() - before)) / larges / (LARGE_BYTES / 1e6))
  }
  return median(rounds)
}

/** What requests take that are made at a steady rate, whether earlier ones were answered or not. */
async function atRate(ask, perSecond, seconds) {
  const times = []
  const startedAt = performance.now()
  const one = async (i) => void times.push(await timed(ask, i))
  let made = 0
  for (; performance.now() - startedAt < 1_000 * seconds; await sleep(1)) {
    const due = (perSecond * (performance.now() - startedAt)) / 1_000
    for (; made < due; made++) void one(made)
  }
  while (times.length < made) await sleep(1)
  return times
}

async function timed(ask, i) {
  const before = performance.now()
  await ask(i)
  return performance.now() - before
}

/** By name: its title, and what it does differently. */
const TITLES = {
  gyre: ['gyre', 'finds the owner of a key, and sends bytes'],
  moleculer: ['moleculer 0.14', 'chooses any node that has the service, and sends JSON'],
  zeromq: ['zeromq 6', 'knows one address'],
  grpc: ['grpc-js 1', 'knows one address, and speaks HTTP/2 with any language'],
  nats: ['nats 2', 'passes all through a server'],
  socket: ['plain socket', 'the floor: one address, answers in order, no time-outs'],
}

export function describeForward(figures) {
  const kinds = Object.keys(TITLES).filter((kind) => kind in figures)
  const row = (name, of, digits) => {
    const cells = kinds.map((kind) => of(figures[kind])?.toFixed(digits) ?? '–')
    return cells.every((cell) => cell === '–') ? [] : [[name, ...cells]]
  }
  return [
    ...table('requests between two processes, loopback, 100 bytes each way', [
      ['', ...kinds.map((kind) => TITLES[kind][0])],
      ...row('a second, 128 at a time', ({ perSecond }) => perSecond, 0),
      ...row('a CPU second of the asker', ({ perCpuSecond }) => perCpuSecond, 0),
      ...row('10,000 at once, CPU µs each', ({ burstCpuMicros }) => burstCpuMicros, 1),
      ...row('one by itself, p50 ms', ({ p50Ms }) => p50Ms, 3),
      ...row('one by itself, p99 ms', ({ p99Ms }) => p99Ms, 3),
      ...row('at 30,000 a second, p50 ms', ({ steadyP50Ms }) => steadyP50Ms, 3),
      ...row('at 30,000 a second, p99 ms', ({ steadyP99Ms }) => steadyP99Ms, 3),
      ...row('bodies of 1 MB, CPU ms a MB', ({ cpuMsPerMb }) => cpuMsPerMb, 1),
    ]),
    ...kinds.map((kind) => `  ${TITLES[kind].join(': ')}`),
  ]
}
