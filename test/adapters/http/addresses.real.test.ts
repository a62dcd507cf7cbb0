import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { type HttpOnRingOptions, httpOnRing } from '../../../lib/adapters/http/index.js'
import { type Cluster, type ClusterRing, type GyreError, joinCluster } from '../../../lib/index.js'
import { freePort } from '../../support/free-port.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { pathOf } from '../../support/web-nodes.js'

// Tests how members find each other's HTTP addresses when `addressOf` is omitted.

interface Node {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly server: Server
  readonly port: number
  readonly faults: GyreError[]
}

const keyOf: HttpOnRingOptions['keyOf'] = ({ url }) => String(url)
const UPGRADE = 'host: x\r\nconnection: upgrade\r\nupgrade: other\r\n\r\n'

async function nodes(t: Test, count: number, host = '127.0.0.1'): Promise<Node[]> {
  const all: Node[] = []
  for (let i = 0; i < count; i++) {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const seeds = all.map(({ cluster }) => cluster.self.endpoint)
    const cluster = await joinCluster({ id: `m${i}`, bind: `${host}:0`, seeds })
    t.teardown(async () => {
      await cluster.close()
      server.close().closeAllConnections()
    })
    const faults: GyreError[] = []
    cluster.on('fault', (fault) => void faults.push(fault))
    const { port } = server.address() as AddressInfo
    all.push({ cluster, ring: cluster.ring('web', { slots: 16 }), server, port, faults })
  }
  await until(() => all.every(({ ring }) => ring.loads().size === count))
  await Promise.all(all.map(({ ring }) => ring.settled()))
  return all
}

function serve({ cluster, ring, server }: Node, options: Partial<HttpOnRingOptions> = {}): void {
  const listener = httpOnRing(
    ring,
    {
      keyOf,
      upgrade: (_, socket) => socket.end(`HTTP/1.1 403 x\r\n\r\n${cluster.id}`),
      ...options,
    },
    (_request, response) => response.end(cluster.id),
  )
  server.removeAllListeners('request').on('request', listener).on('upgrade', listener.upgrade)
}

async function get({ port }: Node, path: string): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`)
  return `${response.status} ${await response.text()}`
}

async function peerPortOf(asker: Node, id: string): Promise<number> {
  const address = await asker.ring.peers.request(id, 'http-address', Buffer.of())
  return Number(Buffer.from(address).toString().slice(1))
}

function isOpen(port: number, host: string): Promise<boolean> {
  const socket = connect(port, host)
  return once(socket, 'connect').then(
    () => Boolean(socket.destroy()),
    () => false,
  )
}

for (const host of ['127.0.0.1', '[::1]']) {
  t.test(`requests and upgrades reach the owner when members bind to ${host}`, async (t) => {
    const all = await nodes(t, 2, host)
    for (const node of all) serve(node)
    const path = pathOf(all[0].ring, 'm1')
    for (const node of all) {
      t.equal(await get(node, path), '200 m1')
      t.match(await raw(node.port, `GET ${path} HTTP/1.1\r\n${UPGRADE}`), /m1$/)
    }
    t.same(all[0].faults, [])
  })
}

t.test(
  'the peer port serves only members, only on the bind address, until the ring closes',
  async (t) => {
    const [a, b] = await nodes(t, 2)
    serve(b, { tls: false })
    const port = await peerPortOf(a, 'm1')
    const start = `GET ${pathOf(a.ring, 'm1')} HTTP/1.1\r\n`
    for (const rest of ['host: x\r\n\r\n', 'host: x\r\ngyre-peer: wrong\r\n\r\n', UPGRADE])
      t.match(await raw(port, start + rest), /^HTTP\/1.1 421 [^]*\r\n\r\n$/)
    const rude = connect(port, '127.0.0.1')
    rude.write(start + UPGRADE, () => rude.resetAndDestroy())
    t.notOk(await isOpen(port, '::1'))
    t.ok(await isOpen(port, '127.0.0.1'))
    await b.ring.leave()
    await until(async () => !(await isOpen(port, '127.0.0.1')))
  },
)

t.test('a member is found again after it has reopened the ring', async (t) => {
  const [a, b] = await nodes(t, 2)
  for (const node of [a, b]) serve(node)
  const path = pathOf(a.ring, 'm1')
  t.equal(await get(a, path), '200 m1')
  const port = await peerPortOf(a, 'm1')
  await b.ring.leave()
  await until(async () => !(await isOpen(port, '127.0.0.1')))
  const ring = b.cluster.ring('web', { slots: 16 })
  serve({ ...b, ring })
  await until(() => ring.owns(path))
  t.equal(await get(a, path), '200 m1')
})

t.test('a member that has left still forwards to members that it had not used', async (t) => {
  const all = await nodes(t, 4)
  for (const node of all) serve(node)
  const [a] = all
  t.equal(await get(a, pathOf(a.ring, 'm3')), '200 m3')
  await all[3].cluster.leave()
  await until(() => a.ring.peers.live('m3') === undefined)
  await a.ring.settled()
  const path = pathOf(a.ring, 'm2')
  await a.cluster.leave()
  t.equal(await get(a, path), '200 m2')
})

const BURST = 700
const QUEUE_LIMIT = '/proc/sys/net/core/somaxconn'
const hasLongQueues = existsSync(QUEUE_LIMIT) && Number(readFileSync(QUEUE_LIMIT, 'utf8')) > BURST

t.test(
  'the peer port of a blocked member queues a burst, which would otherwise look like a firewall',
  { skip: !hasLongQueues && 'the kernel limits the queue' },
  async (t) => {
    const [a, b] = await nodes(t, 2)
    serve(b)
    const burst = `
      let left = ${BURST}
      for (let i = 0; i < ${BURST}; i++) {
        net.connect(${await peerPortOf(a, 'm1')}, '127.0.0.1', () => --left || process.exit())
      }`
    // This process accepts no connection while it waits for the child.
    t.equal(spawnSync(process.execPath, ['-e', burst], { timeout: 20_000 }).status, 0)
  },
)

t.test('a member without addressOf reaches a member that still has the option', async (t) => {
  const [a, b] = await nodes(t, 2)
  serve(a)
  serve(b, { addressOf: ({ id }) => `127.0.0.1:${id === 'm0' ? a.port : b.port}` })
  t.equal(await get(a, pathOf(a.ring, 'm1')), '200 m1')
})

t.test('middleware receives forwarded requests through the server option', async (t) => {
  const all = await nodes(t, 2)
  for (const { cluster, ring, server } of all) {
    const [first, second] = [0, 1].map(() => httpOnRing(ring, { keyOf, server }))
    server.on('request', (request, response) => {
      const next = (): void => void response.end(`behind the middleware of ${cluster.id}`)
      void (request.method === 'GET' ? second : first)(request, response, next)
    })
    if (cluster.id === 'm0') server.on('upgrade', first.upgrade)
  }
  const path = pathOf(all[0].ring, 'm1')
  t.equal(await get(all[0], path), '200 behind the middleware of m1')
  const upgraded = await raw(all[0].port, `GET ${path} HTTP/1.1\r\n${UPGRADE}`)
  t.match(upgraded, /^HTTP\/1.1 502 /, 'the server of the owner has no upgrade listener')
})

t.test('a listener for upgrades alone responds to a forwarded request with 404', async (t) => {
  const [a, b] = await nodes(t, 2)
  serve(a)
  httpOnRing(b.ring, { keyOf, upgrade: () => {} })
  t.equal(await get(a, pathOf(a.ring, 'm1')), '404 ')
})

t.test('a peerPort that is in use is reported, and is opened once it is free', async (t) => {
  const [a, b] = await nodes(t, 2)
  serve(a, { timeoutMs: 300 })
  serve(b, { peerPort: b.port })
  const path = pathOf(a.ring, 'm1')
  t.match(await get(a, path), /^503 /)
  await until(() => a.faults.length > 0 && b.faults.length > 0)
  t.match(a.faults, [{ code: 'UNOWNED', message: /no firewall blocks its peerPort/ }])
  t.match(b.faults, [{ code: 'BIND_FAILED', message: /EADDRINUSE.*its own peerPort/ }])
  await new Promise((resolve) => b.server.close(resolve))
  await until(async () => (await get(a, path)) === '200 m1')
})

t.test('a missing or malformed address is never used', async (t) => {
  const [a, b] = await nodes(t, 2)
  serve(a, { timeoutMs: 100 })
  serve(b)
  b.ring.peers.handle('http-address', () => Buffer.of())
  const path = pathOf(a.ring, 'm1')
  t.match(await get(a, path), /^503 /)
  for (const address of ['a/b:1', ':99999']) {
    const before = a.cluster.stats.messagesMalformed
    b.ring.peers.handle('http-address', () => Buffer.from(address))
    await until(async () => {
      return (await get(a, path)).startsWith('503') && a.cluster.stats.messagesMalformed > before
    })
  }
})

t.test('options with which forwarded requests could not arrive are rejected', async (t) => {
  const [node] = await nodes(t, 1)
  const { ring, server } = node
  const rejects = (options: object, message: RegExp): void => {
    const create = (): unknown => httpOnRing(ring, { keyOf, ...options })
    t.throws(create, { code: 'BAD_OPTION', message })
  }
  rejects({}, /middleware; pass your HTTP server/)
  rejects({ tls: {} }, /TLS options require addressOf/)
  rejects({ tls: true }, /expected 'keys', false or TLS options, got true/)
  rejects({ server: 8080 }, /expected an HTTP server, got number/)
  rejects({ server: null }, /expected an HTTP server, got null/)
  rejects({ server, peerPort: 70_000 }, /peerPort/)
  rejects({ server, addressOf: () => '' }, /no effect when addressOf is set/)
  serve(node)
  rejects({ server }, /already has an httpOnRing listener/)
  rejects({ upgrade: () => {} }, /already has an httpOnRing listener/)
})

t.test('workers of node:cluster that share a port route each key to its owner', async (t) => {
  const program = new URL('./shared-port.js', import.meta.url)
  const { stdout } = await promisify(execFile)(process.execPath, [fileURLToPath(program)])
  t.same(JSON.parse(stdout), { entries: 3, owners: 3, misrouted: 0 })
})

for (const stop of ['leave', 'close'] as const) {
  t.test(`the peer port is free once ${stop}() has resolved`, async (t) => {
    for (const isOpening of [false, true]) {
      const [node] = await nodes(t, 1)
      const peerPort = await freePort()
      serve(node, { peerPort })
      if (!isOpening) await until(() => isOpen(peerPort, '127.0.0.1'))
      await node.cluster[stop]()
      const next = createServer().listen(peerPort, '127.0.0.1')
      await t.resolves(once(next, 'listening'))
      next.close()
    }
  })
}

t.test('a forwarded request can finish after its owner has freed the peer port', async (t) => {
  const [a, b] = await nodes(t, 2)
  httpOnRing(b.ring, { keyOf }, async (_request, response) => {
    await b.cluster.close()
    await sleep(500)
    response.end('late')
  })
  const port = await peerPortOf(a, 'm1')
  const headers = { 'gyre-peer': await a.ring.peers.tokens.of('m1') }
  const response = await fetch(`http://127.0.0.1:${port}${pathOf(a.ring, 'm1')}`, { headers })
  t.equal(await response.text(), 'late')
})
