import t from 'tap'
import { simulate } from '../../../../sim/index.js'

const SLOTS = 16
const DEPARTURES = {
  leaves: (cluster) => cluster.leave(),
  withdraws: (_cluster, ring) => ring.setWithdrawn(true),
}

/** Gives every slot a state, and returns a function that counts the owned slots that have theirs. */
function carryState(rings) {
  const states = rings.map((ring) => new Set(ring.owned))
  for (const [at, ring] of rings.entries()) {
    ring.carry({
      release: ({ slot }) => (states[at].delete(slot) ? Buffer.of(1) : undefined),
      acquire: ({ slot }, bytes) => void (bytes && states[at].add(slot)),
    })
  }
  return () => rings.flatMap((ring, at) => ring.owned.filter((slot) => states[at].has(slot))).length
}

for (const [name, depart] of Object.entries(DEPARTURES)) {
  t.test(`a member that is withdrawn while a peer ${name} returns by handoff`, async (t) => {
    for (const seed of [1, 2, 3]) {
      await simulate({ nodes: 3, seed }, async (world) => {
        const clusters = await world.joinAll()
        const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: SLOTS }))
        await world.sleep(8_000)
        const countStates = carryState(rings)
        rings[2].setWithdrawn(true)
        await world.sleep(1_000)
        await depart(clusters[1], rings[1])
        await world.sleep(4_000)
        rings[2].setWithdrawn(false)
        await world.sleep(8_000)
        t.ok(rings[2].owned.length > 0, 'the member owns slots again')
        t.equal(countStates(), SLOTS, 'every slot has kept its state')
      })
    }
  })
}

t.test("the polls of a withdrawn member do not confirm a stalled owner's claims", async (t) => {
  for (const seed of [1, 2, 3]) {
    await simulate({ nodes: 4, seed }, async (world) => {
      const rings = (await world.joinAll()).map((cluster) => cluster.ring('jobs', { slots: SLOTS }))
      await world.sleep(5_000)
      rings[3].setWithdrawn(true)
      await world.sleep(12_000)
      let staleRuns = 0
      rings[0].each(async ({ slot, signal }) => {
        const isTaken = () => rings.slice(1).some((ring) => ring.owned.includes(slot))
        while (!signal.aborted) {
          await world.node(0).sleep(100)
          await rings[0].runSlot(slot, () => (staleRuns += Number(isTaken()))).catch(() => {})
        }
      })
      await world.sleep(500)
      world.stall(0, 10_000)
      await world.sleep(13_000)
      t.equal(staleRuns, 0)
    })
  }
})
