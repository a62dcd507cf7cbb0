import t from 'tap'
import { Entity } from '../../../../lib/entities/index.js'
import { keyOn, never, sleep } from '../../members.js'
import { Worker, withWorkshop } from '../workshop.js'

t.test('after a crash, the task starts on the next owner without a call', async (t) => {
  await withWorkshop(2, async ({ world, runs, get, ownerOf, faults }) => {
    await get().start('tea')
    await runs[0].self.note('saved')
    const owner = ownerOf()
    world.kill(owner)
    await world.sleep(2_500)
    t.match(runs[1], { args: ['tea'], attempt: 2, env: { id: 1 - owner } })
    runs[1].resolve(await runs[1].self.read())
    await world.sleep(100)
    t.same([await get().read(), faults()], [['saved', 'completed tea saved'], ''])
  })
})

t.test('a handoff aborts the task without waiting for it, and is not a crash', async (t) => {
  await withWorkshop(4, async ({ world, types, runs, get, ownerOf, stored }) => {
    await get().start('tea')
    for (const attempt of [2, 3, 4]) {
      const before = Date.now()
      await types[ownerOf()].close()
      t.ok(Date.now() - before < 1_000)
      const [moved] = runs.slice(attempt - 2)
      t.match(moved.signal.reason, { code: 'NOT_OWNER', message: /moving to another member/ })
      await t.rejects(moved.self.note('moved'), { code: 'NOT_OWNER' })
      moved.resolve('moved')
      await world.sleep(1_500)
      t.match([runs.at(-1), await stored()], [{ attempt }, [{ attempt, crashes: undefined }]])
    }
    t.same(await get().read(), [])
  })
})

t.test('a task that starts during a handoff runs only on the next owner', async (t) => {
  const options = { ring: { slots: 1 } }
  const test = withWorkshop(
    2,
    async ({ members, world, types, runs, ownerOf, stored }) => {
      const owner = ownerOf()
      const caller = types[1 - owner]
      void caller.get('slow').note('', 2_000)
      members.intercept.commit = (real) => sleep(500).then(real)
      void caller.get('a').start('committing')
      await world.sleep(100)
      const closed = types[owner].close()
      await world.sleep(500)
      await caller.get('b').start('moving')
      await closed
      await world.sleep(4_000)
      t.match(runs, { length: 2, 0: { env: { id: 1 - owner } }, 1: { env: { id: 1 - owner } } })
      t.match(await stored('a'), [{ crashes: undefined }])
      t.match(await stored('b'), [{ crashes: undefined, attempt: 1 }])
    },
    options,
  )
  await test
})

t.test('a task that ends its owners is retried ever more slowly', async (t) => {
  await withWorkshop(5, async ({ world, types, script, runs, get, ownerOf, faults }) => {
    const times: number[] = []
    script.onRun = ({ env }) => times.push(Date.now()) && world.after(1, () => world.kill(env.id))
    await types[ownerOf()].get('b').read()
    void get()
      .start()
      .catch(() => {})
    await world.sleep(30_000)
    t.equal(runs.length, 3)
    t.ok(times[1] - times[0] < 3_000 && times[2] - times[1] >= 10_000)
    t.match(faults(), /may have caused that \(crashes: 3\); it will be retried in \d+ s/)
    const type = types[ownerOf()]
    t.match(await type.inspect('a'), {
      tasks: [{ status: 'waiting', attempt: 3, crashes: 3 }],
      lastErrors: [{ kind: 'task' }],
    })
    script.onRun = undefined
    t.same(await type.repair('a', { action: 'retry' }), { changed: true })
    await world.sleep(100)
    t.match(await type.inspect('a'), {
      tasks: [{ status: 'running' }],
      lastErrors: [{ message: /running again/ }],
    })
    t.same(await type.repair('a', { action: 'retry' }), { changed: false })
    await world.sleep(61_000)
    t.match(await type.inspect('a'), { tasks: [{ crashes: 0 }], lastErrors: { length: 0 } })
  })
})

t.test('a minute of running resets the count of early crashes', async (t) => {
  await withWorkshop(3, async ({ world, runs, get, ownerOf, stored }) => {
    await get().start()
    world.kill(ownerOf())
    await world.sleep(58_000)
    t.match(await stored(), [{ crashes: 1 }])
    await world.sleep(5_000)
    world.kill(ownerOf())
    await world.sleep(3_000)
    t.equal(runs.length, 3)
  })
})

t.test('a callback that ends its owners is also delayed, and keeps its outcome', async (t) => {
  await withWorkshop(3, async ({ world, script, runs, get, ownerOf }) => {
    let calls = 0
    script.onEnd = () => ++calls < 3 && (world.kill(ownerOf()), never())
    await get().start('x')
    runs[0].resolve('r')
    await world.sleep(9_000)
    t.equal(calls, 2)
    await world.sleep(9_000)
    t.same([await get().read(), runs.length], [['completed x r'], 1])
  })
})

t.test('a callback that a handoff interrupts does not repeat its nested call', async (t) => {
  await withWorkshop(2, async ({ world, types, script, get, ownerOf }) => {
    const endings = [never, () => {}]
    script.onEnd = (worker) => worker.noteOn('b', 'nested').then(endings.shift())
    await get().start()
    await get().stop()
    await world.sleep(100)
    await types[ownerOf()].close()
    await world.sleep(2_000)
    t.same([await get().read(), await get('b').read()], [['stopped'], ['nested']])
  })
})

t.test('at most maxTasks tasks run, and the others start in order', async (t) => {
  const test = withWorkshop(
    1,
    async ({ members, world, types, runs, get, faults }) => {
      const keys = () => runs.map(({ key, attempt }) => key + attempt).join()
      for (const key of 'abcdef') await get(key).start()
      t.equal(keys(), 'a1,b1')
      t.match(await types[0].inspect('c'), { tasks: [{ status: 'waiting', attempt: 0 }] })
      t.match(members.clusters[0].status().adapters, [
        { gauges: { runningTasks: 2, waitingTasks: 4 }, counters: { tasks: 2 } },
      ])
      await get('c').stop()
      runs[0].resolve()
      await get('b').stop()
      await world.sleep(29_000)
      t.equal(keys(), 'a1,b1,d1', 'an aborted run keeps its place')
      await world.sleep(2_000)
      t.equal(keys(), 'a1,b1,d1,e1')
      t.match(faults(), /"job" of workers\("b"\) is still running.*observe its signal/)
      runs[1].resolve()
      await world.sleep(100)
      t.equal(runs.length, 4, 'the place is not freed twice')
      t.same(await get('c').read(), ['stopped'])
    },
    { maxTasks: 2 },
  )
  await test
})

t.test('a task survives an outage of the store, and commits whose response is lost', async (t) => {
  await withWorkshop(2, async ({ members, world, runs, get, ownerOf, stored }) => {
    let writes = 0
    members.intercept.commit = async (real, _key, _etag, row) => {
      const isCommitted = await real()
      if (row !== undefined && ++writes !== 2 && writes < 7) throw new Error('the response is lost')
      return isCommitted
    }
    await get().start('x')
    t.match([runs, await stored()], [[{ attempt: 1 }], [{ crashes: undefined }]])
    world.kill(ownerOf())
    await world.sleep(10_000)
    t.match([runs[1], await stored()], [{ attempt: 2 }, [{ crashes: 1 }]])
    members.intercept.commit = () => Promise.reject(new Error('down'))
    runs[1].resolve('r')
    await world.sleep(5_000)
    members.intercept = {}
    await world.sleep(10_000)
    t.same([await get().read(), runs.length], [['completed x r'], 2])
  })
})

t.test('a callback waits until its entity can be loaded again', async (t) => {
  await withWorkshop(1, async ({ members, world, script, get, faults }) => {
    const fail = () => Promise.reject(new Error('down'))
    script.onEnd = () => {
      script.onEnd = undefined
      members.intercept = { commit: fail, load: fail }
    }
    await get().start('x')
    await get().stop()
    await world.sleep(3_000)
    members.intercept = {}
    await world.sleep(10_000)
    t.same(await get().read(), ['stopped x'])
    t.notMatch(faults(), 'callback')
  })
})

t.test('in a partition, two runs may overlap, but only one can change the entity', async (t) => {
  await withWorkshop(2, async ({ world, types, runs, get, stored }) => {
    const key = keyOn(types[0])
    await get(key).start('x')
    const heal = world.partition([[0], [1]])
    await world.until(() => runs.length === 2, 20_000)
    t.notOk(runs[0].signal.aborted)
    await runs[1].self.note('new')
    await t.rejects(runs[0].self.note('old'), { code: 'NOT_OWNER', message: /another member runs/ })
    await world.sleep(9_000)
    t.equal(runs.length, 2, 'the previous owner does not take the task back immediately')
    await world.sleep(120_000)
    t.ok(((await stored(key))?.[0].crashes ?? 0) <= 1, 'the two owners do not count crashes')
    heal()
    await world.sleep(40_000)
    const active = runs.filter(({ signal }) => !signal.aborted)
    t.equal(active.length, 1)
    for (const run of runs) run.resolve(active.includes(run))
    await world.sleep(100)
    t.same(await get(key).read(), ['new', 'completed x true'])
  })
})

t.test('a run learns that a second owner has stopped it, without calling self', async (t) => {
  for (const heals of [false, true]) {
    await withWorkshop(2, async ({ world, types, runs }) => {
      const keys = types.map((type) => keyOn(type))
      for (const key of keys) await types[0].get(key).start()
      const heal = world.partition([[0], [1]])
      await world.until(() => runs.length === 4, 20_000)
      await Promise.all(types.map((type, at) => type.get(keys[1 - at]).stop()))
      if (heals) heal()
      await world.sleep(heals ? 15_000 : 60_000)
      t.ok(runs.every(({ signal }) => signal.aborted))
    })
  }
})

t.test('a member whose class lacks the task leaves it waiting', async (t) => {
  class Older extends Entity {
    state = []
  }
  await withWorkshop(2, async ({ members, world, types, runs, get, stored, faults }) => {
    await types[1].close()
    await get().start('x')
    const older = members.openOn(1, 'workers', Older)
    await older.ring.settled()
    await types[0].close()
    await world.sleep(10_000)
    t.match(faults(), /"job" of workers\("a"\) cannot start: the class declares no task/)
    t.match(await stored(), [{ attempt: 1, outcome: undefined }])
    const newer = members.openOn(0, 'workers', Worker)
    await newer.ring.settled()
    await older.close()
    await world.sleep(2_000)
    t.match(runs[1], { attempt: 2, args: ['x'] })
  })
})

t.test('a repair removes tasks without their callbacks, or keeps them running', async (t) => {
  await withWorkshop(1, async ({ world, types: [type], runs, get }) => {
    await get().start()
    await type.repair('a', { action: 'replace', overwrite: true, state: ['replaced'] })
    t.equal(await runs[0].self.note('continues'), 2)
    t.same(await type.repair('a', { action: 'cancel', target: 'tasks' }), { changed: true })
    t.same(await type.repair('a', { action: 'cancel', target: 'tasks' }), { changed: false })
    await get('b').start()
    await type.repair('b', { action: 'delete' })
    await world.sleep(3_000)
    t.match(runs, { length: 2, 0: { signal: { aborted: true } }, 1: { signal: { aborted: true } } })
    t.same([await get().read(), await get('b').read()], [['replaced', 'continues'], []])
  })
})

t.test('closing a member without a handoff aborts its tasks', async (t) => {
  await withWorkshop(1, async ({ members, runs, get }) => {
    await get().start()
    await members.clusters[0].close()
    t.ok(runs[0].signal.aborted)
  })
})
