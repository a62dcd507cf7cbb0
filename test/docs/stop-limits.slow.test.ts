import { createServer } from 'node:http'
import t from 'tap'
import { gracefulStop, httpOnRing, pathPart } from '../../lib/adapters/http/index.js'
import { StateLedger, query } from '../cluster/rings/slow-code.js'
import { SLOWEST_MS, withSlowRing } from '../cluster/rings/slow-ring.js'

// Checks the grace period that the status states against real stops.

const NOTICE_MS = 5_000

const hang = () => new Promise(() => {})

/** Serves `/KEY/MS`, which takes that time. The key "none" is not routed. */
function serve(ring, addressOf?) {
  const keyOf = (request) => (request.url.startsWith('/none/') ? undefined : pathPart(1)(request))
  const handle = async ({ url }, response, own) => {
    await query(Number(url.split('/')[2]), own?.signal)
    response.end('done')
  }
  return createServer(
    httpOnRing(ring, { keyOf, addressOf, tls: addressOf && false }, handle),
  ).listen(80)
}

function visit(index, key, ms) {
  return fetch(`http://node-${index}/${key}/${ms}`, { method: 'POST' })
    .then((response) => response.text())
    .catch(() => 'failed')
}

t.test('a service finishes its slowest request within its grace period', (t) => {
  const ledger = new StateLedger()
  const setUp = (ring, cluster) => (ledger.carry(ring), gracefulStop(cluster, serve(ring)))
  return withSlowRing({ nodes: 3, setUp }, async ({ world, clusters, parts, keyOf, faults }) => {
    const [own, other] = [keyOf(0), keyOf(1)]
    const graceMs = NOTICE_MS + clusters[0].status().gracePeriodMs
    const visits = [visit(2, other, SLOWEST_MS)]
    await world.sleep(100)
    // This handoff starts to hold back requests after 15 s.
    clusters[1].setTraits({ weight: 0 })
    await world.sleep(15_800 - NOTICE_MS)
    const signalledAt = world.now
    let stoppedMs = Infinity
    void world
      .sleep(NOTICE_MS)
      .then(() => world.node(0).run(parts[0]))
      .then(() => (stoppedMs = world.now - signalledAt))
    // The last request arrives as the notice period ends, and another member's handoff holds it back.
    await world.sleep(NOTICE_MS - 1_000)
    visits.push(visit(2, own, SLOWEST_MS), visit(2, other, SLOWEST_MS))
    await world.sleep(900)
    visits.push(visit(0, other, SLOWEST_MS), visit(2, own, SLOWEST_MS))
    await world.sleep(signalledAt + graceMs - world.now)
    world.kill(0)
    t.same([await Promise.all(visits), faults, [...ledger.lost]], [Array(5).fill('done'), [], []])
    t.ok(stoppedMs > 2 * SLOWEST_MS && stoppedMs < graceMs, `the stop took ${stoppedMs} ms`)
  })
})

const ADDRESS_OF = ({ id }) => `${id}:80`
const SERVICES = [
  { name: 'a service with default options', slowestMs: 0, graceMs: 35_000 },
  { name: 'a service with slowestMs', graceMs: 55_000 },
  { name: 'a service with beforeLeave', beforeLeave: hang, graceMs: 95_000 },
  { name: 'a service with timeoutMs', slowestMs: 0, timeoutMs: 60_000, graceMs: 90_000 },
  { name: 'a service with addressOf', addressOf: ADDRESS_OF, graceMs: 100_000 },
  { name: 'a service with a second ring', hasOtherRing: true, graceMs: 55_000 },
]

for (const {
  name,
  slowestMs = SLOWEST_MS,
  addressOf,
  hasOtherRing,
  graceMs,
  ...stop
} of SERVICES) {
  t.test(`${name} needs its grace period, and no more, if every step reaches its limit`, (t) => {
    const setUp = (ring, cluster) => {
      ring.beforeLeave(hang)
      if (addressOf) ring.finalize(hang)
      if (hasOtherRing) cluster.ring('other', { slots: 4 }).beforeLeave(hang)
      return gracefulStop(cluster, serve(ring, addressOf), stop)
    }
    return withSlowRing(
      { options: { slowestMs }, setUp },
      async ({ world, clusters, rings, parts, keyOf }) => {
        t.equal(clusters[0].status().gracePeriodMs, graceMs)
        if (addressOf) void rings[0].run(keyOf(0), hang)
        void visit(0, 'none', 500_000)
        await world.sleep(NOTICE_MS)
        const signalledAt = world.now
        await world.node(0).run(parts[0])
        const stoppedMs = world.now - signalledAt
        t.ok(stoppedMs > graceMs - 5_000 && stoppedMs <= graceMs, `the stop took ${stoppedMs} ms`)
      },
    )
  })
}
