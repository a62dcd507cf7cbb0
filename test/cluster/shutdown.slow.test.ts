import t from 'tap'
import type { GyreError } from '../../lib/base/error.js'
import { simulate } from '../../sim/index.js'
import { componentsOf } from '../support/components.js'

// These tests cover leaving a cluster or a ring, and the shutdown that follows.

t.test('leave() completes even if the metadata is at its size limit or rate limit', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const faults: string[] = []
    clusters[0].on('fault', (error) => void faults.push((error as GyreError).code))
    const [ring, other] = clusters.map((cluster) => cluster.ring('jobs', { slots: 16 }))
    await ring.settled()
    let size = 1_100
    while (size > 0) {
      try {
        clusters[0].setTraits({ meta: new Uint8Array(size) })
        break
      } catch {
        size--
      }
    }
    t.ok(size > 900, `${size} bytes of metadata`)
    await clusters[0].leave()
    t.same(faults, [])
    t.equal(ring.owned.length, 0)
    clusters[1].on('fault', (error) => void faults.push((error as GyreError).code))
    const change = (): void => {
      for (let i = 0; ; i++) clusters[1].setTraits({ zone: String(i) })
    }
    t.throws(change, { code: 'META_TOO_OFTEN' })
    await clusters[1].leave()
    t.same(
      faults,
      ['META_TOO_OFTEN', 'SLOTS_LEFT'],
      'the failures are reported as faults instead of being thrown',
    )
    t.equal(other.owned.length, 0)
  })
})

t.test('the last member finishes its work before it leaves', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const ring = cluster.ring('jobs', { slots: 4 })
    await ring.settled()
    const ended: string[] = []
    ring.on('release', async ({ slots, reason, to }) => {
      await world.sleep(300)
      ended.push(`release ${slots} ${reason} ${to}`)
    })
    ring.each(async ({ slot, signal }) => {
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      await world.sleep(100 * slot)
      ended.push(`loop ${slot}`)
    })
    ring.handle('work', async () => {
      await world.sleep(1_000)
      ended.push('request')
      return Buffer.from('done')
    })
    const answer = ring.forward('work', 'k', Buffer.of())
    await world.sleep(10)
    await cluster.leave()
    t.equal(String(await answer), 'done')
    t.same(ended, [
      'loop 0',
      'loop 1',
      'loop 2',
      'release 0,1,2,3 leave undefined',
      'loop 3',
      'request',
    ])
  })
})

t.test('leave() keeps waiting as long as slots are being handed off', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll({ leaveMs: 600_000 })
    const faults: string[] = []
    clusters[0].on('fault', ({ message }) => void faults.push(message))
    const rings = clusters.map((one) =>
      one.ring('jobs', { slots: 4_096, drainMs: 5_000, movesMax: 250 }),
    )
    await Promise.all(rings.map((ring) => ring.settled()))
    const told: number[] = []
    rings[0].on('release', async ({ slots }) => {
      told.push(...slots)
      await world.sleep(4_000)
    })
    const before = rings[0].owned.length
    const began = world.now
    await clusters[0].leave()
    t.same(faults, [])
    t.equal(new Set(told).size, before)
    t.equal(told.length, before, 'each fault is reported once')
    t.ok(world.now - began > 10_000, `${world.now - began} ms`)
  })
})

t.test('leave() times out after leaveMs and emits a fault', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const clusters = await world.joinAll({ leaveMs: 1_000 })
    const faults: string[] = []
    clusters[0].on('fault', ({ message }) => void faults.push(message))
    const rings = clusters.map((one) => one.ring('jobs', { slots: 16 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const [slot] = rings[0].owned
    rings[0].finalize((own) => own.slot === slot && new Promise(() => {}))
    const began = world.now
    await clusters[0].leave()
    t.ok(world.now - began < 3_000, `${world.now - began} ms`)
    t.same(faults, [
      `timed out leaving ring "jobs": 1 of this member's slots could not be handed off; increase leaveMs or make the handoffs faster`,
    ])
    await world.until(() => rings[1].owned.length === 16, 5_000)
  })
})

t.test('a transport that never closes does not block shutdown', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const { transport } = componentsOf(cluster).driver
    transport.close = () => new Promise(() => {})
    const began = world.now
    await cluster.leave()
    t.ok(world.now - began <= 6_000, `${world.now - began} ms`)
  })
})

t.test('a member can leave a single ring and open it again', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((one) => one.ring('jobs', { slots: 16 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    rings[0].handle('work', () => {})
    const closing = rings[0].leave()
    t.equal(rings[0].leave(), closing)
    await closing
    t.equal(rings[1].owned.length, 16)
    t.equal(rings[0].owned.length, 0)
    await t.rejects(rings[0].forward('work', 'k', Buffer.of()), { code: 'CLOSED' })
    t.equal(clusters[0].members.length, 2)
    const again = clusters[0].ring('jobs', { slots: 16 })
    again.handle('work', () => {})
    t.not(again, rings[0])
    await world.sleep(100)
    await again.settled()
    t.ok(again.owned.length > 3)
    await clusters[0].leave()
    await rings[0].leave()
    await rings[1].settled({ timeoutMs: 5_000 })
    t.equal(rings[1].owner('k')?.confidence, 'settled', 'the last member sees a settled owner')
  })
})
