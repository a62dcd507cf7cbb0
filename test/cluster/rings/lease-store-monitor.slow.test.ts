import t from 'tap'
import { Entity, entities } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'

// Tests who leads a ring with one slot while some members cannot use the lease store.

const isProbe = ({ ring }) => ring === 'gyre/gyre:probe'
const rejecting = () => Promise.reject(new Error('password authentication failed'))
const silent = () => new Promise(() => {})
const throwing = () => {
  throw new Error('the client is closed')
}
const mute = (real) => real().then(silent)
const delayed = (ms) => (real) => new Promise((resolve) => setTimeout(resolve, ms)).then(real)
const slow = delayed(2_500)

/** A function in `links` stands between one member and the store. */
function withLeader(body, { nodes = 3, ...options } = {}) {
  // The simulator cannot see the links, and permits an unowned slot only during a planned fault.
  const delay = {
    kind: 'store',
    nodes: [0],
    atMs: 4_000,
    forMs: 95_000,
    with: { how: 'slow', ms: 1 },
  }
  return simulate({ nodes, seed: 1, faults: [delay], durationMs: 100_000 }, async (world) => {
    const [links, requests, events, faults] = [[], [], [], []]
    const log = ({ event }) => void (event.startsWith('leases-') && events.push(event))
    const logger = { debug: log, info: log, warn: log, error: log }
    const clusters = await world.joinAll({ logger })
    const rings = clusters.map((cluster, index) => {
      const acquire = (request) => {
        const real = () => world.node(index).store.leases.acquire(request)
        requests.push(request)
        return links[index]?.(real, request) ?? real()
      }
      cluster.on('fault', ({ code }) => void faults.push(code))
      return cluster.ring('leader', { slots: 1, mode: 'lease', leases: { acquire }, ...options })
    })
    const leader = () => {
      if (rings.filter((ring) => ring.owns('')).length > 1) throw new Error('two members lead')
      return rings.findIndex((ring) => ring.owns(''))
    }
    const secondsUntil = async (holds) => {
      const startedAt = world.now
      await world.until(holds, 90_000)
      return (world.now - startedAt) / 1_000
    }
    await world.sleep(5_000)
    const first = leader()
    const failover = () => secondsUntil(() => ![-1, first].includes(leader()))
    const failback = () => secondsUntil(() => leader() === first)
    const recorded = { requests, events, faults }
    await body({ world, clusters, rings, links, first, leader, failover, failback, ...recorded })
  })
}

for (const [name, link] of Object.entries({ rejecting, silent, throwing, mute, slow })) {
  t.test(`a leader whose store is ${name} is replaced, and returns after the repair`, (t) =>
    withLeader(async ({ world, clusters, links, first, failover, failback, events, requests }) => {
      t.same(requests.filter(isProbe), [], 'a healthy store receives no probes')
      links[first] = link
      t.ok((await failover()) < 20)
      // A withdrawn member learns of the new owner from its next periodic comparison of claims.
      await world.until(() => clusters[first].status().rings[0].unowned === 0, 10_000)
      t.match(clusters[first].status().troubles, [{ code: 'STORE_DOWN', effect: /has given up/ }])
      links[first] = undefined
      t.ok((await failback()) < 15)
      t.same(events, ['leases-withdrawn', 'leases-returned'])
      const lease = { holder: 'gyre:probe/1', giver: '', slots: [1], token: 1n, ttlMs: 3_000 }
      t.same(requests.find(isProbe), { ring: 'gyre/gyre:probe', ...lease })
      await world.sleep(1_000)
      requests.length = 0
      await world.sleep(6_000)
      t.same(requests.filter(isProbe), [], 'the probes end with the outage')
      t.same(clusters[first].status().troubles, [])
    }),
  )
}

t.test('nothing moves if the leader is the last to recover from an outage of the store', (t) =>
  withLeader(async ({ world, links, first, failback, events }) => {
    links.push(silent, silent, silent)
    await world.sleep(20_000)
    links.fill(undefined)[first] = silent
    await world.sleep(5_000)
    links.length = 0
    t.ok((await failback()) < 3)
    await world.sleep(5_000)
    t.same(events, [])
  }),
)

const onProbes = (link) => (real, request) => (isProbe(request) ? link() : real())
const onLeases = (link) => (real, request) => (isProbe(request) ? real() : link())
for (const [situation, [own, peers]] of Object.entries({
  'the store rejects probes': [rejecting, onProbes(rejecting)],
  'the store denies probes': [rejecting, onProbes(async () => ({ slots: [], seen: 0n }))],
  'the store responds only to probes': [onLeases(silent), onLeases(silent)],
})) {
  t.test(`nothing moves if ${situation}`, (t) =>
    withLeader(async ({ world, links, first, events, requests }) => {
      links.push(peers, peers, peers)
      links[first] = own
      await world.sleep(20_000)
      t.ok(requests.some(isProbe))
      t.same(events, [])
    }),
  )
}

t.test('a leader with a long lease stays until a successor could get the lease', (t) =>
  withLeader(
    async ({ world, links, first, failover, events }) => {
      links[first] = rejecting
      await world.sleep(27_000)
      t.same(events, [])
      t.ok((await failover()) < 12)
    },
    { nodes: 2, stopAfterMs: 20_000 },
  ),
)

t.test('a leader stays while late grants keep its lease valid', (t) =>
  withLeader(
    async ({ world, links, first, leader, events, faults }) => {
      links[first] = delayed(3_100)
      await world.sleep(30_000)
      t.same([leader(), events, faults], [first, [], ['LEASES_DOWN']])
    },
    { nodes: 2, stopAfterMs: 9_000 },
  ),
)

t.test('a leader keeps its slot for as long as it carries state', (t) =>
  withLeader(async ({ world, rings, links, first, failover, events, faults }) => {
    const hooks = { release: () => Buffer.of(1), acquire() {} }
    const removers = rings.map((ring) => ring.carry(hooks))
    links[first] = rejecting
    await world.sleep(20_000)
    t.same([events, faults], [[], ['LEASES_DOWN']])
    for (const remove of removers) remove()
    t.ok((await failover()) < 5)
  }),
)

t.test('the withdrawals by the user and for the lease store do not undo each other', (t) =>
  withLeader(async ({ world, clusters, rings, links, first, events, ...run }) => {
    links[first] = rejecting
    await run.failover()
    rings[first].setWithdrawn(false)
    await world.sleep(1_000)
    t.ok(clusters[first].self.rings[0].hanging)
    rings[first].setWithdrawn(true)
    links[first] = undefined
    await world.sleep(15_000)
    t.same(events, ['leases-withdrawn', 'leases-returned'])
    t.not(run.leader(), first)
    t.notOk(rings[first].status.storeDown)
    rings[first].setWithdrawn(false)
    t.ok((await run.failback()) < 3)
  }),
)

t.test("the recovery of an entity store does not undo the user's withdrawal", (t) =>
  simulate({ nodes: 2, seed: 1 }, async (world) => {
    class Empty extends Entity {}
    const [{ ring }] = (await world.joinAll()).map((cluster, index) => {
      cluster.on('fault', () => {})
      return entities(cluster, 'empty', Empty, { store: world.node(index).store.entities })
    })
    await world.sleep(3_000)
    const repair = world.storeTrouble.trouble([0], Infinity)
    await world.until(() => ring.owned.length === 0, 20_000)
    ring.setWithdrawn(true)
    repair()
    await world.sleep(20_000)
    t.same(ring.owned, [])
    ring.setWithdrawn(false)
    await world.until(() => ring.owned.length > 0, 3_000)
  }),
)

t.test('a withdrawn member returns if its last successor crashes', (t) =>
  withLeader(
    async ({ world, rings, links, first, failover, events, requests }) => {
      links[first] = silent
      await failover()
      world.crash(1 - first)
      await world.sleep(10_000)
      t.same(events, ['leases-withdrawn', 'leases-returned'])
      await rings[first].leave()
      await world.sleep(1_000)
      requests.length = 0
      await world.sleep(5_000)
      t.same(requests, [], 'a closed ring sends no probes')
    },
    { nodes: 2 },
  ),
)

t.test('a recovered member soon replaces a successor that has lost the store too', (t) =>
  withLeader(async ({ world, links, first, failover, failback, events }) => {
    links[first] = rejecting
    await failover()
    links.splice(0, 3, rejecting, rejecting, rejecting)
    links[first] = undefined
    await world.sleep(5_000)
    t.same(events, ['leases-withdrawn', 'leases-returned'])
    t.ok((await failback()) < 10)
  }),
)

t.test('a leader keeps its slot if the store responds before a successor has taken over', (t) =>
  withLeader(async ({ world, links, first, failover, failback, events }) => {
    links[first] = rejecting
    await world.until(() => events.length > 0, 15_000)
    links[first] = undefined
    t.ok((await failback()) < 1.5)
    t.same(events, ['leases-withdrawn', 'leases-returned'])
    links[first] = rejecting
    await world.until(() => events.length > 2, 15_000)
    links[first] = undefined
    t.ok((await failover()) < 3, 'the next withdrawal is not cancelled')
  }),
)

t.test('a leader keeps its slot if a slow store responds just before the takeover', (t) =>
  withLeader(async ({ world, links, first, failback, events }) => {
    for (const outage of ['first', 'second']) {
      links[first] = rejecting
      await world.until(() => events.at(-1) === 'leases-withdrawn', 15_000)
      links[first] = delayed(600)
      t.ok((await failback()) < 4, `in the ${outage} outage`)
      await world.sleep(25_000)
    }
  }),
)

for (const [slots, maxSeconds] of [
  [1, 12],
  [16, 20],
]) {
  t.test(`an unsteady member regains its slots from failed successors (slots: ${slots})`, (t) =>
    withLeader(
      async ({ world, links, first, failover, failback }) => {
        links[first] = rejecting
        await failover()
        links.splice(0, 3, rejecting, rejecting, rejecting)
        links[first] = (real) => (world.now % 6_000 < 1_000 ? rejecting() : real())
        t.ok((await failback()) < maxSeconds)
      },
      { slots },
    ),
  )
}

for (const [name, link] of Object.entries({ silent, rejecting })) {
  t.test(`a store that is ${name} for all members receives no probes, and slots move late`, (t) =>
    withLeader(
      async ({ world, rings, links, first, requests, events }) => {
        links.push(link, link, link)
        await world.sleep(40_000)
        t.same(requests.filter(isProbe), [])
        links.fill(undefined)[first] = link
        await world.sleep(25_000)
        t.same(events, [], 'the last member has time to recover')
        await world.until(() => rings.flatMap(({ owned }) => owned).length === 16, 15_000)
      },
      { slots: 16 },
    ),
  )
}

t.test('members without slots send few probes to a silent store', (t) =>
  withLeader(async ({ world, links, requests }) => {
    links.push(silent, silent, silent)
    await world.sleep(40_000)
    t.ok(requests.filter(isProbe).length <= 12)
  }),
)

t.test('occasional responses to a member that awaits a handoff cause no withdrawal', (t) =>
  withLeader(
    async ({ world, rings, links, events }) => {
      rings[2].setWithdrawn(true)
      await world.sleep(3_000)
      links.push(rejecting, rejecting, (real) =>
        world.now % 10_000 < 4_000 ? real() : rejecting(),
      )
      await world.sleep(10_000)
      rings[2].setWithdrawn(false)
      await world.sleep(40_000)
      t.same(events, [])
    },
    { slots: 16 },
  ),
)
