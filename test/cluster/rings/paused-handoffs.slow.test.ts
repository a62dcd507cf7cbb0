import t from 'tap'
import type { Cluster } from '../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'

// Tests that a pause in the middle of a leave loses no carried state.

const [RECEIVER, LEAVER] = [1, 2]

interface Setup {
  readonly latencyMs: number
  readonly releaseMs: (slot: number) => number
  /** Called with the number of states that the receiver has acquired, and the number that it is due. */
  readonly acquired: (world: SimulatedWorld, count: number, due: number) => unknown
}

/** Resolves with the slots that a member has acquired without their state. */
function leave({ latencyMs, releaseMs, acquired }: Setup): Promise<number[]> {
  const network = { latency: { kind: 'uniform', minMs: latencyMs, maxMs: latencyMs } } as const
  return simulate({ nodes: 3, seed: 1, network, checks: false }, async (world) => {
    const [clusters, lost]: [Cluster[], number[]] = [[], []]
    let [isLeaving, count, before] = [false, 0, 0]
    for (const index of [0, RECEIVER, LEAVER]) {
      const cluster = await world.join(index, { seeds: [world.node(0).endpoint] })
      clusters.push(cluster)
      world.node(index).run(() => {
        const ring = cluster.ring('carts', { slots: 128 })
        ring.carry({
          async release({ slot }) {
            await new Promise((resolve) => setTimeout(resolve, releaseMs(slot)))
            return Buffer.of(1)
          },
          acquire({ slot }, state) {
            if (!isLeaving) return
            if (state === undefined) lost.push(slot)
            if (index === RECEIVER)
              acquired(world, ++count, (ring.loads().get(cluster.id) ?? 0) - before)
          },
        })
      })
    }
    await world.sleep(20_000)
    before = clusters[RECEIVER].ring('carts').owned.length
    isLeaving = true
    await world.node(LEAVER).run(() => clusters[LEAVER].leave())
    await world.sleep(25_000)
    return lost
  })
}

t.test('a leaver that pauses while it sends states sends them afterwards', async (t) => {
  const lost = await leave({
    latencyMs: 1,
    releaseMs: (slot) => slot % 10,
    acquired: (world, count) => count === 2 && world.stall(LEAVER, 17_000),
  })
  t.same(lost, [])
})

t.test(
  'a receiver that pauses keeps the states of the slots that it does not own yet',
  async (t) => {
    for (const afterMs of [0, 100, 200, 300]) {
      const lost = await leave({
        latencyMs: 150,
        releaseMs: (slot) => 7 * slot,
        acquired: (world, count) =>
          count === 1 && world.sleep(afterMs).then(() => world.stall(RECEIVER, 20_000)),
      })
      t.same(lost, [], `${afterMs} ms after the first slot`)
    }
  },
)

t.test('a bystander takes no slot from a receiver that pauses right after the leave', async (t) => {
  const lost = await leave({
    latencyMs: 1,
    releaseMs: () => 0,
    acquired: (world, count, due) =>
      count === due && world.sleep(1).then(() => world.stall(RECEIVER, 8_000)),
  })
  t.same(lost, [])
})
