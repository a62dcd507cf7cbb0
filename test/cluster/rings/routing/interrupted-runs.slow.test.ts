import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { outcomeOf } from '../requests.js'
import { query } from '../slow-code.js'
import { withSlowRing } from '../slow-ring.js'

const HANDLER_MS = 8_000

/** Returns a service whose route "build" counts its runs by their body, and the counts. */
function service(handle, options = {}) {
  const runs = {}
  const setUp = (ring, cluster) => {
    const route = ring.route('build')
    route.handle((request) => {
      runs[request.body] = (runs[request.body] ?? 0) + 1
      return handle(request, Number(cluster.id.at(-1)))
    }, options)
    return route
  }
  return { runs, setUp }
}

const HANDLERS = {
  "rethrows the signal's reason": ({ signal }) => sleep(HANDLER_MS, 0, { signal }),
  'throws its own error': ({ signal }) =>
    query(HANDLER_MS, signal).catch(() => Promise.reject(new Error('the query has failed'))),
}

for (const mode of ['available', 'majority']) {
  for (const [style, handle] of Object.entries(HANDLERS)) {
    t.test(`an interruption in ${mode} mode fails no idempotent handler that ${style}`, (t) => {
      const { runs, setUp } = service(handle)
      return withSlowRing({ nodes: 3, mode, setUp }, async ({ world, parts, keyOf }) => {
        const key = keyOf(2)
        const send = (from, idempotent) => {
          const options = { idempotent, timeoutMs: 60_000 }
          const body = `${idempotent ? 'idempotent' : 'plain'} ${from}`
          return outcomeOf(world.node(from).run(() => parts[from].forward(key, body, options)))
        }
        const [idempotent, plain] = [true, false].map((is) => [0, 2].map((from) => send(from, is)))
        await world.sleep(500)
        await world.sleep(6_000).then(world.partition([[0, 1], [2]]))
        t.same(await Promise.all(idempotent), ['ok', 'ok'])
        await Promise.all(plain)
        t.match(runs, { 'plain 0': 1, 'plain 2': 1 })
        t.ok(Math.max(...Object.values<number>(runs)) <= 3)
        if (mode === 'majority') t.equal(await plain[1], 'HANDLER_FAILED')
      })
    })
  }
}

for (const [mode, blockMs] of [
  ['available', 6_000],
  ['majority', 6_000],
  ['lease', 1_950],
]) {
  t.test(`a handler that blocks for ${blockMs} ms runs once in ${mode} mode`, (t) => {
    let stall
    const { runs, setUp } = service(async ({ signal }, index) => {
      stall(index)
      await query(1)
      await query(200)
      signal.throwIfAborted()
    })
    return withSlowRing({ nodes: 3, mode, setUp }, async ({ world, parts, keyOf }) => {
      stall = (index) => world.at(world.now, () => world.stall(index, blockMs))
      const options = { idempotent: true, timeoutMs: 60_000 }
      const sent = world.node(0).run(() => parts[0].forward(keyOf(0), 'blocks', options))
      t.same([await outcomeOf(sent), runs], ['HANDLER_FAILED', { blocks: 1 }])
    })
  })
}

t.test('an interrupted request of an exclusive route does not overwrite later requests', (t) => {
  const writes = []
  const write = async ({ body, signal }) => {
    await query(body === 1 ? 5_000 : 10)
    signal.throwIfAborted()
    writes.push(body)
  }
  const { setUp } = service(write, { exclusive: true, idempotent: true })
  return withSlowRing({ nodes: 3, mode: 'majority', setUp }, async ({ world, parts, keyOf }) => {
    const send = (body) => outcomeOf(world.node(1).run(() => parts[1].forward(keyOf(0), body)))
    const outcomes = Promise.all([1, 2, 3].map(send))
    await world.sleep(100)
    await world.sleep(2_200).then(world.partition([[0], [1, 2]]))
    t.same(await outcomes, ['HANDLER_FAILED', 'ok', 'ok'])
    t.same(writes, [2, 3])
  })
})

t.test('an interrupted handler whose result is rejected runs once', (t) => {
  const { runs, setUp } = service(({ signal }) => query(HANDLER_MS, signal).catch(() => new Set()))
  return withSlowRing({ nodes: 3, mode: 'majority', setUp }, async ({ world, parts, keyOf }) => {
    const options = { idempotent: true, timeoutMs: 60_000 }
    const sent = outcomeOf(world.node(2).run(() => parts[2].forward(keyOf(2), 'set', options)))
    await world.sleep(500)
    await world.sleep(6_000).then(world.partition([[0, 1], [2]]))
    t.same([await sent, runs], ['HANDLER_FAILED', { set: 1 }])
  })
})
