import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import { rounds } from '../../support/rounds.js'
import { Deployment, NODES, type World } from './two-clusters.js'
import { bridge } from '../../support/bridge.js'

const SETTINGS = { nodes: NODES, checks: false, durationMs: 1_000_000 } as const

async function establish(world: World, prefixes: readonly string[], ageMs = 31_000) {
  const sides = prefixes.map((prefix, at) => new Deployment(world, prefix, [3 * at, 3 * at + 1]))
  for (const side of sides) await side.startAll().then(() => world.sleep(2_000))
  await world.sleep(ageMs)
  return sides
}

t.test('established clusters with a common id refuse to merge, unless told to', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const [one, other] = await establish(world, ['api', 'api'])
    const { endpoint } = world.node(3)
    one.listed.push(3)
    await world.sleep(25_000)
    t.same(
      [one.sizes, other.sizes],
      [
        [2, 2],
        [2, 2],
      ],
    )
    for (const { faults } of [one, other]) {
      t.match(faults[0], { code: 'JOIN_REFUSED', endpoint })
      t.match(faults[0].message, new RegExp(`"api-." contacted ${endpoint} \\(ID_CONFLICT\\)`))
    }
    t.equal(other.faults.length, 1, 'repeated refusals are reported once')
    await one.pods[0].cluster.join(endpoint)
    await world.sleep(20_000)
    t.same([one.sizes[0], other.sizes], [0, [2, 2]], 'the newer process keeps the id')
  })
})

t.test('a refusal is not remembered after the conflict has gone', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const [one, other] = await establish(world, ['api', 'web'])
    const twin = await world.join(6, { id: 'api-0', seeds: [world.node(3).endpoint] })
    one.listed.push(3)
    await world.sleep(25_000)
    t.ok(one.count('JOIN_REFUSED') > 0)
    await twin.leave()
    await world.sleep(40_000)
    t.same([...one.sizes, ...other.sizes], [4, 4, 4, 4])
    t.same([one.count('CLUSTERS_MERGED'), other.count('CLUSTERS_MERGED')], [2, 2])
  })
})

t.test('a cluster that is not established yet merges without a report', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const [one, other] = await establish(world, ['api', 'web'], 1_000)
    await one.pods[0].cluster.join(world.node(3).endpoint)
    await world.sleep(40_000)
    t.same([...one.sizes, ...other.sizes, ...one.faults, ...other.faults], [4, 4, 4, 4])
  })
})

t.test('a new process prefers the cluster that lists most of its seeds', async (t) => {
  for (const listed of [
    [0, 3, 4],
    [0, 3, 9],
    [3, 0, 9],
  ]) {
    await simulate(SETTINGS, async (world) => {
      const [one, other] = await establish(world, ['api', 'api'])
      await other.pods[1].cluster.leave()
      world.crash(9)
      other.listed = listed
      // The stale seed responds first.
      world.stall(3, 200)
      await other.start(1, 6)
      await world.sleep(20_000)
      t.same(
        [one.sizes, other.sizes],
        [
          [2, 2],
          [2, 2],
        ],
        `seeds ${listed}`,
      )
    })
  }
})

t.test('gossip for a crashed member is ignored by a stranger at its address', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const [one, other] = await establish(world, ['api', 'api'])
    await other.pods[0].cluster.leave()
    world.crash(1)
    one.listed = [0]
    other.listed = [1, 4]
    await other.start(0, 1)
    await other.start(2, 6)
    // This pod gossips to the crashed `api-1`, and the stranger knows a member with the pod's id.
    await one.start(2, 7)
    await world.sleep(30_000)
    t.ok(other.pods[0].cluster.stats.droppedTarget > 0)
    t.same([one.sizes[0], one.sizes[2], other.sizes], [2, 2, [3, 3, 3]])
  })
})

t.test('a malformed report of a meeting is counted and ignored', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const [{ pods, faults }] = await establish(world, ['api'])
    const { node, conversations } = componentsOf(pods[0].cluster).driver
    const offer = componentsOf(pods[1].cluster).driver.node.syncOffer(false)
    for (const address of ['nowhere', '10.0.0.9:1']) {
      const responder = conversations.createResponder({ offer }, () => {})!
      const meeting = { address, members: 1, conflict: new Uint8Array(500_000).fill(97) }
      for (const message of [{ offer }, { close: { records: [], meeting } }]) {
        responder.receive(31_000, message, { send: () => {}, close: () => {} })
      }
    }
    await world.sleep(2_000)
    t.same(
      [node.counters.refusedBounds, faults.map(({ message }) => message.length < 500)],
      [1, [true]],
    )
  })
})

t.test('a partition heals after a member was replaced on one side', async (t) => {
  for (let seed = 1; seed <= rounds(60, 6); seed++) {
    await simulate({ ...SETTINGS, seed }, async (world) => {
      // Members that start together keep different cluster ids.
      const side = await new Deployment(
        world,
        'api',
        [0, 1, 2, 3].slice(0, 2 + (seed % 3)),
      ).startAll()
      await world.sleep(35_000)
      const old = side.pods[1].cluster
      const heal = bridge(world, [
        [0, 2, 5],
        [1, 3],
      ])
      await world.sleep(10_000)
      side.listed.push(5)
      await side.start(1, 5)
      await world.sleep(60_000)
      heal()
      await world.sleep(60_000)
      const sizes = side.pods.map(() => side.pods.length)
      t.same([old.closed, side.sizes, side.count('JOIN_REFUSED')], [true, sizes, 0], `seed ${seed}`)
    })
  }
})

t.test(
  'a replacement that was cut off from its start joins the cluster of its seeds',
  async (t) => {
    for (const [listed, outcome] of [
      [[0, 1], 'replaced'],
      [[0], 'replaced'],
      // Most of these seeds are not members, so the one that responds is probably stale.
      [[0, 8, 9], 'refused'],
    ] as const) {
      await simulate(SETTINGS, async (world) => {
        const [one] = await establish(world, ['api'])
        const other = new Deployment(world, 'api', listed)
        const heal = bridge(world, [[0, 1], [5]])
        const replacement = await other.start(1, 5)
        await world.sleep(40_000)
        heal()
        await world.sleep(30_000)
        const sizes = outcome === 'replaced' ? [2, 0, 2] : [2, 2, 1]
        t.same([...one.sizes, replacement.members.length], sizes, `seeds ${listed}`)
      })
    }
  },
)

const clusterIdOf = ({ cluster }): number => componentsOf(cluster).driver.node.genesis

/** Starts three pods whose discovery source lists nothing for `emptyMs`, so each founds a cluster. */
async function startApart(world: World, emptyMs: number): Promise<Deployment> {
  const side = new Deployment(world, 'api', [])
  await Promise.all([0, 1, 2].map((node) => side.start(node, node)))
  await world.sleep(emptyMs)
  side.listed = [0, 1, 2]
  await world.sleep(40_000)
  return side
}

/** Cuts off `api-2` while all pods move to new addresses, and returns its old process. */
async function deployDuringCut(world: World, side: Deployment) {
  const { cluster } = side.pods[2]
  const heal = world.partition([[2], [0, 1, 3, 4, 5, 6, 7, 8, 9]])
  await world.sleep(40_000)
  for (const ordinal of [2, 1, 0]) {
    if (ordinal < 2) await side.pods[ordinal].cluster.leave()
    side.listed[ordinal] = 3 + ordinal
    await side.start(ordinal, 3 + ordinal)
    await world.sleep(10_000)
  }
  heal()
  await world.sleep(40_000)
  return cluster
}

t.test('members that start together recognise a member that has missed a deploy', async (t) => {
  for (let seed = 1; seed <= rounds(30, 2); seed++) {
    await simulate({ ...SETTINGS, seed }, async (world) => {
      const side = await startApart(world, 2_000)
      const { closed } = await deployDuringCut(world, side)
      const alarms = side.count('JOIN_REFUSED') + side.count('CLUSTERS_MERGED')
      t.same([closed, side.sizes, alarms], [true, [3, 3, 3], 0], `seed ${seed}`)
    })
  }
})

t.test('members that each found a cluster at the same time agree on one id', async (t) => {
  for (let seed = 1; seed <= rounds(30, 3); seed++) {
    await simulate({ ...SETTINGS, seed }, async (world) => {
      const side = new Deployment(world, 'api', [])
      const nodes = Array.from({ length: NODES }, (_, node) => node)
      await Promise.all(nodes.map((node) => side.start(node, node)))
      t.equal(new Set(side.pods.map(clusterIdOf)).size, NODES)
      side.listed = nodes.slice(0, 1 + ((3 * seed) % NODES))
      await world.sleep(15_000)
      t.equal(new Set(side.pods.map(clusterIdOf)).size, 1, `seed ${seed}`)
    })
  }
})

t.test('members that meet late report no merge, and a refusal names the remedy', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const side = await startApart(world, 40_000)
    t.same([side.sizes, side.count('CLUSTERS_MERGED')], [[3, 3, 3], 0])
    await deployDuringCut(world, side)
    const refusal = side.faults.find(({ code }) => code === 'JOIN_REFUSED')
    t.match(refusal?.message, /"api-2".*replaced while it was cut off, stop its old process/)
  })
})

t.test('an established cluster keeps its id, and passes it to a young member', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const sides = await establish(world, ['api', 'web'])
    const ids = () => sides.map(({ pods }) => pods.map(clusterIdOf))
    const before = ids()
    for (const [at, { pods }] of sides.entries()) {
      const cluster = await world.join(6 + at, { seeds: [] })
      await cluster.join(pods[0].cluster.self.endpoint)
      t.equal(clusterIdOf({ cluster }), before[at][0])
    }
    await sides[0].pods[0].cluster.join(world.node(3).endpoint)
    await world.sleep(5_000)
    t.same(ids(), before)
  })
})

t.test('a cluster that has restarted from snapshots is not treated as young', async (t) => {
  await simulate(SETTINGS, async (world) => {
    const start = async (node: number) => ({
      cluster: await world.join(node, { seeds: [], snapshot: 'snapshot' }),
    })
    const before = await Promise.all([0, 1].map(start))
    await world.sleep(31_000)
    for (const { cluster } of before) await cluster.leave()
    const after = await Promise.all([0, 1].map(start))
    await after[0].cluster.join(world.node(1).endpoint)
    await world.sleep(1_000)
    t.same(after.map(clusterIdOf), before.map(clusterIdOf))
  })
})

t.test("a young cluster does not take the id from a visitor's snapshot", async (t) => {
  for (const initiator of [0, 1]) {
    await simulate(SETTINGS, async (world) => {
      const visit = () => world.join(0, { seeds: [], snapshot: 'snapshot' })
      await (await visit()).leave()
      const visitor = await visit()
      await world.sleep(31_000)
      const cluster = await world.join(1, { seeds: [] })
      const before = clusterIdOf({ cluster })
      await [visitor, cluster][initiator].join(world.node(1 - initiator).endpoint)
      await world.sleep(3_000)
      t.same([cluster.members.length, clusterIdOf({ cluster })], [2, before])
    })
  }
})
