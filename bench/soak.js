// Runs a cluster under load for hours, while members are killed, leave and restart.
//
//     npm run test:soak -- memory --hours 1 [--members 6] [--every 120]
//
// The test exits with code 1 if a healthy member is declared faulty, if a slot ends up with no
// owner or several owners, if a request fails without a recent kill, or if a long-lived member
// leaks memory or file descriptors.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { median, printTables, sleep, table } from './report.js'

const MEMBER = fileURLToPath(new URL('./children/soak-member.js', import.meta.url))
const { values } = parseArgs({
  options: {
    hours: { type: 'string', default: '1' },
    members: { type: 'string', default: '6' },
    /** Interval in seconds between two restarts. */
    every: { type: 'string', default: '120' },
    profile: { type: 'string', default: 'lan' },
  },
})
const [hours, count, every] = [values.hours, values.members, values.every].map(Number)
if (![hours, count, every].every((value) => value > 0) || count < 4) {
  console.error('expected --hours and --every above 0, and --members of 4 or more')
  process.exit(64)
}

/** Number of members that run for the whole test without a restart. */
const LONG_LIVED_MEMBERS = 2
/**
 * For this long after a member stops, failed requests and reports of faulty members are expected.
 */
const GRACE_MS = 30_000
/**
 * Maximum allowed growth in memory and file descriptors between the first and the last quarter of
 * the test.
 */
const MAX_HEAP_GROWTH_MB = 3
const MAX_RSS_GROWTH_MB = 20
const MAX_DESCRIPTOR_GROWTH = 4

const endAt = Date.now() + hours * 3_600_000
const reportMs = Math.min(30_000, (hours * 3_600_000) / 40)
const members = new Map()
const stoppedAt = new Map()
const problems = []
const timestamp = () => new Date().toISOString()
const seeds = []
const faults = {}
const failed = {}
let requests = 0
let killedAt = -Infinity

async function start(id) {
  const args = [id, values.profile, String(reportMs), ...seeds]
  const child = fork(MEMBER, args, { execArgv: ['--expose-gc'] })
  const member = { id, child, samples: [], exited: once(child, 'exit') }
  const ready = new Promise((resolve) => {
    child.on('message', (report) => {
      if (report.endpoint !== undefined) resolve(report.endpoint)
      else if (report.heapMb !== undefined) member.samples.push(report)
      else if (report.fault !== undefined) faults[report.fault] = (faults[report.fault] ?? 0) + 1
      else if (report.failed !== undefined) {
        failed[report.failed] = (failed[report.failed] ?? 0) + 1
        if (Date.now() > killedAt + GRACE_MS)
          problems.push(`${timestamp()} a request from ${id} failed with ${report.failed}`)
      } else if (Date.now() > (stoppedAt.get(report.dead) ?? 0) + GRACE_MS) {
        problems.push(`${timestamp()} ${id} declared the healthy member ${report.dead} faulty`)
      }
    })
  })
  members.set(id, member)
  const endpoint = await Promise.race([ready, member.exited.then(() => undefined)])
  if (endpoint === undefined) throw new Error(`${id} exited during start-up`)
  if (seeds.length < LONG_LIVED_MEMBERS) seeds.push(endpoint)
}

async function stop({ id, child, exited, samples }, signal) {
  stoppedAt.set(id, Date.now())
  if (signal === 'SIGKILL') killedAt = Date.now()
  child.kill(signal)
  await exited
  stoppedAt.set(id, Date.now())
  requests += samples.at(-1)?.requests ?? 0
}

/**
 * Returns how much a member's metric has grown between the first and the last quarter of the test.
 */
function growth({ samples }, metric) {
  const quarter = Math.ceil(samples.length / 4)
  // Skip the first samples, because the memory that a process allocates during start-up is not a
  // leak.
  const rest = samples.slice(Math.ceil(samples.length / 20))
  const medianOf = (part) => median(part.map((sample) => sample[metric]))
  return medianOf(rest.slice(-quarter)) - medianOf(rest.slice(0, quarter))
}

let changes = 0
try {
  for (let i = 0; i < count; i++) await start(`member-${i}`)
  while (Date.now() + every * 1_000 < endAt) {
    await sleep(every * 1_000)
    const id = `member-${LONG_LIVED_MEMBERS + (changes % (count - LONG_LIVED_MEMBERS))}`
    await stop(members.get(id), changes % 2 === 0 ? 'SIGKILL' : 'SIGTERM')
    changes++
    await sleep(5_000)
    await start(id)
  }
  await sleep(Math.max(0, endAt - Date.now()) + 2 * reportMs)
  const all = [...members.values()]
  const owned = all.flatMap(({ samples }) => samples.at(-1)?.owned ?? []).toSorted((a, b) => a - b)
  if (String(owned) !== String(Array.from({ length: 64 }, (_, i) => i))) {
    problems.push(`not every slot has exactly one owner at the end; the owned slots are ${owned}`)
  }
  const longLived = all.slice(0, LONG_LIVED_MEMBERS)
  const rows = longLived.map((member) => {
    const grown = ['heapMb', 'rssMb', 'descriptors'].map((metric) => growth(member, metric))
    const limits = [MAX_HEAP_GROWTH_MB, MAX_RSS_GROWTH_MB, MAX_DESCRIPTOR_GROWTH]
    if (grown.some((value, i) => value > limits[i]))
      problems.push(`${member.id} leaks memory or file descriptors`)
    const { heapMb, rssMb, descriptors } = member.samples.at(-1)
    const cells = [heapMb, rssMb, descriptors].map((value, i) => {
      return `${value.toFixed(1)} (${grown[i] < 0 ? '' : '+'}${grown[i].toFixed(1)})`
    })
    return [member.id].concat(cells)
  })
  for (const member of all) await stop(member, 'SIGTERM')
  const title = `${count} members for ${hours} h: ${changes} changes, ${requests} requests`
  printTables(table(title, [['Member', 'Heap (MB)', 'Resident (MB)', 'File descriptors'], ...rows]))
  console.log(
    `  failed requests by error code: ${JSON.stringify(failed)}; faults: ${JSON.stringify(faults)}`,
  )
} finally {
  for (const { child } of members.values()) child.kill('SIGKILL')
}
for (const problem of problems) console.log(`  problem: ${problem}`)
process.exitCode = problems.length > 0 ? 1 : 0
