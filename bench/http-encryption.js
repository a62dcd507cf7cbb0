// Measures what the encryption of forwarded requests costs. Run `npm run build` first.
// The modes run at the same time, so that they share the machine's noise.
//
//     node bench/http-encryption.js
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { Agent, get } from 'node:http'
import { newKey } from 'gyre'
import { WebSocket } from 'ws'
import { formatNumber, median, printTables, sleep, table } from './report.js'

const MEMBER = new URL('children/http-encryption-member.js', import.meta.url)
const MODES = [{ name: 'Plaintext', tls: false }, { name: 'Encrypted' }]
const ROUNDS = 7
const STALL_MS = 5_000
const agent = new Agent({ keepAlive: true })

async function startPair({ tls }) {
  const [members, seeds, keys] = [[], [], newKey()]
  while (members.length < 2) {
    const child = fork(MEMBER, [JSON.stringify({ tls, keys, seeds })], { execArgv: [] })
    seeds.push((await once(child, 'message'))[0])
    members.push(child)
  }
  const askOne = async (child, command) => (child.send(command), (await once(child, 'message'))[0])
  const ask = (command) => Promise.all(members.map((child) => askOne(child, command)))
  const [url] = await ask('findUrl')
  return { url, ask, stop: () => members.forEach((child) => child.disconnect()) }
}

async function open(url) {
  const [response] = await once(get(url, { agent }), 'response')
  if (response.statusCode !== 200) throw new Error(`${url} failed with ${response.statusCode}`)
  return response
}

const download = async (url) => once((await open(url)).resume(), 'end')

async function openAndClose(url) {
  const socket = new WebSocket(url)
  await once(socket, 'open')
  socket.close()
  await once(socket, 'close')
}

function repeat(count, clients, work) {
  let left = count
  const client = async () => {
    while (left-- > 0) await work()
  }
  return Promise.all(Array.from({ length: clients }, client))
}

/** The name of each workload, its operations per round, its rounds of warm-up, and one round. */
const WORKLOADS = [
  ['GET, 32 clients', 3_000, 4, (url, count) => repeat(count, 32, () => download(`${url}/0`))],
  ['One megabyte', 100, 1, (url, count) => download(`${url}/${count}`)],
  ['New WebSocket', 200, 2, (url, count) => repeat(count, 8, () => openAndClose(url))],
]

/** Resolves with the CPU time of both members for one operation, in microseconds. */
async function costOf({ url, ask }, count, run) {
  const total = async () => (await ask('cpuMicros')).reduce((sum, micros) => sum + micros)
  const before = await total()
  await run(url, count)
  return ((await total()) - before) / count
}

/** Resolves with the largest growth of a member while a client stalls, and then reads 500 MB. */
async function stallOf({ url, ask }) {
  const idle = await ask('residentBytes')
  const response = await open(`${url}/500`)
  void sleep(STALL_MS).then(() => response.resume())
  let growth = 0
  while (!response.readableEnded) {
    await sleep(100)
    growth = Math.max(growth, ...(await ask('residentBytes')).map((bytes, at) => bytes - idle[at]))
  }
  return growth
}

function describe(values, digits) {
  const figures = [median(values), Math.min(...values), Math.max(...values)]
  const [middle, least, most] = figures.map((figure) => formatNumber(figure, digits))
  return `${middle} (${least} to ${most})`
}

const pairs = await Promise.all(MODES.map(startPair))
const growths = await Promise.all(pairs.map(stallOf))
const rows = []
for (const [name, count, warmUps, run] of WORKLOADS) {
  const all = []
  while (all.length < warmUps + ROUNDS) {
    all.push(await Promise.all(pairs.map((pair) => costOf(pair, count, run))))
  }
  const rounds = all.slice(warmUps)
  const costs = MODES.map((_, at) =>
    describe(
      rounds.map((round) => round[at]),
      0,
    ),
  )
  rows.push([
    name,
    ...costs,
    describe(
      rounds.map(([plain, encrypted]) => encrypted / plain),
      2,
    ),
  ])
}
const names = MODES.map(({ name }) => name)
printTables([
  ...table('CPU time of both members (µs)', [['Operation', ...names, 'Ratio'], ...rows]),
  ...table('Growth beside a stalled reader (MB)', [
    names,
    growths.map((bytes) => formatNumber(bytes / 1e6)),
  ]),
])
agent.destroy()
for (const pair of pairs) pair.stop()
