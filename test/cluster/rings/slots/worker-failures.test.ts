import t from 'tap'
import type { Cluster, ClusterRing, GyreError } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'

const KEYS = Array.from({ length: 400 }, (_, index) => `feed-${index}`)
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

interface Scene {
  readonly world: Parameters<Parameters<typeof simulate>[1]>[0]
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly errors: string[]
}

async function withRing(body: (scene: Scene) => Promise<void>): Promise<void> {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const errors: string[] = []
    const error = (_: object, message: string) => void errors.push(message.split('\n')[0])
    const [cluster] = await world.joinAll({ logger: { debug() {}, info() {}, warn() {}, error } })
    const ring = cluster.ring('feeds', { slots: 2 })
    await ring.settled()
    await body({ world, cluster, ring, errors })
  })
}

t.test('workers that keep failing are a problem until they have run for 30 s', async (t) => {
  await withRing(async ({ world, cluster, ring }) => {
    const faults: GyreError[] = []
    cluster.on('fault', (fault) => void faults.push(fault))
    let error: string | undefined = 'timeout'
    const list = ring.eachKey(async ({ key }) => {
      for (;;) {
        if (error !== undefined && key !== 'healthy') throw new Error(error)
        await sleep(1_000)
      }
    })
    list.set(['healthy', ...KEYS.slice(0, 7)])
    await world.sleep(9_000)
    t.same(cluster.status().troubles, [], 'a short outage is no problem')
    error = 'the password has expired'
    await world.sleep(51_000)
    const { troubles, adapters } = cluster.status()
    t.match(troubles, [
      {
        code: 'WORKERS_FAILING',
        ring: 'feeds',
        urgent: false,
        sinceMs: 60_000,
        publicMessage: /^7 of the workers in ring "feeds" keep failing$/,
        message: /key "feed-0", .* and others, and the latest error is "the password has expired"$/,
      },
    ])
    t.match(adapters, [{ adapter: 'workers', name: 'feeds', gauges: { failingWorkers: 7 } }])
    t.ok(adapters![0].counters!.workerFailures >= 7 * 9)
    t.equal(cluster.readiness().ready, true)
    t.equal(faults.length, 7, 'a listener receives the first failure of every worker')

    list.set(['healthy', KEYS[0]])
    t.match(cluster.status().troubles, [{ message: /^1 of .* keeps failing; .* "feed-0", and/ }])
    error = undefined
    await world.sleep(70_000)
    t.same(cluster.status().troubles, [])
    error = 'timeout'
    await world.sleep(2_000)
    t.same([faults.length, cluster.status().troubles], [8, []], 'a new series starts')
  })
})

t.test('the problem names the slots of each, and ends when the workers return', async (t) => {
  await withRing(async ({ world, cluster, ring }) => {
    let isBroken = true
    ring.each(() => (isBroken ? Promise.reject('down') : undefined))
    await world.sleep(20_000)
    t.match(cluster.status().troubles, [{ message: /affects slot 0, slot 1, and .* "down"$/ }])
    isBroken = false
    await world.sleep(20_000)
    t.same(cluster.status().troubles, [])
    await ring.leave()
    t.same(cluster.status().adapters, [])
  })
})

t.test('in a shared outage, the restarts spread out, and the log has a summary', async (t) => {
  await withRing(async ({ world, ring, errors }) => {
    const perSecond = new Map<number, number>()
    const startedAt = world.now
    const list = ring.eachKey(({ key }) => {
      const second = Math.floor((world.now - startedAt) / 1_000)
      if (second >= 40) perSecond.set(second, (perSecond.get(second) ?? 0) + 1)
      throw new Error(key === 'feed-200' ? 'not found' : 'down')
    })
    list.set(KEYS)
    await world.sleep(120_000)
    t.ok(Math.max(...perSecond.values()) <= 50, `${Math.max(...perSecond.values())} per second`)
    t.same(errors, [
      'gyre: the worker for key "feed-0" of ring "feeds" threw and will be restarted: down',
      'gyre: the worker for key "feed-200" of ring "feeds" threw and will be restarted: not found',
      'gyre: 398 more of the workers of ring "feeds" threw and will be restarted; the latest error is: down',
    ])
  })
})

t.test(
  'errors that all differ are summarised too, at the latest when the ring closes',
  async (t) => {
    await withRing(async ({ world, ring, errors }) => {
      ring.eachKey(({ key }) => Promise.reject(new Error(`no ${key}`))).set(KEYS)
      await world.sleep(1_000)
      await ring.leave()
      t.equal(errors.length, 6)
      t.match(errors[5], /395 more of the workers .* no feed-399$/)
    })
  },
)
