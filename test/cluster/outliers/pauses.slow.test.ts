import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'

const OPTIONS = { nodes: 3, limitMs: 1e9, durationMs: 1e9, checks: false }

/** Asserts whether the second of two outages makes a member yield. */
async function checkYield(t, isExpected, intervalMs, interrupt) {
  for (let seed = 1; seed <= rounds(10, 1); seed++) {
    await simulate({ ...OPTIONS, seed }, async (world) => {
      const clusters = await world.joinAll()
      const [ring] = clusters.map((one) => one.on('fault', () => {}).ring('work', { slots: 16 }))
      for (const waitMs of [30_000, intervalMs]) {
        await world.sleep(waitMs)
        interrupt(world)
      }
      await world.sleep(25_000)
      t.equal(ring.owned.length === 0, isExpected, `seed ${seed}`)
    })
  }
}

for (const pause of ['stall', 'suspend', 'freeze']) {
  t.test(`pauses more than 150 s apart cause no yield (${pause})`, (t) => {
    return checkYield(t, false, 165_000, (world) => world[pause](0, 7_000))
  })
}

t.test('more frequent pauses cause a yield', (t) => {
  return checkYield(t, true, 145_000, (world) => world.stall(0, 7_000))
})

t.test('a lost link counts for longer than a pause', (t) => {
  return checkYield(t, true, 200_000, (world) => {
    void world.sleep(7_000).then(world.partition([[0], [1, 2]]))
  })
})
