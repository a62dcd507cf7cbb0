// One process of the real fleet. It reports what it does to its parent, and leaves on SIGTERM.
import { once } from 'node:events'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { loadBuild } from '../../../bench/entities/build.js'

const REQUEST_GAP_MS = 500
const REPORT_GAP_MS = 500

const { build, slots, stretch, options } = JSON.parse(process.argv[2])
const { joinCluster } = await loadBuild(build, ['.'])
const events = []
/** All processes of a machine share this clock. */
const record = (kind, slot, detail) =>
  events.push({ at: Number(process.hrtime.bigint()) / 1e6, kind, slot, detail })
const delays = monitorEventLoopDelay({ resolution: 50 })
delays.enable()

function report() {
  const message = { events: events.splice(0), stallMs: delays.max / 1e6 }
  delays.reset()
  return new Promise((resolve) => process.send(message, resolve))
}

const protocol = {
  gossipIntervalMs: 100 * stretch,
  periodMs: 500 * stretch,
  probeTimeoutMs: 150 * stretch,
}
const cluster = await joinCluster({ ...options, protocol, leaveMs: 25_000 * stretch })
cluster.on('fault', ({ code, message }) => record('fault', undefined, `${code}: ${message}`))
cluster.on('member', ({ id, state }) => state === 'faulty' && record('false death', undefined, id))
const ring = cluster.ring('jobs', {
  slots,
  stopAfterMs: 2_000 * stretch,
  drainMs: 10_000 * stretch,
})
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
  await route.forward(`k${Math.random()}`, 0, { timeoutMs: 5_000 * stretch }).then(
    () => record('request'),
    ({ code, message }) => record('failed request', undefined, `${code}: ${message}`),
  )
}
await cluster.leave()
await report()
process.exit(0)
