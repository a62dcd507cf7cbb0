import t from 'tap'
import type { Cluster, ClusterRing, GyreError } from '../../lib/index.js'
import { objectsOnRing } from '../../lib/objects/index.js'
import type { SimulatedWorld } from '../../sim/index.js'
import { withRings } from '../cluster/rings/with-rings.js'

// Tests what `close` and the finalize hooks are told if the process pauses while they are queued.

const OBJECTS = 200
const TIMING = { slots: 256, stopAfterMs: 2_000 }
const MODES = {
  available: TIMING,
  majority: {
    ...TIMING,
    takeAfterMs: 6_000,
    mode: 'majority',
    voters: ['node-0', 'node-1', 'node-2'],
  },
} as const

/** Counts outcomes, and calls `atFirst` at the first one. */
function tally(atFirst: () => void) {
  const counts: Record<string, number> = {}
  const add = (outcome: string): void => {
    if (Object.keys(counts).length === 0) atFirst()
    counts[outcome] = (counts[outcome] ?? 0) + 1
  }
  return { counts, add, total: () => Object.values(counts).reduce((a, b) => a + b, 0) }
}

async function openAll(cluster: Cluster, ring: ClusterRing, pause: () => void, idleMs?: number) {
  const losses: GyreError[] = []
  cluster.on('fault', (fault) => void (fault.code === 'STATE_LOST' && losses.push(fault)))
  const { counts, add, total } = tally(pause)
  const lostSlots = new Set<number>()
  const objects = objectsOnRing(ring, {
    idleMs,
    open: () => ({}),
    close(_object, reason, { key, check }) {
      add(`${reason} ${check()}`)
      if (reason === 'lost') lostSlots.add(ring.slotOf(key))
    },
  })
  const keys: string[] = []
  for (let i = 0; keys.length < OBJECTS; i++) if (ring.owns(`k${i}`)) keys.push(`k${i}`)
  await Promise.all(keys.map((key) => objects.use(key, () => {})))
  return { counts, total, losses, lostSlots }
}

/** The hooks start late, because a lease cannot be regained before the voters know the handoff's term. */
function handOff(world: SimulatedWorld, cluster: Cluster, ring: ClusterRing): void {
  ring.on('release', () => world.sleep(500))
  cluster.setTraits({ weight: 0 })
}

for (const [mode, options] of Object.entries(MODES)) {
  for (const reason of ['idle', 'moved']) {
    t.test(`after a short pause in ${mode} mode, objects are closed as ${reason}`, async (t) => {
      await withRings(3, options, async (world, [cluster], [ring]) => {
        const pause = (): void => world.stall(0, 2_200)
        const idleMs = reason === 'idle' ? 100 : undefined
        const { counts, total, losses } = await openAll(cluster, ring, pause, idleMs)
        if (reason === 'moved') handOff(world, cluster, ring)
        await world.until(() => total() === OBJECTS, 8_000)
        t.same([counts, losses], [{ [`${reason} true`]: OBJECTS }, []])
      })
    })
  }

  t.test(`after a short pause in ${mode} mode, every finalize hook may save`, async (t) => {
    await withRings(3, options, async (world, [cluster], [ring]) => {
      const { counts, add } = tally(() => world.stall(0, 2_200))
      ring.finalize(({ check }, { reason }) => add(`${reason} ${check()}`))
      handOff(world, cluster, ring)
      await world.sleep(15_000)
      t.same([Object.keys(counts), ring.owned], [['moved true'], []])
    })
  })

  t.test(`after a takeover in ${mode} mode, the queued objects are reported as lost`, async (t) => {
    await withRings(3, options, async (world, [cluster], [ring]) => {
      const pause = (): void => world.stall(0, 45_000)
      const { counts, total, losses, lostSlots } = await openAll(cluster, ring, pause, 100)
      await world.until(() => total() === OBJECTS, 60_000)
      await world.sleep(10)
      t.same(counts, { 'idle true': 32, 'lost false': OBJECTS - 32 })
      t.same(new Set(losses.flatMap(({ slots }) => slots)), lostSlots)
    })
  })
}

t.test('close() reports its objects in one fault, without waiting for a turn', async (t) => {
  await withRings(1, TIMING, async (world, [cluster], [ring]) => {
    await objectsOnRing(ring, { open: () => 'has nothing to save' }).use('other', () => {})
    const { losses } = await openAll(cluster, ring, () => {})
    const thisTurn = world.sleep(0)
    void cluster.close()
    await thisTurn
    t.equal(losses.length, 1)
    t.match(losses[0], { ring: 'jobs', message: /closed 200 objects as lost \("k\d+", .*, …\)/ })
  })
})
