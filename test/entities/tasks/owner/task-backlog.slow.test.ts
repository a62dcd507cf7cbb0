import t from 'tap'
import {
  Entity,
  type EntityOptions,
  EntityTask,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import { simulate } from '../../../../sim/index.js'
import { Members, sleep } from '../../members.js'

let started: string[]
let open: Promise<unknown>
let alarmAt: number

class Job extends Entity {
  state = {}
  job: EntityTask<Job, [string], void> = new EntityTask(this, 'job', async ({ key }, text) => {
    await open
    if (text.startsWith(key)) started.push(key)
    await sleep(100)
  })
  start(): void {
    this.job.start(this.key.padEnd(1_000))
  }
  schedule(ms: number): void {
    this.setAlarm(Date.now() + ms)
  }
  alarm(): void {
    alarmAt = Date.now()
  }
}

/** The keys are listed in an order that differs from their age. */
const keysOf = (count: number) =>
  Array.from({ length: count }, (_, at) => `${(at * 7_919) % count}`)

async function withHost(
  options: EntityOptions,
  body: (host: { members: Members; jobs: any; gauges: () => any; release: () => void }) => unknown,
): Promise<void> {
  let release!: (value?: unknown) => void
  started = []
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    open = new Promise((resolve) => (release = resolve))
    const members = new Members(world, [await world.join(0, { maxMemoryBytes: 200_000 })])
    const [jobs] = await members.open('jobs', Job, { maxTasks: 1, ...options })
    const gauges = () => members.clusters[0].status().adapters![0].gauges
    await body({ members, jobs, gauges, release })
  })
}

// The store is swept once per second, so the order depends on when within that second the tasks arrive.
for (const phaseMs of [0, 250, 500, 750]) {
  t.test(`tasks beyond the memory run once, about oldest first, after ${phaseMs} ms`, async (t) => {
    await withHost({}, async ({ jobs, gauges, release }) => {
      const keys = keysOf(300)
      await sleep(phaseMs)
      for (const key of keys) await sleep(2).then(() => jobs.get(key).start())
      const { waitingTasks, waitingTasksIncomplete, memoryBytes } = gauges()
      t.ok(waitingTasks > 50 && waitingTasks < 200, `${waitingTasks} tasks are in memory`)
      t.same([waitingTasksIncomplete, memoryBytes <= 200_000], [1, true])
      release()
      await sleep(35_000)
      t.same(started.toSorted(), keys.toSorted())
      // Only the tasks that a sweep has loaded after its last eviction can overtake evicted tasks.
      const overtakers = Math.max(...started.map((key, at) => at - keys.indexOf(key)))
      t.ok(overtakers <= waitingTasks / 4, `a task was overtaken by ${overtakers} younger tasks`)
      t.match(gauges(), { waitingTasks: 0, waitingTasksIncomplete: undefined })
    })
  })
}

t.test('a full backlog keeps the tasks of a small group', async (t) => {
  const taskGroup = (key: string) => (key === 'small' ? key : 'large')
  await withHost({ taskGroup }, async ({ jobs, release }) => {
    const keys = keysOf(400)
    for (const key of keys.toSpliced(300, 0, 'small'))
      await sleep(2).then(() => jobs.get(key).start())
    release()
    await sleep(200)
    t.equal(started.indexOf('small'), 1)
  })
})

t.test('a slow listing of the backlog does not delay an alarm', async (t) => {
  await withHost({}, async ({ members, jobs }) => {
    await sleep(10_000)
    members.intercept.due = async (real, _, { from, cursor = '0' }) => {
      if (from !== undefined) return real()
      await sleep(500)
      return Number(cursor) < 200 ? { keys: [], cursor: `${Number(cursor) + 1}` } : { keys: [] }
    }
    const dueAt = Date.now() + 70_000
    await jobs.get('alarm').schedule(70_000)
    await sleep(72_000)
    t.ok(alarmAt - dueAt < 1_000)
  })
})

t.test('a taskGroup that fails is reported, and stops no task', async (t) => {
  for (const taskGroup of [() => JSON.parse('{'), async () => JSON.parse('{')] as any[]) {
    await withHost({ taskGroup }, async ({ members, jobs, release }) => {
      for (const key of 'abc') await jobs.get(key).start()
      release()
      await sleep(500)
      t.same(started, [...'abc'])
      t.match(members.faults, [{ message: /^taskGroup failed for the task "job" of jobs\("a"\)/ }])
    })
  }
  t.throws(
    () =>
      entities({} as never, 'jobs', Job, { store: memoryStore(), taskGroup: 'tenant' as never }),
    {
      code: 'BAD_OPTION',
    },
  )
})
