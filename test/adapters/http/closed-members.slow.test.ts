import { createServer } from 'node:http'
import t from 'tap'
import { httpOnRing, pathPart } from '../../../lib/adapters/http/index.js'
import { simulate } from '../../../sim/index.js'

const KEYS = Array.from({ length: 32 }, (_, index) => `k${index}`)

/** Closes the member of node 2, and returns the statuses of the requests that its server then receives. */
function requestAfter(t, close) {
  return simulate({ nodes: 4, seed: 1, checks: false }, async (world) => {
    const join = async (index, options = {}) => {
      const cluster = (await world.join(index, options)).on('fault', () => {})
      world.node(index).run(() => {
        const ring = cluster.ring('web')
        const listener = httpOnRing(ring, { keyOf: pathPart(1) }, (_, response) => response.end())
        createServer(listener).listen(8080)
      })
      return cluster
    }
    const request = (key) =>
      world.node(0).run(async () => (await fetch(`http://node-2:8080/${key}`)).status)
    const requestAll = () => Promise.all(KEYS.map(request))
    const clusters = await Promise.all([0, 1, 2].map((index) => join(index)))
    await world.sleep(5_000)
    const leave = (index) => world.node(index).run(() => clusters[index].leave())
    await close({ world, clusters, join, leave, requestAll })
    const startedAt = world.now
    const statuses = new Set(await requestAll())
    t.ok(world.now - startedAt < 200, `the requests took ${world.now - startedAt} ms`)
    return [...statuses].toSorted()
  })
}

t.test('a superseded member responds with 503 immediately', async (t) => {
  const statuses = await requestAfter(t, async ({ world, clusters, join }) => {
    const ring = clusters[2].ring('web')
    world.stall(2, 20_000)
    await world.sleep(12_000)
    await join(3, { id: 'node-2' })
    await world.until(() => ring.closed, 60_000)
  })
  t.same(statuses, [503])
})

t.test(
  'a member that has left responds with 503 immediately if an owner has left too',
  async (t) => {
    const statuses = await requestAfter(t, async ({ world, leave, requestAll }) => {
      await requestAll()
      await leave(2)
      await leave(1)
      await world.sleep(1_000)
    })
    t.same(statuses, [200, 503])
  },
)

t.test('a member that has left responds with 503 immediately if an owner is new', async (t) => {
  const statuses = await requestAfter(t, async ({ world, join, leave, requestAll }) => {
    await requestAll()
    await leave(2)
    await join(3)
    await world.sleep(5_000)
  })
  t.same(statuses, [200, 503])
})
