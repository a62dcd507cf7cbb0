import t from 'tap'
import { runOperation } from '../../../lib/entities/backups/index.js'
import { keyOn, sleep, withMembers } from '../members.js'
import { openQueue, problemsOf, range, reportsOf } from './queues.js'

const LARGE = 'large'.padEnd(500_000, 'x')
const SMALL = range(40).map(String)
const isPage = (key: string): boolean => key.includes('/')
/** Keeps the large job out of the report of a failed assertion. */
const named = (job: string): string => (job === LARGE ? 'large' : job.slice(0, 9))

/** Returns the number of characters that the store receives during `work`. */
async function writtenBy(members, work): Promise<number> {
  let written = 0
  members.intercept.commit = (real, _key, _etag, row) => (
    (written += row?.data.length ?? 0),
    real()
  )
  await work()
  return written
}

for (const [state, codec] of [['running'], ['failing'], ['paused'], ['running', JSON]] as const) {
  t.test(
    `additions do not rewrite a large job that is ${state}${codec ? ', with a codec' : ''}`,
    (t) =>
      withMembers(1, async (members, world) => {
        const done = []
        const gate = Promise.withResolvers<void>()
        let isHeld = true
        async function handler(job) {
          if (isHeld && state === 'failing') throw new Error('the receiver is down')
          await gate.promise
          done.push(named(job))
        }
        const [jobs] = await openQueue(members, handler, { codec })
        if (state === 'paused') await jobs.tasks.pause()
        for (const job of [LARGE, 'first']) await jobs.get('a').add(job)
        await world.sleep(500)
        const written = await writtenBy(members, async () => {
          for (const job of SMALL) await Promise.all([jobs.get('a').add(job), sleep(100)])
        })
        t.ok(written < LARGE.length, `${written} characters`)
        t.match(await jobs.get('a').status(), { jobs: 42 })
        t.match(reportsOf(members), [{ gauges: { queuedJobs: 42 } }])
        isHeld = false
        gate.resolve()
        await jobs.tasks.resume()
        await world.sleep(20_000)
        t.same(done, ['large', 'first', ...SMALL])
        t.notMatch((await members.row('jobs', 'a')).data, /"(logs|tasks)"/)
      }),
  )
}

t.test(
  'a large job that is alone is written once, and one that has waited is not written again',
  (t) =>
    withMembers(1, async (members, world) => {
      const done = []
      const [jobs] = await openQueue(members, (job) =>
        sleep(1_000).then(() => done.push(named(job))),
      )
      const alone = await writtenBy(members, () =>
        jobs
          .get('a')
          .add(LARGE)
          .then(() => sleep(2_000)),
      )
      t.ok(alone < 1.1 * LARGE.length, `${alone} characters`)
      for (const job of ['first', LARGE, LARGE]) await jobs.get('a').add(job)
      await world.sleep(500)
      const later = await writtenBy(members, () => world.sleep(5_000))
      t.ok(later < 0.1 * LARGE.length, `${later} characters`)
      t.same(done, ['large', 'first', 'large', 'large'])
    }),
)

t.test('two jobs of the maximum size fit into one key', (t) =>
  withMembers(1, async (members, world) => {
    const lengths = []
    const [jobs] = await openQueue(members, (job) =>
      sleep(500).then(() => lengths.push(job.length)),
    )
    await Promise.all([1_040_000, 1_040_001].map((length) => jobs.get('a').add('x'.repeat(length))))
    await world.sleep(3_000)
    t.same(lengths, [1_040_000, 1_040_001])
  }),
)

t.test('a large job keeps its run in a handoff, and its attempts after a crash', (t) =>
  withMembers(3, async (members, world) => {
    const started = []
    const all = await openQueue(members, (job, { attempt }) => {
      started.push(`${named(job)} ${attempt}`)
      return sleep(job === LARGE ? 20_000 : 0)
    })
    const key = keyOn(all[2])
    for (const job of [LARGE, 'next']) await all[0].get(key).add(job)
    members.clusters[2].setTraits({ weight: 0 })
    await world.sleep(5_000)
    t.not(all[0].ring.owner(key).member.id, world.node(2).id)
    t.same(started, ['large 1'])
    world.kill(2)
    await world.until(() => started.length === 3, 120_000)
    t.same(started, ['large 1', 'large 2', 'next 1'])
  }),
)

t.test('an operator sees a large job, sets it aside and replays it', (t) =>
  withMembers(1, async (members, world) => {
    const done = []
    let isFixed = false
    const [jobs] = await openQueue(members, (job) => {
      if (job === LARGE && !isFixed) throw new Error('the receiver is down')
      done.push(named(job))
    })
    const run = (name, request): Promise<any> =>
      world.node(0).run(() => runOperation(members.clusters[0], 'jobs', name, request))
    const id = await jobs.get('a').add(LARGE)
    await jobs.get('a').add('next')
    await world.sleep(1_000)
    const { current, waiting } = await run('queues.jobs', { key: 'a' })
    t.match(JSON.stringify(current.data), /largexxx/)
    t.match([current.id, waiting], [id, { total: 1, jobs: { length: 1 } }])
    t.match(JSON.stringify(waiting.jobs[0].data), /next/)
    await run('queues.change', { action: 'set-aside', key: 'a', job: id })
    await world.sleep(1_000)
    const [failure, ...others] = await jobs.get('a').failures()
    t.same(
      [failure.id, named(failure.job), failure.error, others],
      [id, 'large', 'the receiver is down', []],
    )
    isFixed = true
    await jobs.get('a').replay(failure.position)
    await world.sleep(1_000)
    t.same(done, ['next', 'large'])
  }),
)

t.test('a large job waits for its page, and a fault names the reason', (t) =>
  withMembers(1, async (members, world) => {
    const done = []
    const [jobs] = await openQueue(members, (job) => done.push(named(job)), { retry: () => false })
    await jobs.tasks.pause()
    for (const job of [LARGE, 'next']) await jobs.get('a').add(job)
    await world.sleep(1_000)
    let loads = 0
    members.intercept.load = (real, key) => {
      return isPage(key) ? (loads++, Promise.reject(new Error('the disk has failed'))) : real()
    }
    await jobs.tasks.resume()
    await world.sleep(30_000)
    t.ok(loads > 2 && loads < 20, `${loads} loads`)
    t.match(problemsOf(members), [{ code: 'TASKS_STUCK' }])
    t.match(members.faults, [
      { code: 'BAD_STORE', message: /cannot be loaded.*the disk has failed/ },
    ])
    members.intercept = {}
    await world.until(() => done.length === 2, 120_000)
    t.same(done, ['large', 'next'])
    t.same(problemsOf(members), [])
  }),
)

t.test('the jobs in the log count towards the memory of the running jobs', (t) =>
  withMembers(1, async (members, world) => {
    let [running, most] = [0, 0]
    const [jobs] = await openQueue(members, async (job) => {
      if (job !== LARGE) return
      most = Math.max(most, ++running)
      await sleep(1_000)
      running--
    })
    members.clusters[0].memory.measured(20_000_000, 0)
    await jobs.tasks.pause()
    for (const key of range(8)) for (const job of [LARGE, 0]) await jobs.get(`${key}`).add(job)
    await jobs.tasks.resume()
    await world.sleep(3_000)
    t.equal(most, 4)
  }),
)
