// A member for the benchmarks in ring-costs.js. The arguments are the folder of a build of gyre and
// the options of `joinCluster`. Each message from the parent names an action and gets one response.
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { cpuSeconds, sleep } from '../report.js'

const [folder, options] = process.argv.slice(2)
const { joinCluster } = await import(pathToFileURL(`${folder}/dist/lib/index.js`).href)

const logger = { info() {}, warn() {}, error() {} }
const startedAt = performance.now()
const cluster = await joinCluster({ ...JSON.parse(options), logger })
let rings = []
let verdicts = 0
cluster.on('member', ({ state }, was) => void (state === 'faulty' && was !== state && verdicts++))

let longest = { ms: 0, cpuMs: 0 }
let previous
function tick() {
  const cpuMs = parseInt(readFileSync('/proc/thread-self/schedstat', 'utf8')) / 1e6
  const now = { ms: performance.now(), cpuMs }
  for (const key in now) longest[key] = Math.max(longest[key], now[key] - (previous ?? now)[key])
  previous = now
}

const ACTIONS = {
  watchEventLoop: () => void setInterval(tick, 2),
  /** Returns the longest block of the event loop since the previous call. */
  async takeBlock() {
    await sleep(10)
    const result = { ...longest, verdicts }
    longest = { ms: 0, cpuMs: 0 }
    return result
  },
  open({ count = 1, ...ringOptions }) {
    rings = []
    for (let i = 0; i < count; i++) rings.push(cluster.ring(`room-${i}`, ringOptions))
  },
  /** Waits until all rings have settled, and returns the time since the call of `joinCluster`. */
  async settle(members) {
    const isKnown = (member) => member.rings.length === rings.length
    while (cluster.members.filter(isKnown).length < members) await sleep(20)
    for (const ring of rings) await ring.settled({ timeoutMs: 120_000 })
    return performance.now() - startedAt
  },
  cpuSeconds,
  leave: () => cluster.leave(),
}

process.on('message', async ({ action, argument }) => {
  process.send({ result: await ACTIONS[action](argument) })
})
process.on('disconnect', () => process.exit())
process.send({ result: cluster.self.endpoint })
