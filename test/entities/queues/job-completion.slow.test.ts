import t from 'tap'
import { memoryStore } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, errorOf, sleep, withMembers } from '../members.js'
import { openQueue, range } from './queues.js'

/** Adds jobs to the key "a", which starts only afterwards. */
async function fill(jobs, count: number, padding = ''): Promise<void> {
  await jobs.tasks.pause()
  await Promise.all(range(count).map((n) => jobs.get('a').add({ n, padding })))
  await sleep(1_000)
  await jobs.tasks.resume()
}

t.test('a backlog needs about one commit for each job, and one load for many', async (t) => {
  await withMembers(1, async (members, world) => {
    let [done, commits, loads] = [0, 0, 0]
    const [jobs] = await openQueue(members, () => done++)
    await fill(jobs, 300)
    const before = done
    members.intercept.commit = (real, key) => ((commits += Number(key === 'a')), real())
    members.intercept.load = (real) => (loads++, real())
    await world.until(() => done === 300, 10_000)
    t.ok(before < 100 && commits < 1.2 * (done - before), `${commits} commits`)
    t.ok(loads < 100, `${loads} loads`)
  })
})

t.test('no job starts after a pause has been confirmed', async (t) => {
  await withMembers(2, async (members, world) => {
    let started = 0
    const [jobs] = await openQueue(members, () => (started++, sleep(5)))
    await fill(jobs, 900)
    await world.sleep(300)
    await jobs.tasks.pause()
    const atPause = started
    await world.sleep(5_000)
    t.ok(atPause > 0 && atPause < 900)
    t.equal(started, atPause)
  })
})

t.test(
  'the next job of a key obeys the rate, and waits behind other keys for a place',
  async (t) => {
    await withMembers(1, async (members, world) => {
      let started = 0
      const [jobs] = await openQueue(members, () => started++, { taskLimits: [{ rate: 5 }] })
      await fill(jobs, 100)
      await world.sleep(4_000)
      t.ok(started >= 10 && started <= 26, `${started} jobs have started`)
    })
    await withMembers(1, async (members, world) => {
      let order = ''
      const [jobs] = await openQueue(members, (_, { key }) => ((order += key), sleep(100)), {
        maxTasks: 1,
      })
      for (const key of 'aaaabbbb') await jobs.get(key).add(0)
      await world.sleep(2_000)
      t.equal(order, 'abababab')
    })
  },
)

t.test('a job is not repeated if the next job cannot be loaded, or its commit fails', async (t) => {
  for (const operation of ['load', 'commit', 'response']) {
    await withMembers(1, async (members, world) => {
      const ran = []
      const [jobs] = await openQueue(members, ({ n }) => ran.push(n))
      await fill(jobs, 40, 'x'.repeat(1_000))
      let calls = 0
      members.intercept[operation === 'load' ? 'load' : 'commit'] = async (real) => {
        if (++calls % 7 !== 0) return real()
        if (operation === 'response') await real()
        throw new Error('the store is down')
      }
      await world.until(() => ran.length >= 40, 120_000)
      t.same(ran, range(40), operation)
    })
  }
})

t.test('a queue that has filled the memory store drains', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const members = new Members(world, [await world.join(0, { maxMemoryBytes: 400_000 })])
    let [added, done] = [0, 0]
    const [jobs] = await openQueue(members, () => done++, { store: memoryStore({ minMembers: 1 }) })
    await jobs.tasks.pause()
    // Each job is larger than its predecessor, so that starting it enlarges the record.
    while (!(await errorOf(jobs.get(`${added % 5}`).add('x'.repeat(1_000 + 20 * added))))) added++
    await jobs.tasks.resume()
    await world.sleep(10_000)
    t.ok(added > 20)
    t.equal(done, added)
  })
})
