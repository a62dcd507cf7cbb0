import t from 'tap'
import { entityStoreTests, memoryStore } from '../../../../lib/entities/index.js'
import { joinCluster } from '../../../../lib/index.js'

// The suite's members have no seeds and listen on loopback, so each serves without a second member.
t.test('the memory store passes the conformance suite', async (t) => {
  const tests = entityStoreTests(memoryStore, { shared: false })
  await Promise.all(tests.map(({ name, run }) => t.resolves(run(), name)))
})

t.test('a member without seeds on loopback serves alone and reports no problem', async (t) => {
  const cluster = await joinCluster({})
  t.teardown(() => cluster.close())
  const table = memoryStore().open({ type: 'carts', cluster, ring: cluster.ring('carts') })
  t.ok(await table.commit('ann', undefined, { etag: '1', data: '' }))
  t.same(cluster.status().adapters?.[0].problems, [])
})

t.test('a stall while a table opens does not fail its first operation', async (t) => {
  const cluster = await joinCluster({})
  t.teardown(() => cluster.close())
  const ring = cluster.ring('carts', { slots: 16 })
  const table = memoryStore().open({ type: 'carts', cluster, ring })
  const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
  const loaded = new Promise((resolve) => {
    // The ring has read its members by then, but the table has not.
    ring.once('change', () => {
      stall()
      resolve(table.load('ann'))
    })
  })
  stall()
  await t.resolves(loaded)
})
