import t from 'tap'
import { keyOn, sleep } from '../members.js'
import { withRemoteRun, withRunners } from './remote-run.js'
import { Worker } from './workshop.js'

const down = (): Promise<never> => Promise.reject(new Error('down'))

t.test('a retry prefers another member, and the failure names its runner', async (t) => {
  await withRunners(2, async ({ world, types, runs, faults }) => {
    const key = keyOn(types[0])
    await types[0].get(key).startLimited()
    await world.sleep(10)
    runs[0].reject(new Error('the disk is full'))
    await world.sleep(1_400)
    t.same(
      runs.map(({ env }) => env.id),
      [0, 1],
    )
    const message = /^on member "node-0", the task "limited" .* failed: the disk is full/
    t.match([faults(), (await types[1].inspect(key)).lastErrors], [message, [{ message }]])
  })
})

t.test(
  'a retry returns to its member if the others are full, but the last one waits longer',
  async (t) => {
    await withRunners(2, async ({ world, types, runs, fill }) => {
      await fill(1)
      await types[0].get(keyOn(types[0])).startLimited()
      await world.sleep(10)
      runs[0].reject(new Error('failed'))
      await world.sleep(1_900)
      t.match(runs, { length: 2, 1: { env: { id: 0 } } })
      runs[1].reject(new Error('failed'))
      await world.sleep(61_000)
      t.equal(runs.length, 2)
      await world.sleep(2_000)
      t.match(runs, { length: 3, 2: { env: { id: 0 } } })
    })
  },
)

t.test('a retry waits behind the tasks that were due before it', async (t) => {
  await withRunners(1, async ({ world, runs, get }) => {
    await get('retried').startLimited()
    for (const key of ['first', 'second']) await get(key).start()
    runs[0].reject(new Error('failed'))
    await world.sleep(2_000)
    await get('last').start()
    for (let at = 1; at <= 3; at++) await sleep(100).then(() => runs[at].resolve())
    await world.sleep(100)
    t.same(
      runs.map(({ key }) => key),
      ['retried', 'first', 'second', 'retried', 'last'],
    )
  })
})

t.test('a failing runner pauses only while another member can take its tasks', async (t) => {
  await withRunners(2, async ({ world, clusters, script, runs, fill, startOn }) => {
    await fill(0)
    script.onRun = (run) => run.reject(new Error('the disk is full'))
    for (let at = 0; at < 30; at++) await startOn(0, `task ${at} `)
    t.ok(runs.length < 10, `the runner has taken ${runs.length} tasks`)
    t.match(clusters[0].status().troubles, [{ code: 'TASKS_FAILING', members: { length: 0 } }])
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(3_000)
    t.equal(runs.filter(({ key }) => key.startsWith('task')).length, 30)
  })
})

t.test('a failing runner does not wait for the long task of another member', async (t) => {
  for (const owner of [0, 1]) {
    await withRunners(3, async ({ world, clusters, script, runs, fill, startOn }) => {
      await fill(2)
      await fill(0)
      script.onRun = (run) => run.reject(new Error('the link is dead'))
      for (let at = 0; at < 40; at++) await startOn(owner, `task ${at} `)
      await world.sleep(3_000)
      t.equal(runs.filter(({ key }) => key.startsWith('task')).length, 40, clusters[owner].id)
    })
  }
})

t.test('failed tasks are urgent once ten of one name have failed in a row', async (t) => {
  await withRunners(2, async ({ world, clusters, script, startOn }) => {
    script.runOn = () => 'owner'
    script.onRun = (run) => run.reject(new Error('not found'))
    const urgency = () => clusters.map((one) => one.status().troubles.map(({ urgent }) => urgent))
    for (let at = 0; at < 3; at++) await startOn(1, `other ${at} `)
    for (let at = 0; at < 9; at++) await startOn(0, `task ${at} `)
    await world.sleep(2_000)
    t.same(urgency(), [[false], [false]])
    await startOn(0, 'tenth')
    await world.sleep(2_000)
    t.same(urgency(), [[true], [true]])
    t.match(clusters[0].status().troubles[0].message, /keep failing$/)
  })
})

t.test('a task that no member may take is reported until a member does', async (t) => {
  await withRunners(2, async ({ world, clusters, runs, get, faults }) => {
    const problems = () => clusters[0].status().troubles.map(({ code }) => code)
    for (const cluster of clusters) await sleep(3_000).then(() => cluster.setTraits({ weight: 0 }))
    await get().start()
    await world.sleep(95_000)
    t.match([problems(), faults()], [['TASKS_STUCK'], /no member may take it/])
    clusters[1].setTraits({ weight: 1 })
    await world.sleep(5_000)
    t.same([runs.length, problems()], [1, []])
  })
})

t.test('the task of a commit that arrives late starts within seconds', async (t) => {
  for (const hasWorker of [false, true]) {
    const test = withRunners(
      1,
      async ({ members, world, runs, get }) => {
        if (hasWorker) await get().startOther()
        await world.sleep(10_000)
        let late: Promise<unknown> | undefined
        members.intercept.commit = (real) => ((late ??= sleep(8_000).then(real)), down())
        await t.rejects(get().start(), { code: 'DEADLINE' })
        members.intercept = {}
        await late
        await world.sleep(2_500)
        t.equal(runs.length, 1 + Number(hasWorker))
      },
      { timeoutMs: 500, maxTasks: 2 },
    )
    await test
  }
})

t.test('a runner may be silent for as long as its heartbeat thread allows', async (t) => {
  await withRunners(2, async ({ members, world, clusters, types, runs, wire, fill, startOn }) => {
    await types[1].close()
    Object.defineProperty(clusters[1], 'maxBlockMs', { value: 90_000 })
    types[1] = members.openOn(1, 'workers', Worker, { env: { id: 1 }, maxTasks: 1 })
    await world.sleep(3_000)
    await fill(0)
    await startOn(0, 'tea')
    wire.drops = ({ type }) => type === 'check'
    await world.sleep(95_000)
    t.notOk(runs[0].signal.aborted)
    await world.sleep(10_000)
    t.ok(runs[0].signal.aborted)
  })
})

t.test('an isolated owner leaves the claim of another runner alone for two minutes', async (t) => {
  await withRemoteRun(async ({ world, owner, runner, third, stored }) => {
    world.partition([[owner], [runner, third]])
    await world.sleep(115_000)
    t.match(await stored(), [{ attempt: 1, crashes: undefined }])
    await world.sleep(15_000)
    t.match(await stored(), [{ crashes: 1 }])
  })
})

t.test('suspects that wait for each other do not stall virtual time', async (t) => {
  await withRunners(
    1,
    async ({ members, world, runs }) => {
      const task = { id: 'id', args: [], startedAt: 0, attempt: 6, crashes: 6, stableMs: 2 ** 31 }
      const data = JSON.stringify({
        format: 2,
        version: 1,
        receipts: [],
        tasks: { job: [task] },
        state: [],
      })
      for (const key of 'ab') await members.put('workers', key, data, 0)
      await world.sleep(1_210_000)
      t.equal(runs.length, 2)
    },
    { maxTasks: 2 },
  )
})
