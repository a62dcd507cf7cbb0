import t from 'tap'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'

/** Cuts off the owner of carried state, whose slot then waits for it. Returns a caller that is not its heir. */
async function silenceOwner(world: SimulatedWorld) {
  const weights = [1, 1, 1, 0]
  const clusters = await Promise.all(weights.map((weight, index) => world.join(index, { weight })))
  const rings = clusters.map((cluster) => {
    cluster.on('fault', () => {})
    const ring = cluster.ring('jobs', { slots: 1 })
    ring.carry({ acquire() {}, release: () => Buffer.of(1) })
    ring.handle('echo', ({ body }) => body)
    return ring
  })
  await world.sleep(8_000)
  const owner = rings.findIndex((ring) => ring.ownedCount > 0)
  const others = [0, 1, 2, 3].filter((index) => index !== owner)
  world.partition([[owner], others])
  await world.until(() => rings[3].owner('key').member.id !== clusters[owner].id, 10_000)
  const isTaken = () => others.some((index) => rings[index].ownedCount > 0)
  return { cluster: clusters[3], ring: rings[3], isTaken }
}

t.test('a request for the slot of a silent owner is sent less often as it ages', (t) =>
  simulate({ nodes: 4, seed: 1, checks: false }, async (world) => {
    const { cluster, ring } = await silenceOwner(world)
    const before = cluster.stats.messagesSent
    await t.rejects(ring.forward('echo', 'key', Buffer.of(1)), { code: 'UNOWNED' })
    const attempts = cluster.stats.messagesSent - before
    t.ok(attempts > 5 && attempts < 30, `${attempts} attempts`)
  }),
)

t.test('an old request is sent as soon as the slot has a new owner', (t) =>
  simulate({ nodes: 4, seed: 1, checks: false }, async (world) => {
    const { ring, isTaken } = await silenceOwner(world)
    const ends: Promise<number>[] = []
    for (let key = 0; key < 8; key++) {
      const response = ring.forward('echo', key, Buffer.of(1), { timeoutMs: 60_000 })
      ends.push(response.then(() => world.now))
      await world.sleep(130)
    }
    await world.until(isTaken, 40_000)
    const takenAt = world.now
    const delayMs = Math.max(...(await Promise.all(ends))) - takenAt
    t.ok(delayMs < 200, `${delayMs} ms after the failover`)
  }),
)
