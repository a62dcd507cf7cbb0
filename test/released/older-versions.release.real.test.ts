import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`)

// The hosts of these releases do not announce the versions of their entity types.
for (const commit of ['3b821f5', '752816d']) {
  t.test(`slots move by version only once the hosts of ${commit} have left`, async (t) => {
    const seeds: string[] = []
    const join = async (folder: string, options: object) => {
      const gyre = await loadBuild(folder)
      class Counter extends gyre.Entity {
        state = 0
        add(): number {
          return ++this.state
        }
      }
      const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds: [...seeds] })
      t.teardown(() => cluster.close())
      cluster.on('fault', () => {})
      seeds.push(cluster.self.endpoint)
      const all = { ring: { slots: 32 }, migrate: (state: number) => state, ...options }
      const counters = gyre.entities(cluster, 'counters', Counter, all)
      await until(() => cluster.readiness().ready)
      return { cluster, counters, ring: counters.ring }
    }
    const [earlier, now] = [built(commit), process.cwd()]
    const canary = await join(now, { version: 2 })
    await Promise.all(KEYS.map((key) => canary.counters.get(key).add()))
    const caller = await join(earlier, { host: false })
    const silent = await join(earlier, {})
    const old = await join(now, { timeoutMs: 2_000 })
    const rings = [canary, silent, old].map(({ ring }) => ring)
    await until(() => new Set(rings.map(({ viewHash }) => viewHash)).size === 1)
    await Promise.all(rings.map((ring) => ring.settled()))
    const { slotOwners } = old.ring
    const key = KEYS.find((one) => old.ring.owns(one))
    await t.rejects(old.counters.get(key).add(), { message: /that announces no version/ })
    t.same(old.ring.slotOwners, slotOwners)

    await silent.cluster.leave()
    const counts = await Promise.all(KEYS.map((one) => caller.counters.get(one).add()))
    t.same(new Set(counts), new Set([2]), 'a caller of that release follows the slots')
  })
}
