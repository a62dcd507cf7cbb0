import t from 'tap'
import { adapterLines } from '../../../lib/cli/adapter-figures.js'
import { simulate } from '../../../sim/index.js'
import { Members, sleep, withMembers } from '../members.js'
import { openQueue, range, reportsOf } from './queues.js'

const gaugesOf = (members) => reportsOf(members).map(({ gauges }) => gauges)
const totalOf = (members) => gaugesOf(members).reduce((sum, one) => sum + one.queuedJobs, 0)

/** Runs `body` on members that have memory for only a few hundred waiting keys. */
function withLittleMemory(nodes: number, body): Promise<unknown> {
  return simulate({ nodes, seed: 1 }, async (world) => {
    const joins = range(nodes).map((at) => world.join(at, { maxMemoryBytes: 400_000 }))
    await body(new Members(world, await Promise.all(joins)), world)
  })
}

t.test('the gauges show the jobs, and the time since the oldest was added', async (t) => {
  await withMembers(2, async (members, world) => {
    const [jobs] = await openQueue(members, () => sleep(20_000))
    t.match(
      gaugesOf(members),
      range(2).map(() => ({ queuedJobs: 0, oldestJobSeconds: 0 })),
    )
    for (const key of range(8)) for (const job of range(5)) await jobs.get(`${key}`).add(job)
    await world.sleep(50_000)
    t.match(adapterLines(reportsOf(members), 'here'), [
      /24 queued jobs, oldest job queued for 50 s/,
    ])
    world.kill(1)
    await world.sleep(6_000)
    t.match(gaugesOf(members), [{ queuedJobs: 24, oldestJobSeconds: 56 }])
    await world.sleep(70_000)
    t.match(gaugesOf(members), [{ queuedJobs: 0, oldestJobSeconds: 0 }])
  })
})

t.test('the gauges include the keys that are only in the store', async (t) => {
  await withLittleMemory(2, async (members, world) => {
    let done = 0
    const [jobs] = await openQueue(members, () => done++, { taskGroup: (key) => key.slice(0, 3) })
    await jobs.tasks.pause()
    const add = (key) => jobs.get(`key${key}`).add(0)
    for (const key of range(600)) await add(key)
    await world.sleep(5_000)
    const inMemory = gaugesOf(members).reduce((sum, one) => sum + one.heldTasks, 0)
    t.ok(inMemory < 400, `${inMemory} keys are in memory`)
    t.equal(totalOf(members), 600)
    for (const key of range(600)) await add(key)
    t.equal(totalOf(members), 1_200, 'a key that returns is counted once')
    await world.sleep(70_000)
    t.equal(totalOf(members), 1_200, 'a sweep counts no key twice')
    members.clusters[1].setTraits({ weight: 0 })
    await world.sleep(10_000)
    t.match(gaugesOf(members), [
      { queuedJobs: 1_200, queuedJobsIncomplete: undefined },
      { queuedJobs: 0 },
    ])
    await jobs.tasks.resume()
    await world.until(() => done === 1_200, 120_000)
    await world.sleep(1_000)
    t.equal(totalOf(members), 0)
  })
})

t.test('the age of an evicted job counts, and a count beyond the memory is marked', async (t) => {
  await withLittleMemory(1, async (members, world) => {
    const [jobs] = await openQueue(members, () => sleep(100_000), {
      maxTasks: 1,
      taskGroup: (key) => key.slice(0, 3),
    })
    await jobs.tasks.pause({ group: 'old' })
    await jobs.get('old').add(0)
    await world.sleep(30_000)
    const addedAt = world.now - 30_000
    for (const key of range(600)) await jobs.get(`new${key}`).add(0)
    const [{ heldTasks, oldestJobSeconds }] = gaugesOf(members)
    t.equal(heldTasks, 0, 'the paused key has been evicted')
    t.ok(Math.abs(oldestJobSeconds - (world.now - addedAt) / 1_000) <= 1)
    for (const key of range(600)) await jobs.get(`new-${key}`).add(0)
    t.match(adapterLines(reportsOf(members), 'here')[0], /at least \d+ queued jobs/)
  })
})
