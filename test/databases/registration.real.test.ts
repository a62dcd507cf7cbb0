import type { EventEmitter } from 'node:events'
import { createServer } from 'node:http'
import * as builtEntities from 'gyre/entities'
import * as builtHttp from 'gyre/http'
import * as builtObserve from 'gyre/observe'
import * as builtSocketIo from 'gyre/socket.io'
import { Gauge, Registry } from 'prom-client'
import { Server } from 'socket.io'
import t, { type Test } from 'tap'
import { fetchOnRing, httpOnRing } from '../../lib/adapters/http/index.js'
import { createAdapter, createEmitter } from '../../lib/adapters/socket-io/index.js'
import { userContext } from '../../lib/base/user-context.js'
import { joinCluster } from '../../lib/index.js'
import { exportMetrics, observe } from '../../lib/observe/index.js'
import { cacheOnRing } from '../../lib/cache/index.js'

// The tests run the source code, so the built package is a second copy of gyre.

async function start(t: Test) {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => cluster.close())
  const ring = cluster.ring('jobs', { slots: 4 })
  await ring.settled()
  return { cluster, ring }
}

t.test('an adapter that throws has registered nothing', async (t) => {
  const { cluster, ring } = await start(t)
  const stateOf = () => ({
    listeners: ([cluster, ring] as unknown as EventEmitter[]).map((one) => {
      return one.eventNames().map((name) => one.listenerCount(name))
    }),
    caches: cluster.memory.caches.size,
  })
  const useSocketIo = () => new Server({ adapter: createAdapter(cluster) as never })
  const conflicts = [
    [() => ring.handle('cache-drop', () => {}), () => cacheOnRing(ring, { load: async () => 1 })],
    [
      () => ring.handle('fetch-again', () => {}),
      () => fetchOnRing(ring, { keyOf: String }, () => new Response()),
    ],
    [() => cluster.handle('socket.io-announce:default', () => {}), useSocketIo],
  ] as const
  for (const [occupy, register] of conflicts) {
    const [free, before] = [occupy(), stateOf()]
    t.throws(register, /already has a handler/)
    t.same(stateOf(), before)
    free()
    t.doesNotThrow(register)
  }

  const before = stateOf()
  t.throws(() => observe(cluster, { tokenFile: 'missing' }), { code: 'BAD_OPTION' })
  t.same(stateOf(), before)

  const registry = new Registry()
  const name = exportMetrics(cluster).getMetricsAsArray().at(-1)!.name
  void new Gauge({ name, help: 'mine', registers: [registry] })
  t.throws(() => exportMetrics(cluster, registry), { code: 'BAD_OPTION' })
  t.equal(registry.getMetricsAsArray().length, 1)
})

t.test('the adapters of two copies share the registrations of a cluster', async (t) => {
  const { cluster, ring } = await start(t)
  const [sameCluster, sameRing] = [cluster as never, ring as never]

  const registry = exportMetrics(cluster)
  builtObserve.exportMetrics(sameCluster, registry)
  t.equal((await registry.metrics()).match(/^gyre_info\{/gm)!.length, 1)

  createEmitter(cluster)
  t.doesNotThrow(() => builtSocketIo.createEmitter(sameCluster))

  const options = { keyOf: () => 'key' }
  const server = createServer(
    httpOnRing(ring, options, (request, response) => {
      response.end(String(builtHttp.ownOf(request)?.slot))
    }),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => void server.close().closeAllConnections())
  const response = await fetch(`http://127.0.0.1:${(server.address() as { port: number }).port}`)
  t.equal(await response.text(), String(ring.slotOf('key')))
  t.throws(() => builtHttp.httpOnRing(sameRing, options, () => {}), /already has an httpOnRing/)
})

t.test("the timers of a cluster leave the turns of another copy's entities", async (t) => {
  const { cluster } = await start(t)
  class Caller extends builtEntities.Entity {
    state = 0
    // A call to itself would be rejected as a cycle, unless it is made outside the turn.
    start(): void {
      calls.push(userContext.leave(() => callers.get('a').read()))
    }
    read(): string {
      return 'done'
    }
  }
  const calls: Promise<string>[] = []
  const callers = builtEntities.entities(cluster as never, 'callers', Caller, {
    store: builtEntities.memoryStore(),
  })
  await callers.get('a').start()
  t.same(await Promise.all(calls), ['done'])
})
