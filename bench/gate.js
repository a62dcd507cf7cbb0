// Checks for performance regressions, and exits with code 1 if it finds one. Each check is a count, or
// a ratio of two measurements from the same run, so the speed of the machine does not affect the result.
//
//     npm run bench -- gate [--skip=core,types,idle,steady,postgres,leases] [--build=FOLDER]
//
// `--skip` leaves out groups of checks. The groups `steady` and `postgres` compare the costs of entities
// with those of the previous release, which is built if it is missing. bench/release-costs/workloads.js has
// their workloads and limits. With `--build`, these groups, the group `idle` and the checks of requests
// and of the start-up measure another built checkout.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { Ring } from 'gyre/ring'
import { nameOf, PREVIOUS_RELEASE } from '../test/released/releases.js'
import { findMissing } from '../test/support/requirements.js'
import { baselineFolder } from './baseline.js'
import { CURRENT_BUILD } from './entities/build.js'
import { counters } from './entities/runs.js'
import { withServices } from './entities/service.js'
import { measureIdle } from './entities/types.js'
import { benchForward } from './forward.js'
import { isWithinLimit, measureReleaseCosts } from './release-costs/index.js'
import { cpuSeconds, formatNumber, median, printTables, table } from './report.js'
import { benchRing } from './ring.js'
import { measureProcess } from './start.js'

/**
 * The ratios to check, and the minimum that each must reach. The minimums are well below the
 * typical values, because results on shared cores vary widely: one build measured lookup ratios
 * from 1.3 to 3 within minutes. The best of several rounds is used, since a real regression is slow
 * in every round.
 */
const RATIOS = {
  'Requests per CPU second: gyre / Moleculer': {
    minimum: 2,
    measure: () => forwardingRatio('plain'),
  },
  'Requests per CPU second: gyre with keys / unencrypted Moleculer': {
    minimum: 1.5,
    measure: () => forwardingRatio('gyre'),
  },
  'CPU for 1 MB bodies: plain socket / gyre': { minimum: 0.5, measure: largeBodyRatio },
  'Start-up CPU with gyre imported: previous release / this build': {
    minimum: 0.85,
    measure: startupRatio,
  },
  'CPU per request: 128 in flight / 10,000 in flight': { minimum: 0.2, measure: burstRatio },
  'Initial ring computation: equal weights / unequal weights': {
    minimum: 0.35,
    measure: weightRatio,
  },
  'Lookups per CPU second: gyre / consistent-hash': { minimum: 1, measure: lookupRatio },
}
const LEASE_RATIOS = {
  'Recovery from an outage of a lease store: documented limit / slowest': {
    minimum: 1,
    measure: leaseRecoveryRatio,
    rounds: 1,
  },
}
const ROUNDS = 4
const STARTUP_PAIRS = 9
const MANY_TYPES = 25
const IDLE_SECONDS = [12, 20]

/**
 * What each further idle entity type may add to a member per second, by store. The limits are just
 * above the measured counts. Two timers of the database's count are the latency of its simulation.
 */
const IDLE_TYPE_LIMITS = {
  memory: { timers: 0.13, messages: 0.12, allocatedBytes: 9_500 },
  database: { timers: 3.8, messages: 0.14, allocatedBytes: 31_000 },
}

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

const measureRequests = (sizes) => benchForward({ ...SHORT, build, ...sizes })

async function forwardingRatio(system) {
  const results = await measureRequests({ only: [system, 'moleculer'] })
  return results[system].perCpuSecond / results.moleculer.perCpuSecond
}

/** Checks that the CPU cost of a request stays roughly constant as more requests are in flight. */
async function burstRatio() {
  const { plain } = await measureRequests({ burst: 10_000, only: ['plain'] })
  return 1e6 / plain.perCpuSecond / plain.burstCpuMicros
}

async function largeBodyRatio() {
  const sizes = { seconds: 0.02, largeRequests: 40, only: ['plain', 'socket'] }
  const { plain, socket } = await measureRequests(sizes)
  return socket.cpuMsPerMb / plain.cpuMsPerMb
}

/** An empty process is no yardstick, because its cost depends on the version of Node.js. */
function startupRatio() {
  const ratios = Array.from({ length: STARTUP_PAIRS }, () => {
    const [current, previous] = builds.map((folder) => measureProcess(`import 'gyre'`, folder))
    return previous.cpuMs / current.cpuMs
  })
  return median(ratios)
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

/** The limits are those of docs/guides/partitions.md. Timeouts determine the recovery, not the CPU. */
function leaseRecoveryRatio() {
  const args = ['--import=./test/typescript.mjs', 'test/databases/lease-stores.real.test.ts']
  const env = { ...process.env, TAP_FAIL_SKIP: '1', TAP_TIMEOUT: '600' }
  const output = execFileSync(process.execPath, args, { env, encoding: 'utf8' })
  const [slowest] = [...output.matchAll(/# (.* resumes after (\d+) of (\d+) ms)/g)]
    .map(([, outage, tookMs, limitMs]) => ({ outage, ratio: limitMs / tookMs }))
    .sort((a, b) => a.ratio - b.ratio)
  if (slowest === undefined) throw new Error('the test of the lease stores reported no duration')
  console.log(`The recovery that is closest to its limit follows ${slowest.outage}.`)
  return slowest.ratio
}

const format = (value) => formatNumber(value, value < 10 ? 2 : 0)

function verdictOf(isPassed) {
  if (!isPassed) process.exitCode = 1
  return isPassed ? 'passed' : 'FAILED'
}

/** Reports a measurement that throws, so that the other measurements can continue. */
async function attempt(name, measure) {
  try {
    return await measure()
  } catch (error) {
    console.error(`${name}: ${verdictOf(false)} with ${error.stack}\n${error.stdout ?? ''}`)
    return NaN
  }
}

async function checkRatios(title, checks) {
  const rows = [['Ratio', 'Measured', 'Minimum', 'Verdict']]
  for (const [name, { minimum, measure, rounds = ROUNDS }] of Object.entries(checks)) {
    const ratios = []
    while (ratios.length < rounds && ratios.every((ratio) => ratio < minimum))
      ratios.push(await attempt(name, measure))
    const ratio = Math.max(...ratios)
    // A ratio is infinite if its divisor was not measured.
    const verdict = verdictOf(Number.isFinite(ratio) && ratio >= minimum)
    rows.push([name, ratio.toFixed(2), minimum.toFixed(2), verdict])
  }
  printTables(table(title, rows))
}

function checkIdleMemory() {
  return withServices({ one: counters(1), many: counters(MANY_TYPES) }, 3, (services) => {
    async function measure() {
      const results = Object.values(services).map((service) => measureIdle(service, IDLE_SECONDS))
      const [one, many] = await Promise.all(results)
      return one.idleMb / many.idleMb
    }
    const name = `Resident memory: 1 entity type / ${MANY_TYPES} entity types`
    return checkRatios('Memory of idle entity types', { [name]: { minimum: 0.48, measure } })
  })
}

function checkIdleTypes() {
  const rows = [['Per type, member and second', 'Measured', 'Maximum', 'Verdict']]
  const args = ['--max-opt=1', 'bench/idle-types.js', build]
  const counts = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }))
  for (const [store, limits] of Object.entries(IDLE_TYPE_LIMITS)) {
    for (const [cost, maximum] of Object.entries(limits)) {
      const value = counts[store][cost]
      rows.push([`${store}: ${cost}`, format(value), format(maximum), verdictOf(value <= maximum)])
    }
  }
  printTables(table('Costs of an idle entity type', rows))
}

async function checkCosts(group) {
  const rows = [['Cost of each operation', 'Release', 'Current', 'Ratio', 'Maximum', 'Verdict']]
  for (const result of await measureReleaseCosts(group, builds)) {
    const { name, previous, current, ratio, maxRatio } = result
    const figures = [previous, current, ratio, maxRatio].map(format)
    rows.push([name, ...figures, verdictOf(isWithinLimit(result))])
  }
  printTables(table(`Costs beside ${nameOf(PREVIOUS_RELEASE)} (${group})`, rows))
}

const GROUPS = {
  core: { check: () => checkRatios('Requests, rings and start-up', RATIOS), usesRelease: true },
  types: { check: checkIdleMemory },
  idle: { check: checkIdleTypes },
  steady: { check: () => checkCosts('steady'), usesRelease: true },
  postgres: { check: () => checkCosts('postgres'), usesRelease: true, needs: ['postgres'] },
  leases: {
    check: () => checkRatios('Lease stores', LEASE_RATIOS),
    needs: ['postgres', 'pgbouncer', 'redis'],
  },
}

function exitWithUsage(message) {
  console.error(message)
  process.exit(64)
}

const { values } = parseArgs({
  options: {
    skip: { type: 'string', default: '' },
    build: { type: 'string', default: CURRENT_BUILD },
  },
})
const skipped = values.skip.split(',').filter(Boolean)
const unknown = skipped.find((name) => !Object.hasOwn(GROUPS, name))
if (unknown !== undefined)
  exitWithUsage(`expected one of the groups ${Object.keys(GROUPS).join(', ')}, got "${unknown}"`)
const groups = Object.entries(GROUPS).filter(([name]) => !skipped.includes(name))
const missing = groups.flatMap(([name, { needs }]) => {
  return findMissing(needs).map((reason) => {
    return `cannot run the group "${name}" (${reason}); install the program, or add the group to --skip`
  })
})
if (missing.length > 0) exitWithUsage(missing.join('\n'))
const build = resolve(values.build)
if (!existsSync(join(build, 'dist')))
  exitWithUsage(`--build: expected a built checkout, got "${build}"`)
const builds = [build]
if (groups.some(([, { usesRelease }]) => usesRelease))
  builds.push(baselineFolder(nameOf(PREVIOUS_RELEASE)))
for (const [name, { check }] of groups) await attempt(name, check)
