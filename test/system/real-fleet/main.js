// Halves, doubles and replaces a fleet of real processes that have keys, zones, workers and carried state. Exits with
// code 1 if a request fails, a slot has two workers, or state is lost. The machine must otherwise be idle.
//
//     node test/system/real-fleet/main.js [--members 24] [--slots 2048] [--stretch 4] [--build FOLDER]
//
// `--stretch` multiplies the default timings of the protocols, because two cores cannot run 30 processes in real time.
import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'

/** Longer than the grace period after a leave, at whose end a wrong takeover would start. */
const QUIET_MS = 3_000
const KEYS = randomBytes(32).toString('base64')

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '24' },
    slots: { type: 'string', default: '2048' },
    stretch: { type: 'string', default: '4' },
    build: { type: 'string', default: '.' },
  },
})
const [size, slots, stretch] = [values.members, values.slots, values.stretch].map(Number)
const [running, events] = [new Set(), []]
let [started, movedAt, longestStallMs] = [0, 0, 0]

async function start() {
  const index = started++
  const id = `payments-settlement-worker-eu-central-${randomBytes(8).toString('hex')}`
  const seeds = [...running].flatMap(({ endpoint }) => endpoint ?? []).slice(-8)
  // A starved process whose join times out would otherwise start a ring of its own.
  const minMembers = index === 0 ? 1 : 2
  const options = {
    id,
    seeds,
    minMembers,
    zone: `zone-${index % 3}`,
    keys: KEYS,
    bind: '127.0.0.1:0',
  }
  const settings = JSON.stringify({ build: resolve(values.build), slots, stretch, options })
  const child = fork(new URL('member.js', import.meta.url), [settings])
  const member = { child, closed: once(child, 'close') }
  running.add(member)
  await new Promise((resolve, reject) => {
    void member.closed.then(() => reject(new Error(`${id} has exited before it was ready`)))
    child.on('message', ({ endpoint, events: reported = [], stallMs = 0 }) => {
      longestStallMs = Math.max(longestStallMs, stallMs)
      for (const event of reported) events.push(Object.assign(event, { id }))
      if (reported.some(({ kind }) => kind === 'start')) movedAt = Date.now()
      if (endpoint !== undefined) resolve((member.endpoint = endpoint))
    })
  })
}

async function stop(member) {
  running.delete(member)
  member.child.kill('SIGTERM')
  const [code] = await member.closed
  if (code !== 0) throw new Error(`a member has exited with code ${code}`)
}

const startSome = (count) => Promise.all(Array.from({ length: count }, start))

/** Replaces a quarter of the members at a time. Overlapping batches would only measure the lack of cores. */
async function replaceAll() {
  for (const old = [...running]; old.length > 0;) {
    const batch = old.splice(0, Math.ceil(size / 4))
    await startSome(batch.length)
    await Promise.all(batch.map(stop))
  }
}

/** Makes a change, waits until no slot moves, and returns the problems so far. */
async function play(name, change) {
  longestStallMs = 0
  const startedAt = Date.now()
  await change()
  const changedAt = Date.now()
  while (Date.now() - Math.max(changedAt, movedAt) < QUIET_MS * stretch) await sleep(250)
  const seconds = ((changedAt - startedAt) / 1_000).toFixed(1)
  console.log(
    `${name}: ${seconds} s; the longest stall of a process: ${Math.round(longestStallMs)} ms`,
  )
  return findProblems()
}

/** Replays the events of all members in the order of their time, and returns the broken guarantees. */
function findProblems() {
  const [problems, counters] = [[], new Map()]
  const workers = Array.from({ length: slots }, () => new Set())
  for (const { kind, slot, id, detail } of events.toSorted((one, other) => one.at - other.at)) {
    if (['fault', 'failed request', 'false death'].includes(kind))
      problems.push([kind, `${id}: ${detail}`])
    if (kind === 'stop') workers[slot].delete(id)
    if (kind === 'start' && workers[slot].add(id).size > 1)
      problems.push(['two workers', `slot ${slot} on ${[...workers[slot]]}`])
    if (kind !== 'write') continue
    const expected = (counters.get(slot) ?? 0) + 1
    if (detail !== expected)
      problems.push(['lost state', `slot ${slot} is ${detail} on ${id}, expected ${expected}`])
    counters.set(slot, detail)
  }
  const idle = [...workers.keys()].filter((slot) => workers[slot].size === 0)
  return [...problems, ...idle.map((slot) => ['no worker', `slot ${slot}`])]
}

const STEPS = {
  start: () => start().then(() => startSome(size - 1)),
  halving: () => Promise.all([...running].slice(0, size / 2).map(stop)),
  doubling: () => startSome(size - running.size),
  replacement: replaceAll,
}
let problems = []
for (const [name, change] of Object.entries(STEPS))
  if (problems.length === 0) problems = await play(name, change)
const countOf = (name) => events.filter(({ kind }) => kind === name).length
console.log(
  `${countOf('request')} requests have succeeded, and ${countOf('start')} workers have started`,
)
for (const name of new Set(problems.map(([kind]) => kind))) {
  const found = problems.filter(([kind]) => kind === name)
  console.log(`${name}: ${found.length}, such as ${found[0][1]}`)
}
console.log(`${problems.length} problems`)
for (const { child } of running) child.kill('SIGKILL')
process.exitCode = Number(problems.length > 0)
