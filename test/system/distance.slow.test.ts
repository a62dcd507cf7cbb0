import t from 'tap'
import type { Cluster, ClusterOptions } from '../../lib/index.js'
import { DROP, PASS, simulate, type SimulatedWorld } from '../../sim/index.js'
import { StatefulMember } from '../cluster/rings/stateful-members.js'

// Tests clusters whose members are far apart, with the default options.

const NODES = 6

/** Runs a test on a cluster whose members are spread over sites that are `oneWayMs` apart. */
function withSites(
  {
    sites = NODES,
    oneWayMs = 0.5,
    ...options
  }: { sites?: number; oneWayMs?: number } & ClusterOptions,
  test: (world: SimulatedWorld, clusters: Cluster[]) => Promise<void>,
): Promise<void> {
  const network = { sites, siteLatency: { kind: 'constant', ms: oneWayMs } } as const
  return simulate({ nodes: NODES, network }, async (world) => {
    const clusters = await world.joinAll(options)
    await world.sleep(5_000)
    await test(world, clusters)
  })
}

function total(clusters: Cluster[], counter: 'accusations' | 'verdicts' | 'datagramsSent'): number {
  return clusters.reduce((sum, { stats }) => sum + stats[counter], 0)
}

/** Returns the number of accusations that the members make within the given time. */
async function accusationsWithin(world: SimulatedWorld, clusters: Cluster[], ms: number) {
  const before = total(clusters, 'accusations')
  await world.sleep(ms)
  return total(clusters, 'accusations') - before
}

/** Kills the last member or crashes its host, and returns the time until all others detect it. */
async function detectionMs(world: SimulatedWorld, clusters: Cluster[], fault: 'kill' | 'crash') {
  const [startedAt, last] = [world.now, clusters.length - 1]
  world[fault](last)
  const isDetected = (one: Cluster) => one.member(`node-${last}`)?.state === 'faulty'
  await world.until(() => clusters.slice(0, last).every(isDetected), 30_000)
  return world.now - startedAt
}

/** Delays the packets to and from the given nodes, and returns a function that ends the delay. */
function delay(world: SimulatedWorld, nodes: number[], ms: number, jitterMs = 0): () => void {
  return world.rule({
    judge(packet) {
      if (nodes.includes(packet.source) || nodes.includes(packet.target))
        packet.delayUs += Math.round(1_000 * (ms + jitterMs * packet.draw(1)))
      return PASS
    },
  })
}

t.test('a killed process is detected within 0.6 s at 75 ms one way', async (t) => {
  await withSites({ oneWayMs: 75 }, async (world, clusters) => {
    const ms = await detectionMs(world, clusters, 'kill')
    t.ok(ms <= 600, `detected after ${ms} ms`)
  })
})

t.test('distant members are not suspected, and cause no additional traffic', async (t) => {
  for (const sites of [2, NODES]) {
    await withSites({ sites, oneWayMs: 150 }, async (world, clusters) => {
      const sent = total(clusters, 'datagramsSent')
      t.equal(await accusationsWithin(world, clusters, 20_000), 0)
      t.ok(total(clusters, 'datagramsSent') - sent < 20 * NODES * 2.1, 'probes remain paired')
      const ms = await detectionMs(world, clusters, 'crash')
      t.ok(ms < 5_500, `a crashed host is detected after ${ms} ms`)
    })
  }
})

t.test('explicit timeouts do not adapt to the distance', async (t) => {
  const protocol = { probeTimeoutMs: 150, relayBudgetMs: 100 }
  await withSites({ oneWayMs: 150, protocol }, async (world, clusters) => {
    t.ok((await accusationsWithin(world, clusters, 10_000)) > 0)
  })
})

t.test('the wan profile works across regions', async (t) => {
  await withSites({ oneWayMs: 150, profile: 'wan' }, async (world, clusters) => {
    t.equal(await accusationsWithin(world, clusters, 20_000), 0)
    t.ok((await detectionMs(world, clusters, 'kill')) < 1_500)
  })
})

t.test('timeouts follow a latency that rises suddenly, jitters and falls again', async (t) => {
  await withSites({}, async (world, clusters) => {
    const stop = delay(world, [0, 1, 2, 3, 4, 5], 120, 120)
    await world.sleep(8_000)
    t.equal(await accusationsWithin(world, clusters, 20_000), 0)
    t.equal(total(clusters, 'verdicts'), 0)
    stop()
    await world.sleep(10_000)
    const ms = await detectionMs(world, clusters, 'kill')
    t.ok(ms < 250, `detected after ${ms} ms`)
  })
})

t.test('all members measure a distant member after its first refutation', async (t) => {
  await simulate({ nodes: 16 }, async (world) => {
    const clusters = await world.joinAll()
    await world.sleep(2_000)
    delay(world, [15], 150)
    const others = clusters.slice(0, 15)
    await world.sleep(3_000)
    t.equal(await accusationsWithin(world, others, 10_000), 0)
    t.equal(total(clusters, 'verdicts'), 0)
  })
})

t.test('pauses of a member do not delay the detection of its failure', async (t) => {
  await withSites({}, async (world, clusters) => {
    for (let i = 0; i < 8; i++) {
      world.stall(5, 800)
      await world.sleep(1_000)
    }
    const ms = await detectionMs(world, clusters, 'kill')
    t.ok(ms < 250, `detected after ${ms} ms`)
  })
})

t.test('a distant member that is reachable only over TCP is not suspected', async (t) => {
  await withSites({ oneWayMs: 150 }, async (world, clusters) => {
    world.rule({
      judge: ({ stream, source, target }) =>
        !stream && [source, target].includes(5) ? DROP : PASS,
    })
    t.equal(await accusationsWithin(world, clusters, 15_000), 0)
  })
})

t.test('a ring uses direct paths and hands off its state at 300 ms one way', async (t) => {
  await withSites({ oneWayMs: 300 }, async (world, clusters) => {
    const members = clusters.map((one) => new StatefulMember(one, one.ring('jobs', { slots: 16 })))
    for (const member of members) {
      member.carry()
      member.ring.peers.handle('name', () => Buffer.from(member.cluster.id))
    }
    await Promise.all(members.map(({ ring }) => ring.settled({ timeoutMs: 30_000 })))
    for (const member of members) member.fill()
    const names = await members[0].ring.peers.requestAll('name', Buffer.of())
    t.equal(names.length, members[0].ring.peers.members.length)
    await world.sleep(12_000)
    const dialers = clusters.map((one) => (one as any).components.messenger.dialer)
    t.same(
      dialers.map(({ detours, failures }) => detours + failures),
      Array(NODES).fill(0),
    )
    await Promise.all([clusters[4].leave(), clusters[5].leave()])
    await world.until(
      () => members.slice(0, 4).flatMap(({ intact }) => intact).length === 16,
      5_000,
    )
    t.same(
      members.flatMap(({ messages }) => messages),
      [],
    )
  })
})
