import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import t from 'tap'
import { gracefulStop, httpOnRing, pathPart } from '../../lib/adapters/http/index.js'
import { StateLedger, query } from '../cluster/rings/slow-code.js'
import { SLOWEST_MS, withSlowRing } from '../cluster/rings/slow-ring.js'

// Checks the time limits of a stop in the deployment guide. The figures come from the page's example.

const PAGE = readFileSync('docs/operations/deployment.md', 'utf8').replaceAll(/\s+/g, ' ')
const figure = (pattern: RegExp): number => Number(pattern.exec(PAGE)![1].replaceAll('_', ''))
const NOTICE_MS = 1_000 * figure(/has a notice period of (\d+) s\./)
const GRACE_MS = 1_000 * figure(/`terminationGracePeriodSeconds: (\d+)`/)
const PLAIN_GRACE_MS = 1_000 * figure(/the same service needs [\d +]+ = (\d+) seconds/)
const LEAVE_MS = 1_000 * figure(/so `leaveMs` is (\d+) s/)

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

t.test("the example's service finishes its slowest request before it is killed", (t) => {
  t.equal(figure(/one ring with `slowestMs: ([\d_]+)`/), SLOWEST_MS)
  const ledger = new StateLedger()
  const setUp = (ring, cluster) => (ledger.carry(ring), gracefulStop(cluster, serve(ring)))
  return withSlowRing({ nodes: 3, setUp }, async ({ world, clusters, parts, keyOf, faults }) => {
    const [own, other] = [keyOf(0), keyOf(1)]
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
    await world.sleep(signalledAt + GRACE_MS - world.now)
    world.kill(0)
    t.same([await Promise.all(visits), faults, [...ledger.lost]], [Array(5).fill('done'), [], []])
    t.ok(stoppedMs > 2 * SLOWEST_MS && stoppedMs < GRACE_MS, `the stop took ${stoppedMs} ms`)
  })
})

const ADDRESS_OF = ({ id }) => `${id}:80`
const SERVICES = [
  { name: "the example's service", graceMs: GRACE_MS },
  { name: 'a service without slowestMs', slowestMs: 0, graceMs: PLAIN_GRACE_MS },
  { name: 'a service with beforeLeave', beforeLeave: hang, graceMs: GRACE_MS + 2 * SLOWEST_MS },
  { name: 'a service with addressOf', addressOf: ADDRESS_OF, graceMs: GRACE_MS + LEAVE_MS },
  { name: 'a service with a second ring', hasOtherRing: true, graceMs: GRACE_MS },
]

for (const service of SERVICES) {
  const { name, slowestMs = SLOWEST_MS, beforeLeave, addressOf, hasOtherRing, graceMs } = service
  t.test(`${name} needs its grace period, and no more, if every step reaches its limit`, (t) => {
    const setUp = (ring, cluster) => {
      ring.beforeLeave(hang)
      if (addressOf) ring.finalize(hang)
      if (hasOtherRing) cluster.ring('other', { slots: 4 }).beforeLeave(hang)
      return gracefulStop(cluster, serve(ring, addressOf), { beforeLeave })
    }
    return withSlowRing(
      { options: { slowestMs }, setUp },
      async ({ world, rings, parts, keyOf }) => {
        const signalledAt = world.now
        if (addressOf) void rings[0].run(keyOf(0), hang)
        void visit(0, 'none', 500_000)
        await world.sleep(NOTICE_MS)
        await world.node(0).run(parts[0])
        const stoppedMs = world.now - signalledAt
        t.ok(stoppedMs > graceMs - 5_000 && stoppedMs <= graceMs, `the stop took ${stoppedMs} ms`)
      },
    )
  })
}
