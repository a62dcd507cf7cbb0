import t from 'tap'
import { assert } from '../../lib/base/error.js'
import type { SwimNetworkAdapter } from '../../lib/cluster/driver/swim-network-adapter.js'
import type { RingInstance } from '../../lib/cluster/rings/slots/ring-instance.js'
import type { Cluster, ClusterRing } from '../../lib/index.js'
import { componentsOf } from '../support/components.js'
import { simulate } from '../../sim/index.js'

// These tests check how gyre handles its own bugs. They force an assertion to fail in the protocol
// engine or in a ring.

const driverOf = (cluster: Cluster): SwimNetworkAdapter => componentsOf(cluster).driver
const partOf = (ring: ClusterRing): RingInstance['ownershipDriver'] => {
  return (ring as unknown as { ringInstance: RingInstance }).ringInstance.ownershipDriver
}
const fails = (): never => assert(false, 'a slot of the ring', 99) as never

t.test('a failed assertion states what was expected', async (t) => {
  assert(true, 'anything')
  t.throws(() => assert(false, 'a slot of the ring', 99), {
    message: 'expected a slot of the ring, got 99',
  })
  t.throws(() => assert(false, 'room in the table'), { message: 'expected room in the table' })
})

t.test('an internal error in the engine emits a fault and closes only that member', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const [a, b, c] = await world.joinAll()
    await world.until(() => a.members.length === 3, 10_000)
    const told: string[] = []
    b.on('fault', ({ message }) => void told.push(message))
    b.on('closed', () => void told.push('closed'))
    const ring = b.ring('jobs')
    driverOf(b).node.receive = fails
    await world.until(() => b.closed, 5_000)
    await world.sleep(100)
    t.match(told[0], /^the member node-1 was closed after an internal error .*: expected a slot/)
    t.equal(told.at(-1), 'closed')
    t.equal(ring.owned.length, 0)
    t.throws(() => b.setTraits({ weight: 2 }), { code: 'CLOSED' })
    await world.until(() => a.members.length === 2 && c.members.length === 2, 20_000)
  })
})

t.test(
  'an internal error in a timer callback closes the member, even after an await',
  async (t) => {
    for (const [part, method] of [
      ['states', 'hash'],
      ['rumours', 'pick'],
      ['broadcasts', 'expire'],
    ]) {
      await simulate({ nodes: 2 }, async (world) => {
        const [a, b] = await world.joinAll()
        const faults: string[] = []
        b.on('fault', (error) => void faults.push(`${(error as { code?: string }).code}`))
        b.state.set('load', Buffer.from('1'))
        b.broadcast('news', Buffer.from('1'))
        const { disseminator } = componentsOf(b) as unknown as {
          disseminator: Record<string, Record<string, () => never>>
        }
        disseminator[part][method] = fails
        await world.until(() => b.closed, 60_000)
        t.same(faults, ['BROKEN'], `${part}.${method}`)
        t.notOk(a.closed)
      })
    }
  },
)

t.test(
  'an internal error in a ring closes that ring, and other members take over its slots',
  async (t) => {
    for (const how of ['tick', 'receive', 'membersChanged', 'close'] as const) {
      await simulate({ nodes: 3, seed: 5 }, async (world) => {
        const clusters = await world.joinAll()
        const rings = clusters.map((one) => one.ring('jobs', { slots: 64 }))
        const others = clusters.map((one) => one.ring('others', { slots: 64 }))
        await Promise.all([...rings, ...others].map((ring) => ring.settled()))
        const faults: string[] = []
        clusters[1].on('fault', (error) => void faults.push(`${(error as { code?: string }).code}`))
        const run = rings[1].runSlot(rings[1].owned[0], ({ signal, check }) => {
          return new Promise<boolean>((resolve) => {
            signal.addEventListener('abort', () => resolve(check()))
          })
        })
        const { ownership } = partOf(rings[1])
        ownership[how] = fails
        // Closing the ownership protocol fails too, but running tasks must still be aborted.
        ownership.close = fails
        if (how === 'close') ownership.tick = fails
        clusters[0].setTraits({ weight: 3 })
        t.notOk(await run, 'a run on the closed ring is no longer valid')
        t.ok(faults.includes('BROKEN'), `${how}: ${faults.join()}`)
        t.throws(() => clusters[1].ring('jobs'), { code: 'BROKEN' })
        await world.until(() => rings[0].owned.length + rings[2].owned.length === 64, 30_000)
        t.ok(others[1].owned.length > 0, 'the member and its other rings keep running')
      })
    }
  },
)

t.test('an internal error while computing the placement closes the ring', async (t) => {
  await simulate({ nodes: 2, seed: 5 }, async (world) => {
    const [a, b] = await world.joinAll()
    const ring = a.ring('jobs', { slots: 64 })
    await ring.settled()
    partOf(ring).ringMembers.change = function* () {
      yield fails()
    }
    const faults: string[] = []
    a.on('fault', ({ message }) => void faults.push(message))
    b.ring('jobs', { slots: 64 })
    await world.until(() => faults.length > 0, 10_000)
    t.match(faults[0], /^ring "jobs" was closed after an internal error/)
  })
})

t.test('an internal error while a ring switches to new options closes the ring', async (t) => {
  await simulate({ nodes: 2, seed: 5 }, async (world) => {
    const [a, b] = await world.joinAll()
    a.ring('jobs', { slots: 64 })
    await a.ring('jobs').settled()
    const ring = b.ring('jobs', { slots: 128, generation: 1 })
    const faults: string[] = []
    b.on('fault', ({ message }) => void faults.push(message))
    const { ringInstance } = ring as unknown as { ringInstance: RingInstance }
    ringInstance.leave = fails
    await a.leave()
    await world.until(() => ring.closed, 10_000)
    t.match(faults[0], /^ring "jobs" was closed after an internal error/)
  })
})
