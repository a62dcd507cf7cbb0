import t from 'tap'
import { rounds } from '../../../support/rounds.js'
import { withDepot } from './depot.js'

t.test('with fewer places than hosts, a flood does not block other groups', async (t) => {
  for (let seed = 1; seed <= rounds(30, 1); seed++) {
    await withDepot({ seed, nodes: 5, taskLimits: [{ running: 2 }] }, async (depot) => {
      const { world, starts } = depot
      depot.database.maxLatencyMs = 0
      await depot.submit('flood', 150)
      await world.sleep(1_000)
      for (let tenant = 0; tenant < 6; tenant++) await depot.submit(`tenant-${tenant}`, 1)
      await world.sleep(25_000)
      const served = starts.filter(({ group }) => group !== 'flood')
      t.same([served.length, depot.peak()], [6, 2], `seed ${seed}`)
    })
  }
})

t.test('short tasks keep 90 % of the throughput of a place that never moves', async (t) => {
  const measure = (slots: number): Promise<number> =>
    withDepot({ ring: { slots }, taskLimits: [{ running: 1 }] }, async (depot) => {
      await depot.submit('ann', 300, 50, 'local')
      await depot.world.sleep(10_000)
      return depot.starts.length
    })
  const [fixed, rotating] = [await measure(1), await measure(32)]
  t.ok(rotating >= 0.9 * fixed, `${rotating} and ${fixed} starts`)
})

t.test('an owner that has reached maxTasks leaves its turns to other owners', async (t) => {
  const taskLimits = [{ name: 'local', running: 1 }]
  await withDepot({ nodes: 2, maxTasks: 1, taskLimits }, async (depot) => {
    await depot.submit('bob', 1, 60_000)
    await depot.submit('ann', 120, 500, 'local')
    await depot.world.sleep(20_000)
    const { length } = depot.startsOf({ group: 'ann' })
    t.ok(length >= 0.9 * 40, `${length} of 40 starts`)
  })
})

t.test('a single place keeps up with a low rate if tasks may run on any host', async (t) => {
  await withDepot({ nodes: 5, taskLimits: [{ running: 1, rate: 1 }] }, async (depot) => {
    await depot.submit('ann', 80, 900)
    await depot.world.sleep(40_000)
    t.ok(depot.starts.length > 0.9 * 40, `${depot.starts.length} of 40 starts`)
  })
})

for (const { rate, taskMs, seconds } of [
  // Only the first of these rates is low enough for its place to follow bookings.
  { rate: 0.5, taskMs: 1_800, seconds: 40 },
  { rate: 2, taskMs: 450, seconds: 20 },
  { rate: 4, taskMs: 200, seconds: 20 },
]) {
  t.test(`a single place keeps 90 % of a rate of ${rate}/s`, async (t) => {
    await withDepot({ nodes: 5, taskLimits: [{ running: 1, rate }] }, async (depot) => {
      const allowed = rate * seconds
      depot.database.maxLatencyMs = 4
      await depot.submit('ann', 2.5 * allowed, taskMs, 'local')
      await depot.world.sleep(1_000 * seconds)
      t.ok(depot.starts.length >= 0.9 * allowed, `${depot.starts.length} of ${allowed} starts`)
    })
  })
}
