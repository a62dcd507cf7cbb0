import t from 'tap'
import type { Cluster, ClusterOptions } from '../../../lib/cluster/index.js'
import { RememberedPeers } from '../../../lib/cluster/joining/remembered-peers.js'
import type { ClusterComponents } from '../../../lib/cluster/wiring.js'
import { LEFT, parseEndpoint } from '../../../lib/membership/core/index.js'
import { simulate } from '../../../sim/index.js'

type World = Parameters<Parameters<typeof simulate>[1]>[0]

function helpers(world: World) {
  const faults: string[] = []
  const join = async (index: number, id: string, seeds: number[], options: ClusterOptions = {}) => {
    const endpoints = seeds.map((seed) => world.processAt(seed).endpoint)
    const cluster = await world.join(index, { id, seeds: endpoints, ...options })
    cluster.on('fault', ({ code }) => void faults.push(code))
    return cluster
  }
  return { join, mergers: () => faults.filter((code) => code === 'CLUSTERS_MERGED').length }
}

const ids = ({ members }: Cluster): string => members.map(({ id }) => id).join(' ')

for (const pauseMs of [0, 5_000]) {
  t.test(`another cluster that reuses an address after ${pauseMs} ms stays separate`, async (t) => {
    await simulate({ nodes: 5, checks: false }, async (world) => {
      const { join } = helpers(world)
      const prod = await join(0, 'prod-1', [])
      await join(1, 'prod-2', [0])
      const staging = await join(3, 'staging-1', [])
      await world.sleep(2_000)
      world.crash(1)
      await world.sleep(pauseMs)
      await join(1, 'staging-2', [3])
      // The other cluster has reused the crashed member's address. If the crash has not been
      // detected yet, gossip about this join is therefore sent to the other cluster.
      await join(2, 'prod-3', [0])
      await world.sleep(25_000)
      t.same([ids(prod), ids(staging)], ['prod-1 prod-3', 'staging-1 staging-2'])
    })
  })
}

for (const format of ['current', 'without ids']) {
  t.test(
    `a member that restarts from a snapshot (${format}) rejoins only its own cluster`,
    async (t) => {
      const snapshot = 'snapshot.json'
      await simulate({ nodes: 4, checks: false }, async (world) => {
        const { join } = helpers(world)
        await join(1, 'prod-2', [])
        await join(0, 'prod-1', [1])
        const first = await join(2, 'prod-3', [1], { snapshot })
        await world.sleep(1_000)
        await first.close()
        if (format !== 'current') {
          const { disk } = world.node(2)
          const content = JSON.parse(String(disk.get(snapshot))) as object
          disk.set(snapshot, JSON.stringify({ ...content, ids: undefined }))
        }
        for (const index of [0, 2]) world.kill(index)
        const staging = await join(0, 'staging-1', [])
        const restarted = await join(2, 'prod-3', [], { snapshot })
        await world.sleep(25_000)
        t.same([ids(restarted), ids(staging)], ['prod-2 prod-3', 'staging-1'])
        await restarted.close()
      })
    },
  )
}

t.test(
  'members that started alone and meet later are not reported as merged clusters',
  async (t) => {
    await simulate({ nodes: 5, checks: false }, async (world) => {
      const { join, mergers } = helpers(world)
      for (const index of [0, 1, 2]) await join(index, `early-${index}`, [4])
      await world.sleep(40_000)
      const bridge = await join(3, 'bridge', [0, 1, 2])
      await world.sleep(30_000)
      t.equal(bridge.members.length, 4)
      t.equal(mergers(), 0)
    })
  },
)

t.test(
  'a merge is reported if a member moves to another cluster with the same id and address',
  async (t) => {
    await simulate({ nodes: 5, checks: false }, async (world) => {
      const { join, mergers } = helpers(world)
      const prod = await join(0, 'prod-1', [])
      await join(1, 'prod-2', [0])
      await join(2, 'moved', [0])
      await join(3, 'staging-1', [])
      await join(4, 'staging-2', [3])
      await world.sleep(40_000)
      world.kill(2)
      await world.sleep(2_000)
      await join(2, 'moved', [3])
      await world.sleep(25_000)
      t.equal(prod.members.length, 5)
      t.equal(mergers(), 5)
    })
  },
)

t.test('a member without UDP survives a restart of its TCP proxy', async (t) => {
  await simulate({ nodes: 5, checks: false }, async (world) => {
    const { join } = helpers(world)
    const states = new Set<string>()
    for (const index of [0, 1, 2, 3, 4]) {
      const cluster = await join(index, `member-${index}`, [0])
      cluster.on('member', ({ state }) => void states.add(state))
    }
    await world.sleep(2_000)
    const isBlocked = (p: { stream: unknown; source: number; target: number }): boolean =>
      !p.stream && (p.source === 0 || p.target === 0)
    world.rule({ judge: (packet) => (isBlocked(packet) ? 2 : 0) })
    for (let restart = 0; restart < 5; restart++) {
      await world.sleep(10_000)
      const guest = world.processAt(0)
      guest.refuses = true
      for (const end of guest.ends) {
        end.kill()
        end.listener?.onClose()
      }
      await world.sleep(400)
      guest.refuses = false
    }
    await world.sleep(2_000)
    t.notOk(states.has('faulty'))
  })
})

t.test('status() lists the 256 latest departures and counts the rest', async (t) => {
  await simulate({ nodes: 1, checks: false }, async (world) => {
    const cluster = await world.join(0, { seeds: [] })
    const { node, loop } = (cluster as unknown as { components: ClusterComponents }).components
      .driver
    for (let n = 0; n < 300; n++) {
      const record = { ...node.record, id: Buffer.from(`pod-${n}`) }
      loop.input((now) => node.learn(now, [record, { ...record, word: record.word | LEFT }]))
      await world.sleep(1)
    }
    const { members, unlistedDepartures } = cluster.status()
    t.same([members.length, unlistedDepartures], [257, 44])
    t.ok(members.some(({ id }) => id === 'pod-299'))
    t.equal(cluster.member('pod-0'), undefined)
  })
})

t.test('a snapshot address that is also a seed, or cannot be verified, is trusted', async (t) => {
  const [seed, other] = ['10.0.0.1:1', '10.0.0.2:1'].map(parseEndpoint)
  const given = { find: async () => ({ endpoints: [seed], failures: [] }) }
  const past = { incarnation: 1, genesis: 7, endpoints: [seed, other] }
  const peers = new RememberedPeers(given, past)
  await peers.discovery.find()
  t.same([peers.expectedAt(seed), peers.expectedAt(other)], [undefined, []])
  t.equal(new RememberedPeers(given, { ...past, genesis: 0 }).expectedAt(other), undefined)
})

t.test('an address from the snapshot is verified, but other addresses are not', async (t) => {
  const [remembered, other] = ['10.0.0.1:7946', '10.0.0.2:7946'] as never[]
  const find = async () => ({ endpoints: [], failures: [] })
  const past = { endpoints: [remembered], ids: ['a'], genesis: 1 }
  const peers = new RememberedPeers({ find }, past as never)
  t.same([peers.expectedAt(remembered), peers.expectedAt(other)], [['a'], undefined])
})
