import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { VETO } from '../../lib/cluster/members/outlier-report.js'
import { OUTAGE } from '../../lib/cluster/outliers/outlier-rule.js'
import { encodeUserPacket } from '../../lib/wire/index.js'
import { componentsOf } from '../support/components.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

t.test('a member of 5b6cc5b obeys a yield, and ignores complaints silently', async (t) => {
  const [clusters, rings, faults] = [[], [], []]
  for (const folder of [built('5b6cc5b'), ...Array(3).fill(process.cwd())]) {
    const seeds = clusters.map(({ self }) => self.endpoint)
    const cluster = await (await loadBuild(folder)).joinCluster({ bind: '127.0.0.1:0', seeds })
    t.teardown(() => cluster.close())
    clusters.push(cluster.on('fault', ({ message }) => faults.push(message)))
    rings.push(cluster.ring('work', { slots: 64 }))
  }
  await until(() => rings.every(({ owned }) => owned.length > 0))
  const [older, outlier, ...peers] = clusters
  const packet = encodeUserPacket({ complaint: OUTAGE })
  while (rings[1].owned.length > 0) {
    for (const peer of peers)
      for (const { id } of [older, outlier]) componentsOf(peer).driver.post(id, packet)
    await sleep(500)
  }
  await until(() => rings[0].status.settled && !rings[0].slotOwners.includes(outlier.id))
  t.ok(rings[0].owned.length > 0)
  t.match(older.stats, { messagesMalformed: 0, messagesUnhandled: 0, droppedMalformed: 0 })
  // A member reports itself as slow if the machine is short of CPU time.
  const problems = older.status().troubles.filter(({ code }) => code !== 'SLOW')
  t.same([problems, faults], [[], []])
})

t.test('a memory store vetoes a yield while one of its hosts runs 5b6cc5b', async (t) => {
  const clusters = []
  async function startHost(folder) {
    const { joinCluster, entities, Entity } = await loadBuild(folder)
    const seeds = clusters.slice(-1).map(({ self }) => self.endpoint)
    const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds })
    t.teardown(() => cluster.close())
    clusters.push(cluster.on('fault', () => {}))
    class Counter extends Entity {
      state = 0
      add() {
        return ++this.state
      }
    }
    return entities(cluster, 'work', Counter, { ring: { slots: 32 } })
  }
  let counters
  for (const folder of [built('5b6cc5b'), ...Array(4).fill(process.cwd())])
    counters = await startHost(folder)
  const addToAll = async () => {
    const calls = Array.from({ length: 100 }, (_, key) => counters.get(`key-${key}`).add())
    return [...new Set(await Promise.all(calls))]
  }
  await addToAll()
  const [older, outlier, ...peers] = clusters
  const hasYielded = () => outlier.self.rings[0].hanging === true
  const packet = encodeUserPacket({ complaint: OUTAGE })
  while (outlier.self.outlier === undefined) {
    for (const peer of peers) componentsOf(peer).driver.post(outlier.id, packet)
    await sleep(500)
  }
  t.notOk(hasYielded())
  t.match(JSON.stringify(outlier.status().troubles), /runs an earlier release/)
  t.match(older.stats, { messagesMalformed: 0 })

  await older.leave()
  await until(hasYielded)
  t.same(await addToAll(), [2], 'the member yields after the upgrade')

  await startHost(built('5b6cc5b'))
  await until(() => outlier.self.outlier.veto === VETO.olderHost && !hasYielded())
  t.same(await addToAll(), [3], 'a rollback ends the yield')
})
