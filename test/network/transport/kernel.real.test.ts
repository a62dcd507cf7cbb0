import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Socket, connect } from 'node:net'
import { nextTick } from 'node:process'
import t from 'tap'
import { httpOnRing } from '../../../lib/adapters/http/index.js'
import { PathMonitor } from '../../../lib/adapters/http/path-monitor.js'
import { PeerHttpClient } from '../../../lib/adapters/http/peer-http-client.js'
import { PeerPaths } from '../../../lib/adapters/http/peer-paths.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import { AdminClient } from '../../../lib/cli/admin/admin-client.js'
import { StreamRefused, bindUdp } from '../../../lib/network/transport/index.js'
import { observe } from '../../../lib/observe/index.js'
import { freePort } from '../../support/free-port.js'
import { join } from '../../support/real-cluster.js'
import { startSidecar } from '../../support/sidecar.js'

// Checks every listener and every dialler of gyre against the socket table of Linux.

const linux = { skip: process.platform !== 'linux' && 'the test reads /proc' }
const LISTENING = '0A'
/** More than the default backlog of Node.js, which is 511. */
const CROWD = 600

function socketsOn(port) {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  const rows = readFileSync('/proc/net/tcp', 'utf8').split('\n')
  return rows
    .map((row) => row.trim().split(/\s+/))
    .filter(([, local]) => local?.endsWith(suffix))
    .map(([, , , state, queues]) => ({ state, queued: parseInt(queues.split(':')[1], 16) }))
}

t.test('every listener queues the connections of a large fleet', linux, async (t) => {
  const { cluster, port: sidecarPort } = await startSidecar(t, await freePort())
  const peerPort = await freePort()
  httpOnRing(cluster.ring('other'), { keyOf: () => undefined, peerPort }, () => {})
  const observer = observe(cluster)
  t.teardown(() => observer.close())
  const threaded = await join(t, { profile: 'lan', thread: true })
  const ports = {
    cluster: cluster.self.endpoint.split(':')[1],
    'cluster with a thread': threaded.self.endpoint.split(':')[1],
    admin: new URL(await observer.listen()).port,
    sidecar: sidecarPort,
    peer: peerPort,
  }
  for (const [name, port] of Object.entries(ports)) {
    const crowd = Array.from({ length: CROWD }, () => connect(port, '127.0.0.1'))
    // The sockets connect in the next tick, before the event loop can accept any of them.
    await new Promise((resolve) => nextTick(resolve))
    const { queued } = socketsOn(Number(port)).find(({ state }) => state === LISTENING)
    t.equal(queued, CROWD, name)
    for (const socket of crowd) socket.on('error', () => {}).destroy()
  }
})

const failure = (dispatcher, origin) =>
  dispatcher.request({ origin, path: '/', method: 'GET' }).catch(({ code }) => code)

/** Each function dials a free port, and asserts that the dialler treats the port as closed. */
const DIALLERS = {
  async 'the transport'(t, address) {
    const transport = await bindUdp('127.0.0.1:0')
    t.teardown(() => transport.close())
    t.type(await transport.connect(address, 10_000).catch((error) => error), StreamRefused)
  },
  async 'a request for a peer port'(t, address) {
    const ring = (await join(t, { profile: 'lan' })).ring('web')
    const { agent } = new PeerHttpClient(ring, undefined, undefined, 'off')
    t.equal(await failure(agent, `http://${address}`), 'ECONNREFUSED')
  },
  async 'a request for addressOf'(t, address) {
    const ring = (await join(t, { profile: 'lan' })).ring('web')
    const { agent } = new PeerHttpClient(ring, () => address, undefined, 'off')
    t.equal(await failure(agent, `http://${address}`), 'ECONNREFUSED')
  },
  async 'the probe of a detour'(t, address) {
    const live = t.captureFn(() => undefined)
    const paths = new PeerPaths({ peers: { live } }, {})
    const alive = setInterval(() => {}, 1_000)
    await paths.runDetour('a', `http://${address}`).finally(() => clearInterval(alive))
    t.equal(live.calls.length, 1, 'the detour continues after the probe')
  },
  'the probe of a silent stream': (_t, address) =>
    new PathMonitor(`http://${address}`).check(false),
  async "the sidecar's health check"(t, address) {
    const client = new LocalServiceHttpClient(`http://${address}`)
    t.teardown(() => client.close())
    t.match(await client.health('/', 10_000), { is: 'unhealthy' })
  },
  'a command': (t, url) => t.rejects(new AdminClient({ url }).get('status'), /ECONNREFUSED/),
}

for (const [name, dial] of Object.entries(DIALLERS)) {
  t.test(`${name} resets a connection to itself, which frees the port`, linux, async (t) => {
    const port = await freePort()
    const closed = Promise.withResolvers()
    const original = Socket.prototype.connect
    t.teardown(() => void (Socket.prototype.connect = original))
    // The kernel chooses the destination as the source only by chance.
    Socket.prototype.connect = function (...args) {
      const [options] = args.flat()
      if (Number(options.port) === port) {
        Object.assign(options, { localAddress: '127.0.0.1', localPort: port })
        closed.resolve(once(this.ref(), 'connect').then(() => once(this.ref(), 'close')))
      }
      return original.apply(this, args)
    }
    await Promise.all([dial(t, `127.0.0.1:${port}`), closed.promise])
    t.same(socketsOn(port), [])
  })
}
