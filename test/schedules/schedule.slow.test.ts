import { once } from 'node:events'
import t from 'tap'
import { adapterLines } from '../../lib/cli/adapter-figures.js'
import { exportMetrics } from '../../lib/observe/index.js'
import { never, sleep } from '../entities/members.js'
import { gapsOf, withFleet } from './fleet.js'

const DAY_S = 86_400
const every = (seconds, more = {}) => ({ expression: `*/${seconds} * * * * *`, ...more })
const iso = (time) => new Date(time).toISOString()

async function listed(fleet, status) {
  const tasks = []
  for await (const task of fleet.type().tasks.list({ status })) tasks.push(task)
  return tasks
}

t.test('a year of a monthly schedule runs on each first of the month in its zone', async (t) => {
  const billing = { expression: '0 0 1 * *', timezone: 'Europe/Berlin' }
  await withFleet(
    {},
    () => ({ billing }),
    async (fleet, world) => {
      for (let step = 0; step < 73; step++) {
        fleet.stepClocks(5 * DAY_S)
        await world.sleep(2_000)
      }
      const format = new Intl.DateTimeFormat('sv', {
        timeZone: billing.timezone,
        dateStyle: 'short',
        timeStyle: 'short',
      }).format
      const times = fleet.finished('billing').map((time) => format(time))
      t.equal(new Set(times.map((time) => time.slice(5, 7))).size, 12)
      t.same(
        times.map((time) => time.slice(8)),
        Array(12).fill('01 00:00'),
      )
      t.same([fleet.faults, fleet.problems()], [[], []])
    },
  )
})

t.test('the times of an outage are made up, or only the latest of them', async (t) => {
  await withFleet(
    {},
    () => ({ all: every(10), latest: every(10, { missed: 'latest' }) }),
    async (fleet, world) => {
      await world.sleep(20_000)
      await Promise.all(fleet.nodes.map((index) => fleet.stop(index)))
      await world.sleep(60_000)
      fleet.nodes.forEach((index) => world.start(index))
      await world.sleep(30_000)
      t.same(gapsOf(fleet.finished('all')), [10_000])
      t.same(gapsOf(fleet.finished('latest')), [10_000, 60_000])
      t.equal(fleet.finished('latest').at(-1), fleet.finished('all').at(-1))
    },
  )
})

t.test('an interrupted run keeps its due time, even if later times are overdue', async (t) => {
  const job = every(10, { missed: 'latest', work: () => sleep(40_000) })
  await withFleet(
    {},
    () => ({ job }),
    async (fleet, world) => {
      await world.until(() => fleet.attempts.length === 1, 20_000)
      await world.sleep(25_000)
      world.kill(fleet.attempts[0].node)
      await world.until(() => fleet.attempts.length === 3, 120_000)
      const [first, second, third] = fleet.attempts
      t.equal(second.dueAt, first.dueAt)
      t.ok(third.beganAt >= second.endedAt && third.dueAt > first.dueAt + 50_000)
      fleet.nodes.forEach((index) => world.kill(index))
    },
  )
})

t.test('every failed run is kept while later times run, and a retry overlaps no run', async (t) => {
  let failures = 22
  const work = async () => {
    if (failures-- > 0) throw new Error('the bank is down')
    await sleep(20_000)
  }
  await withFleet(
    {},
    () => ({ job: { expression: '0 0 * * *', work } }),
    async (fleet, world) => {
      for (const left of [11, 0]) {
        fleet.stepClocks(DAY_S)
        await world.until(() => failures === left, 900_000)
      }
      await world.sleep(5_000)
      const failed = [...new Set(fleet.attempts.map(({ dueAt }) => dueAt))]
      t.ok(fleet.attempts[10].beganAt - fleet.attempts[0].beganAt > 300_000, 'the retries back off')
      t.match(fleet.gauges('job'), { lastRunSeconds: failed[1] / 1_000, lastRunCompleted: 0 })
      await fleet.deploy()
      const kept = (await listed(fleet, 'failed')).map(({ key, name, error }) => [key, name, error])
      t.same(
        kept.toSorted(),
        failed.map((time) => [`job/${iso(time)}`, 'job', 'the bank is down']),
      )
      await world.until(() => fleet.problems().includes('TASKS_FAILED'), 30_000)

      fleet.stepClocks(DAY_S)
      await world.until(() => fleet.attempts.length === 23, 90_000)
      t.match(await fleet.type().tasks.retry({ name: 'job' }), { changed: 2 })
      await world.sleep(80_000)
      t.same(fleet.finished('job').toSorted(), [...failed, failed[1] + 1_000 * DAY_S])
      const runs = fleet.attempts.slice(22)
      t.ok(runs.slice(1).every(({ beganAt }, at) => beganAt >= runs[at].endedAt))
      t.same([await listed(fleet, undefined), fleet.problems()], [[], []])
      const keys = []
      for await (const key of fleet.type().keys()) keys.push(key)
      t.same(keys, ['job'])
    },
  )
})

t.test('a paused schedule is no problem, and catches up when it resumes', async (t) => {
  const release = () => ({
    all: every(10),
    latest: every(10, { missed: 'latest' }),
    other: every(10),
  })
  await withFleet({}, release, async (fleet, world) => {
    await world.sleep(12_000)
    await t.rejects(fleet.type().tasks.pause({ name: 'lastest' }), { code: 'BAD_OPTION' })
    for (const name of ['all', 'latest']) await fleet.type().tasks.pause({ name })
    const before = fleet.finished('all').length
    await world.sleep(80_000)
    t.equal(fleet.finished('all').length, before)
    t.equal(fleet.finished('other').length, before + 8)
    for (const index of fleet.nodes) t.same(fleet.problems(index), [])
    for (const name of ['all', 'latest']) await fleet.type().tasks.resume({ name })
    await world.sleep(15_000)
    t.same(gapsOf(fleet.finished('all')), [10_000])
    t.ok(gapsOf(fleet.finished('latest')).includes(80_000))
    t.same(fleet.problems(), [])
  })
})

t.test('an operator can skip a hanging run, or all overdue times', async (t) => {
  let hangs = true
  const work = ({ signal }) => hangs && once(signal, 'abort')
  await withFleet(
    {},
    () => ({ job: every(10, { work }) }),
    async (fleet, world) => {
      await world.sleep(40_000)
      await fleet.type().tasks.cancel({ name: 'job' })
      await world.sleep(40_000)
      t.same(gapsOf(fleet.attempts.map(({ dueAt }) => dueAt)), [10_000])
      hangs = false
      const deletedAt = Date.now()
      await fleet.type().repair('job', { action: 'delete' })
      await world.sleep(40_000)
      t.ok(fleet.finished('job')[0] > deletedAt)
      t.same(gapsOf(fleet.finished('job')), [10_000])
    },
  )
})

t.test('a deleted schedule is restored before its next time', async (t) => {
  await withFleet(
    {},
    () => ({ job: { expression: '* * * * *' } }),
    async (fleet, world) => {
      await world.until(() => fleet.finished('job').length === 1, 70_000)
      await world.sleep(10_000)
      await fleet.type().repair('job', { action: 'delete' })
      await world.sleep(55_000)
      t.same(gapsOf(fleet.finished('job')), [60_000])
    },
  )
})

t.test('a changed expression applies once the last old member has gone', async (t) => {
  await withFleet(
    {},
    () => ({ job: every(30) }),
    async (fleet, world) => {
      await world.sleep(30_000)
      // Each member is the canary in turn, so the owner is one too.
      for (const index of fleet.nodes) {
        for (const seconds of [2, 30]) {
          await fleet.stop(index)
          fleet.release = () => ({ job: every(seconds) })
          world.start(index)
          await world.sleep(10_000)
        }
      }
      t.same(gapsOf(fleet.finished('job')), [30_000])
      await fleet.deploy(() => ({ job: every(2) }))
      const before = fleet.finished('job').length
      await world.sleep(20_000)
      t.same(gapsOf(fleet.finished('job').slice(before)), [2_000])
      t.ok(fleet.finished('job').length <= before + 11, 'the new expression has no missed times')
    },
  )
})

t.test(
  'different declarations of one name are a problem unless a rollout progresses',
  async (t) => {
    const [daily, hourly] = ['@daily', '@hourly'].map((expression) => ({ expression }))
    const release = (index) => ({ job: index === 2 ? hourly : daily, same: daily })
    await withFleet({}, release, async (fleet, world) => {
      const problems = () => fleet.nodes.flatMap((index) => fleet.problems(index))
      await world.sleep(590_000)
      t.same(problems(), [])
      await world.sleep(20_000)
      const message =
        'the schedule "job" is declared in different ways, such as "@daily" (UTC, missed: all) and "@hourly" (UTC, missed: all)'
      for (const index of fleet.nodes)
        t.match(fleet.status(index).troubles, [{ code: 'SCHEDULES_DIFFER', message }])

      await fleet.stop(0)
      fleet.release = () => release(2)
      world.start(0)
      await world.sleep(10_000)
      t.same(problems(), [], 'the rollout has continued')
    })
  },
)

t.test('the status does not visit every host for each schedule', async (t) => {
  const names = Array.from({ length: 20 }, (_, at) => `job${at}`)
  const release = () => Object.fromEntries(names.map((name) => [name, { expression: '@yearly' }]))
  await withFleet({}, release, async (fleet) => {
    const { declarations } = fleet.scheduler()
    declarations.others.values = t.captureFn(() => new Map(declarations.others).values())
    fleet.scheduler().declaredAt = -Infinity
    fleet.status()
    const visits = declarations.others.values.calls.length
    t.ok(visits > 0 && visits < names.length, `${visits} visits`)
  })
})

t.test('a job runs only where it is declared, whoever owns its schedule', async (t) => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  const release = (index) =>
    Object.fromEntries(names.filter((_, at) => at % 3 === index).map((name) => [name, every(5)]))
  await withFleet({}, release, async (fleet, world) => {
    await world.sleep(30_000)
    t.ok(names.some((name, at) => fleet.owner(name) !== at % 3))
    t.ok(fleet.attempts.every(({ name, node }) => names.indexOf(name) % 3 === node))
    fleet.nodes.forEach((index) =>
      t.ok(names.every((name) => fleet.gauges(name, index).lastRunCompleted)),
    )
    await fleet.stop(1)
    await world.sleep(90_000)
    world.start(1)
    await world.sleep(20_000)
    for (const name of names) {
      t.same(gapsOf(fleet.finished(name)), [5_000], name)
      t.ok(fleet.finished(name).at(-1) >= Date.now() - 6_000)
    }
    t.same([fleet.faults, fleet.problems()], [[], []])
  })
})

t.test('a job runs on the only member that declares it, although it owns no slot', async (t) => {
  const release = (index) =>
    index === 2 ? { job: every(5) } : { other: { expression: '@yearly' } }
  await withFleet({}, release, async (fleet, world) => {
    world.node(2).run(() => world.node(2).cluster.setTraits({ weight: 0.001 }))
    await world.until(() => fleet.type(2).ring.owned.length === 0, 30_000)
    const before = fleet.finished('job').length
    await world.sleep(20_000)
    t.equal(fleet.finished('job').length, before + 4)
  })
})

t.test('a job that crashes its process is retried although its owner lacks it', async (t) => {
  const names = ['a', 'b', 'c', 'd']
  let [crashes, culprit] = [3, '']
  const jobOf = (name) => ({
    expression: '@daily',
    work: () => crashes > 0 && name === culprit && never(),
  })
  const release = (index) =>
    index === 2
      ? Object.fromEntries(names.map((name) => [name, jobOf(name)]))
      : { other: { expression: '@yearly' } }
  await withFleet({}, release, async (fleet, world) => {
    culprit = names.find((name) => fleet.owner(name) !== 2)
    const attempts = () => fleet.attempts.filter(({ name }) => name === culprit).length
    fleet.stepClocks(DAY_S)
    for (; crashes > 0; crashes--) {
      await world.until(() => attempts() === 4 - crashes, 300_000)
      world.start(2)
    }
    await world.until(() => fleet.finished(culprit).length > 0, 300_000)
    t.equal(attempts(), 4)
  })
})

t.test(
  'a removed schedule stops silently, returns in a rollback, and is deleted later',
  async (t) => {
    const next = { other: { expression: '@yearly' } }
    const old = { ...next, job: every(5) }
    await withFleet(
      {},
      () => old,
      async (fleet, world) => {
        await fleet.deploy(() => next)
        const before = fleet.attempts.length
        await world.sleep(100_000)
        t.same(
          [fleet.attempts.length, fleet.problems(), fleet.gauges('job')],
          [before, [], undefined],
        )
        await fleet.deploy(() => old)
        await world.sleep(5_000)
        t.same(gapsOf(fleet.finished('job')), [5_000])
        t.ok(fleet.finished('job').at(-1) >= Date.now() - 6_000)

        await fleet.deploy(() => next)
        const stored = []
        // An outage of any length is treated as one day.
        for (const days of [30, 1, 1, 1, 1, 1, 1]) {
          fleet.stepClocks(days * DAY_S + 20)
          await world.sleep(60_000)
          stored.push((await fleet.type().inspect('job')).exists)
        }
        t.same(stored, [...Array(6).fill(true), false])
        t.same(fleet.faults, [])
      },
    )
  },
)

t.test('a host that starts with a fast clock runs no time early', async (t) => {
  const names = Array.from({ length: 12 }, (_, at) => `job${at}`)
  const release = () => Object.fromEntries(names.map((name) => [name, every(10)]))
  await withFleet({ nodes: 4 }, release, async (fleet, world) => {
    await fleet.stop(3)
    world.stepClock(3, 3_600)
    world.start(3)
    await world.sleep(40_000)
    t.ok(names.some((name) => fleet.owner(name) === 3))
    t.ok(fleet.attempts.every(({ dueAt }) => dueAt <= Date.now()))
    await fleet.stop(3)
    await world.sleep(25_000)
    for (const name of names) {
      t.same(gapsOf(fleet.finished(name)), [10_000])
      t.ok(fleet.finished(name).at(-1) >= Date.now() - 11_000)
    }
  })
})

t.test(
  'a fast host runs no time early while it waits for the clock of a crashed host',
  async (t) => {
    const names = Array.from({ length: 12 }, (_, at) => `job${at}`)
    const release = () => Object.fromEntries(names.map((name) => [name, { expression: '@hourly' }]))
    await withFleet({ nodes: 4 }, release, async (fleet, world) => {
      await fleet.stop(3)
      await world.sleep(10_000)
      world.stepClock(3, 7_200)
      world.crash(2)
      world.start(3)
      await world.sleep(30_000)
      t.ok(names.some((name) => fleet.owner(name) === 3))
      t.same(
        fleet.attempts.filter(({ dueAt }) => dueAt > Date.now()),
        [],
      )
    })
  },
)

t.test("a jump of the owner's clock neither runs a future time nor skips a real one", async (t) => {
  await withFleet(
    {},
    () => ({ job: every(10) }),
    async (fleet, world) => {
      await world.sleep(20_000)
      const [owner, epochMs] = [fleet.owner('job'), Date.now() - world.now]
      for (const seconds of [DAY_S, -DAY_S]) {
        world.stepClock(owner, seconds)
        await world.sleep(30_000)
        const ageMs = epochMs + world.now - fleet.finished('job').at(-1)
        t.ok(ageMs >= 0 && ageMs <= 11_000, `the last run is ${ageMs} ms old`)
      }
      t.same([gapsOf(fleet.finished('job')), fleet.problems()], [[10_000], []])
    },
  )
})

t.test('a schedule that a jump has run early on one of two hosts is a problem', async (t) => {
  const job = every(10, { missed: 'latest' })
  await withFleet(
    { nodes: 2 },
    () => ({ job }),
    async (fleet, world) => {
      await world.sleep(20_000)
      const owner = fleet.owner('job')
      for (const seconds of [DAY_S, -DAY_S]) {
        world.stepClock(owner, seconds)
        await world.sleep(30_000)
      }
      for (const index of fleet.nodes) t.same(fleet.problems(index), ['SCHEDULES_AHEAD'])
      await fleet.deploy(() => ({ renamed: job }))
      await world.sleep(15_000)
      t.ok(fleet.finished('renamed').length > 0)
      t.same(fleet.problems(), [])
    },
  )
})

t.test('the status and the metrics show the last and the next run', async (t) => {
  await withFleet(
    {},
    () => ({ job: { expression: '* * * * *' } }),
    async (fleet, world) => {
      await world.until(() => fleet.finished('job').length === 1, 70_000)
      await world.sleep(5_000)
      const [last] = fleet.finished('job')
      const end = fleet.gauges('job').lastRunEndSeconds
      const line =
        `schedule job: idle, last run ${iso(last)} (completed at ${iso(1_000 * end)}), next run ${iso(last + 60_000)}`.replaceAll(
          '.000',
          '',
        )
      const reports = fleet.nodes.map((index) => fleet.status(index).adapters)
      for (const adapters of [...reports, reports.flat()])
        t.same(
          adapterLines(adapters, '').filter((one) => one.startsWith('schedule')),
          [line],
        )
      const texts = await Promise.all(
        fleet.nodes.map((index) =>
          world.node(index).run(() => exportMetrics(world.node(index).cluster).metrics()),
        ),
      )
      const samples = texts.join('\n').matchAll(/^(\w+)\{.*schedule="job".*\} (.*)$/gm)
      t.same(
        [...samples].map(([, name, value]) => [name, Number(value)]),
        [
          ['gyre_schedule_last_run_timestamp_seconds', last / 1_000],
          ['gyre_schedule_last_run_completed', 1],
          ['gyre_schedule_last_run_failed', 0],
          ['gyre_schedule_last_run_end_timestamp_seconds', end],
          ['gyre_schedule_paused', 0],
          ['gyre_schedule_next_run_timestamp_seconds', last / 1_000 + 60],
          ['gyre_schedule_behind_seconds', 0],
        ],
      )
    },
  )
})

t.test('the status shows the due time of a run until that run has ended', async (t) => {
  const job = { expression: '* * * * *', work: () => sleep(10_000) }
  await withFleet(
    { nodes: 1 },
    () => ({ job }),
    async (fleet, world) => {
      await world.until(() => fleet.attempts.length === 1, 70_000)
      await world.sleep(5_000)
      t.equal(fleet.gauges('job').currentRunSeconds, fleet.attempts[0].dueAt / 1_000)
      await world.sleep(10_000)
      t.equal(fleet.gauges('job').currentRunSeconds, undefined)
    },
  )
})

t.test('a problem names three schedules, and counts the others', async (t) => {
  const release = () =>
    Object.fromEntries([...'abcde'].map((name) => [name, every(10, { work: never })]))
  await withFleet({ nodes: 1 }, release, async (fleet, world) => {
    await world.sleep(90_000)
    const message = 'the schedules "a", "b", "c" and 2 more are more than a minute behind'
    t.match(fleet.status().troubles, [{ code: 'SCHEDULES_BEHIND', message, urgent: true }])
  })
})

t.test('a paused run waits for its time again if the clock has been set back', async (t) => {
  await withFleet(
    { nodes: 1 },
    () => ({ job: { expression: '@daily' } }),
    async (fleet, world) => {
      const dueAt = fleet.gauges('job').nextRunSeconds * 1_000
      await fleet.type().tasks.pause({ name: 'job' })
      fleet.stepClocks(DAY_S)
      await world.until(async () => (await listed(fleet, undefined)).length === 1, 90_000)
      fleet.stepClocks(-DAY_S)
      await fleet.type().tasks.resume({ name: 'job' })
      await world.sleep(10_000)
      t.same([fleet.attempts, await listed(fleet, undefined)], [[], []])
      fleet.stepClocks(DAY_S)
      await world.sleep(90_000)
      t.same(fleet.finished('job'), [dueAt])
    },
  )
})

t.test('a schedule that is declared during an outage of the store starts after it', async (t) => {
  const faults = [{ kind: 'store', atMs: 0, forMs: 90_000 }]
  await withFleet(
    { nodes: 1, faults },
    () => ({ job: every(10) }),
    async (fleet, world) => {
      await world.sleep(80_000)
      t.same([fleet.attempts, fleet.gauges('job')], [[], {}])
      t.notOk(fleet.problems().includes('SCHEDULES_BEHIND'), 'no due time is known yet')
      await world.until(() => fleet.finished('job').length === 3, 120_000)
      t.same(gapsOf(fleet.finished('job')), [10_000])
    },
  )
})

t.test('the status keeps showing a schedule while it moves to another owner', async (t) => {
  await withFleet(
    { nodes: 2 },
    () => ({ job: { expression: '@yearly' } }),
    async (fleet, world) => {
      const [former, before] = [fleet.owner('job'), fleet.gauges('job')]
      t.ok(before.nextRunSeconds > Date.now() / 1_000)
      world.node(former).run(() => world.node(former).cluster.setTraits({ weight: 0.001 }))
      await world.until(() => fleet.owner('job', former) !== former, 30_000)
      t.same(fleet.gauges('job', former), before)
    },
  )
})

t.test('a review that fails is repeated, and keeps the previous status', async (t) => {
  await withFleet(
    { nodes: 1 },
    () => ({ job: { expression: '@yearly' } }),
    async (fleet, world) => {
      const before = fleet.gauges('job')
      let reviews = 0
      const review = () => (reviews++, Promise.reject(new Error('the entity cannot be loaded')))
      const { restore } = t.capture(fleet.type(), 'get', () => ({ review }))
      fleet.scheduler().changed('job')
      await world.until(() => reviews === 3, 20_000)
      t.same(fleet.gauges('job'), before)
      restore()
    },
  )
})

t.test('a member refuses more than 10,000 schedules', async (t) => {
  await withFleet(
    { nodes: 1 },
    () => ({ job: every(10) }),
    async (fleet, world) => {
      // `schedule()` would spend seconds on validating this many expressions.
      const scheduler = fleet.scheduler()
      const declare = (at) => scheduler.declare(`job${at}`, scheduler.timingsOf('job')[0], String)
      for (let at = 2; at <= 10_000; at++) declare(at)
      t.throws(() => declare(10_001), {
        code: 'BAD_OPTION',
        message: /already has 10000 schedules/,
      })
      world.kill(0)
    },
  )
})

t.test('idle schedules make no calls', async (t) => {
  const release = () => ({ a: { expression: '@yearly' }, b: { expression: '@monthly' } })
  await withFleet({}, release, async (fleet, world) => {
    const calls = () =>
      fleet.nodes.map(
        (index) =>
          fleet.status(index).adapters.find((one) => one.adapter === 'entities').counters.calls,
      )
    await world.sleep(10_000)
    const before = calls()
    await world.sleep(120_000)
    t.same(calls(), before)
  })
})
