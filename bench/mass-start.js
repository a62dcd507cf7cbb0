// Starts many agents together on loopback, all with the same seed, and checks that they form one cluster.
// It uses every core for minutes. Exits with 1 unless every agent sees all others alive for ten seconds.
//
//     npm run test:soak -- mass-start [--members 200] [--seconds 180]
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'

const MAIN = fileURLToPath(new URL('../dist/lib/cli/main.js', import.meta.url))
/** First port to bind. It is below the ephemeral range that Linux uses for outgoing connections. */
const FIRST_PORT = 26_000
const STABLE_SECONDS = 10

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '200' },
    seconds: { type: 'string', default: '180' },
  },
})
const [members, limitSeconds] = [Number(values.members), Number(values.seconds)]
if (!Number.isInteger(members) || members < 2 || members > 2_000 || !(limitSeconds > 0)) {
  console.error('expected --members between 2 and 2000, and a positive number for --seconds')
  process.exit(64)
}

const agents = []
let falseVerdicts = 0
process.on('exit', () => agents.forEach(({ child }) => child.kill('SIGKILL')))
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1))

function startAgent(index) {
  const id = `agent-${index}`
  const addresses = [
    '--bind',
    `127.0.0.1:${FIRST_PORT + index}`,
    '--seed',
    `127.0.0.1:${FIRST_PORT}`,
  ]
  const child = spawn(process.execPath, [MAIN, 'agent', '--json', '--id', id, ...addresses], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const view = new Set([id])
  agents.push({ child, view })
  child.on('exit', (code, signal) => {
    console.error(`${id} exited unexpectedly with ${code ?? signal}`)
    process.exit(1)
  })
  return createInterface(child.stdout).on('line', (line) => {
    const { event, member, state } = JSON.parse(line)
    if (event !== 'member') return
    if (state === 'alive') view.add(member)
    else view.delete(member)
    if (state === 'faulty') falseVerdicts++
  })
}

await once(startAgent(0), 'line')
const startedAt = performance.now()
const elapsed = () => Math.round((performance.now() - startedAt) / 1_000)
for (let index = 1; index < members; index++) startAgent(index)

let stableFor = 0
for (let round = 1; stableFor < STABLE_SECONDS && elapsed() < limitSeconds; round++) {
  await sleep(1_000)
  const complete = agents.filter(({ view }) => view.size === members).length
  stableFor = complete === members ? stableFor + 1 : 0
  if (round % 10 === 0)
    console.log(`${elapsed()} s: ${complete} of ${members} agents see all members`)
}
const isFormed = stableFor === STABLE_SECONDS
const result = isFormed
  ? `one cluster after ${elapsed() - STABLE_SECONDS} s`
  : `no stable cluster within ${limitSeconds} s`
console.log(`${members} agents: ${result}, ${falseVerdicts} false verdicts`)
process.exit(isFormed ? 0 : 1)
