import t from 'tap'
import { Entity, EntityTask } from '../../../../lib/entities/index.js'
import { errorOf, never, sleep, withMembers } from '../../members.js'
import { Worker, withWorkshop } from '../workshop.js'

t.test('a task outlasts timeoutMs while calls continue, and its callback runs once', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get, stored, faults }) => {
    await get().start('tea', 2)
    await world.sleep(90_000)
    t.match(runs, [{ key: 'a', attempt: 1, args: ['tea', 2], env: { id: 0 } }])
    t.same([await get().isRunning(), await get().note('call')], [true, 1])
    t.equal(await runs[0].self.note('self'), 2)
    t.match((await members.row('workers', 'a'))?.data, '"format":2')
    runs[0].resolve('done')
    await world.sleep(3_000)
    t.same(await get().read(), ['call', 'self', 'completed tea 2 done'])
    t.same([await get().isRunning(), await stored(), runs.length], [false, undefined, 1])
    t.match((await members.row('workers', 'a'))?.data, '"format":1')
    t.match(runs[0].signal.reason, { code: 'ABORTED', message: /has ended \(completed\)/ })
    t.equal(faults(), '')
  })
})

t.test('starting and stopping take effect with the commit of their turn', async (t) => {
  await withWorkshop(1, async ({ members, world, runs, get }) => {
    await t.rejects(get().startAndThrow(), /undone/)
    members.intercept.commit = (real) => sleep(1_000).then(real)
    const started = get().start('x')
    await world.sleep(900)
    t.equal(runs.length, 0)
    await started
    t.same([runs.length, members.writes], [1, 1], 'the start needs no second commit')
    await t.rejects(get().stopAndThrow(), /undone/)
    const stopped = get().stop()
    await world.sleep(900)
    t.notOk(runs[0].signal.aborted)
    t.ok(await stopped)
    t.match(runs[0].signal.reason, { code: 'ABORTED', message: /"job" of workers\("a"\).*stopped/ })
    t.same([await get().read(), await get().stop()], [['stopped x'], false])
  })
})

t.test('starting a task again replaces it, and leaves other names alone', async (t) => {
  await withWorkshop(1, async ({ world, runs, get, types }) => {
    await get().startOther()
    await get().start(1)
    await Promise.all([get().start(2), get().start(3)])
    await world.sleep(100)
    const active = runs.filter(({ signal }) => !signal.aborted)
    t.same(
      active.map(({ args }) => args[0]),
      ['other', 3],
    )
    for (const run of runs) run.resolve('r')
    await world.sleep(100)
    t.same(await get().read(), ['replaced 1', 'replaced 2', 'completed 3 r'])
    t.same((await types[0].inspect('a')).tasks, [])
  })
})

t.test('the turn rejects a call from a run that an earlier turn has stopped', async (t) => {
  await withWorkshop(1, async ({ world, runs, get }) => {
    await get().start('x')
    const stopped = get().stopSlowly()
    await world.sleep(50)
    const queued = errorOf(runs[0].self.note('queued'))
    await stopped
    t.match(await queued, { code: 'ABORTED' })
    await t.rejects(runs[0].self.note('late'), { code: 'ABORTED' })
    t.same(await get().read(), ['stopped x'])
  })
})

t.test('a call through self follows the rules of an ordinary call', async (t) => {
  await withWorkshop(1, async ({ members, runs, get }) => {
    await get().start('x')
    const [{ self }] = runs
    await t.rejects(self.stopAndThrow(), /undone/)
    await t.rejects(self.note(new Date() as never), { code: 'BAD_VALUE' })
    members.intercept.commit = (real) => {
      members.intercept = { load: () => ((members.intercept = {}), Promise.reject(new Error())) }
      return real().then(() => Promise.reject(new Error('the response is lost')))
    }
    t.equal(await self.note('once'), 1)
    await t.rejects(self.note('slow', 60_000), { code: 'DEADLINE', message: /did not finish/ })
    t.same(await self.read(), ['once'])
  })
})

t.test('the calls of a task to other entities are not nested calls', async (t) => {
  await withWorkshop(1, async ({ world, script, get }) => {
    script.onRun = (run) => run.resolve(run.env.workers.get('a').note('ordinary'))
    await get().start('x')
    await world.sleep(100)
    t.same(await get().read(), ['ordinary', 'completed x 1'])
  })
})

t.test('an error or an unusable result fails the task, which is not retried', async (t) => {
  await withWorkshop(1, async ({ members, world, script, runs, get, faults }) => {
    const errors: unknown[] = []
    script.onEnd = (_, { error }) => errors.push(error)
    members.intercept.commit = (real, _key, _etag, row) => {
      const error = Object.assign(new Error('too large'), { isPermanent: true })
      return row?.data.includes('huge') ? Promise.reject(error) : real()
    }
    const error = Object.assign(new RangeError('no'), { code: 'E_NO', status: 429 })
    for (const result of [() => Promise.reject(error), () => new Map(), () => 'huge']) {
      script.onRun = (run) => run.resolve(result())
      await get().start()
      await world.sleep(2_000)
    }
    t.match(errors, [
      { name: 'RangeError', message: 'no', code: 'E_NO', status: 429 },
      { code: 'BAD_VALUE', message: /workers.job: result is an instance of Map/ },
      { code: 'BAD_STORE', message: /too large/ },
    ])
    t.equal(runs.length, 3)
    t.match(faults(), 'the task "job" of workers("a") failed: no')
  })
})

t.test('destroy removes running and ended tasks without their callbacks', async (t) => {
  await withWorkshop(1, async ({ world, script, runs, get, stored }) => {
    let calls = 0
    script.onEnd = () => Promise.reject(new Error(`attempt ${++calls}`))
    await get().start(1)
    await get().start(2)
    await world.sleep(100)
    await get().remove()
    runs[1].resolve()
    await world.sleep(5_000)
    t.match(runs[1].signal.reason, { code: 'ABORTED', message: /removed/ })
    t.same([calls, runs.length, await stored(), await get().read()], [1, 2, undefined, []])
  })
})

t.test('a callback that is waiting behind a destroy does not run', async (t) => {
  await withWorkshop(1, async ({ world, script, get }) => {
    script.onEnd = () => t.fail('the callback has run')
    await get().start()
    await Promise.all([get().stop(), get().remove(100)])
    await world.sleep(1_000)
    t.same(await get().read(), [])
  })
})

t.test('a callback that has waited too long behind a slow call has not failed', async (t) => {
  await withWorkshop(1, async ({ world, get, faults }) => {
    await get().start()
    await Promise.all([get().stop(), get().note('slow', 20_000)])
    await world.sleep(500)
    t.same([await get().read(), faults()], [['slow', 'stopped'], ''])
  })
})

t.test('a callback that throws is retried with the stored outcome, in order', async (t) => {
  await withWorkshop(2, async ({ world, script, runs, types, get, ownerOf, faults }) => {
    const times: number[] = []
    script.onEnd = (_, { args }) => {
      if (args[0] === 1 && times.push(Date.now()) < 5) throw new Error('not yet')
    }
    script.onRun = (run) => run.resolve('r')
    for (const id of [1, 2])
      await get()
        .start(id)
        .then(() => world.sleep(100))
    await world.sleep(4_000)
    t.match(await types[0].inspect('a'), {
      tasks: [
        { name: 'job', status: 'completed', args: ['1'], failures: 3, retryAt: Number },
        { name: 'job', status: 'completed', args: ['2'], failures: 0 },
      ],
      lastErrors: [{ kind: /task|call/ }, { kind: /task|call/ }],
    })
    t.match(faults(), /the callback of the task "job" .* failed: not yet; it will be retried in/)
    world.kill(ownerOf())
    await world.sleep(20_000)
    t.same([await get().read(), runs.length], [['completed 1 r', 'completed 2 r'], 2])
    const delays = times.slice(1).map((time, at) => Math.floor(Math.log2((time - times[at]) / 1e3)))
    t.same(delays, [0, 1, 2, 3], 'the delay doubles, also on the next owner')
  })
})

t.test('a callback can start its task again', async (t) => {
  await withWorkshop(1, async ({ world, script, get }) => {
    script.onRun = (run) => run.resolve()
    script.onEnd = (worker, { args }) => args[0] === 1 && worker.job.start(2)
    await get().start(1)
    await world.sleep(100)
    t.same(await get().read(), ['completed 1', 'completed 2'])
  })
})

t.test('a callback that times out or crashes keeps the receipts of its nested calls', async (t) => {
  await withWorkshop(2, async ({ world, script, get, ownerOf, faults }) => {
    const endings = [never, never, () => (world.kill(ownerOf()), never()), () => {}]
    script.onEnd = (worker) => worker.noteOn('b', 'nested').then(endings.shift())
    await get().start()
    await get().stop()
    await world.sleep(90_000)
    t.same([await get().read(), await get('b').read()], [['stopped'], ['nested']])
    t.match(faults(), /workers\("a"\).job.onEnd\(\) did not finish in time/)
  })
})

t.test('a callback that throws before its nested call keeps the earlier receipts', async (t) => {
  await withWorkshop(1, async ({ world, script, get }) => {
    let attempts = 0
    script.onEnd = async (worker) => {
      if (++attempts === 2) throw new Error('thrown')
      await worker.noteOn('b', 'nested')
      if (attempts === 1) await never()
    }
    await get().start()
    await get().stop()
    await world.sleep(40_000)
    t.same([attempts, await get().read(), await get('b').read()], [3, ['stopped'], ['nested']])
  })
})

t.test('a start waits while too many callbacks are waiting', async (t) => {
  for (const [count, argument] of [[65, ''] as const, [3, 'x'.repeat(600_000)] as const]) {
    await withWorkshop(1, async ({ world, script, get, stored }) => {
      script.onEnd = () => Promise.reject(new Error('stuck'))
      for (let i = 0; i < count; i++) await get().start(argument)
      await t.rejects(get().start(), { code: 'DEADLINE', message: /callbacks .* are waiting/ })
      t.ok(await get().stop(), 'a stop is always possible')
      t.equal((await stored())?.length, count)
      let restarts = 0
      script.onEnd = (worker) => {
        worker.state = []
        if (restarts++ === 0) worker.job.start()
      }
      await world.sleep(80_000)
      t.equal((await stored())?.length, 1, 'a callback can start a task although the list is full')
    })
  }
})

t.test('code that has outlived its turn cannot start or stop a task', async (t) => {
  await withWorkshop(1, async ({ world, runs, get, faults }) => {
    await get().start('x')
    await get().startLate()
    await world.sleep(100)
    t.same([runs.length, await get().isRunning()], [1, true])
    t.match(faults(), /job.start was called after workers\("a"\).startLate\(\) had returned/)
  })
})

t.test('mistakes in the use of a task are rejected immediately', async (t) => {
  const work = () => {}
  const plain = new Worker()
  t.throws(() => plain.start(), { code: 'BAD_OPTION', message: /created with new/ })
  t.throws(() => new EntityTask({} as never, 'job', work), /expected .* entity/)
  t.throws(() => new EntityTask(plain, 'two words', work), /name/)
  t.throws(() => new EntityTask(plain, 'job', 1 as never), /expected a function/)
  t.throws(() => new EntityTask(plain, 'job', work, 1 as never), /expected a function/)
  class Careless extends Entity {
    state = 0
    job = new EntityTask(
      this,
      'job',
      (_context, _value?: unknown): number => this.state,
      this.record,
    )
    twin = this.key === 'twins' && new EntityTask(this, 'job', work)
    eager = this.key === 'eager' && this.job.start()
    record({ error }: { error?: Error | undefined }) {
      this.state = 1
      t.match(error, { message: /a task cannot use this.state; call a method through self/ })
    }
    start(isValid = true) {
      this.job.start(isValid ? 1 : new Date())
    }
    declare() {
      return new EntityTask(this, 'other', work).isRunning
    }
    replay() {
      this.job.replay({} as never)
    }
    read() {
      return this.state
    }
  }
  await withMembers(1, async (members, world) => {
    const [type] = await members.open('careless', Careless)
    await t.rejects(type.get('a').start(false), { code: 'BAD_VALUE', message: /arguments\[0\]/ })
    await t.rejects(type.get('a').declare(), /in a field/)
    await t.rejects(type.get('a').replay(), /expected a socket of this turn/)
    await t.rejects(type.get('twins').read(), /"job"/)
    await t.rejects(type.get('eager').read(), /constructor/)
    await type.get('a').start()
    await world.sleep(100)
    t.equal(await type.get('a').read(), 1)
  })
})
