// One process of the real fleet. It reports what it does to its parent, and leaves on SIGTERM.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { loadBuild } from '../../../bench/entities/build.js'

const REQUEST_GAP_MS = 500
const REPORT_GAP_MS = 500

const { build, slots, options } = JSON.parse(process.argv[2])
const { joinCluster } = await loadBuild(build, ['.'])
const events = []
/** All processes of a machine share this clock. */
const record = (kind, slot, detail) =>
  events.push({ at: Number(process.hrtime.bigint()) / 1e6, kind, slot, detail })
const report = () => new Promise((resolve) => process.send({ events: events.splice(0) }, resolve))

const cluster = await joinCluster(options)
cluster.on('fault', ({ code, message }) => record('fault', undefined, `${code}: ${message}`))
const ring = cluster.ring('jobs', { slots })
const counters = new Map()
ring.carry({
  release({ slot }) {
    const state = Buffer.from(`${counters.get(slot)}`)
    counters.delete(slot)
    return state
  },
  acquire({ slot }, state) {
    counters.set(slot, state === undefined ? 0 : Number(Buffer.from(state)))
    write(slot)
  },
})
ring.each(async ({ slot, signal }) => {
  record('start', slot)
  if (!signal.aborted) await once(signal, 'abort')
  record('stop', slot)
})
const route = ring.route('write')
route.handle(({ own }) => write(own.slot))

function write(slot) {
  counters.set(slot, counters.get(slot) + 1)
  record('write', slot, counters.get(slot))
}

let isStopping = false
process.on('SIGTERM', () => (isStopping = true))
process.on('disconnect', () => process.exit(1))
setInterval(report, REPORT_GAP_MS)
while (!cluster.readiness().ready) await sleep(100)
process.send({ endpoint: cluster.self.endpoint })
// oxlint-disable-next-line no-unmodified-loop-condition -- The signal handler sets the variable.
for (; !isStopping; await sleep(2 * REQUEST_GAP_MS * Math.random())) {
  await route.forward(`k${Math.random()}`, 0).then(
    () => record('request'),
    ({ code, message }) => record('failed request', undefined, `${code}: ${message}`),
  )
}
await cluster.leave()
await report()
process.exit(0)
