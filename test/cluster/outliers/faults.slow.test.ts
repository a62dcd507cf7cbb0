import t from 'tap'
import * as entities from '../../../lib/entities/index.js'
import * as sim from '../../../sim/index.js'
import { lose } from '../../../sim/network/rules.js'
import { rounds } from '../../support/rounds.js'
import { runFaults } from './fault-run.js'

const run = (plan) => runFaults({ ...sim, ...entities }, { nodes: 4, ...plan })
const LONG = { seed: 1, limitMs: 1e9, durationMs: 1e9, checks: false }
const open = (cluster, name = 'work') => cluster.on('fault', () => {}).ring(name, { slots: 32 })

t.test('a member with heavy loss yields, unless flapDamping is off', async (t) => {
  const on = await run({ faults: { output: [80] }, seconds: 60 })
  const off = await run({ faults: { output: [80] }, seconds: 60, protocol: { flapDamping: false } })
  t.same([on.yielders, off.yielders], [1, 0])
  t.ok(2 * on.failed < off.failed, `${on.failed} requests fail instead of ${off.failed}`)
})

t.test('a member that loses 80 % of its output yields within 45 s', async (t) => {
  for (let seed = 1; seed <= rounds(30, 3); seed++) {
    const { yielders } = await run({ nodes: 5, seed, faults: { output: [80] }, seconds: 45 })
    t.equal(yielders, 1, `seed ${seed}`)
  }
})

for (const service of ['database', 'memory'].slice(0, rounds(2, 1))) {
  t.test(
    `a yield and a return lose no write, and use no retry of a task (${service})`,
    async (t) => {
      const figures = await run({
        service,
        faults: { output: [80] },
        seconds: 45,
        secondsAfter: 105,
      })
      t.match(figures, { yielders: 1, lost: 0, unread: 0, endedTasks: 0 })
      t.ok(figures.restarts > 0)
    },
  )
}

t.test(
  'no member yields if all members suffer, or if a key blocks its owner briefly',
  async (t) => {
    for (const faults of [{ uniform: [30] }, { allPause: [6, 30] }, { hotKey: [1, 2] }])
      t.match(await run({ faults, seconds: rounds(600, 60) }), { yielders: 0 })
  },
)

t.test('one outage counts once, even if a peer is paused when it ends', async (t) => {
  for (let seed = 1; seed <= rounds(30, 1); seed++) {
    await sim.simulate({ ...LONG, nodes: 5, seed }, async (world) => {
      const clusters = await world.joinAll()
      for (const cluster of clusters) open(cluster)
      await world.sleep(25_000)
      world.stall(0, 6_000)
      await world.sleep(5_500)
      world.stall(1, 5_000)
      await world.sleep(15_000)
      t.equal(clusters[0].self.outlier, undefined)
    })
  }
})

t.test('a key that keeps blocking its owner makes one member yield at a time', async (t) => {
  const plan = { nodes: 5, faults: { hotKey: [6, 15] }, seconds: rounds(3_600, 150) }
  t.match(await run(plan), { yielders: 1 })
})

t.test('a member with a long ring list yields, although its peers cannot fetch the list', (t) => {
  return sim.simulate({ ...LONG, nodes: 3 }, async (world) => {
    const names = Array.from({ length: 12 }, (_, index) => String(index).padEnd(60, '-'))
    const rings = (await world.joinAll()).map((one) => names.map((name) => open(one, name)).at(-1))
    await world.sleep(25_000)
    world.rule(lose(0.8, { from: [0] }))
    await world.until(() => rings[0].loads().size === 2, 45_000)
    await t.resolves(world.until(() => rings[1].owned.length + rings[2].owned.length === 32, 8_000))
  })
})

t.test('a member that has yielded does not keep its leases from its successors', async (t) => {
  for (let seed = 1; seed <= rounds(30, 4); seed++) {
    await sim.simulate({ ...LONG, nodes: 3, seed }, async (world) => {
      const clusters = await world.joinAll()
      const options = { slots: 32, mode: 'majority', voters: clusters.map(({ id }) => id) }
      const rings = clusters.map((one) => one.on('fault', () => {}).ring('work', options))
      await world.sleep(25_000)
      world.rule(lose(0.8, { to: [0] }))
      await world.until(() => clusters[1].member('node-0').rings[0].hanging, 60_000)
      await t.resolves(
        world.until(() => rings[1].owned.length + rings[2].owned.length === 32, 10_000),
      )
    })
  }
})

/** Returns the time in which a host is replaced, some minutes after it has had three outages. */
function failoverMs(prepare) {
  return sim.simulate({ ...LONG, nodes: 3 }, async (world) => {
    const rings = (await world.joinAll()).map((cluster) => open(cluster))
    rings.forEach(prepare)
    for (let outage = 0; outage < 3; outage++) {
      await world.sleep(30_000)
      const heal = world.partition([[0], [1, 2]])
      await world.sleep(12_000)
      heal()
    }
    await world.sleep(120_000)
    const crashedAt = world.now
    await world.until(() => rings[0].owned.length > 0, 0)
    world.crash(0)
    await world.until(() => rings[1].owned.length + rings[2].owned.length === 32, 20_000)
    return world.now - crashedAt
  })
}

t.test('earlier outages delay a failover only if the member has kept its slots', async (t) => {
  t.ok((await failoverMs(() => {})) < 5_000)
  // These hooks keep a member from yielding its slots, but do not make the slots wait for `hangMs`.
  const hooks = { acquire() {}, release() {}, invalidate() {} }
  t.ok((await failoverMs((ring) => ring.carry(hooks))) > 15_000)
})

// The soak runs 100 member-hours in each profile.
for (const profile of ['lan', 'wan'])
  t.test(`ordinary faults and large messages make no member unreliable (${profile})`, async (t) => {
    const events = []
    const large = Buffer.alloc(50_000)
    let responses = 0
    const logger = { debug() {}, info() {}, error() {}, warn: ({ event }) => events.push(event) }
    for (let seed = 1; seed <= rounds(30, 1); seed++) {
      const nodes = [3, 4, 8][seed % 3]
      const clusters = []
      const rings = []
      async function program(node) {
        clusters[node.index] = await node.join({ logger, profile })
        rings[node.index] = open(clusters[node.index])
        rings[node.index].handle('echo', ({ body }) => body, { idempotent: true })
      }
      await sim.simulate({ ...LONG, nodes, seed, program }, async (world) => {
        world.lose(0.01)
        for (let step = 1; step <= rounds(800, 60); step++) {
          await world.sleep(3_000)
          const caller = (step + 1) % nodes
          const response = world
            .node(caller)
            .run(async () => rings[caller].forward('echo', `key-${step}`, large))
          response.then(
            () => responses++,
            () => {},
          )
          // With an odd seed, all pauses hit the same member, which is the worst case for the rule.
          world.stall(seed % 2 ? 0 : step % nodes, 100 + ((step * seed * 137) % 900))
          const index = (step % 200) - 40
          if (index < 0 || index >= nodes) continue
          await world.sleep(1_000)
          await world.node(index).run(() => clusters[index].leave())
          world.kill(index)
          world.start(index)
        }
      })
    }
    t.ok(responses > rounds(23_000, 50), `${responses} large requests have succeeded`)
    t.notOk(events.includes('unreliable'))
    t.notOk(events.includes('connections-stall'))
  })
