import t from 'tap'
import { rounds } from '../../../support/rounds.js'
import { type Depot, withDepot } from './depot.js'

/** Counts the starts that an API with this rate and a burst of three would refuse. */
function refusals({ starts }: Depot, rate: number): number {
  let [tokens, previous, refused] = [3, 0, 0]
  for (const { at } of starts) {
    tokens = Math.min(3, tokens + (rate * (at - previous)) / 1_000)
    previous = at
    if (tokens >= 1) tokens--
    else refused++
  }
  return refused
}

async function restart(depot: Depot, host: number): Promise<void> {
  await depot.world.node(host).cluster!.leave()
  depot.world.kill(host)
  await depot.start(host)
}

/** Returns the mean of a count over several seeds, because one run varies by about 1 %. */
async function meanOf(options, count: (depot: Depot) => Promise<number>): Promise<number> {
  const seeds = rounds(30, 6)
  let sum = 0
  for (let seed = 1; seed <= seeds; seed++)
    await withDepot({ ...options, seed }, async (depot) => void (sum += await count(depot)))
  return sum / seeds
}

t.test('a low rate spreads its starts during a deploy, and with skewed clocks', async (t) => {
  for (let seed = 1; seed <= rounds(30, 1); seed++) {
    const rate = seed % 2 ? 1 : 0.2
    await withDepot({ seed, nodes: 6, taskLimits: [{ rate }] }, async (depot) => {
      const { world, starts } = depot
      const [from, skewSeconds] = [world.now, [0, 3_600, 1][seed % 3]]
      for (const host of depot.live) world.stepClock(host, skewSeconds * ((host + 3) % 6))
      depot.database.maxLatencyMs = 5
      await depot.submit('ann', 90, 50)
      for (let host = 0; host < 6; host++) {
        await world.sleep(3_000)
        await restart(depot, host)
      }
      await world.sleep(15_000)
      const allowed = (rate * (world.now - from)) / 1_000
      t.equal(refusals(depot, rate), 0, `seed ${seed}`)
      t.ok(starts.length >= 0.7 * allowed, `${starts.length} of ${allowed} starts`)
    })
  }
})

t.test('a deploy neither adds starts to a very low rate nor delays the next one', async (t) => {
  await withDepot({ taskLimits: [{ rate: 1 / 60 }] }, async (depot) => {
    const { world, starts } = depot
    await depot.submit('ann', 20, 50)
    for (let host = 0; host < 3; host++) await world.sleep(5_000).then(() => restart(depot, host))
    await world.until(() => starts.length > 1, 60_000)
    t.equal(Math.round((starts[1].at - starts[0].at) / 5_000), 12)
  })
})

t.test('bookings do not slow down the only busy owner, even on a slow store', async (t) => {
  await withDepot({ nodes: 5, ring: { slots: 1 }, taskLimits: [{ rate: 4 }] }, async (depot) => {
    await depot.submit('ann', 60, 50)
    depot.database.maxLatencyMs = 200
    await depot.world.sleep(10_000)
    t.ok(depot.starts.length >= 0.8 * 40, `${depot.starts.length} starts`)
  })
})

t.test('tasks that need bookings under two rates can use both rates', async (t) => {
  const taskLimits = [{ rate: 2 }, { group: 'ann', rate: 1 }, { group: 'bob', rate: 1 }]
  await withDepot({ nodes: 5, taskLimits }, async (depot) => {
    await Promise.all(['ann', 'bob'].map((group) => depot.submit(group, 50, 50)))
    await depot.world.sleep(20_000)
    t.ok(depot.starts.length >= 0.8 * 40, `${depot.starts.length} of 40 starts`)
  })
})

t.test('ten owners use nearly their whole rate on a slow store', async (t) => {
  const starts = await meanOf({ nodes: 10, taskLimits: [{ rate: 5 }] }, async (depot) => {
    await depot.submit('ann', 400, 50, 'local')
    depot.database.maxLatencyMs = 40
    await depot.world.sleep(40_000)
    return depot.startsOf({}, depot.world.now - 30_000).length
  })
  t.ok(starts >= 0.95 * 150, `${starts} of 150 starts`)
})

t.test('steady arrivals just below the rate do not queue behind unused bookings', async (t) => {
  await withDepot({ nodes: 10, taskLimits: [{ rate: 2 }] }, async (depot) => {
    const { world, starts } = depot
    const backlogs: number[] = []
    for (let count = 1; count <= 100; count++) {
      await Promise.all([depot.submit('ann', 1, 50, 'local'), world.sleep(555)])
      backlogs.push(count - starts.length)
    }
    const mean = backlogs.reduce((sum, one) => sum + one) / backlogs.length
    t.ok(mean < 1.5, `${mean} tasks wait on average`)
  })
})

t.test('the latency of the store does not stretch the intervals between owners', async (t) => {
  await withDepot({ nodes: 4, taskLimits: [{ rate: 2 }] }, async (depot) => {
    await depot.submit('ann', 200, 50, 'local')
    depot.database.maxLatencyMs = 50
    await depot.world.sleep(45_000)
    const { length } = depot.startsOf({}, depot.world.now - 40_000)
    t.ok(length >= 0.97 * 80, `${length} of 80 starts`)
    t.equal(refusals(depot, 2), 0)
  })
})

t.test('owners that wait for their bookings keep their shares, and rarely write', async (t) => {
  let writes = 0
  const wrap = (store) => ({
    ...store,
    open(context) {
      const table = store.open(context)
      const commit = table.commit.bind(table)
      table.commit = (key, ...rest) => {
        if (key === 'gyre:shares') writes++
        return commit(key, ...rest)
      }
      return table
    },
  })
  await withDepot({ nodes: 4, wrap, taskLimits: [{ rate: 1 }] }, async (depot) => {
    await depot.submit('ann', 100, 50, 'local')
    await depot.world.sleep(40_000)
    const { length } = depot.starts
    t.ok(length >= 39 && writes <= 7 * length, `${writes} writes for ${length} starts`)
  })
})

t.test('owners that also wait for places do not book later gaps than they can use', async (t) => {
  const starts = await meanOf(
    { nodes: 10, taskLimits: [{ rate: 4, running: 8 }] },
    async (depot) => {
      await depot.submit('ann', 300, 1_800, 'local')
      await depot.world.sleep(30_000)
      return depot.starts.length
    },
  )
  t.ok(starts >= 0.96 * 120, `${starts} of 120 starts`)
})
