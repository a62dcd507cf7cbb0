import t from 'tap'
import type { ClusterRing, SlotContext } from '../../../../lib/index.js'
import { objectsOnRing } from '../../../../lib/objects/index.js'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'
import { withRings } from '../with-rings.js'

// Tests that a member spreads its calls of the application's code over many turns of the event loop.

const CALLS = 256
/** A few calls start together, because their cost is not known yet. */
const MAX_TOGETHER = 32

/**
 * Returns a function that blocks node-0 for 4 ms. A simulated clock stands still during a callback,
 * so the calls at one instant are those that would have blocked the event loop together.
 */
function blocker(world: SimulatedWorld) {
  const instants = new Map<number, number>()
  const block = (): void => {
    instants.set(world.now, (instants.get(world.now) ?? 0) + 1)
    world.stall(0, 4)
  }
  const total = (): number => [...instants.values()].reduce((sum, count) => sum + count, 0)
  return { block, total, mostTogether: () => Math.max(...instants.values()) }
}

const stopOf = ({ signal }: SlotContext): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', resolve))
const blockAtStop = (own: SlotContext, block: () => void): Promise<unknown> => {
  own.signal.addEventListener('abort', block)
  return stopOf(own)
}
const keys = Array.from({ length: CALLS }, (_, i) => `k${i}`)

async function openObjects(ring: ClusterRing, close: () => void, idleMs?: number): Promise<void> {
  const objects = objectsOnRing(ring, { open: () => ({}), close, idleMs })
  await Promise.all(keys.map((key) => objects.use(key, () => {})))
}

const USES: Record<string, [slots: number, (ring: ClusterRing, block: () => void) => unknown]> = {
  'finalize hooks': [CALLS, (ring, block) => ring.finalize(block)],
  'acquire hooks': [CALLS, (ring, block) => ring.carry({ acquire: block, release() {} })],
  'starts of each': [CALLS, (ring, block) => ring.each(block)],
  'stops of each': [CALLS, (ring, block) => ring.each((own) => blockAtStop(own, block))],
  'starts of eachKey': [1, (ring, block) => ring.eachKey(block).set(keys)],
  'stops of eachKey': [
    1,
    (ring, block) => ring.eachKey((own) => blockAtStop(own, block)).set(keys),
  ],
  'closes at a leave': [1, (ring, block) => openObjects(ring, block)],
  'closes of idle objects': [1, (ring, block) => openObjects(ring, block, 100)],
  'release hooks': [
    CALLS,
    (ring, block) => {
      const remove = ring.carry({ acquire() {}, release: block })
      ring.peers.clock.after(100, () => {
        remove()
        ring.carry({ acquire() {}, release() {} })
      })
    },
  ],
}

for (const [name, [slots, use]] of Object.entries(USES)) {
  t.test(`the ${name} are paced`, async (t) => {
    await withRings(1, { slots }, async (world, [cluster], [ring]) => {
      const { block, total, mostTogether } = blocker(world)
      await use(ring, block)
      await world.sleep(3_000)
      await cluster.leave()
      t.equal(total(), CALLS)
      t.ok(mostTogether() <= MAX_TOGETHER, `${mostTogether()} calls at one instant`)
    })
  })
}

t.test('the rings of a member share one pacer', async (t) => {
  await simulate({ nodes: 1, seed: 7 }, async (world) => {
    const [cluster] = await world.joinAll()
    const { block, total, mostTogether } = blocker(world)
    const rings = Array.from({ length: 16 }, (_, i) => cluster.ring(`r${i}`, { slots: 16 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    for (const ring of rings) ring.each(block)
    await world.until(() => total() === CALLS, 3_000)
    t.ok(mostTogether() <= MAX_TOGETHER)
  })
})

t.test('the wait for the pacer counts towards no time limit of a slot or an object', async (t) => {
  await withRings(1, { slots: 64, drainMs: 400 }, async (world, [cluster], [ring]) => {
    const faults: string[] = []
    cluster.on('fault', ({ message }) => void faults.push(message))
    let saved = 0
    const objects = objectsOnRing(ring, {
      timeoutMs: 20,
      open: () => ({}),
      close(_object, reason) {
        world.stall(0, 40)
        if (reason === 'shutdown') saved++
      },
    })
    await Promise.all(keys.map((key) => objects.use(key, () => {})))
    await cluster.leave()
    t.same([saved, faults], [CALLS, []])
  })
})

t.test('the workers of a lost slot stop immediately, even if their stop was queued', async (t) => {
  await withRings(1, { slots: 1 }, async (world, [cluster], [ring]) => {
    const signals: AbortSignal[] = []
    ring.eachKey((own) => (signals.push(own.signal), stopOf(own))).set(keys)
    await world.until(() => signals.length === CALLS, 1_000)
    const token = await ring.run('k0', (own) => own.token)
    const running: number[] = []
    const count = (): void => void running.push(signals.filter(({ aborted }) => !aborted).length)
    ring.once('release', () => {
      count()
      ring.reportStaleToken(`${BigInt(token) + 1_000_000n}`)
      count()
    })
    await cluster.leave()
    t.same([running[0] > 0, running[1]], [true, 0])
  })
})

t.test('keys that are removed and added again get new workers', async (t) => {
  await withRings(1, { slots: 1 }, async (world, _clusters, [ring]) => {
    const signals: AbortSignal[] = []
    const list = ring.eachKey((own) => (signals.push(own.signal), stopOf(own)))
    list.set(keys)
    await world.sleep(1)
    list.set([])
    list.set(keys)
    await world.sleep(1)
    t.same([signals.length, signals.filter(({ aborted }) => aborted).length], [2 * CALLS, CALLS])
  })
})

t.test('close() calls the finalize hooks without waiting for another turn', async (t) => {
  await withRings(1, { slots: CALLS }, async (world, [cluster], [ring]) => {
    const { block, mostTogether } = blocker(world)
    ring.finalize(block)
    await cluster.close()
    await world.sleep(1_000)
    t.equal(mostTogether(), CALLS)
  })
})
