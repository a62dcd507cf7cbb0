import t from 'tap'
import { simulate } from '../../../../sim/index.js'

/** Starts two members that elect a leader through the shared database. */
async function elect(world, areSeparate, faults = []) {
  const clusters = []
  for (const index of [0, 1]) {
    const node = world.node(index)
    const cluster = await node.join(areSeparate ? { seeds: [] } : {})
    cluster.on('fault', ({ code, message }) => faults.push(`${index} ${code} ${message}`))
    node.run(() => cluster.ring('leader', { slots: 1, mode: 'lease', leases: node.store.leases }))
    clusters.push(cluster)
    await world.sleep(10_000)
  }
  return clusters
}

const messagesOf = (cluster) =>
  cluster
    .status()
    .troubles.map(({ message }) => message)
    .join('; ')

t.test('the status names another cluster of the same name that holds the leases', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [staging, production] = await elect(world, true)
    await world.sleep(10_000)
    t.match(messagesOf(production), /no owner, because another cluster named "\w+" keeps renewing/)
    t.equal(messagesOf(staging), '')
    await staging.leave()
    await world.sleep(15_000)
    t.equal(messagesOf(production), '')
  })
})

t.test('a member whose leases belong to another cluster reports one fault', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const faults = []
    await elect(world, true, faults)
    await world.sleep(120_000)
    t.match(faults, { length: 1, 0: /^1 UNOWNED .*another cluster.*its own name/ })
  })
})

t.test('a partition of members that have held leases reports no other cluster', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [clusters, faults] = [await world.joinAll(), []]
    for (const [index, cluster] of clusters.entries()) {
      cluster.on('fault', ({ message }) => faults.push(message))
      const node = world.node(index)
      node.run(() => cluster.ring('jobs', { slots: 16, mode: 'lease', leases: node.store.leases }))
    }
    await world.sleep(20_000)
    world.partition([[0], [1]])
    await world.sleep(60_000)
    t.match(clusters.map(messagesOf), [/keeps renewing/, /keeps renewing/])
    t.notMatch(faults.join(), 'another cluster')
  })
})

t.test('the lease of a crashed owner is not blamed on another cluster', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await elect(world, false)
    const leader = clusters.findIndex((one) => one.ring('leader').owned.length > 0)
    world.kill(leader)
    const seen = new Set()
    for (let step = 0; step < 300; step++) {
      await world.sleep(100)
      seen.add(messagesOf(clusters[1 - leader]))
    }
    t.match([...seen].join(), 'has no owner')
    t.notMatch([...seen].join(), 'another cluster')
  })
})
