import { deserialize, serialize } from 'node:v8'
import t from 'tap'
import { Entity, memoryStore, queue } from '../../../lib/entities/index.js'
import { errorOf, never, sleep, withMembers } from '../members.js'
import { openQueue, problemsOf, queueOn, range } from './queues.js'

class Order extends Entity<any> {
  state = { placed: 0 }
  place(jobs, isRefused) {
    for (const job of jobs) this.send(this.env.jobs, this.key).add(job)
    if (isRefused) throw new Error('refused')
  }
  placeNested(depth, length) {
    this.place([nested(depth, 'x'.repeat(length))], false)
  }
  placeNothing() {
    this.place([undefined], false)
  }
  async placeNow(job) {
    this.state.placed++
    await this.env.jobs.get(this.key).add(job)
    return this.state.placed
  }
}

const nested = (depth, value) => range(depth).reduce((inner) => [inner], value)

t.test('the jobs of a key run one at a time and in order, and keys run in parallel', async (t) => {
  await withMembers(2, async (members, world) => {
    const [ran, running, ids] = [{ a: [], b: [] }, new Set(), []]
    let [overlaps, most] = [0, 0]
    const [jobs] = await openQueue(members, async ({ n }, { key, id }) => {
      overlaps += Number(running.has(key))
      most = Math.max(most, running.add(key).size)
      await sleep(100)
      running.delete(key)
      ran[key].push([n, id])
    })
    // These jobs fill several pages of the log.
    for (const n of range(60)) {
      ids.push(await jobs.get('a').add({ n, text: 'x'.repeat(500) }))
      await jobs.get('b').add({ n })
    }
    await world.sleep(10_000)
    t.same(ran.a, [...ids.entries()])
    t.same(
      ran.b.map(([n]) => n),
      range(60),
    )
    t.same({ overlaps, most }, { overlaps: 0, most: 2 })
    t.same(await Array.fromAsync(jobs.keys()), [], 'an empty key is not stored')
    t.same(members.faults, [])
  })
})

t.test('a call id adds a job once, and a turn adds its jobs only if it commits', async (t) => {
  await withMembers(1, async (members, world) => {
    const ran = []
    const [jobs] = await openQueue(members, (job) => ran.push(job))
    const [orders] = await members.open('orders', Order, { env: { jobs } })
    const id = await jobs.get('a', { callId: 'c' }).add(1)
    await world.sleep(1_000)
    t.equal(await jobs.get('a', { callId: 'c' }).add(1), id)
    await errorOf(orders.get('a').place([2, 3], true))
    await orders.get('a').place([4, null], false)
    await world.sleep(1_000)
    t.same(ran, [1, 4, null])
  })
})

t.test('add rejects a job that cannot be stored, also in the turn that sends it', async (t) => {
  await withMembers(1, async (members, world) => {
    const [jobs] = await openQueue(members, never)
    const [orders] = await members.open('orders', Order, { env: { jobs } })
    const codeOf = async (promise) => (await errorOf(promise))?.code
    t.equal(await codeOf(jobs.get('a').add(undefined)), 'BAD_VALUE')
    t.equal(await codeOf(jobs.get('a').add({ at: new Date() })), 'BAD_VALUE')
    t.equal(await codeOf(jobs.get('a').add(nested(499, 1))), 'BAD_VALUE')
    t.equal(await codeOf(jobs.get('a').add('x'.repeat(1_045_000))), 'MESSAGE_TOO_LARGE')
    t.equal(await codeOf(orders.get('a').placeNothing()), 'BAD_VALUE')
    t.equal(await codeOf(orders.get('a').placeNested(499, 1)), 'BAD_VALUE')
    t.equal(await codeOf(orders.get('a').placeNested(0, 1_045_000)), 'MESSAGE_TOO_LARGE')
    await world.sleep(1_000)
    t.same(await jobs.get('a').status(), { jobs: 0, failed: 0, failedInARow: 0 })
  })
})

t.test('the largest and the deepest job can wait, fail and be replayed', async (t) => {
  await withMembers(1, async (members, world) => {
    const extremes = ['x'.repeat(1_040_370), nested(498, 1), 'y'.repeat(1_040_370)]
    let ran
    const handler = (job) => {
      if (ran === undefined) throw new Error('\u0001'.repeat(5_000))
      ran.push(job)
    }
    const [jobs] = await openQueue(members, handler, { retry: () => false })
    await jobs.tasks.pause()
    for (const job of extremes) await jobs.get('a').add(job)
    await jobs.tasks.resume()
    await world.sleep(5_000)
    const listed = []
    for (let page; (page = await jobs.get('a').failures((listed.at(-1)?.position ?? 0) + 1))[0];)
      listed.push(...page)
    t.equal(JSON.stringify(listed.map(({ job }) => job)), JSON.stringify(extremes))
    ran = []
    await jobs.tasks.retry()
    await world.sleep(5_000)
    t.equal(JSON.stringify(ran), JSON.stringify(extremes))
  })
})

t.test('a codec carries the jobs', async (t) => {
  await withMembers(1, async (members, world) => {
    const ran = []
    const codec = {
      stringify: (value) => serialize(value).toString('base64'),
      parse: (text) => deserialize(Buffer.from(text, 'base64')),
    }
    const [jobs] = await openQueue(members, (job) => ran.push(job), { codec })
    const added = [new Date(1), new Map([[1n, 2]])]
    await Promise.all(added.map((job) => jobs.get('a').add(job)))
    await world.sleep(1_000)
    t.strictSame(ran, added)
  })
})

t.test(
  'a full key refuses clients with BUSY, keeps their ids unused, and holds messages',
  async (t) => {
    await withMembers(2, async (members, world) => {
      const ran = { a: [], b: [] }
      const [jobs] = await openQueue(members, (job, { key }) => ran[key].push(job), { maxJobs: 3 })
      const orders = members.openOn(0, 'orders', Order, { env: { jobs } })
      await jobs.tasks.pause()
      for (const n of range(3)) await jobs.get('a', { callId: `c${n}` }).add(n)
      const startedAt = world.now
      t.match(await errorOf(jobs.get('a', { callId: 'c3' }).add(3)), {
        code: 'BUSY',
        message: /queue is full \(maxJobs is 3\)/,
      })
      t.ok(world.now - startedAt < 100, 'the refusal is immediate')
      t.equal(await errorOf(jobs.get('a', { callId: 'c2' }).add(2)), undefined)
      t.match(await errorOf(jobs.get('a').add(3)), { code: 'BUSY', hadNoEffect: true })
      t.match(await errorOf(orders.get('a').placeNow(4)), { code: 'BUSY' })
      await orders.get('b').place(range(10), false)
      await world.sleep(40_000)
      t.match(await jobs.get('b').status(), { jobs: 3 })
      await jobs.tasks.resume()
      await world.sleep(5_000)
      await jobs.get('a', { callId: 'c3' }).add(3)
      t.equal(await orders.get('a').placeNow(4), 1)
      await world.sleep(80_000)
      t.same(ran, { a: range(5), b: range(10) })
      t.same(problemsOf(members), [])
    })
  },
)

t.test('a member with host: false adds jobs without a handler', async (t) => {
  await withMembers(2, async (members, world) => {
    const ran = []
    queueOn(members, 0, (job) => ran.push(job))
    const jobs = world
      .node(1)
      .run(() => queue(members.clusters[1], 'jobs', undefined, { host: false }))
    await jobs.get('a').add(1)
    await world.sleep(1_000)
    t.same(ran, [1])
  })
})

t.test('invalid arguments are rejected with the name of the option', async (t) => {
  await withMembers(1, async ({ clusters: [cluster] }) => {
    const store = memoryStore()
    for (const [handler, options, message] of [
      [undefined, { store }, /expected a function as the handler/],
      [never, undefined, /the option store is missing/],
      [never, { store, retry: 3 }, /retry: expected a function/],
      [never, { store, retries: 3 }, /to limit the attempts, pass retry/],
      [never, { store, maxJobs: 0 }, /maxJobs: expected/],
      [never, { store, timeoutMs: 0.5 }, /timeoutMs: expected/],
    ])
      t.throws(() => queue(cluster, 'jobs', handler, options), { code: 'BAD_OPTION', message })
    const stub = queue(cluster, 'jobs', never, { store }).get('a')
    const calls = [stub.replay('1'), stub.discard(0.5), stub.failures(-1)]
    for (const error of await Promise.all(calls.map(errorOf)))
      t.match(error, { code: 'BAD_OPTION' })
  })
})
