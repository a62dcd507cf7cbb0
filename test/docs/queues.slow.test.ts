import { readFileSync } from 'node:fs'
import { type Simulation, simulate } from 'gyre/sim'
import t from 'tap'
import { rounds } from '../support/rounds.js'
import * as jobs from './queues.js'

// Runs the webhooks of docs/guides/queues.md in virtual time, and judges them by what the receiver gets.

type World = Parameters<Simulation['main']>[0]

const guide = await jobs.loadGuide(t.testdir())
const logger = { debug() {}, info() {}, warn() {}, error() {} }

/** Starts the members and a receiver. `respond` gets the number of the attempt, starting at 1. */
async function start(
  world: World,
  respond: (name: string, attempt: number) => Response | Promise<Response> = () => new Response(),
) {
  const arrivals: { name: string; id: string | null; at: number }[] = []
  const clusters = await world.joinAll({ logger })
  world.node(0).serve(async (request) => {
    const name = await request.text()
    arrivals.push({ name, id: request.headers.get('webhook-id'), at: Date.now() })
    return respond(name, arrivals.filter((one) => one.name === name).length)
  })
  const [deliveries] = clusters.map((cluster, index) => {
    const node = world.node(index)
    cluster.on('fault', () => {})
    return node.run(() => guide.register(cluster, node.store.entities, 'http://node-0/'))
  })
  return { deliveries, arrivals }
}

const status = (code: number, retryAfter?: string): Response => {
  return new Response(null, {
    status: code,
    headers: retryAfter ? { 'retry-after': retryAfter } : {},
  })
}

t.test('the webhooks example uses the file of the guide', async (t) => {
  t.equal(readFileSync('examples/webhooks/post.js', 'utf8'), guide.page.file('post.js'))
})

t.test('a delivery obeys Retry-After, and is set aside after a permanent error', async (t) => {
  const firstResponses: Record<string, () => Response | Promise<Response>> = {
    seconds: () => status(429, '100'),
    date: () => status(503, new Date(Date.now() + 101_000).toUTCString()),
    broken: () => status(500),
    unreadable: () => status(503, 'soon'),
    silent: () => new Promise(() => {}),
    gone: () => status(410),
    moved: () => status(301),
  }
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const { deliveries, arrivals } = await start(world, (name, attempt) => {
      return (attempt === 1 && firstResponses[name]()) || status(204)
    })
    const names = Object.keys(firstResponses)
    for (const name of names) await deliveries.get(name).add(name)
    await world.sleep(110_000)
    const attempts = names.map((name) => arrivals.filter((one) => one.name === name))
    t.same(
      attempts.map(({ length }) => length),
      [2, 2, 2, 2, 2, 1, 1],
    )
    for (const [at, leastMs] of [100_000, 100_000, 1_000, 1_000, 10_000].entries()) {
      const [first, second] = attempts[at]
      const waitMs = second.at - first.at
      t.ok(waitMs >= leastMs && waitMs < leastMs + 3_000 && first.id === second.id, names[at])
    }
    t.match(await deliveries.get('gone').failures(), [{ job: 'gone', error: /410/ }])
  })
})

t.test('a queue keeps its order through retries, a permanent error and a kill', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const { deliveries, arrivals } = await start(world, (name, attempt) => {
      if (name === '1' && attempt < 3) return status(429, '10')
      return status(name === '2' ? 404 : 200)
    })
    const { ring } = deliveries
    await ring.settled()
    let tenant = 'acme'
    while (ring.owner(tenant).member.id !== 'node-1') tenant += '_'
    for (const name of '0123') await deliveries.get(tenant).add(name)
    await world.sleep(2_000)
    await deliveries.get(tenant).add('4')
    world.kill(1)
    await world.sleep(25_000)
    await deliveries.get(tenant).add('5')
    await world.sleep(1_000)
    t.equal(arrivals.map(({ name }) => name).join(''), '01112345')
    t.ok(arrivals[2].at - arrivals[1].at >= 10_000, 'a new job does not end the wait')
    t.match(await deliveries.get(tenant).failures(), { length: 1, 0: { job: '2' } })
  })
})

for (let seed = 1; seed <= rounds(20, 1); seed++) {
  t.test(`each job is applied once across an outage of 40 s, with seed ${seed}`, async (t) => {
    const faults = [{ kind: 'store', atMs: 10_000, forMs: 40_000, nodes: [0, 1, 2] }] as const
    await simulate({ nodes: 3, seed, faults }, async (world) => {
      const { deliveries, arrivals } = await start(world)
      // The clients continue at different times, so that the outage interrupts every step of a call.
      const submitting = jobs.METHODS.map((method) => {
        let clients = 0
        return jobs.submitAll(deliveries, method, (position) => {
          return position === 5 && world.sleep(10_000 - clients++ - world.now)
        })
      })
      const repetitions = await Promise.all(submitting)
      // The outcome of a task is stored with a backoff after an outage.
      const isWaiting = () => new Set(arrivals.map(({ name }) => name)).size < 2 * jobs.SUBMISSIONS
      while (isWaiting() && world.now < 200_000) await world.sleep(1_000)
      await world.sleep(rounds(90_000, 3_000))
      const received = arrivals.map(({ name }) => name)
      const [plain, withIds] = jobs.METHODS.map((one) => jobs.arrivalsOf(one, received))
      t.ok(Math.min(...repetitions) > 0, `the clients have repeated ${repetitions} calls`)
      t.ok(plain.flat().length > jobs.SUBMISSIONS, `the control has ${plain.flat().length} jobs`)
      t.same(withIds, jobs.jobsOf('callId'))
    })
  })
}
