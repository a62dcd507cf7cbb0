import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, Socket, connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import tls from 'node:tls'
import t, { type Test } from 'tap'
import { httpOnRing, pathPart } from '../../../lib/adapters/http/index.js'
import { type ClusterOptions, joinCluster, newKey } from '../../../lib/index.js'
import { freePort } from '../../support/free-port.js'
import { until } from '../../support/until.js'

// The simulator never runs TLS, so only real sockets can show what a broken handshake costs.

const keys = newKey()
/** Nothing, half of a TLS record, a record that never ends, and an impossible length. */
const GARBAGE = [
  Buffer.alloc(0),
  Buffer.of(0x16, 3, 1, 2, 0, 1, 0),
  Buffer.alloc(5_000, 0x16),
  Buffer.alloc(9, 0xff),
]
const CONNECTIONS_PER_PORT = 100

async function start(t: Test, options: ClusterOptions, peerPort?: number) {
  const cluster = await joinCluster({ bind: '127.0.0.1:0', keys, ...options })
  t.teardown(() => cluster.close())
  cluster.on('fault', () => {}).handle('echo', ({ body }) => body)
  const ring = cluster.ring('rooms', { slots: 8 })
  const listener = httpOnRing(ring, { keyOf: pathPart(1), peerPort }, (_, response) => {
    response.end(cluster.id)
  })
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { cluster, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/key` }
}

t.test(
  'a member closes a stalled handshake, and serves healthy peers beside broken ones',
  async (t) => {
    const peerPort = await freePort()
    const { cluster: owner } = await start(t, { id: 'owner' }, peerPort)
    const seeds = [owner.self.endpoint]
    function stall(socket: Socket, attempt: number): void {
      t.teardown(() => socket.destroy())
      socket.on('error', () => {})
      socket.resume().write(GARBAGE[attempt % GARBAGE.length])
    }

    // These members have the key. They lose hold of their sockets, so only the owner can close them.
    const withKey: Socket[] = []
    const countOpen = (): number => withKey.filter(({ closed }) => !closed).length
    const { restore } = t.capture(tls, 'connect', ({ socket }) => {
      stall(socket, withKey.length)
      withKey.push(socket)
      return new Socket()
    })
    for (const _ of GARBAGE) {
      const broken = await joinCluster({ bind: '127.0.0.1:0', keys, seeds })
      const before = withKey.length
      broken.on('fault', () => {})
      broken.request('owner', 'echo', Buffer.alloc(1)).catch(() => {})
      await until(() => withKey.length > before)
      await broken.close()
    }
    restore()
    for (const port of [Number(seeds[0].split(':')[1]), peerPort]) {
      for (let at = 0; at < CONNECTIONS_PER_PORT; at++) stall(connect(port, '127.0.0.1'), at)
    }
    t.ok(countOpen() > 0, 'handshakes with the key have stalled')

    const healthy = await start(t, { seeds, weight: 0 })
    const responses = new Set<string>()
    const areClosed = async (): Promise<boolean> => {
      const echo = await healthy.cluster.request('owner', 'echo', Buffer.from('owner'))
      responses.add(String(Buffer.from(echo))).add(await (await fetch(healthy.url)).text())
      await sleep(500)
      return countOpen() === 0
    }
    await t.resolves(until(areClosed, 50_000), 'the owner has closed those handshakes')
    t.same([...responses], ['owner'])
  },
)
