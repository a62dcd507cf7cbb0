import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const [OLD, NEW] = [built(PREVIOUS_RELEASE), process.cwd()]
/** No copy expires during the test. */
const COPY_MS = 60_000

t.test(`a cache that is shared with ${nameOf(PREVIOUS_RELEASE)} loses no deletion`, async (t) => {
  const [seeds, rings, caches] = [[], [], []]
  let version = 0
  for (const folder of [OLD, OLD, NEW, NEW]) {
    const { joinCluster, cacheOnRing } = await loadBuild(folder, ['.', './cache'])
    const cluster = await joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS, seeds: [...seeds] })
    t.teardown(() => cluster.close())
    seeds.push(cluster.self.endpoint)
    rings.push(cluster.ring('prices', { slots: 16 }))
    caches.push(cacheOnRing(rings.at(-1), { load: async () => version, copyMs: COPY_MS }))
  }
  await until(() => rings.every(({ owned }) => owned.length > 0), 30_000)
  await Promise.all(rings.map((ring) => ring.settled()))
  const keys = Array.from({ length: 40 }, (_, id) => [id, `key ${id}`]).flat()
  const readAll = () => Promise.all(caches.flatMap((cache) => keys.map((key) => cache.get(key))))
  for (const cache of caches) {
    await readAll()
    version++
    await Promise.all(keys.map((key) => cache.delete(key)))
    t.same(
      new Set(await readAll()),
      new Set([version]),
      `deletion ${version} has reached every member`,
    )
  }
})
