import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { type GyreError, joinCluster } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'

for (const slots of [1, 32]) {
  t.test(
    `workers that ignore their signal are reported and replaced: ${slots} slots`,
    async (t) => {
      await simulate({ nodes: 2, seed: 1 }, async (world) => {
        const clusters = await world.joinAll()
        const rings = clusters.map((one) => one.ring('jobs', { slots, drainMs: 1_000 }))
        await Promise.all(rings.map((ring) => ring.settled()))
        // Reading `owned` is a use of the slots, so the member without a worker also takes slots.
        const at = rings.map(({ owned }) => owned.length > 0).indexOf(true)
        const [cluster, ring, owned] = [clusters[at], rings[at], [...rings[at].owned]]
        const faults: GyreError[] = []
        cluster.on('fault', (error) => void faults.push(error))
        const stops: (() => void)[] = []
        ring.each(() => new Promise<void>((resolve) => void stops.push(resolve)))
        cluster.setTraits({ weight: 0 })
        await world.sleep(5_000)
        t.match(faults, [
          { code: 'HANDLER_FAILED', ring: 'jobs', slots: owned, message: /still running/ },
        ])
        t.equal(ring.status.stuckWorkers, owned.length)
        t.match(cluster.status().troubles, [{ code: 'WORKERS_STUCK', ring: 'jobs' }])
        cluster.setTraits({ weight: 1 })
        await world.sleep(5_000)
        t.equal(stops.length, 2 * owned.length, 'new workers start')
        for (const stop of stops) stop()
        await world.sleep(10)
        t.equal(ring.status.stuckWorkers, 0)
      })
    },
  )
}

t.test('unregistering a function removes only that one registration', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const ring = (await world.join(0)).ring('jobs', { slots: 1 })
    await ring.settled()
    let starts = 0
    const worker = (): void => void starts++
    const remove = ring.each(worker)
    ring.each(worker)
    remove()
    remove()
    ring.reportStaleToken(`${BigInt(ring.ownerOfSlot(0)?.term ?? 0) + 1_000n}`, 0)
    await world.sleep(1_000)
    t.equal(starts, 3)
  })
})

t.test('workers and listeners do not inherit the async context of their trigger', async (t) => {
  const tenant = new AsyncLocalStorage<string>()
  const cluster = await tenant.run('startup', () => joinCluster({ id: 'a', bind: '127.0.0.1:0' }))
  t.teardown(() => cluster.leave())
  const ring = cluster.ring('jobs', { slots: 1 })
  await ring.settled()
  const seen: string[] = []
  const listener = (): void => void seen.push(`listener ${tenant.getStore()}`)
  tenant.run('listeners', () => ring.once('invalidate', listener))
  await new Promise<void>((resolve) => {
    const worker = (): void => {
      if (seen.push(`worker ${tenant.getStore()}`) === 3) resolve()
    }
    tenant.run('jobs', () => ring.each(worker))
    const token = `${BigInt(ring.ownerOfSlot(0)?.term ?? 0) + 1_000n}`
    tenant.run('request', () => ring.reportStaleToken(token, 0))
  })
  t.same(seen, ['worker jobs', 'listener listeners', 'worker jobs'])
})
