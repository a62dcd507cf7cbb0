import t from 'tap'
import { Entity, memoryStore } from '../../../lib/entities/index.js'
import { GyreError } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, errorOf, sleep, withMembers } from '../members.js'
import { openQueue, queueOn, range } from './queues.js'

t.test('an id remembers a nested BUSY to which its method has reacted with a further call', (t) =>
  withMembers(1, async (members, world) => {
    const [jobs] = await openQueue(members, (ms) => sleep(ms), { maxJobs: 1 })
    class Account extends Entity<any> {
      state = 0
      change(amount: number) {
        return (this.state += amount)
      }
      async order() {
        const wallet = this.env.accounts.get('wallet')
        await wallet.change(-5)
        try {
          await jobs.get('a').add(60_000)
        } catch (error) {
          await wallet.change(5)
          throw error
        }
      }
    }
    const [accounts] = await members.open('accounts', Account)
    const order = () => errorOf(accounts.get('shop', { callId: 'order' }).order())
    await jobs.get('a').add(2_000)
    t.match(await order(), { code: 'BUSY' })
    await world.sleep(5_000)
    t.match(await order(), { code: 'BUSY' })
    t.same([await accounts.get('wallet').change(0), (await jobs.get('a').status()).jobs], [0, 0])
  }),
)

t.test('a job can add its successor to a key that clients have filled', (t) =>
  withMembers(1, async (members, world) => {
    const done = []
    async function handler(page, { key, id }) {
      await sleep(100)
      if (page < 2) await jobs.get(key, { callId: id }).add(page + 1)
      done.push(page)
    }
    const [jobs] = await openQueue(members, handler, { maxJobs: 3 })
    const errors = await Promise.all(range(4).map(() => errorOf(jobs.get('a').add(0))))
    t.match(errors.filter(Boolean), { length: 1, 0: { code: 'BUSY' } })
    await world.sleep(2_000)
    t.same(done, [0, 0, 0, 1, 1, 1, 2, 2, 2])
  }),
)

t.test('the jobs of a queue can at most double its limit', (t) =>
  withMembers(1, async (members, world) => {
    async function crawl(_, { key }) {
      await Promise.allSettled(range(3).map((link) => jobs.get(key).add(link)))
      most = Math.max(most, (await jobs.get(key).status()).jobs)
      await sleep(100)
    }
    let most = 0
    const [jobs] = await openQueue(members, crawl, { maxJobs: 3 })
    await jobs.get('a').add(0)
    await world.sleep(2_000)
    t.equal(most, 6)
  }),
)

t.test('a job that fans out beyond twice the limit does not block its own key', (t) =>
  withMembers(1, async (members, world) => {
    const done = []
    async function handler(job, { key, id }) {
      if (typeof job === 'number') return key === 'other' ? sleep(60_000) : done.push(job)
      const target = job === 'own' ? key : 'other'
      for (const n of range(10)) await jobs.get(target, { callId: `${id} ${n}` }).add(n)
    }
    const [jobs] = await openQueue(members, handler, { maxJobs: 3 })
    await Promise.all([jobs.get('a').add('own'), jobs.get('b').add('foreign')])
    await world.sleep(10_000)
    t.same(done, range(10))
    t.match(await jobs.get('other').status(), { jobs: 6 })
  }),
)

t.test('jobs can make their calls in a memory store that their backlog has filled', (t) =>
  simulate({ nodes: 2, seed: 1 }, async (world) => {
    const members = new Members(world, await world.joinAll({ maxMemoryBytes: 1_000_000 }))
    class Usage extends Entity {
      state = ''
      note() {
        this.state = 'x'.repeat(1_000)
      }
    }
    let [accepted, finished] = [0, 0]
    async function handler(_, { key, id }) {
      await usage.get(key, { callId: id }).note()
      finished++
    }
    const [usage] = await members.open('usage', Usage, { store: memoryStore() })
    const [jobs] = await openQueue(members, handler, { store: memoryStore() })
    await jobs.tasks.pause()
    for (const bytes of [20_000, 2_000, 200, 200]) {
      while (!(await errorOf(jobs.get(`${accepted % 4}`).add('x'.repeat(bytes))))) accepted++
      // A page takes room twice until its record has dropped the entries.
      await world.sleep(100)
    }
    t.match(await errorOf(usage.get('client').note()), { code: 'BUSY' })
    await jobs.tasks.resume()
    await world.sleep(20_000)
    t.equal(finished, accepted)
  }),
)

t.test('the arguments of running jobs take about a tenth of the heap', (t) =>
  withMembers(1, async (members, world) => {
    let [running, most, done] = [0, 0, 0]
    const [jobs] = await openQueue(members, async () => {
      most = Math.max(most, ++running)
      await sleep(1_000)
      running--
      done++
    })
    members.clusters[0].memory.measured(20_000_000, 0)
    await jobs.tasks.pause()
    for (const key of range(30)) await jobs.get(`${key}`).add('x'.repeat(300_000))
    await jobs.tasks.resume()
    await world.sleep(6_000)
    t.same([most, done], [7, 30])
  }),
)

for (const [durationMs, isReported] of [
  [20_000, false],
  [600_000, true],
]) {
  t.test(
    `jobs that wait ${durationMs} ms for memory are ${isReported ? '' : 'not '}reported`,
    (t) =>
      withMembers(1, async (members, world) => {
        const [jobs] = await openQueue(members, () => sleep(durationMs))
        members.clusters[0].memory.measured(20_000_000, 0)
        for (const key of range(40)) await jobs.get(`${key}`).add('x'.repeat(300_000))
        await world.sleep(70_000)
        const messages = members.faults.map(({ message }) => message).join()
        t.equal(
          /cannot start, because .* --max-old-space-size/.test(messages),
          isReported,
          messages,
        )
      }),
  )
}

t.test('the jobs of other owners take about a tenth of the heap of their runner', (t) =>
  withMembers(3, async (members, world) => {
    let [running, most, done] = [0, 0, 0]
    async function handler(isCounted: boolean) {
      most = Math.max(most, (running += Number(isCounted)))
      await sleep(1_000)
      running -= Number(isCounted)
      done++
    }
    const all = [1, 1, 100].map((maxTasks, at) =>
      queueOn(members, at, () => handler(at === 2), { maxTasks }),
    )
    await Promise.all(all.map(({ ring }) => ring.settled()))
    members.clusters[2].memory.measured(20_000_000, 0)
    await all[0].tasks.pause()
    const keys = range(99)
      .map(String)
      .filter((key) => !all[2].ring.owns(key))
    for (const key of keys.slice(0, 20)) await all[0].get(key).add('x'.repeat(300_000))
    await all[0].tasks.resume()
    await world.sleep(8_000)
    t.same([most, done], [7, 20])
  }),
)

t.test('a BUSY that a callee has thrown blocks no alarm and no outbox', (t) =>
  withMembers(1, async (members, world) => {
    const done: string[] = []
    let isBusy = true
    class Unit extends Entity<any> {
      state = 0
      start() {
        this.setAlarm(Date.now())
        this.send(this.env.units, 'receiver').work('dropped message')
      }
      alarm() {
        return this.work('alarm')
      }
      async work(name: string) {
        await this.env.units.get('gateway').forward()
        done.push(name)
      }
      forward() {
        if (isBusy) throw new GyreError('BUSY', 'the route is busy')
      }
      post() {
        this.send(this.env.units, 'receiver').work('later message')
      }
    }
    const [units] = await members.open('units', Unit)
    await units.get('sender').start()
    await world.sleep(500)
    isBusy = false
    await units.get('sender').post()
    await world.sleep(20_000)
    t.same(done.toSorted(), ['alarm', 'later message'])
  }),
)
