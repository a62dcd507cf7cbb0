import { createServer } from 'node:http'
import t from 'tap'
import { httpOnRing, pathPart } from '../../../lib/adapters/http/index.js'
import { HiddenQueue } from '../../../lib/base/load/hidden-queue.js'
import { MinHeap } from '../../../lib/base/min-heap.js'
import { cacheOnRing } from '../../../lib/cache/index.js'
import { simulate } from '../../../sim/index.js'

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const range = (length) => Array.from({ length }, (_, index) => index)

/** A pool that serves 20 queries per second, and cannot cancel any. */
function newPool() {
  const connections = [Promise.resolve(), Promise.resolve()]
  let next = 0
  return () => (connections[++next % 2] = connections[next % 2].then(() => sleep(100)))
}

/** Each entry registers a handler on one member, and returns a function that sends a request. */
const PATHS = {
  'route "work" of ring "jobs"'(cluster, work) {
    const route = cluster.ring('jobs', { slots: 8 }).route('work')
    route.handle(({ key }) => work(key))
    return (key) => route.forward(key, null)
  },
  'topic "work"'(cluster, work) {
    const topic = cluster.topic('work')
    topic.handle(({ body }) => work(body))
    return (key) => topic.request('node-1', key)
  },
  'route "cache-get" of ring "jobs"'(cluster, load) {
    return cacheOnRing(cluster.ring('jobs', { slots: 8 }), { load, copyMs: 0 }).get
  },
  'the HTTP handler of ring "jobs"'(cluster, work) {
    const options = { keyOf: pathPart(1), timeoutMs: 5_000 }
    const handle = async ({ url }, response) => response.end(await work(url.slice(1)))
    createServer(httpOnRing(cluster.ring('jobs', { slots: 8 }), options, handle)).listen(8080)
    return async (key) => {
      const signal = AbortSignal.timeout(5_000)
      const response = await fetch(`http://node-0:8080/${key}`, { method: 'POST', signal })
      await response.text()
      if (!response.ok) throw new Error(`status ${response.status}`)
    }
  },
}

function withPath(open, work, test) {
  const [clusters, sends] = [[], []]
  const program = async (node) => {
    clusters[node.index] = await node.join({ weight: node.index })
    sends[node.index] = open(clusters[node.index], work)
  }
  return simulate({ nodes: 2, seed: 1, program }, async (world) => {
    await world.sleep(5_000)
    let keys = 0
    const send = (key = `${keys++}`) =>
      sends[0](key).then(
        () => true,
        () => false,
      )
    await test(world, send, clusters[1])
  })
}

for (const [subject, open] of Object.entries(PATHS)) {
  // HTTP takes long to simulate.
  const times = subject.includes('HTTP') ? 3 : 10
  t.test(`${subject} keeps a pool useful under ${times} times its capacity`, (t) => {
    return withPath(open, newPool(), async (world, send, owner) => {
      // The first second fills the pool's queue, before that queue is evident.
      const startedAt = world.now
      let served = 0
      const count = (isServed) => (served += isServed && world.now > startedAt + 10_000 ? 1 : 0)
      for (; world.now < startedAt + 14_000; await world.sleep(50 / times)) void send().then(count)
      t.ok(served >= 0.8 * 4 * 20, `${served} requests succeed in the last 4 s`)
      t.match(
        owner.status().troubles.find(({ code }) => code === 'OVERLOADED')?.message,
        `${subject} is overloaded, and its calls wait for something that the handler awaits`,
      )
      await world.sleep(2_000)
      t.ok(await send(), 'a request succeeds after the burst')
    })
  })
}

for (const [subject, open] of Object.entries(PATHS)) {
  t.test(`${subject} does not start a request that has expired during a pause`, (t) => {
    let runs = 0
    return withPath(
      open,
      () => void runs++,
      async (world, send) => {
        t.ok(await send())
        world.stall(1, 5_500)
        t.same(await Promise.all(range(5).map(() => send())), Array(5).fill(false))
        await world.sleep(10_000)
        t.equal(runs, 1)
      },
    )
  })
}

for (const [subject, open] of Object.entries(PATHS)) {
  t.test(`${subject} keeps serving a majority that does not need its full pool`, (t) => {
    const query = newPool()
    const work = (key) => (key === 'hit' ? undefined : query())
    return withPath(open, work, async (world, send) => {
      t.ok(await send('hit'))
      const hits = []
      for (const _ of range(150)) {
        void send()
        hits.push(send('hit'), send('hit'))
        await world.sleep(15)
      }
      t.notOk((await Promise.all(hits)).includes(false))
    })
  })
}

/** Returns the share of the requests that a `HiddenQueue` refuses. */
function refusedShare(perSecondAt, endOf, timeoutMs) {
  const [queue, runs] = [new HiddenQueue(), new MinHeap()]
  let [seed, due, sent, refused] = [1, 0, 0, 0]
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647
  for (let now = 0; now < 120_000; now++) {
    while (runs.size > 0 && runs.first.endsAt <= now) {
      queue.end(now, runs.first.run)
      runs.removeFirst()
    }
    for (due += perSecondAt(now) / 1_000; due >= 1; due--, sent++) {
      if (!queue.admit(now, now + timeoutMs)) refused++
      else {
        const endsAt = now + endOf(random, now)
        runs.add({ endsAt, run: queue.begin(now) }, endsAt)
      }
    }
  }
  return refused / sent
}

const DURATIONS = {
  'a constant time': [() => 2_000, 5_000],
  'most of the timeout': [() => 4_500, 5_000],
  'a random time': [(random) => Math.min(4_500, -700 * Math.log(random())), 5_000],
  'a similar time': [(random) => 1_500 + 1_000 * random(), 5_000],
  'no time or a second': [(random) => (random() < 0.2 ? 1 : 1_000), 5_000],
  'a long poll': [(random) => (random() < 0.1 ? 25_000 * random() : 25_000), 30_000],
  'longer after a sudden slowdown': [(_random, now) => (now < 60_000 ? 20 : 4_000), 5_000],
  'longer after a gradual slowdown': [(_random, now) => Math.min(3_500, 100 + now / 8), 5_000],
}
const LOADS = {
  'a steady load': () => 200,
  'a growing load': (now) => now / 200,
  bursts: (now) => (now % 20_000 < 19_000 ? 5 : 1_000),
}
t.test('work that runs in parallel is not mistaken for a queue', async (t) => {
  for (const [duration, [endOf, timeoutMs]] of Object.entries(DURATIONS)) {
    for (const [load, perSecondAt] of Object.entries(LOADS)) {
      t.equal(refusedShare(perSecondAt, endOf, timeoutMs), 0, `${duration} under ${load}`)
    }
  }
})

t.test(
  'a pool with random service times is limited to the timeout, despite cache hits',
  async (t) => {
    const freeAt = Array(10).fill(0)
    let [queries, late] = [0, 0]
    const query = (random, now) => {
      if (random() < 0.3) return 1
      const at = freeAt.indexOf(Math.min(...freeAt))
      freeAt[at] = Math.max(now, freeAt[at]) - 100 * Math.log(random())
      queries++
      if (freeAt[at] > now + 5_000) late++
      return freeAt[at] - now
    }
    refusedShare(() => 1_400, query, 5_000)
    t.ok(queries > 11_000 && late < 0.1 * queries, `${late} of ${queries} queries are late`)
  },
)

t.test('a pool that finishes each batch within the timeout refuses nothing', async (t) => {
  let freeAt = 0
  const query = (_random, now) => (freeAt = Math.max(freeAt, now) + 10) - now
  const batches = (now) => (now % 10_000 < 520 ? 1_000 : 0)
  t.equal(refusedShare(batches, query, 5_000), 0)
})

t.test('runs that hang do not close a handler for good', async (t) => {
  const queue = new HiddenQueue()
  const runs = range(1_000).map(() => queue.begin(0))
  for (const [index, run] of runs.slice(0, 50).entries()) queue.end(20 * (index + 1), run)
  t.notOk(queue.admit(1_000, 6_000))
  t.ok(queue.admit(3_000, 8_000))
})

t.test(
  'a queue that has drained during a pause still limits the requests that have waited',
  async (t) => {
    const queue = new HiddenQueue()
    const runs = range(250).map(() => queue.begin(0))
    for (const [index, run] of runs.entries()) queue.end(index < 50 ? 20 * (index + 1) : 9_000, run)
    queue.end(9_020, queue.begin(9_000))
    const admitted = range(1_000).filter(() => queue.admit(9_020, 14_020) && queue.begin(9_020))
    t.ok(admitted.length > 50 && admitted.length <= 250, `${admitted.length} are admitted`)
    t.ok(queue.admit(20_000, 25_000), 'the limit expires')
  },
)
