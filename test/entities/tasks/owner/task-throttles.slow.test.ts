import t from 'tap'
import { rounds } from '../../../support/rounds.js'
import { type Depot, type DepotOptions, withDepot } from '../rules/depot.js'

/** Queues tasks of different ages on all owners, and returns when they were released. */
async function release(depot: Depot, counts: Record<string, number>, ms = 1_000): Promise<number> {
  await depot.tasks.pause()
  for (const [group, count] of Object.entries(counts))
    for (let at = 0; at < count; at++) await depot.submit(group, 1, ms, at % 2 ? 'local' : 'shared')
  await depot.tasks.resume()
  return depot.world.now
}

const CASES: readonly [limit: { running?: number; rate?: number }, DepotOptions][] = [
  [{ running: 1 }, {}],
  [{ running: 1 }, { isInMemory: true }],
  [{ running: 2 }, { nodes: rounds(20, 5) }],
  [{ running: 5 }, { maxTasks: 2 }],
  [{ rate: 0.5 }, {}],
  [{ rate: 4 }, { isInMemory: true }],
  [{ running: 4, rate: 3 }, {}],
  [{ running: 3, rate: 8 }, {}],
]
for (const [limit, options] of CASES) {
  const title = JSON.stringify({ ...limit, ...options })
  t.test(`tasks reach 70 % of a limit, and do not exceed it: ${title}`, async (t) => {
    await withDepot({ ...options, taskLimits: [limit] }, async (depot) => {
      const { running = Infinity, rate = Infinity } = limit
      const allowed = 20 * Math.min(running, rate)
      depot.database.maxLatencyMs = 3
      const from = await release(depot, { ann: allowed + 10 })
      await depot.world.sleep(20_000)
      const { length } = depot.startsOf({}, from)
      t.ok(length >= 0.7 * allowed, `${length} of ${allowed} starts`)
      t.ok(depot.peak() <= running, `${depot.peak()} running`)
      t.ok(depot.burst() <= 11 * rate + depot.hosts.length, `${depot.burst()} in ten seconds`)
    })
  })
}

t.test(
  'all limits apply, and tasks that one limit holds back leave the other to the rest',
  async (t) => {
    const taskLimits = [{ running: 4 }, { group: 'ann', rate: 0.1 }, { group: 'bob', running: 1 }]
    await withDepot({ taskLimits }, async (depot) => {
      await depot.tasks.pause({ group: 'zoe' })
      const from = await release(depot, { zoe: 30, ann: 30, bob: 30, eve: 90 })
      await depot.world.sleep(20_000)
      const [ann, bob, eve] = ['ann', 'bob', 'eve'].map(
        (group) => depot.startsOf({ group }, from).length,
      )
      t.same([depot.peak(), depot.peak({ group: 'bob' })], [4, 1])
      t.ok(ann >= 2 && ann <= 5 && bob >= 10 && ann + bob + eve >= 0.7 * 80, `${[ann, bob, eve]}`)
    })
  },
)

t.test('groups take turns within a limit', async (t) => {
  await withDepot({ taskLimits: [{ running: 6 }] }, async (depot) => {
    await depot.submit('ann', 90)
    const from = depot.world.now
    await depot.submit('bob', 9)
    await depot.world.sleep(6_000)
    t.equal(depot.startsOf({ group: 'bob' }, from).length, 9)
  })
})

t.test('a new limit counts the tasks that are already running', async (t) => {
  await withDepot({}, async (depot) => {
    await depot.submit('ann', 5, 10_000)
    t.has(await depot.tasks.limit({ running: 3 }), { rules: [{ runningTasks: 5 }] })
    const from = depot.world.now
    await depot.submit('ann', 9)
    await depot.world.until(() => depot.finished.size === 14, 20_000)
    t.equal(depot.peak({}, from), 3)
  })
})

t.test('a join keeps a limit, and a lost host exceeds it by at most its own tasks', async (t) => {
  await withDepot({ taskLimits: [{ running: 6 }] }, async (depot) => {
    const { world } = depot
    await depot.submit('ann', 60, 8_000)
    await world.sleep(9_000)
    await depot.start(3)
    await world.sleep(12_000)
    t.equal(depot.peak(), 6)
    world.crash(1)
    await world.sleep(15_000)
    const recoveredAt = world.now
    await world.until(() => depot.finished.size === 60, 120_000)
    t.ok(depot.peak() <= 6 + 2, `${depot.peak()} running`)
    t.equal(depot.peak({}, recoveredAt), 6)
  })
})

t.test('an owner that cannot renew its share stops before other hosts take it', async (t) => {
  let failing: unknown
  const wrap: DepotOptions['wrap'] = (store) => ({
    open(context) {
      const table = store.open(context)
      const isDown = () => context.type !== 'jobs' && context.cluster.id === failing
      return {
        ...table,
        load: (key) => (isDown() ? Promise.reject(new Error('down')) : table.load(key)),
      }
    },
  })
  await withDepot({ wrap, taskLimits: [{ running: 3 }] }, async (depot) => {
    await depot.submit('ann', 120, 1_000, 'local')
    await depot.world.sleep(2_000)
    failing = 'node-1'
    await depot.world.sleep(15_000)
    const from = depot.world.now
    await depot.world.sleep(5_000)
    t.same([depot.peak(), depot.peak({}, from)], [3, 3])
  })
})

for (const rule of ['pause', 'limit'] as const) {
  t.test(`a backlog that a ${rule} holds back keeps no other task in the store`, async (t) => {
    const taskLimits = [{ group: 'unused', running: 1 }]
    const options = { nodes: 1, maxTasks: 10, taskLimits, cluster: { maxMemoryBytes: 200_000 } }
    await withDepot(options, async (depot) => {
      const { world, tasks } = depot
      await tasks[rule]({ name: 'shared', ...(rule === 'limit' && { rate: 0.001 }) })
      for (let round = 0; round < 3; round++)
        for (const group of ['ann', 'eve', 'zoe']) await depot.submit(group, 20, 2_000)
      for (let round = 0; round < 8; round++) await depot.submit('bob', 20, 2_000, 'local')
      const isDone = () => depot.startsOf({ group: 'bob' }).length === 160
      await t.resolves(world.until(isDone, 1.2 * 30_000), 'other tasks use every place')
      await tasks.resume({ name: 'shared' })
      await tasks.limit({ name: 'shared', rate: 'default' })
      await t.resolves(world.until(() => depot.finished.size === 340, 1.2 * 38_000))
    })
  })
}

t.test('an idle limit causes no writes', async (t) => {
  await withDepot({ taskLimits: [{ running: 2, rate: 5 }] }, async (depot) => {
    await depot.submit('ann', 6)
    await depot.world.sleep(8_000)
    const rows = depot.database.tables.get('gyre:rules:jobs')!
    const row = rows.get('gyre:shares')
    await depot.world.sleep(60_000)
    t.same([depot.finished.size, row?.data, rows.get('gyre:shares')], [6, '[]', row])
  })
})

for (const [isReported, ...taskLimits] of [
  [true, { running: 2 }],
  [true, { name: 'shared', rate: 0.2 }],
  [true, { running: 2 }, { group: 'ann', running: 5 }],
  [true, { rate: 0.3 }, { group: 'ann', running: 5 }],
  [false, { group: 'ann', running: 2 }],
  [false, { running: 5 }, { group: 'ann', running: 2 }],
  [false, { running: 5 }, { group: 'ann', rate: 0.1 }],
] as const) {
  const title = `${isReported ? 'covers' : 'omits'} a backlog under ${JSON.stringify(taskLimits)}`
  t.test(`the age of limited tasks ${title}`, async (t) => {
    await withDepot({ nodes: 2, taskLimits }, async (depot) => {
      const gauges = () =>
        depot.world
          .node(0)
          .cluster!.status()
          .adapters!.find(({ name }) => name === 'jobs')!.gauges
      await depot.submit('ann', 20, 60_000)
      await depot.world.sleep(8_500)
      const oldestLimitedSeconds = isReported ? 8 : 0
      t.has(gauges(), { oldestLimitedSeconds, waitingTasks: 0, oldestWaitingSeconds: 0 })
      await depot.tasks.pause()
      t.has(gauges(), { oldestLimitedSeconds: 0, taskPauses: 1, allTasksPaused: 1 })
    })
  })
}
