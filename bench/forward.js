// Measures requests between two processes on loopback, with 100 bytes in each direction. gyre
// forwards each request to the owner of a key, whereas the other libraries have no concept of
// ownership. A plain TCP socket provides the baseline. Only the systems with `keys` are encrypted.
//
// Every system has its own client and server process, so that no system benefits from code that
// another has warmed up. The systems take turns in short rounds, so that a change in the speed of
// the machine affects all of them alike.
import { execFileSync, fork, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { baselineFolder, COMPARED_RELEASE } from './baseline.js'
import { CURRENT_BUILD } from './entities/build.js'
import { formatNumber, freePort, median, sleep, table } from './report.js'

const HAS_PEERS = existsSync(new URL('./peers/node_modules', import.meta.url))
const KEY = randomBytes(32).toString('base64')
const GYRE = { server: 'children/forward-member.js', hasFixedRate: true, hasLargeBodies: true }

/**
 * The systems to measure. Only gyre and Moleculer run the fixed-rate test, because the test would
 * only measure the growth of a queue if a system cannot sustain the rate.
 */
const SYSTEMS = {
  gyre: { ...GYRE, keys: KEY },
  plain: GYRE,
  slowest: { ...GYRE, keys: KEY, slowestMs: 20_000, isOptional: true },
  earlier: { ...GYRE, keys: KEY, isEarlier: true },
  earlierPlain: { ...GYRE, isEarlier: true },
  moleculer: { server: 'children/moleculer-member.js', hasFixedRate: true },
  zeromq: { isInstalled: () => HAS_PEERS },
  grpc: { isInstalled: () => HAS_PEERS },
  nats: { isInstalled: () => HAS_PEERS && hasNatsServer() },
  socket: { hasLargeBodies: true },
}

const DEFAULT_SYSTEMS = Object.keys(SYSTEMS).filter((name) => !SYSTEMS[name].isOptional)

const DEFAULT_SIZES = {
  warmUpRounds: 8,
  rounds: 21,
  /** The duration of the throughput test in each round. */
  seconds: 0.4,
  concurrency: 128,
  /** The number of sequential requests in each round. */
  sequentialRequests: 5_000,
  // For the next three sizes, 0 skips the trial.
  steadyRate: 10_000,
  burst: 10_000,
  largeRequests: 100,
  /** The folder of the build to measure. */
  build: CURRENT_BUILD,
  /** With 1, the build that `release` names is measured too. */
  compare: 0,
  release: COMPARED_RELEASE,
}

/**
 * Measures the systems that are named in `only`, or all installed systems by default.
 * @param {Partial<typeof DEFAULT_SIZES> & { only?: string[] | string }} given
 */
export async function benchForward({ only = DEFAULT_SYSTEMS, ...given } = {}) {
  const sizes = { ...DEFAULT_SIZES, ...given }
  const names = String(only)
    .split(',')
    .filter((name) => !SYSTEMS[name].isEarlier && (SYSTEMS[name].isInstalled?.() ?? true))
    .concat(sizes.compare ? ['earlier', 'earlierPlain'] : [])
  const buildOf = (name) => (SYSTEMS[name].isEarlier ? baselineFolder(sizes.release) : sizes.build)
  const children = []
  try {
    const clients = await Promise.all(
      names.map((name) => startSystem(name, buildOf(name), children)),
    )
    const results = names.map(() => ({ rounds: sizes.rounds }))
    for (const trial of trialsOf(sizes)) {
      const values = await takeTurns(clients, names, trial)
      values.forEach((own, i) => Object.assign(results[i], own))
    }
    return Object.fromEntries(names.map((name, i) => [name, results[i]]))
  } finally {
    const running = children.filter((child) => child.kill('SIGKILL'))
    await Promise.all(running.map((child) => once(child, 'exit')))
  }
}

/** Starts the processes of a system, adds them to `children`, and returns the client process. */
async function startSystem(name, build, children) {
  const { keys, slowestMs } = SYSTEMS[name]
  const env = {
    ...process.env,
    GYRE_BUILD: build,
    BENCH_KEY: keys,
    BENCH_RING: JSON.stringify({ slowestMs }),
  }
  const options = { stdio: 'inherit', execArgv: [], env }
  const start = (file, args) => {
    const child = fork(new URL(file, import.meta.url), args, options)
    children.push(child)
    return child
  }
  const port = name === 'nats' ? await startNatsServer(children) : 0
  const server = await nextMessage(
    start(SYSTEMS[name].server ?? 'children/forward-peer.js', [name, port]),
  )
  const client = start('children/forward-client.js', [name, JSON.stringify(server)])
  await nextMessage(client)
  return client
}

function hasNatsServer() {
  try {
    return execFileSync('nats-server', ['--version']).length > 0
  } catch {
    return false
  }
}

async function startNatsServer(children) {
  const port = await freePort()
  const server = spawn('nats-server', ['-a', '127.0.0.1', '-p', String(port)], { stdio: 'pipe' })
  children.push(server)
  await once(server.stderr, 'data')
  await sleep(500)
  return port
}

function nextMessage(child) {
  return new Promise((resolve, reject) => {
    const fail = (code) => reject(new Error(`${child.spawnargs[1]} exited with code ${code}`))
    child.once('exit', fail).once('message', (message) => {
      child.off('exit', fail)
      resolve(message)
    })
  })
}

/** Runs one of the measurements of forward-client.js. */
function measure(client, name, sizes) {
  client.send({ name, sizes })
  return nextMessage(client)
}

/** Returns the trials in order. A trial with a `needs` field applies only to some systems. */
function trialsOf(sizes) {
  const { warmUpRounds, rounds, seconds, concurrency, burst, steadyRate, largeRequests } = sizes
  const sequential = { count: sizes.sequentialRequests, seconds: 2 * seconds }
  const fixedRate = { perSecond: steadyRate, seconds: rounds * seconds }
  const largeBodies = { count: largeRequests }
  const repeated = { warmUpRounds, rounds }
  return [
    { ...repeated, steps: { sequential, concurrent: { concurrency, seconds } } },
    burst > 0 && { ...repeated, steps: { burst: { size: burst } } },
    steadyRate > 0 && { warmUpRounds: 0, rounds: 1, needs: 'hasFixedRate', steps: { fixedRate } },
    largeRequests > 0 && { ...repeated, needs: 'hasLargeBodies', steps: { largeBodies } },
  ].filter(Boolean)
}

/** Runs a trial's steps on each client in each round. Returns the medians after the warm-up. */
async function takeTurns(clients, names, { warmUpRounds, rounds, needs, steps }) {
  const results = clients.map(() => [])
  for (let round = -warmUpRounds; round < rounds; round++) {
    for (const [i, client] of clients.entries()) {
      const applies = needs === undefined || SYSTEMS[names[i]][needs]
      const values = {}
      for (const [name, sizes] of applies ? Object.entries(steps) : []) {
        Object.assign(values, await measure(client, name, sizes))
      }
      if (round >= 0) results[i].push(values)
    }
  }
  return results.map(medians)
}

function medians(rounds) {
  const medianOf = (field) => [field, median(rounds.map((round) => round[field]))]
  return Object.fromEntries(Object.keys(rounds[0]).map(medianOf))
}

const LABELS = {
  gyre: 'gyre with `keys`',
  plain: 'gyre without',
  earlier: 'Earlier release with `keys`',
  earlierPlain: 'Earlier release without',
  slowest: 'gyre with keys and slowestMs',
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
  const measurements = table('Requests between two processes, with unencrypted peers', [
    ['Measurement', ...names.map((name) => LABELS[name])],
    row('Requests/s with 128 in flight', 'perSecond'),
    row('Requests per CPU second of the client', 'perCpuSecond'),
    row('Client CPU per request in a burst of 10,000 (µs)', 'burstCpuMicros', 1),
    row('Latency of sequential requests, median (ms)', 'p50Ms', 3),
    row('Latency of sequential requests, p99 (ms)', 'p99Ms', 3),
    row('Latency at 10,000 requests/s, median (ms)', 'steadyP50Ms', 3),
    row('Latency at 10,000 requests/s, p99 (ms)', 'steadyP99Ms', 3),
    row('Client CPU per request with a 1 MB body (ms)', 'cpuMsPerMb', 1),
  ])
  const { gyre, moleculer } = results
  if (gyre === undefined || moleculer === undefined) return measurements
  const ratio = (label, field) => [label, formatNumber(gyre[field] / moleculer[field], 2)]
  return measurements.concat(
    table('gyre with `keys` compared with unencrypted Moleculer', [
      ['Measurement', 'gyre / Moleculer'],
      ratio('Requests per CPU second of the client', 'perCpuSecond'),
      ratio('Latency of sequential requests, median', 'p50Ms'),
      ratio('Latency of sequential requests, p99', 'p99Ms'),
    ]),
  )
}
