import t from 'tap'
import { memoryStore } from '../../../../lib/entities/index.js'
import { turns } from '../../../../lib/entities/turns/turn-context.js'
import { sleep } from '../../members.js'
import { Worker } from '../workshop.js'
import { withRemoteRun, withRunners } from '../remote-run.js'

t.test(
  'a leaving member hands off its keys, and finishes its runs with all clients open',
  async (t) => {
    await withRunners(
      2,
      async ({ members, world, clusters, types, runs, get, startOn, faults }) => {
        await members.open('others', Worker)
        const key = await startOn(0, 'tea')
        const left = clusters[0].leave()
        await world.sleep(1_000)
        t.same(types[0].ring.owned, [])
        for (const name of 'xyz') await startOn(1, name)
        await world.sleep(7_000)
        t.equal(clusters[1].member(clusters[0].id)?.state, 'alive')
        await runs[0].self.note('saved')
        runs[0].resolve(await runs[0].env.others.get('b').note('called'))
        await left
        t.same([await get(key).read(), faults()], [['saved', 'completed tea 1'], ''])
        t.same(
          runs.map(({ env }) => env.id),
          [0, 1, 1],
        )
      },
      { maxTasks: 2 },
    )
  },
)

t.test('replacing one of three members repeats none of 90 tasks', async (t) => {
  await withRunners(
    4,
    async ({ members, world, clusters, types, script, runs, get }) => {
      await types[3].close()
      script.onRun = ({ resolve }) => sleep(5_000).then(resolve)
      const keys = Array.from({ length: 90 }, (_, at) => `${at}`)
      await Promise.all(keys.map((key) => get(key).start()))
      await world.sleep(4_000)
      void clusters[2].leave()
      await world.sleep(500)
      members.openOn(3, 'workers', Worker, { env: { id: 3 } })
      await world.sleep(5_000)
      const states = await Promise.all(keys.map((key) => get(key).read()))
      t.same([runs.length, states], [90, keys.map(() => ['completed'])])
    },
    { maxTasks: 100 },
  )
})

for (const [limit, drainMs, limitMs] of [
  ['drainMs', 3_000, 3_000],
  ['leaveMs', 60_000, 25_000],
] as const) {
  t.test(`a run that exceeds ${limit} starts again elsewhere, and is not a crash`, async (t) => {
    await withRemoteRun(
      async ({ world, clusters, run, runs, runner, stored }) => {
        void clusters[runner].leave()
        await world.sleep(limitMs - 100)
        t.notOk(run.signal.aborted)
        await world.sleep(1_500)
        t.match(run.signal.reason, { code: 'NOT_OWNER', message: /this member is leaving/ })
        t.match([runs.length, await stored()], [2, [{ attempt: 2, crashes: undefined }]])
      },
      { ring: { slots: 16, drainMs } },
    )
  })
}

t.test('an error during a leave is not stored', async (t) => {
  await withRemoteRun(async ({ clusters, run, runner, stored }) => {
    const left = clusters[runner].leave()
    run.reject(new Error('the pool has been closed'))
    await left
    t.match(await stored(), [
      { attempt: 2, outcome: undefined, failures: undefined, crashes: undefined },
    ])
  })
})

t.test('a runner that has closed the type denies its runs', async (t) => {
  await withRemoteRun(async ({ world, types, runner, wire, stored }) => {
    wire.drops = ({ type }) => type === 'report'
    await types[runner].close()
    await world.sleep(1_500)
    t.match(await stored(), [{ attempt: 2, crashes: undefined }])
  })
})

t.test('the last host aborts its runs immediately, and withdraws their claims', async (t) => {
  await withRunners(1, async ({ world, types, runs, get, stored }) => {
    await get().start()
    const before = world.now
    await types[0].close()
    t.ok(world.now - before < 500 && runs[0].signal.aborted)
    t.match(await stored(), [{ run: undefined, outcome: undefined }])
  })
})

t.test('hosts that leave together abort their runs without waiting for drainMs', async (t) => {
  await withRemoteRun(async ({ world, clusters, run }) => {
    for (const cluster of clusters) void cluster.leave()
    await world.sleep(1_000)
    t.ok(run.signal.aborted)
  })
})

const PATIENT = { ring: { slots: 16, drainMs: 15_000 }, maxTasks: 4 }

for (const [title, gapMs, nodes, store] of [
  ['the only host finishes its', 0, 1, undefined],
  ['hosts that leave together finish their', 0, 3, undefined],
  ['hosts that leave one after another finish their', 2_000, 3, undefined],
  ['hosts of the memory store that leave together finish their', 0, 3, memoryStore()],
] as const) {
  t.test(`${title} runs, calls and callbacks if the type sets drainMs`, async (t) => {
    await withRunners(
      nodes,
      async ({ members, world, clusters, script, runs, get, faults }) => {
        await members.open('others', Worker, store && { store })
        const keys = Array.from({ length: 4 * nodes }, (_, at) => `${at}`)
        const ends: string[] = []
        script.onRun = async ({ self, env, key, resolve }) => {
          await sleep(6_000 + 100 * Number(key))
          const count = await self.note('saved')
          // Of hosts that leave together, each takes its slots with it once its own work is done.
          resolve(nodes > 1 && gapMs === 0 ? count : await env.others.get(key).note('called'))
        }
        script.onEnd = ({ state }) => ends.push(state.join())
        for (const key of [...keys, 'waiting']) await get(key).start()
        await world.sleep(200)
        const before = world.now
        await Promise.all(clusters.map((one, at) => sleep(at * gapMs).then(() => one.leave())))
        // A full stop erases the memory store. Depending on the timing, the last host warns of a loss.
        const unexpected = faults().replaceAll(/^.* continues without the members .*\n?/gm, '')
        t.same(
          [ends, runs.length, unexpected],
          [keys.map(() => 'saved,completed 1'), keys.length, ''],
        )
        t.ok(world.now - before < 10_000, 'the leave does not wait for longer than the runs')
        if (store === undefined) t.notMatch(await members.row('workers', '0'), { data: /"tasks"/ })
      },
      { ...PATIENT, ...(store && { store }) },
    )
  })
}

for (const drainMs of [15_000, 60_000]) {
  t.test(
    `the last host withdraws the claim of a run that exceeds a limit (${drainMs})`,
    async (t) => {
      await withRunners(
        1,
        async ({ world, types, runs, get, stored }) => {
          await get().start()
          const before = world.now
          await types[0].close()
          t.equal(Math.round((world.now - before) / 1_000), Math.min(drainMs, 23_000) / 1_000)
          t.match([runs[0].signal.aborted, await stored()], [true, [{ run: undefined }]])
        },
        { ring: { slots: 16, drainMs } },
      )
    },
  )
}

t.test('a host waits briefly for a successor that has just become ready', async (t) => {
  await withRunners(2, async ({ members, world, clusters, types, runs, get }) => {
    await types[1].close()
    await get().start()
    await world.sleep(1_000)
    const left = clusters[0].leave()
    await world.sleep(20)
    types[1] = members.openOn(1, 'workers', Worker, { env: { id: 1 } })
    await world.sleep(3_000)
    runs[0].resolve()
    await left
    t.same([runs.length, await get().read()], [1, ['completed']])
  })
})

t.test('a leave after a stray error counts as a crash of the remote run', async (t) => {
  await withRunners(2, async ({ world, clusters, script, fill, startOn, stored, faults }) => {
    await fill(0)
    script.onRun = () => turns.getStore()?.judgeStrayError(new Error('stray'), true, true)
    const key = await startOn(0, 'tea')
    await clusters[1].leave()
    await world.sleep(100)
    t.match(await stored(key), [{ crashes: 1, run: undefined }])
    t.notMatch(faults(), /taken over/)
  })
})

t.test('a claim that a blame removes in the same commit starts no run', async (t) => {
  await withRunners(2, async ({ world, clusters, types, script, runs, fill, startOn }) => {
    const filler = await fill(0)
    script.onRun = () => {
      script.onRun = undefined
      clusters[1].setTraits({ weight: 0 })
      turns.getStore()?.judgeStrayError(new Error('stray'), false, false)
    }
    const stub = types[0].get(await startOn(0, 'tea'))
    // The next claim and the blame both wait behind this turn.
    void stub.note('slow', 1_000)
    await world.sleep(100)
    filler.resolve()
    await world.sleep(100)
    await clusters[1].leave()
    await world.sleep(2_000)
    t.equal(runs.length, 2)
    runs[1].resolve()
    await world.sleep(100)
    t.same(await stub.read(), ['slow', 'completed tea'])
  })
})

t.test('a callback whose claim a blame removes in the same commit is claimed again', async (t) => {
  await withRunners(2, async ({ world, clusters, types, script, runs, fill, startOn, stored }) => {
    await fill(0)
    script.onRun = () => turns.getStore()?.judgeStrayError(new Error('stray'), true, false)
    script.onEnd = () => Promise.reject(new Error('once'))
    const key = await startOn(0, 'tea')
    const seen: unknown[] = []
    script.onEnd = async () => seen.push(...(await stored(key))!)
    // The claim of the retry and the blame both wait behind this turn.
    void types[0].get(key).note('slow', 2_000)
    await world.sleep(1_500)
    await clusters[1].leave()
    await world.sleep(2_000)
    t.match(seen, [{ run: String, crashes: 1 }])
    t.same([runs.length, await types[0].get(key).read()], [1, ['slow', 'failed tea stray']])
  })
})
