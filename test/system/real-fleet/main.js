// Halves, doubles and replaces a fleet of real processes that have keys, zones, workers and carried state. Exits with
// code 1 if a request fails, a slot has two workers, or state is lost. The machine must otherwise be idle.
//
//     node test/system/real-fleet/main.js [--members 24] [--slots 2048] [--build FOLDER]
import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'

/** Longer than the grace period after a leave, at whose end a wrong takeover would start. */
const QUIET_MS = 4_000
const KEYS = randomBytes(32).toString('base64')

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '24' },
    slots: { type: 'string', default: '2048' },
    build: { type: 'string', default: '.' },
  },
})
const [size, slots] = [Number(values.members), Number(values.slots)]
const [running, events] = [new Set(), []]
let [started, movedAt] = [0, 0]

async function start() {
  const index = started++
  const id = `payments-settlement-worker-eu-central-${randomBytes(8).toString('hex')}`
  const seeds = [...running].flatMap(({ endpoint }) => endpoint ?? []).slice(-8)
  const options = { id, seeds, zone: `zone-${index % 3}`, keys: KEYS, bind: '127.0.0.1:0' }
  const settings = JSON.stringify({ build: resolve(values.build), slots, options })
  const child = fork(new URL('member.js', import.meta.url), [settings])
  const member = { child, closed: once(child, 'close') }
  running.add(member)
  await new Promise((resolve, reject) => {
    void member.closed.then(() => reject(new Error(`${id} has exited before it was ready`)))
    child.on('message', ({ endpoint, events: reported = [] }) => {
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

/** Replaces a quarter of the members at a time, and stops the old ones while the next ones start. */
async function replaceAll() {
  const [old, stops] = [[...running], []]
  while (old.length > 0) {
    const batch = old.splice(0, Math.ceil(size / 4))
    await startSome(batch.length)
    stops.push(...batch.map(stop))
  }
  await Promise.all(stops)
}

async function step(name, change) {
  const startedAt = Date.now()
  await change()
  const changedAt = Date.now()
  while (Date.now() - Math.max(changedAt, movedAt) < QUIET_MS) await sleep(250)
  console.log(`${name}: ${((changedAt - startedAt) / 1_000).toFixed(1)} s`)
}

/** Replays the events of all members in the order of their time, and returns the broken guarantees. */
function findProblems() {
  const [problems, counters] = [[], new Map()]
  const workers = Array.from({ length: slots }, () => new Set())
  for (const { kind, slot, id, detail } of events.toSorted((one, other) => one.at - other.at)) {
    if (kind === 'fault' || kind === 'failed request') problems.push([kind, `${id}: ${detail}`])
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

await step(`start of ${size}`, () => start().then(() => startSome(size - 1)))
await step('halving', () => Promise.all([...running].slice(0, size / 2).map(stop)))
await step('doubling', () => startSome(size - running.size))
await step('replacement', replaceAll)
const problems = findProblems()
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
