import { join } from 'node:path'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { SHARED_KEYS, loadBuild } from '../../bench/entities/build.js'
import { until } from '../support/until.js'
import { built, nameOf, PREVIOUS_RELEASE } from './releases.js'

const KEYS = Array.from({ length: 30 }, (_, index) => `k${index}`)

t.test(`a member with host: false uses the hosts of ${nameOf(PREVIOUS_RELEASE)}`, async (t) => {
  const seeds: string[] = []
  const faults: string[] = []
  const start = async (folder: string, options: object) => {
    const gyre = await loadBuild(folder)
    class Counter extends gyre.Entity {
      state = 0
      add(): number {
        return ++this.state
      }
    }
    const cluster = await gyre.joinCluster({
      bind: '127.0.0.1:0',
      keys: SHARED_KEYS,
      seeds: [...seeds],
    })
    t.teardown(() => cluster.close())
    seeds.push(cluster.self.endpoint)
    cluster.on('fault', ({ message }: Error) => faults.push(message))
    return {
      gyre,
      cluster,
      type: gyre.entities(cluster, 'counters', Counter, { store: gyre.memoryStore(), ...options }),
    }
  }
  const { gyre, cluster, type } = await start(process.cwd(), { host: false })
  const startHost = () => start(built(PREVIOUS_RELEASE), { ring: { slots: 16 } })
  const hosts = [await startHost(), await startHost()]
  const add = async () => [...new Set(await Promise.all(KEYS.map((key) => type.get(key).add())))]
  t.same(await add(), [1])
  await until(() => type.ring.status.settled && type.ring.status.shares.length === 2)
  const file = join(t.testdir(), 'counters.jsonl')
  t.same(await gyre.exportEntities(cluster, 'counters', file), { exported: KEYS.length })
  const { revision } = await type.inspect('k0')
  await type.repair('k0', { action: 'replace', revision, state: 4 })
  await t.rejects(
    type.repair('k0', { action: 'replace', revision, state: 3 }),
    /has changed since it was inspected/,
  )
  await type.repair('k0', { action: 'replace', overwrite: true, state: 5 })
  t.match(await type.inspect('k0'), { state: 5 })
  await gyre.importEntities(cluster, file, { overwrite: true })
  await hosts[0].cluster.leave()
  t.same(await add(), [2])
  t.same([faults, type.ring.owned, hosts[1].cluster.stats.messagesMalformed], [[], [], 0])
})
