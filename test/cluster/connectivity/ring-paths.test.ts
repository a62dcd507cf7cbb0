import t from 'tap'
import { RingPathSelector } from '../../../lib/cluster/connectivity/ring-path-selector.js'
import { whyNotConverged } from '../../../sim/checks/rings/ring-convergence.js'
import { World } from '../../../sim/world/world.js'
import * as Rules from '../../../sim/network/rules.js'
import { DEFAULT_RING } from '../../../sim/plans/ring-plan.js'
import { SimulatedRing } from '../../../sim/world/rings/simulated-ring.js'

/** Returns a settled `majority` ring of two members, so that every renewal needs the other one. */
function settledPair() {
  const world = new World({ nodes: 2, seed: 5 })
  const ring = new SimulatedRing(world, { ...DEFAULT_RING, slots: 16, mode: 'majority' })
  world.run(8_000)
  const members = [0, 1].map((index) => ring.node(index)!)
  let fallbacks = 0
  for (const member of members) {
    const send = member.sendViaFallback.bind(member)
    member.sendViaFallback = (to, bytes) => (fallbacks++, send(to, bytes))
  }
  /** Runs the world, and returns the number of messages that used the fallback path. */
  const countFallbacks = (ms: number): number => {
    fallbacks = 0
    world.run(ms)
    return fallbacks
  }
  /** Runs the world, and returns whether every lease always had `marginMs` left. */
  const keepsMargin = (ms: number, marginMs: number): boolean => {
    for (let elapsed = 0; elapsed < ms; elapsed += 50) {
      world.run(50)
      for (const { ownership, runtime } of members) {
        const [[slot, { term }]] = ownership.heldSlots
        if (!ownership.check(runtime.now() + marginMs, slot, term)) return false
      }
    }
    return true
  }
  return { world, ring, members, countFallbacks, keepsMargin }
}

for (const ways of ['both', 'one'] as const) {
  t.test(`members use TCP for as long as UDP is blocked (directions: ${ways})`, async (t) => {
    const { world, ring, countFallbacks, keepsMargin } = settledPair()
    const links = { from: [0], to: [1], ways }
    for (const outage of ['first', 'second']) {
      const unblock = world.network.add(Rules.blockUdp(links))
      t.ok(countFallbacks(3_000) > 0, `the ${outage} outage starts a fallback`)
      t.ok(keepsMargin(65_000, 1_500), 'the probes delay no renewal')
      unblock()
      t.ok(keepsMargin(10_000, 1_500), 'the return to UDP delays no renewal')
      t.equal(countFallbacks(5_000), 0, 'both members have returned to UDP')
    }
    t.equal(whyNotConverged(ring), undefined)
  })
}

t.test('an idle owner wakes up only to renew its leases and to compare claims', async (t) => {
  const { members, keepsMargin } = settledPair()
  const { ownership } = members[0]
  const tick = ownership.tick.bind(ownership)
  let ticks = 0
  ownership.tick = (now) => (ticks++, tick(now))
  t.ok(keepsMargin(20_000, 1_590), 'the leases are renewed every 400 ms')
  t.ok(ticks < 65, `${ticks} ticks in 200 gossip intervals`)
})

t.test('a timer that fires early does not postpone a renewal', async (t) => {
  const { members, keepsMargin } = settledPair()
  const { runtime } = members[0]
  const after = runtime.after.bind(runtime)
  runtime.after = (ms, callback) => after(ms - 1, callback)
  t.ok(keepsMargin(10_000, 1_590))
})

t.test('a member stays on the fallback path unless consecutive probes are answered', async (t) => {
  const pathAfter = (isAnswered: (second: number) => boolean): string => {
    const selector = new RingPathSelector()
    for (let second = 0; second < 20; second++) {
      const now = 1_000 * second
      selector.recordReceived(now, 'b', 'response', true)
      if (selector.select(now, 'b', 'request', 0) !== 'fallback' && isAnswered(second))
        selector.recordReceived(now, 'b', 'response', false)
    }
    return selector.select(20_000, 'b', 'notification', 0)
  }
  t.equal(
    pathAfter(() => true),
    'udp',
  )
  t.equal(
    pathAfter((second) => second % 5 > 0),
    'fallback',
    'a lossy link stays on the fallback path',
  )
  t.equal(
    pathAfter(() => false),
    'fallback',
    'an older build, which responds only over TCP, stays on the fallback path',
  )
})

t.test('a fallback expires, and the record of a silent member is deleted', async (t) => {
  const selector = new RingPathSelector()
  selector.recordReceived(0, 'b', 'request', true)
  t.equal(selector.select(29_999, 'b', 'notification', 0), 'fallback')
  t.equal(selector.select(30_000, 'b', 'notification', 0), 'udp')
  selector.select(599_999, 'c', 'request', 0)
  t.equal(
    selector.select(599_999, 'b', 'response', 0),
    'fallback',
    'a response takes the path of its request',
  )
  selector.select(600_000, 'd', 'request', 0)
  t.equal(selector.select(600_000, 'b', 'response', 0), 'udp')
})
