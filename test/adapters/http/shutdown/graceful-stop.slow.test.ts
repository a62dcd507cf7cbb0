import { once } from 'node:events'
import { Agent, createServer, get } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { gracefulStop, httpOnRing } from '../../../../lib/adapters/http/index.js'
import { simulate } from '../../../../sim/index.js'

/** Adds a test that runs on a simulated member, whose server has no request listener yet. */
function test(title, body) {
  const run = async (t, node) => {
    const warnings = []
    const warn = ({ event }, message) => event === 'stop-timeout' && warnings.push(message)
    const cluster = await node.join({ logger: { debug() {}, info() {}, warn, error() {} } })
    const server = createServer().listen(8080)
    await once(server, 'listening')
    await body(t, { cluster, server, warnings })
  }
  t.test(title, (t) =>
    simulate({ nodes: 1, seed: 1 }, (world) => world.node(0).run(() => run(t, world.node(0)))),
  )
}

/** Resolves with the status of a response, or with the code of an error. */
const visit = (agent = false) =>
  once(get('http://node-0:8080', { agent }), 'response').then(
    ([response]) => response.resume().statusCode,
    ({ code }) => code,
  )

async function secondsOf(stop) {
  const start = Date.now()
  await stop()
  return Math.round((Date.now() - start) / 1_000)
}

test('invalid arguments are rejected immediately', (t, { cluster, server }) => {
  const rejects = (message, ...args) =>
    t.throws(() => gracefulStop(...args), { code: 'BAD_OPTION', message })
  for (const wrong of [undefined, server, cluster.ring('a')]) rejects(/a cluster/, wrong, server)
  for (const wrong of [undefined, [], () => {}, { server }, [server, null], createTcpServer()])
    rejects(/an HTTP server/, cluster, wrong)
  rejects(/options object/, cluster, server, 5_000)
  rejects(/did you mean timeoutMs/, cluster, server, { timeout: 1 })
  rejects(/^timeoutMs/, cluster, server, { timeoutMs: NaN })
  rejects(/^idleMs.* to 5000/, cluster, server, { idleMs: 6_000 })
  rejects(/^beforeLeave/, cluster, server, { beforeLeave: Promise.resolve() })
})

test('nothing handles signals or requests before the shutdown', (t, { cluster, server }) => {
  const hooks = () => [process.eventNames(), server.listeners('request'), server.emit]
  const before = hooks()
  gracefulStop(cluster, server)
  t.strictSame(hooks(), before)
})

test('repeated calls close the server once', async (t, { cluster, server }) => {
  let closes = 0
  const stop = gracefulStop(cluster, [server.on('close', () => closes++), server])
  t.equal(stop(), stop())
  await stop()
  await gracefulStop(cluster, server)()
  await sleep(100)
  t.same([closes, cluster.phase], [1, 'closed'])
})

test('the server is drained even if the member is closed', async (t, { cluster, server }) => {
  const stop = gracefulStop(cluster, server)
  const status = visit()
  const [, response] = await once(server, 'request')
  setTimeout(() => response.end(), 3_000)
  await cluster.close()
  await stop()
  t.same([await status, await visit()], [200, 'ECONNREFUSED'])
})

test('a server that starts listening after the signal is closed', async (t, { cluster }) => {
  const server = createServer()
  await gracefulStop(cluster, server)()
  await once(server.listen(8081), 'close')
  t.notOk(server.listening)
})

test('a server that has never listened is reported', async (t, { cluster, server }) => {
  const faults = []
  cluster.on('fault', (error) => faults.push(error))
  await gracefulStop(cluster, [server, createServer()])()
  t.match(faults, [{ code: 'BAD_OPTION', message: /never listened.* pass the server on which/ }])
  t.same([faults.length, cluster.phase, server.listening], [1, 'closed', false])
})

test('a server that has closed, or is handed its connections, is not reported', async (t, {
  cluster,
}) => {
  cluster.on('fault', t.error)
  const [closed, handed] = [createServer(), createServer((_request, response) => response.end())]
  const stop = gracefulStop(cluster, [closed, handed])
  await once(closed.listen(8081), 'listening')
  closed.close()
  createTcpServer((socket) => handed.emit('connection', socket)).listen(8082)
  t.equal((await fetch('http://node-0:8082')).status, 200)
  await stop()
})

test('an idle connection delivers a request within idleMs', async (t, { cluster, server }) => {
  const agent = new Agent({ keepAlive: true })
  server.on('request', (_request, response) => response.end())
  const stop = gracefulStop(cluster, server, { idleMs: 4_000 })
  await visit(agent)
  const status = sleep(3_000).then(() => visit(agent))
  t.same([await secondsOf(stop), await status], [3, 200])
})

test('beforeLeave runs between the requests and the leave', async (t, { cluster, server }) => {
  const steps = []
  const beforeLeave = () => sleep(1_500).then(() => steps.push(cluster.phase))
  const stop = gracefulStop(cluster, server, { beforeLeave })
  void visit().then((status) => steps.push(status))
  const [, response] = await once(server, 'request')
  setTimeout(() => response.end(), 2_000)
  await stop()
  t.same(steps, [200, 'active'])
})

test('an error from beforeLeave is thrown after the shutdown', async (t, { cluster, server }) => {
  await t.rejects(
    gracefulStop(cluster, server, { beforeLeave: () => JSON.parse('') })(),
    SyntaxError,
  )
  t.same([cluster.phase, server.listening], ['closed', false])
})

test('work that hangs is reported, and delays the exit by leaveMs and 2 s', async (t, {
  cluster,
  server,
  warnings,
}) => {
  const stop = gracefulStop(cluster, server, { beforeLeave: () => new Promise(() => {}) })
  const status = visit()
  await once(server, 'request')
  t.same([await secondsOf(stop), await status], [27, 'ECONNRESET'])
  t.match(warnings, [/before beforeLeave/, /before 1 of its connections/])
})

test('an endless event stream closes before the member leaves', async (t, { cluster, server }) => {
  const stop = gracefulStop(cluster, server, { timeoutMs: 2_000 })
  void visit()
  const [, response] = await once(server, 'request')
  response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders()
  const phase = once(response, 'close').then(() => cluster.phase)
  t.same([await secondsOf(stop), await phase], [2, 'active'])
})

t.test('with addressOf, the port closes although another ring is still draining', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const options = { keyOf: () => undefined, addressOf: ({ id }) => `${id}:8080` }
    const [stop] = clusters.map((cluster, at) => {
      return world.node(at).run(() => {
        cluster.ring('jobs').each(({ signal }) => once(signal, 'abort').then(() => sleep(9_000)))
        const listener = httpOnRing(cluster.ring('web'), options, (_, response) => response.end())
        return gracefulStop(cluster, createServer(listener).listen(8080))
      })
    })
    await world.sleep(15_000)
    const visitFromPeer = () => world.node(1).run(() => visit())
    t.equal(await visitFromPeer(), 200)
    const stopped = world.node(0).run(stop)
    await world.sleep(3_000)
    t.same([await visitFromPeer(), clusters[0].phase], ['ECONNREFUSED', 'leaving'])
    await stopped
  })
})
