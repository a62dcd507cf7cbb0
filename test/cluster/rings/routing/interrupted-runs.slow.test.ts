import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { outcomeOf } from '../requests.js'
import { query } from '../slow-code.js'
import { withSlowRing } from '../slow-ring.js'

const HANDLER_MS = 8_000

/** Returns a service whose route "build" counts its runs by their body, and the counts. */
function service(handle) {
  const runs = {}
  const setUp = (ring, cluster) => {
    const route = ring.route('build')
    route.handle((request) => {
      runs[request.body] = (runs[request.body] ?? 0) + 1
      return handle(request, Number(cluster.id.at(-1)))
    })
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

  t.test(`a handler that blocks its own caller runs once in ${mode} mode`, (t) => {
    let stall
    const { runs, setUp } = service(async ({ signal }, index) => {
      stall(index)
      await query(100)
      await query(100)
      signal.throwIfAborted()
    })
    return withSlowRing({ nodes: 3, mode, setUp }, async ({ world, parts, keyOf }) => {
      stall = (index) => world.at(world.now, () => world.stall(index, 6_000))
      const options = { idempotent: true, timeoutMs: 60_000 }
      await outcomeOf(world.node(0).run(() => parts[0].forward(keyOf(0), 'blocks', options)))
      t.same(runs, { blocks: 1 })
    })
  })
}
