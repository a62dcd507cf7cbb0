// Checks for performance regressions, and exits with code 1 if it finds one. Each check of speed
// is a ratio of two measurements from the same run, so the machine does not affect the result.
//
//     npm run bench:gate -- [--skip=core,types,steady,postgres,leases] [--build=FOLDER]
//
// `--skip` leaves out groups of checks. The groups `steady`, `postgres` and `leases` take about a
// minute each. With `--build`, the groups `steady` and `postgres` measure another built checkout.
import { execFileSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { Ring } from 'gyre/ring'
import { counters } from './entities/runs.js'
import { withServices } from './entities/service.js'
import { measureSteady } from './entities/steady.js'
import { measureIdle } from './entities/types.js'
import { benchForward } from './forward.js'
import { ratiosOf } from './postgres/costs.js'
import { benchPostgres } from './postgres/index.js'
import { QUEUES } from './postgres/jobs.js'
import { cpuSeconds, median, printTables, table } from './report.js'
import { benchRing } from './ring.js'
import { benchStart } from './start.js'

/**
 * The ratios to check, and the minimum that each must reach. The minimums are well below the
 * typical values, because results on shared cores vary widely: one build measured lookup ratios
 * from 1.3 to 3 within minutes. The best of several rounds is used, since a real regression is slow
 * in every round.
 */
const RATIOS = {
  'Requests per CPU second: gyre / Moleculer': { minimum: 2, measure: forwardingRatio },
  'CPU for 1 MB bodies: plain socket / gyre': { minimum: 0.5, measure: largeBodyRatio },
  'Start-up CPU: Node.js alone / with gyre imported': { minimum: 0.4, measure: startupRatio },
  'CPU per request: 128 in flight / 10,000 in flight': { minimum: 0.2, measure: burstRatio },
  'Initial ring computation: equal weights / unequal weights': {
    minimum: 0.35,
    measure: weightRatio,
  },
  'Lookups per CPU second: gyre / consistent-hash': { minimum: 1, measure: lookupRatio },
}
const STEADY_RATIOS = {
  'CPU per write at 3,000 per second: Redis with redlock / entities': {
    minimum: 1 / 0.9,
    measure: async () => 1 / (await ratioToRedlock('highRate', 'cpuMicros')),
  },
  'Writes per second with 63 callers: entities / Redis with redlock': {
    minimum: 1.4,
    measure: () => ratioToRedlock('manyCallers', 'perSecond'),
  },
}
/** Each ratio is the median of interleaved rounds, and all of them come from one run. */
const POSTGRES_RATIOS = {
  'CPU per write with 3 callers: transaction / entities on PostgreSQL': {
    minimum: 1 / 1.7,
    measure: () => ratioToSql('fewWriters', 'transaction'),
    rounds: 1,
  },
  'CPU per write with 63 callers: one UPDATE / entities on PostgreSQL': {
    minimum: 1 / 0.95,
    measure: () => ratioToSql('manyWriters', 'update'),
    rounds: 1,
  },
  'Jobs per CPU second: tasks on PostgreSQL / the faster of pg-boss and graphile-worker': {
    minimum: 0.97,
    measure: ratioToQueues,
    rounds: 1,
  },
}
const LEASE_RATIOS = {
  'Recovery from an outage of a lease store: documented limit / slowest': {
    minimum: 1,
    measure: leaseRecoveryRatio,
    rounds: 1,
  },
}
/** The limit in docs/guides/lease-stores.md. Timeouts determine the recovery, not the CPU. */
const MAX_LEASE_RECOVERY_MS = 5_000
const ROUNDS = 4
const MANY_TYPES = 25
/**
 * The cost of a write falls until the keys exist and V8 has optimised the code. A warm-up of fixed
 * duration would end before that point on a slow machine.
 */
const WARM_UP_WRITES = 60_000

/** Parameters that limit the `forward` benchmark to its throughput test, to save time. */
const SHORT = {
  warmUpRounds: 2,
  rounds: 3,
  seconds: 0.3,
  sequentialRequests: 100,
  steadyRate: 0,
  burst: 0,
  largeRequests: 0,
}

async function forwardingRatio() {
  const { gyre, moleculer } = await benchForward({ ...SHORT, only: ['gyre', 'moleculer'] })
  return gyre.perCpuSecond / moleculer.perCpuSecond
}

/** Checks that the CPU cost of a request stays roughly constant as more requests are in flight. */
async function burstRatio() {
  const { gyre } = await benchForward({ ...SHORT, burst: 10_000, only: ['gyre'] })
  return 1e6 / gyre.perCpuSecond / gyre.burstCpuMicros
}

async function largeBodyRatio() {
  const sizes = { ...SHORT, seconds: 0.02, largeRequests: 40, only: ['gyre', 'socket'] }
  const { gyre, socket } = await benchForward(sizes)
  return socket.cpuMsPerMb / gyre.cpuMsPerMb
}

async function startupRatio() {
  const { bare, loaded } = await benchStart({ rounds: 3, agents: 0 })
  return bare.cpuMs / loaded.cpuMs
}

function weightRatio() {
  const computeSeconds = (weightOf) => {
    const members = Array.from({ length: 300 }, (_, i) => ({ id: `m-${i}`, weight: weightOf(i) }))
    const ring = new Ring({ slots: 16_384 })
    const before = cpuSeconds()
    ring.update(members)
    return cpuSeconds() - before
  }
  return computeSeconds(() => 1) / computeSeconds((i) => 1 + (i % 5))
}

function lookupRatio() {
  const { lookups, consistentHash } = benchRing({ rounds: 3, large: false })
  return lookups.middle / consistentHash.middle
}

async function ratioToRedlock(workload, field) {
  const settings = { runs: 7, timeScale: 0.5, workloads: [workload], build: values.build }
  const { current, redlock } = await measureSteady({ ...settings, minWarmUpWrites: WARM_UP_WRITES })
  if (redlock === undefined)
    throw new Error('redis-server is missing; install it, or use --skip=steady')
  return median(current[workload].map((run, at) => run[field] / redlock[workload][at][field]))
}

let postgresRun

function measurePostgres() {
  const selection = { loads: 'fewWriters,manyWriters', only: 'update,transaction', cleanUp: false }
  return (postgresRun ??= benchPostgres({ parts: 'calls,jobs', ...selection, build: values.build }))
}

async function ratioToSql(load, operation) {
  const systems = (await measurePostgres()).calls.figures[load]
  return median(ratiosOf(systems[operation], systems.current))
}

async function ratioToQueues() {
  const systems = (await measurePostgres()).jobs.figures
  const ratioTo = (queue) => median(ratiosOf(systems[queue].runs, systems.current.runs))
  return Math.min(...QUEUES.map(ratioTo))
}

function leaseRecoveryRatio() {
  const args = ['--import=./test/typescript.mjs', 'test/adapters/lease-stores.real.test.ts']
  const env = { ...process.env, TAP_FAIL_SKIP: '1', TAP_TIMEOUT: '600' }
  const output = execFileSync(process.execPath, args, { env, encoding: 'utf8' })
  const durations = [...output.matchAll(/resumes after (\d+) ms/g)].map(([, ms]) => Number(ms))
  if (durations.length === 0) throw new Error('the test of the lease stores reported no duration')
  return MAX_LEASE_RECOVERY_MS / Math.max(...durations)
}

const rows = [['Ratio', 'Measured', 'Minimum']]

async function check(checks) {
  for (const [name, { minimum, measure, rounds = ROUNDS }] of Object.entries(checks)) {
    const ratios = []
    while (ratios.length < rounds && !ratios.some((ratio) => ratio >= minimum))
      ratios.push(await measure())
    const ratio = Math.max(...ratios)
    // A ratio is infinite if its divisor was not measured.
    if (!Number.isFinite(ratio) || ratio < minimum) process.exitCode = 1
    rows.push([name, ratio.toFixed(2), minimum.toFixed(2)])
  }
}

/** Idle clusters need time but hardly any CPU, so they are first measured during the other checks. */
function checkWithIdleTypes(checks) {
  return withServices({ one: counters(1), many: counters(MANY_TYPES) }, 3, async (services) => {
    const measureBoth = () => Promise.all(Object.values(services).map((one) => measureIdle(one)))
    const rounds = [(await Promise.all([measureBoth(), check(checks)]))[0]]
    const ratioOf = (field) => {
      let round = 0
      return async () => {
        const [one, many] = (rounds[round++] ??= await measureBoth())
        return one[field] / many[field]
      }
    }
    const types = `1 entity type / ${MANY_TYPES} entity types`
    await check({
      [`Idle CPU: ${types}`]: { minimum: 0.5, measure: ratioOf('idleCpuPercent') },
      [`Resident memory: ${types}`]: { minimum: 0.48, measure: ratioOf('idleMb') },
    })
  })
}

const { values } = parseArgs({
  options: { skip: { type: 'string', default: '' }, build: { type: 'string' } },
})
const skipped = values.skip.split(',').filter(Boolean)
const unknown = skipped.find(
  (group) => !['core', 'types', 'steady', 'postgres', 'leases'].includes(group),
)
if (unknown !== undefined) {
  console.error(`expected the groups core, types, steady, postgres or leases, got "${unknown}"`)
  process.exit(64)
}
const core = skipped.includes('core') ? {} : RATIOS
await (skipped.includes('types') ? check(core) : checkWithIdleTypes(core))
if (!skipped.includes('steady')) await check(STEADY_RATIOS)
if (!skipped.includes('postgres')) await check(POSTGRES_RATIOS)
if (!skipped.includes('leases')) await check(LEASE_RATIOS)
printTables(table('Performance regression checks', rows))
