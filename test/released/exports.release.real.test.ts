import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { SharedStore } from '../support/accounts.js'
import { until } from '../support/until.js'
import { noRedis, startRedis } from '../support/redis.js'
import { built } from './releases.js'

/** The last release that does not detect a change of the Redis server during a listing. */
const RELEASE = '82a4037'
const COUNT = 700

/** Exports through a current member, while the release owns every slot. */
async function exportBesideRelease(t: Test, storeOf: (gyre: any) => unknown) {
  const keys = [randomBytes(32).toString('base64')]
  const start = async (folder: string, options: object) => {
    const gyre = await loadBuild(folder)
    class Counter extends gyre.Entity {
      state = 0
      add(): void {
        this.state++
      }
    }
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys, ...options })
    t.teardown(() => cluster.close())
    const settings = { store: storeOf(gyre), ring: { slots: 4 } }
    return { gyre, cluster, type: gyre.entities(cluster, 'counters', Counter, settings) }
  }
  const old = await start(built(RELEASE), {})
  await Promise.all(Array.from({ length: COUNT }, (_, n) => old.type.get(`k${n}`).add()))
  const seeds = [old.cluster.self.endpoint]
  const { gyre, cluster, type } = await start(process.cwd(), { seeds, weight: 0 })
  await until(() => type.ring.owner('k0')?.member.id === old.cluster.id)
  return gyre.exportEntities(cluster, 'counters', join(t.testdir(), 'counters.jsonl'))
}

t.test('an export from Redis warns of an owner that runs 0.6.0', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  const client = new Redis({ path: server.path })
  t.teardown(() => {
    client.disconnect()
    return server.stop()
  })
  const result = await exportBesideRelease(t, (gyre) => gyre.redisStore({ client }))
  t.match(result, { exported: COUNT, warning: /unverified.*finish the upgrade/ })
})

t.test('an export from another store has no such warning', async (t) => {
  const store = new SharedStore()
  t.strictSame(await exportBesideRelease(t, () => store), { exported: COUNT })
})
