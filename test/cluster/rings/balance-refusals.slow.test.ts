import { once } from 'node:events'
import t from 'tap'
import { OverloadDetector } from '../../../lib/base/load/overload-detector.js'
import { balanceNotes } from '../../../lib/cli/admin/load-view.js'
import { Entity, EntityTask, entities } from '../../../lib/entities/index.js'
import type { ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { withRings } from './with-rings.js'

const wait = (ms: number): Promise<void> => new Promise((end) => setTimeout(end, ms))
const ignore = (): void => {}

function keysOn(ring: ClusterRing): string[] {
  return Array.from({ length: 200 }, (_, index) => `${index}`).filter((key) => ring.owns(key))
}

t.test('the status names each member that accepts no slots, and the reason', async (t) => {
  await withRings(3, { balance: true, slots: 8 }, async (world, [full], rings) => {
    full.memory.chargeStored(0.8 * full.memory.limitBytes)
    rings[1].eachKey(ignore)
    rings[2].handle('slow', () => wait(1_500), { inFlightMax: 1 })
    const keys = keysOn(rings[2])
    for (let tick = 0; tick < 40; tick++, await world.sleep(500)) {
      rings[2].forward('slow', keys[tick], Buffer.of(), { timeoutMs: 1_000 }).catch(ignore)
    }
    t.same(balanceNotes(rings[1].status).slice(-3), [
      'no slots move to node-0 (it is short of memory)',
      'no slots move to node-1 (it has not set its list of keys)',
      'no slots move to node-2 (it is overloaded)',
    ])
    full.memory.chargeStored(-0.8 * full.memory.limitBytes)
    await world.sleep(30_000)
    const { status } = rings[1]
    t.same(
      status.shares.map(({ refusesSlots }) => refusesSlots),
      [undefined, 'keys', undefined],
    )
    const shares = [{ id: 'old', owned: 1, due: 1, refusesSlots: 'unknown' } as const]
    t.same(balanceNotes({ ...status, shares }), ['no slots move to old'])
  })
})

t.test('a member whose workers keep throwing is barred, and holds no further keys', async (t) => {
  await withRings(2, { balance: true, slots: 16 }, async (world, clusters, rings) => {
    const own = rings[1].owned
    const keys = [...keysOn(rings[0]), ...keysOn(rings[1]).slice(0, 5)]
    clusters[1].on('fault', ignore)
    rings[0].eachKey(({ signal }) => once(signal, 'abort')).set(keys)
    rings[1].eachKey(() => Promise.reject(new Error('the secret is wrong'))).set(keys)
    await world.sleep(90_000)
    t.same([rings[1].owned, rings[0].status.shares[1].refusesSlots], [own, 'failures'])
  })
})

t.test('waits for the store or for one key are no lack of capacity', async (t) => {
  const results = (['cpu', 'limit', 'store', 'key'] as const).map((bottleneck) => {
    const detector = new OverloadDetector(() => 0)
    for (let now = 0; now < 11_000; now += 100) detector.waited(now, bottleneck, 'a', true)
    return detector.lacksCapacity(11_000)
  })
  t.same(results, [true, true, false, false])
})

t.test('a host reports its failed calls, its tasks and its overload to the balancer', async (t) => {
  class Job extends Entity {
    state = 0
    local = new EntityTask(this, 'local', () => wait(20_000), ignore)
    start(): void {
      this.local.start()
    }
    fail(): void {
      throw new Error('the disk is full')
    }
    slow(): Promise<void> {
      return wait(200)
    }
  }
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const node = world.node(0)
    const options = { store: node.store.entities, maxTurns: 1, ring: { slots: 8, balance: true } }
    const jobs = node.run(() => entities(cluster, 'jobs', Job, options))
    await jobs.get('a').start()
    const { ring } = jobs
    const { meter } = ring.peers
    for (let tick = 0; tick < 50; tick++, await world.sleep(100))
      await jobs.get('b').fail().catch(ignore)
    const latest = meter?.work.latestOf(ring.slotOf('b'))
    t.ok(latest && latest.work <= 1 && latest.failures >= 15, JSON.stringify(latest))
    t.same([meter?.slotsWithTasks, meter?.isOverloaded], [new Set([ring.slotOf('a')]), false])
    const calls = Array.from({ length: 70 }, (_, key) => jobs.get(`${key}`).slow().catch(ignore))
    await Promise.all(calls)
    await world.sleep(4_000)
    t.same([meter?.slotsWithTasks.size, ring.status.shares[0].refusesSlots], [0, 'overload'])
  })
})
