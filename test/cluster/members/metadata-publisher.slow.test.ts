import t from 'tap'
import type { Cluster } from '../../../lib/cluster/index.js'
import { SUSPECT } from '../../../lib/membership/core/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'

const metaOf = (viewer: Cluster, { id }: Cluster): string =>
  String(Buffer.from(viewer.member(id)!.meta))

function exhaustBurst(cluster: Cluster): void {
  for (let change = 0; change < 20; change++) cluster.setMeta(Buffer.from(`change ${change}`))
}

t.test('frequent changes of meta are coalesced, and the latest is published', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const [own, peer] = await world.joinAll()
    const [events, lags] = [[] as string[], [] as number[]]
    own.on('member', ({ isSelf, meta }) => void (isSelf && events.push(String(Buffer.from(meta)))))
    const { incarnation } = own.self
    for (let change = 0; change < 600; change++) {
      own.setMeta(Buffer.from(`${change}`))
      if (metaOf(own, own) !== `${change}`) t.fail('the local member sees its change immediately')
      await world.sleep(100)
      lags.push(change - Number(metaOf(peer, own)))
    }
    await world.sleep(1_500)
    t.equal(metaOf(peer, own), '599')
    t.ok(Math.max(...lags) <= 14, 'the peer lags by about one second')
    t.equal(own.self.incarnation - incarnation, 8 + Math.ceil(59_900 / 1_100))
    t.same(
      events,
      lags.map((_, change) => `${change}`),
      'each change causes one local event',
    )
  })
})

t.test('a drain is as fast while every member keeps changing its meta', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 8 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const ownsSlots = (): boolean => Array.from({ length: 99 }).some((_, key) => rings[0].owns(key))
    t.ok(ownsSlots())
    clusters[0].setTraits({ weight: 0 })
    for (let change = 0; change < 10; change++) {
      for (const cluster of clusters) cluster.setMeta(Buffer.from(`${change}`))
      await world.sleep(50)
    }
    t.notOk(ownsSlots())
  })
})

const ANNOUNCEMENTS: Record<string, (cluster: Cluster) => unknown> = {
  'a change of the weight': (cluster) => cluster.setTraits({ weight: 2 }),
  'a new ring': (cluster) => cluster.ring('jobs', { slots: 4 }),
  'a refutation': (cluster) => {
    const { loop, node } = componentsOf(cluster).driver
    loop.input((now) => node.learn(now, [{ ...node.record, word: node.record.word | SUSPECT }]))
  },
  'a leave': (cluster) => void cluster.leave(),
}
for (const [name, announce] of Object.entries(ANNOUNCEMENTS)) {
  t.test(`${name} is announced immediately, with the latest meta`, async (t) => {
    await simulate({ nodes: 2, checks: false }, async (world) => {
      const [own, peer] = await world.joinAll()
      await world.sleep(2_000)
      exhaustBurst(own)
      await world.sleep(300)
      t.equal(metaOf(peer, own), 'change 7')
      announce(own)
      await world.sleep(300)
      // The member list keeps the earlier value if a leave overtakes the preceding datagram.
      const { table } = componentsOf(peer).driver.node
      t.match(String(Buffer.from(table.meta(table.findId(own.id)))), 'change 19')
      await world.sleep(5_000)
      t.equal(peer.member(own.id)?.state, own.closed ? 'left' : 'alive')
    })
  })
}

t.test('invalid meta is rejected synchronously while changes are coalesced', async (t) => {
  await simulate({ nodes: 2, checks: false }, async (world) => {
    const [own, peer] = await world.joinAll({ protocol: { mtuBytes: 600 } })
    exhaustBurst(own)
    for (const meta of [new Uint8Array(2_000), new Uint8Array(700), 'text', undefined]) {
      t.throws(() => own.setMeta(meta as Uint8Array), { code: 'BAD_OPTION' })
    }
    const reused = Buffer.from('last')
    own.setMeta(reused)
    reused.fill(0)
    await world.sleep(2_000)
    t.same([metaOf(own, own), metaOf(peer, own)], ['last', 'last'])
  })
})

t.test(
  'coalesced meta is published after other changes have used up the incarnations',
  async (t) => {
    await simulate({ nodes: 1, checks: false }, async (world) => {
      const own = await world.join(0)
      const { node, loop } = componentsOf(own).driver
      loop.input((now) => node.outbid(now, node.epochSeconds(now) + 43_190))
      exhaustBurst(own)
      loop.input((now) => node.outbid(now, own.self.incarnation + 5))
      own.setMeta(Buffer.from('latest'))
      const { incarnation } = own.self
      await world.sleep(2_000)
      t.equal(own.self.incarnation, incarnation)
      await world.sleep(10_000)
      t.equal(own.self.incarnation, incarnation + 1)
    })
  },
)

t.test('a process with frequent changes of meta does not end its replacement', async (t) => {
  await simulate({ nodes: 4, checks: false }, async (world) => {
    const seeds = [world.node(0).endpoint]
    for (const index of [0, 1]) await world.join(index, { seeds })
    const old = await world.join(2, { id: 'api', seeds })
    const publish = (): void => void (old.closed || old.setMeta(Buffer.from(`${world.now}`)))
    world.node(2).run(() => setInterval(publish, 500))
    await world.sleep(200_000)
    const heal = world.partition([[2], [0, 1, 3]])
    await world.sleep(10_000)
    const replacement = await world.join(3, { id: 'api', seeds })
    await world.sleep(5_000)
    heal()
    await world.sleep(60_000)
    t.same([old.closed, replacement.closed], [true, false])
  })
})
