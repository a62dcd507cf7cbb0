import t from 'tap'
import { never, sleep } from '../../members.js'
import { Worker } from '../workshop.js'
import { withRemoteRun, withRunners } from '../remote-run.js'

t.test('a claim names the process, and the callback runs on the owner', async (t) => {
  await withRemoteRun(
    async ({ world, clusters, types, script, run, runs, owner, runner, stored }) => {
      const { id, instance } = clusters[runner].self
      const callbacks: number[] = []
      t.match(await stored(), [{ run: `@${instance} ` }])
      t.match(await types[0].inspect('a'), { tasks: [{ status: 'running', runner: id }] })
      script.onEnd = (worker: any) =>
        callbacks.push(worker.env.id) > 1 || Promise.reject(new Error('once'))
      await t.rejects(run.self.startAndThrow(), { message: 'undone' })
      run.resolve()
      await world.sleep(2_000)
      t.same([callbacks, runs.length, run.signal.aborted], [[owner, owner], 1, true])
    },
  )
})

for (const event of ['moves', 'loses its owner']) {
  t.test(`a run continues when its key ${event}, and its calls keep their order`, async (t) => {
    await withRemoteRun(async ({ world, types, run, runs, owner, get, stored, faults }) => {
      const notes = Array.from({ length: 600 }, (_, at) => `${at}`)
      for (const note of notes) {
        if (note === '50') void (event === 'moves' ? types[owner].close() : world.kill(owner))
        void run.self.isRunning()
        void run.self.note(note)
        await world.sleep(1)
      }
      t.same(await run.self.read(), notes)
      t.match(await stored(), [{ attempt: 1, crashes: undefined }])
      run.resolve()
      await world.sleep(100)
      t.same([(await get().read()).at(-1), runs.length, faults()], ['completed tea', 1, ''])
    })
  })
}

t.test('calls whose commits fail or are in doubt take effect once, in order', async (t) => {
  await withRemoteRun(async ({ members, world, run }) => {
    let commits = 0
    members.intercept.commit = async (real) => {
      if (++commits % 3 === 0) return real()
      if (commits % 3 === 1) await real()
      throw new Error('lost')
    }
    const notes = Array.from({ length: 30 }, (_, at) => `${at}`)
    for (const note of notes) await Promise.race([run.self.note(note), world.sleep(3)])
    t.same(await run.self.read(), notes)
  })
})

t.test('the runner keeps an outcome through an outage and the death of the owner', async (t) => {
  await withRemoteRun(async ({ members, world, run, runs, owner, get }) => {
    members.intercept.commit = () => Promise.reject(new Error('down'))
    run.resolve('done')
    await world.sleep(5_000)
    world.kill(owner)
    await world.sleep(40_000)
    members.intercept = {}
    await world.sleep(11_000)
    t.same([await get().read(), runs.length], [['completed tea done'], 1])
  })
})

t.test(
  'an owner that is slow to commit an outcome receives it again only on request',
  async (t) => {
    await withRemoteRun(async ({ members, world, wire, types, run, owner, runner, get }) => {
      const outcomes = () => wire.messages.filter((one) => one.type === 'report' && one.end)
      members.intercept.commit = () => Promise.reject(new Error('down'))
      run.resolve('done')
      await world.sleep(25_000)
      t.equal(outcomes().length, 1)
      const check = { type: 'check', runs: outcomes().map((one: any) => one.run) }
      world.node(owner).run(() => {
        types[owner].ring.peers
          .openLink(`node-${runner}`, 'entities.tasks', { receive() {}, closed() {} })
          .send(Buffer.from(JSON.stringify(check)))
      })
      await world.sleep(5_000)
      t.equal(outcomes().length, 2)
      members.intercept = {}
      await world.sleep(40_000)
      t.same(await get().read(), ['completed tea done'])
    })
  },
)

t.test('a stop reaches the runner promptly', async (t) => {
  await withRemoteRun(async ({ world, run, get }) => {
    await get().stop()
    await world.sleep(10)
    t.match(run.signal.reason, { code: 'ABORTED', message: /has ended \(stopped\)/ })
  })
})

t.test('a run that misses its stop is fenced by its next call, or by its report', async (t) => {
  for (const isCalling of [true, false]) {
    await withRemoteRun(async ({ world, run, get, wire }) => {
      wire.drops = ({ type }) => type === 'stop'
      await get().stop()
      if (isCalling) await Promise.all(['a', 'b'].map((note) => t.rejects(run.self.note(note))))
      else await world.sleep(27_000)
      t.same([run.signal.reason.code, await get().read()], ['ABORTED', ['stopped tea']])
    })
  }
})

t.test('the task of a killed runner starts again as soon as that is detected', async (t) => {
  await withRemoteRun(async ({ world, clusters, runs, owner, runner, stored }) => {
    world.kill(runner)
    await world.until(() => clusters[owner].member(clusters[runner].id)?.state === 'faulty', 9_000)
    await world.sleep(100)
    t.match([runs.length, await stored()], [2, [{ attempt: 2, crashes: 1 }]])
  })
})

t.test('a runner that was wrongly declared dead aborts when it learns that', async (t) => {
  await withRemoteRun(async ({ world, run, runs, owner, runner, third, get }) => {
    const heal = world.partition([[runner], [owner, third]])
    await world.until(() => runs.length === 2, 30_000)
    heal()
    await world.until(() => run.signal.aborted, 10_000)
    run.resolve('stale')
    runs[1].resolve('fresh')
    await world.sleep(5_000)
    t.same(await get().read(), ['completed tea fresh'])
  })
})

t.test('a live runner that does not respond for 30 s loses its task', async (t) => {
  await withRemoteRun(async ({ world, run, runs, wire }) => {
    wire.drops = ({ type }) => type === 'check'
    await world.sleep(38_000)
    t.equal(runs.length, 1)
    await world.sleep(3_000)
    t.same([runs.length, run.signal.aborted], [2, true])
  })
})

t.test('an owner checks all runs of a runner in one request every 10 s', async (t) => {
  await withRunners(
    2,
    async ({ world, wire, startOn }) => {
      for (const name of 'uvwxyz') await startOn(0, name)
      wire.messages.length = 0
      await world.sleep(30_000)
      t.match(wire.messages, { length: 6, 0: { type: 'check', runs: { length: 3 } } })
    },
    { maxTasks: 3 },
  )
})

t.test('a denied run never starts, and is not a crash', async (t) => {
  await withRunners(2, async ({ world, clusters, types, runs, wire, fill, startOn, stored }) => {
    await fill(0)
    wire.drops = ({ type }) => type === 'start' && wire.count('start') <= 3
    const key = await startOn(0, 'tea')
    await world.sleep(35_000)
    const late = wire.messages.find(({ type }) => type === 'start')
    const link = types[0].ring.peers.openLink(clusters[1].id, 'entities.tasks', {
      receive() {},
      closed() {},
    })
    link.send(Buffer.from(JSON.stringify(late)))
    await world.sleep(100)
    t.match([runs.length, await stored(key)], [1, [{ attempt: 4, crashes: undefined }]])
  })
})

t.test('a claim of a process that nobody knows counts as a crash', async (t) => {
  await withRunners(1, async ({ members, world, runs, startOn, stored }) => {
    const { data } = (await members.row('workers', await startOn(0, 'tea')))!
    runs[0].resolve()
    await members.put('workers', 'a', data.replace(/"@[^"]+"/, '"@gone 1 old member"'), 0)
    await world.sleep(6_000)
    t.match(await stored(), [{ attempt: 2, crashes: 1 }])
  })
})

t.test('in a partition, two owners take a task from each other ever more slowly', async (t) => {
  await withRunners(2, async ({ world, script, runs, get }) => {
    script.onRun = ({ resolve }) => setTimeout(resolve, 40_000)
    await get().start('tea')
    world.partition([[0], [1]])
    await world.sleep(200_000)
    t.same(await get().read(), ['completed tea'])
    t.ok(runs.length <= 5)
  })
})

t.test('retries and time limits apply away from the owner', async (t) => {
  await withRunners(
    2,
    async ({ world, runs, get, fill, ownerOf }) => {
      await fill(ownerOf())
      await get().startLimited()
      for (const at of [0, 1]) {
        await world.sleep(2_000)
        runs[at].reject(new Error('failed'))
      }
      await world.sleep(63_000)
      await t.rejects(runs[2].self.note('slow', 2_000), { code: 'DEADLINE' })
      await world.sleep(10_000)
      t.match([runs.length, await get().read()], [3, [/did not finish within its timeoutMs/]])
    },
    { timeoutMs: 1_000 },
  )
})

t.test('a call through self that ends two owners backs off, and its run continues', async (t) => {
  await withRunners(4, async ({ world, clusters, runs, get, stored, faults }) => {
    await get().start()
    clusters[runs[0].env.id].setTraits({ weight: 0 })
    await world.sleep(3_000)
    const times: number[] = []
    t.capture(Worker.prototype, 'note', function (this: any) {
      if (times.push(world.now) > 2) return 3
      world.after(1, () => world.kill(this.env.id))
      return never()
    })
    t.equal(await runs[0].self.note('fatal'), 3)
    t.ok(times[1] - times[0] < 5_000 && times[2] - times[1] > 10_000)
    t.match([await stored(), faults()], [[{ attempt: 1, crashes: undefined }], /owners have died/])
  })
})

t.test("slow commits do not starve a task behind a runner's younger tasks", async (t) => {
  await withRunners(2, async ({ members, world, script, runs, fill, startOn }) => {
    await fill(0)
    const filler = await fill(1)
    await startOn(0, 'oldest')
    for (const name of 'stuvwxyz') await startOn(1, name)
    script.onRun = ({ resolve }) => setTimeout(resolve, 10_000)
    members.intercept.commit = (real) => sleep(4_000).then(real)
    filler.resolve()
    await world.sleep(30_000)
    const position = runs.findIndex(({ args }) => args[0] === 'oldest')
    t.same({ position, attempt: runs[position]?.attempt }, { position: 1, attempt: 2 })
  })
})

t.test('the quick claims of an owner do not starve its task whose claims are slow', async (t) => {
  await withRunners(2, async ({ members, world, script, runs, fill, startOn }) => {
    await fill(0)
    const filler = await fill(1)
    const slow = await startOn(0, 'oldest')
    for (const name of 'qrstuvwxyz') await startOn(0, name)
    script.onRun = ({ resolve }) => setTimeout(resolve, 3_000)
    members.intercept.commit = (real, key) => sleep(key === slow ? 4_000 : 0).then(real)
    filler.resolve()
    await world.sleep(20_000)
    t.equal(runs.find(({ key }) => key === slow)?.attempt, 2)
  })
})
