import t from 'tap'
import type { Cluster } from '../../../../lib/index.js'
import { NOTHING } from '../requests.js'
import { withRings } from '../with-rings.js'

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const codeOf = (request: Promise<unknown>) =>
  request.then(
    () => 'ok',
    ({ code }) => code,
  )
const overloadOf = (cluster: Cluster) =>
  cluster.status().troubles.find(({ code }) => code === 'OVERLOADED')

t.test('a burst on a full route backs off, and still leaves no place unused', async (t) => {
  await withRings(2, {}, async (_world, clusters, rings) => {
    rings[1].handle('pay', () => sleep(100), { inFlightMax: 4 })
    t.same(clusters[1].status().adapters, [], 'a route that has not waited reports nothing')
    const keys = Array.from({ length: 600 }, (_, n) => `${n}`).filter((key) => rings[1].owns(key))
    const requests = keys.slice(0, 180).map((key) => rings[0].forward('pay', key, NOTHING))
    t.same(
      new Set(await Promise.all(requests.map(codeOf))),
      new Set(['ok']),
      '4.5 s of work fit into 5 s',
    )
    const { requestsRefused } = clusters[1].status().adapters![0].counters!
    t.ok(requestsRefused > 176 && requestsRefused < 20 * 180, `${requestsRefused} refusals`)
    t.match(clusters[0].status().adapters![0], {
      adapter: 'routes',
      histograms: { waitMs: { count: 176 } },
    })
  })
})

t.test('an abort or a close ends the backoff of a request immediately', async (t) => {
  await withRings(1, {}, async (world, clusters, [ring]) => {
    ring.handle('pay', () => sleep(50_000), { inFlightMax: 1 })
    const control = new AbortController()
    const forward = (key: string, signal?: AbortSignal) =>
      codeOf(ring.forward('pay', key, NOTHING, { signal, timeoutMs: 60_000 }))
    const [, aborted, closed] = [forward('a'), forward('b', control.signal), forward('c')]
    await world.sleep(10_000)
    const startedAt = world.now
    control.abort()
    t.equal(await aborted, 'ABORTED')
    void clusters[0].close()
    t.equal(await closed, 'CLOSED')
    t.ok(world.now - startedAt < 50)
  })
})

for (const [name, options, isHot, message] of [
  ['the limit of a route', { inFlightMax: 1 }, false, /free place \(inFlightMax\)$/],
  ['a hot key', { exclusive: true, queueMax: 2 }, true, /same key; the busiest key is "hot"$/],
  ['a pool that the handler awaits', {}, false, /such as a connection pool$/],
] as const) {
  t.test(`the status reports requests that wait for ${name}`, async (t) => {
    await withRings(1, {}, async (world, [cluster], [ring]) => {
      let pool = Promise.resolve()
      ring.handle('pay', () => (pool = pool.then(() => sleep(200))), options)
      for (let n = 0; n < 300; n++) {
        void codeOf(ring.forward('pay', isHot ? 'hot' : `${n}`, NOTHING))
        await world.sleep(100)
      }
      t.match(overloadOf(cluster), { message, urgent: false, ring: 'jobs' })
      t.match(overloadOf(cluster)?.message, /^route "pay" of ring "jobs" is overloaded/)
      await world.sleep(50_000)
      t.equal(overloadOf(cluster), undefined)
    })
  })
}
