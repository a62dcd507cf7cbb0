import { readFileSync } from 'node:fs'
import type { Cluster } from 'gyre'
import { type EntityStore, entities, memoryStore } from 'gyre/entities'
import { type Simulation, simulate } from 'gyre/sim'
import t from 'tap'
import { rounds } from '../support/rounds.js'
import * as jobs from './job-recipes.js'

// Runs the code of docs/guides/job-recipes.md in virtual time, and judges it by what the receiver gets.

type World = Parameters<Simulation['main']>[0]

const recipes = await jobs.loadRecipes(t.testdir())
const RECEIVER = 'http://node-0/'
const DAY_MS = 86_400_000
const logger = { debug() {}, info() {}, warn() {}, error() {} }

interface Arrival {
  readonly id: string
  readonly at: number
}

/** Starts the members and a receiver. `respond` gets the number of the attempt, starting at 1. */
async function start(
  world: World,
  register: (cluster: Cluster, store: EntityStore, receiver: string) => Promise<any> | any,
  respond: (id: string, attempt: number) => Response | Promise<Response> = () => new Response(),
): Promise<{ types: jobs.Types; arrivals: Arrival[]; faults: Error[] }> {
  const arrivals: Arrival[] = []
  const faults: Error[] = []
  const clusters = await world.joinAll({ logger })
  world.node(0).serve(({ headers }) => {
    const id = headers.get('webhook-id')!
    arrivals.push({ id, at: Date.now() })
    return respond(id, arrivals.filter((one) => one.id === id).length)
  })
  const registered = clusters.map((cluster, index) => {
    const node = world.node(index)
    cluster.on('fault', (error) => void faults.push(error))
    return node.run(() => register(cluster, node.store.entities, RECEIVER))
  })
  return { types: (await Promise.all(registered))[0], arrivals, faults }
}

const status = (code: number, retryAfter?: string): Response => {
  return new Response(null, {
    status: code,
    headers: retryAfter ? { 'retry-after': retryAfter } : {},
  })
}

t.test('the webhooks example uses the file of the guide', async (t) => {
  t.equal(readFileSync('examples/webhooks/post.js', 'utf8'), recipes.page.file('post.js'))
})

t.test('the retries end after 15 attempts, and no delay exceeds a day', async (t) => {
  const { retryTime } = await recipes.page.load('post.js')
  t.ok(retryTime({ status: 500 }, 14) > Date.now() + 3_600_000)
  t.equal(retryTime({ status: 500 }, 15), undefined)
  t.ok(retryTime({ status: 503, retryAfter: '1e99' }, 1) <= Date.now() + DAY_MS)
  for (const retryAfter of [null, '', '0', '-5', 'soon']) {
    const from = Date.now()
    const at = retryTime({ status: 503, retryAfter }, 1)
    t.ok(at >= from + 1_000 && at <= Date.now() + 2_000, `the backoff applies to "${retryAfter}"`)
  }
})

t.test('a delivery obeys Retry-After, and lists a permanent error without a retry', async (t) => {
  const firstResponses: Record<string, () => Response | Promise<Response>> = {
    'acme/seconds': () => status(429, '100'),
    'acme/date': () => status(503, new Date(Date.now() + 101_000).toUTCString()),
    'acme/broken': () => status(500),
    'acme/silent': () => new Promise(() => {}),
    'acme/gone': () => status(410),
    'other/moved': () => status(301),
  }
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const { types, arrivals, faults } = await start(world, recipes.runDeliveries, (id, attempt) => {
      return (attempt === 1 && firstResponses[id]?.()) || status(204)
    })
    const ids = Object.keys(firstResponses)
    for (const waitMs of [0, 110_000, 5_000]) {
      for (const id of ids) await types.deliveries.get(id).submit('{}')
      await world.sleep(waitMs)
    }
    const timesOf = (id: string) => arrivals.filter((one) => one.id === id).map(({ at }) => at)
    const counts = [...ids, 'acme/order-17'].map((id) => timesOf(id).length)
    t.same(counts, [2, 2, 2, 2, 1, 1, 1])
    for (const [at, leastMs] of [100_000, 100_000, 1_000, 10_000].entries()) {
      const [first, second] = timesOf(ids[at])
      t.ok(second - first >= leastMs && second - first < leastMs + 3_000, ids[at])
    }
    const listed = await types.failures.get('acme').list()
    t.match(listed, { length: 1, 0: { value: { id: 'acme/gone', status: 410 } } })
    t.same(faults, [])
  })
})

t.test('a queue keeps its order through retries, a permanent error and a kill', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const { types, arrivals } = await start(world, recipes.registerQueues, (id, attempt) => {
      if (id === '1' && attempt < 3) return status(429, '10')
      return status(id === '2' ? 404 : 200)
    })
    const { ring } = types.queues
    await ring.settled()
    let tenant = 'acme'
    while (ring.owner(tenant).member.id !== 'node-1') tenant += '_'
    for (const id of '0123') await jobs.submit(types, 'plain', tenant, id)
    await world.sleep(2_000)
    await jobs.submit(types, 'plain', tenant, '4')
    world.kill(1)
    await world.sleep(25_000)
    await jobs.submit(types, 'plain', tenant, '5')
    await world.sleep(1_000)
    t.equal(arrivals.map(({ id }) => id).join(''), '01112345')
    t.ok(arrivals[2].at - arrivals[1].at >= 10_000, 'a new job does not end the wait')
    t.match(await types.failures.get(tenant).list(), { length: 1, 0: { value: { id: '2' } } })
  })
})

t.test('a cancelled delivery or queued job is listed as failed, and is not retried', async (t) => {
  const hangs = (id: string) => (id === 'next' ? status(200) : new Promise<never>(() => {}))
  for (const register of [recipes.runDeliveries, recipes.registerQueues]) {
    await simulate({ nodes: 1, seed: 1 }, async (world) => {
      const { types, arrivals } = await start(world, register, hangs)
      const { deliveries, queues, failures } = types
      if (queues) for (const id of ['first', 'next']) await jobs.submit(types, 'plain', 'acme', id)
      await world.sleep(1_000)
      t.match(await (deliveries ?? queues).tasks.cancel(), { changed: 1 })
      await world.sleep(30_000)
      t.same(
        arrivals.map(({ id }) => id),
        queues ? ['first', 'next'] : ['acme/order-17'],
      )
      t.match(await failures.get('acme').list(), { length: 1, 0: { value: { error: 'stopped' } } })
    })
  }
})

for (let seed = 1; seed <= rounds(20, 1); seed++) {
  t.test(`each job is applied once across an outage of 40 s, with seed ${seed}`, async (t) => {
    const faults = [{ kind: 'store', atMs: 10_000, forMs: 40_000, nodes: [0, 1, 2] }] as const
    await simulate({ nodes: 3, seed, faults }, async (world) => {
      const { types, arrivals } = await start(world, recipes.registerQueues)
      // The clients continue at different times, so that the outage interrupts every step of a call.
      const submitting = jobs.METHODS.map((method) => {
        let clients = 0
        return jobs.submitAll(types, method, (position) => {
          return position === 5 && world.sleep(10_000 - clients++ - world.now)
        })
      })
      const repetitions = await Promise.all(submitting)
      // The outcome of a task is stored with a backoff after an outage.
      const isWaiting = () => new Set(arrivals.map(({ id }) => id)).size < 2 * jobs.SUBMISSIONS
      while (isWaiting() && world.now < 200_000) await world.sleep(1_000)
      await world.sleep(rounds(90_000, 3_000))
      const received = arrivals.map(({ id }) => id)
      const [plain, withIds] = jobs.METHODS.map((one) => jobs.arrivalsOf(one, received))
      t.ok(Math.min(...repetitions) > 0, `the clients have repeated ${repetitions} calls`)
      t.ok(plain.flat().length > jobs.SUBMISSIONS, `the control has ${plain.flat().length} jobs`)
      t.same(withIds, jobs.jobsOf('callId'))
    })
  })
}

t.test('a quota refuses a new delivery while 1,000 are pending', async (t) => {
  recipes.page.save('quota.js', recipes.page.fragment('class Quota'))
  const { Quota } = await recipes.page.load('quota.js')
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll({ logger })
    const quota: any = world
      .node(0)
      .run(() => entities(cluster, 'quotas', Quota, { store: memoryStore() }).get('acme'))
    await Promise.all(Array.from({ length: 1_000 }, (_, id) => quota.reserve(id)))
    await t.resolves(quota.reserve(7), 'a repeated reservation needs no further place')
    await t.rejects(quota.reserve('new'), { code: 'BACKLOG_FULL' })
    await quota.release(7)
    await t.resolves(quota.reserve('new'))
  })
})
