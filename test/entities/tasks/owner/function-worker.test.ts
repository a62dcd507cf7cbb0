import t from 'tap'
import { EntityTask } from '../../../../lib/entities/index.js'
import { type Members, errorOf } from '../../members.js'
import { Worker, withWorkshop } from '../workshop.js'

const down = (): Promise<never> => Promise.reject(new Error('down'))
const problemsOf = ({ clusters }: Members): string[] =>
  clusters[0].status().troubles.map(({ code }) => code)

t.test('a task is retried after a throw or a timeout, and its callback runs once', async (t) => {
  await withWorkshop(1, async ({ world, types, runs, get }) => {
    await get().startLimited()
    await world.sleep(10)
    runs[0].reject(new Error('first'))
    await world.sleep(900)
    t.match(await types[0].inspect('a'), {
      tasks: [{ status: 'waiting', failures: 1 }],
      lastErrors: [{ kind: 'task', message: /first; it will be retried/ }],
    })
    await world.sleep(12_000)
    t.match(runs, { length: 2, 1: { attempt: 2, signal: { reason: { code: 'DEADLINE' } } } })
    await world.sleep(2_000)
    for (const { self } of runs.slice(0, 2)) await t.rejects(self.note('stale'))
    runs[2].reject(new Error('last'))
    await world.sleep(10_000)
    t.same([runs.length, await get().read()], [3, ['last']])
  })
})

t.test('the options of a task are validated', async (t) => {
  for (const options of [{ retries: -1 }, { timeoutMs: 0.5 }, { retry: 1 }, null]) {
    const create = () => new EntityTask(new Worker(), 'new', () => {}, undefined, options as never)
    t.throws(create, { code: 'BAD_OPTION' })
  }
})

t.test('a callback that keeps restarting a failing task is slowed down and reported', async (t) => {
  await withWorkshop(1, async ({ members, world, script, runs, get }) => {
    script.onRun = (run) => run.reject(new Error('no'))
    script.onEnd = (worker) => worker.job.start()
    await get().start()
    await world.sleep(10_000)
    t.same([runs.length, problemsOf(members)], [6, ['TASKS_FAILING']])
    script.onRun = undefined
    await world.sleep(75_000)
    runs[6].reject(new Error('after a long run'))
    await world.sleep(100)
    runs[7].resolve()
    await world.sleep(100)
    t.same([runs.length, problemsOf(members)], [9, []])
  })
})

t.test('tasks that each fail once are a problem, until one completes', async (t) => {
  await withWorkshop(1, async ({ members, world, script, get }) => {
    script.onRun = (run) => (run.key === 'd' ? run.resolve() : run.reject(new Error('no')))
    for (const key of 'abcd') {
      await get(key).start()
      await world.sleep(100)
      t.same(problemsOf(members), key === 'c' ? ['TASKS_FAILING'] : [])
    }
  })
})

t.test('a task counts as running until its callback commits, but cannot be stopped', async (t) => {
  await withWorkshop(1, async ({ world, script, runs, get }) => {
    script.onEnd = down
    await get().start()
    runs[0].resolve()
    await world.sleep(100)
    t.same([await get().isRunning(), await get().stop()], [true, false])
    script.onEnd = (worker) => t.notOk(worker.isRunning(), 'the callback has taken the outcome')
    await world.sleep(2_000)
    t.same([await get().isRunning(), await get().read()], [false, ['completed']])
  })
})

t.test('a task lasts until its calls through self have finished', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get }) => {
    await get().start()
    members.intercept = { commit: down, load: down, due: down }
    void runs[0].self.note('saved')
    const failed = errorOf(runs[0].self.stopAndThrow())
    runs[0].resolve()
    await world.sleep(70_000)
    members.intercept = {}
    await world.sleep(15_000)
    t.same(
      [await get().read(), (await failed).message, runs.length],
      [['saved', 'completed'], 'undone', 1],
    )
  })
})

t.test('a call through self is repeated if its nested call times out in an outage', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get }) => {
    await get().start()
    members.intercept = { load: down, due: down }
    const result = runs[0].self.noteOn('b', 'nested')
    await world.sleep(40_000)
    members.intercept = {}
    t.equal(await result, 1)
  })
})

t.test('a call through self that cannot commit is reported until it succeeds', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get }) => {
    await get().start()
    members.intercept = { commit: down }
    const result = runs[0].self.note('saved')
    await world.sleep(70_000)
    t.ok(problemsOf(members).includes('TASKS_STUCK'))
    members.intercept = {}
    t.same([await result, problemsOf(members)], [1, []])
  })
})

t.test('a task restarts instead of repeating a call whose receipt has expired', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get }) => {
    await get().start()
    await world.sleep(61_000)
    members.intercept.commit = (real) => real().then(down)
    const failed = errorOf(runs[0].self.note('once'))
    await world.sleep(3_000)
    members.intercept = {}
    world.stepClock(0, 700)
    await get().note('expires the receipt')
    t.match(await failed, { code: 'CALL_LOST' })
    await world.sleep(100)
    t.same([runs.length, await get().read()], [2, ['once', 'expires the receipt']])
  })
})

t.test('waiting tasks are not claimed or blamed, and keep their order', async (t) => {
  await withWorkshop(
    2,
    async ({ world, types, script, runs, get, ownerOf }) => {
      const keys = [...'qwertyui']
      const survivor = types[1 - ownerOf()]
      const inspect = () =>
        Promise.all(keys.map(async (key) => (await survivor.inspect(key)).tasks[0]))
      await Promise.all(keys.slice(0, 3).map((key) => get(key).start()))
      for (const key of keys.slice(3)) await world.sleep(2).then(() => get(key).start())
      t.equal((await inspect()).filter(({ status }) => status === 'running').length, 1)
      world.kill(ownerOf())
      await world.sleep(3_000)
      t.equal((await inspect()).filter(({ crashes }) => crashes > 0).length, 1)
      script.onRun = (run) => run.resolve()
      runs[1].resolve()
      await world.sleep(1_000)
      t.same(
        runs.slice(4).map(({ key }) => key),
        keys.slice(3),
      )
    },
    { maxTasks: 1, ring: { slots: 1 } },
  )
})

t.test(
  'a waiting task costs almost nothing, and the task that blocks it is reported',
  async (t) => {
    await withWorkshop(
      1,
      async ({ members, world, runs, get, faults }) => {
        for (const key of 'ab') await get(key).start()
        await world.sleep(70_000)
        let [listings, commits] = [0, 0]
        members.intercept = {
          due: (real, _, { from }: any) => (from === undefined && listings++, real()),
          commit: (real, key) => (key === 'b' && commits++, real()),
        }
        await world.sleep(300_000)
        t.same([listings, commits, problemsOf(members)], [5, 0, []])
        await world.sleep(320_000)
        t.same(problemsOf(members), ['TASKS_STUCK'])
        t.match(faults(), /workers\("a"\) may be hanging/)
        runs[0].resolve()
        await world.sleep(100)
        t.same([runs.length, problemsOf(members)], [2, []])
      },
      { maxTasks: 1 },
    )
  },
)

t.test('a late commit is found within a minute, and an unconfirmed one sooner', async (t) => {
  await withWorkshop(
    1,
    async ({ members, world, runs, get }) => {
      await world.sleep(10_000)
      members.intercept.commit = (real) => {
        members.intercept = { load: down }
        return real().then(down)
      }
      await t.rejects(get().start(), { code: 'DEADLINE' })
      members.intercept = {}
      await world.sleep(3_000)
      t.equal(runs.length, 1)
      await members.put('workers', 'b', (await members.row('workers', 'a'))!.data, 0)
      await world.sleep(60_000)
      t.equal(runs.length, 2)
    },
    { timeoutMs: 500 },
  )
})

t.test('the row of an entity that its callback destroys is gone after ten minutes', async (t) => {
  await withWorkshop(1, async ({ members, world, script, runs, get }) => {
    script.onEnd = (worker) => worker.remove()
    await get().start()
    runs[0].resolve()
    await world.sleep(61_000)
    world.stepClock(0, 600)
    await world.sleep(2_000)
    t.equal(await members.row('workers', 'a'), undefined)
  })
})

t.test('functions that have crashed six times run one at a time', async (t) => {
  await withWorkshop(1, async ({ members, world, runs }) => {
    const tasks = { job: [{ id: 'id', args: [], startedAt: 0, attempt: 6, crashes: 6 }] }
    const data = JSON.stringify({ format: 2, version: 1, receipts: [], tasks, state: [] })
    for (const key of 'abc') await members.put('workers', key, data, 0)
    await world.sleep(55_000)
    t.equal(runs.length, 1)
    await world.sleep(10_000)
    t.equal(runs.length, 2, 'a function that has outlived its crashes makes room')
  })
})

t.test('the leave of a busy owner is not counted as a crash of its tasks', async (t) => {
  await withWorkshop(
    2,
    async ({ members, world, types, runs, get, ownerOf }) => {
      const owner = ownerOf()
      const busy = [...'bcdefghijk'].find((key) => ownerOf(key) === owner)
      await get().start()
      await world.sleep(100)
      // The second call makes the task's entity wait for the only place.
      const calls = [
        get(busy).note('slow', 2_000),
        world.sleep(10).then(() => get().note('waiting')),
      ]
      await world.sleep(50)
      await world.node(owner).run(() => members.clusters[owner].leave())
      await Promise.all(calls)
      await world.until(() => runs.length === 2, 10_000)
      t.match(await types[1 - owner].inspect('a'), { tasks: [{ status: 'running', crashes: 0 }] })
    },
    { maxTurns: 1 },
  )
})
