import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { WebSocket, WebSocketServer } from 'ws'
import type { UpgradeHandler } from '../../../lib/adapters/http/index.js'
import { type RingObjects, objectsOnRing } from '../../../lib/objects/index.js'
import { until } from '../../support/until.js'
import { pathOf, webNode, type WebNode } from '../../support/web-nodes.js'

// Tests how real WebSockets are closed when their slot moves or their relay leaves.

interface Service {
  readonly nodes: WebNode[]
  /** The id of the member that accepted each connection, in order. */
  readonly accepted: string[]
  readonly messages: string[]
  /** The close codes that the servers have seen. */
  readonly codes: number[]
  /** A path whose key belongs to `m1`. */
  readonly path: string
}

async function service(t: Test, options: Parameters<typeof webNode>[4] = {}): Promise<Service> {
  const seen = { accepted: [] as string[], messages: [] as string[], codes: [] as number[] }
  const sockets = new WebSocketServer({ noServer: true })
  const nodes: WebNode[] = []
  for (const id of ['m0', 'm1']) {
    const upgrade: UpgradeHandler = (request, socket, head) => {
      sockets.handleUpgrade(request, socket, head, (client) => {
        seen.accepted.push(id)
        client.on('close', (code) => void seen.codes.push(code))
        client.on('message', (text) => {
          seen.messages.push(String(text))
          client.send(text)
        })
      })
      if (request.headers.mode === 'throw') throw new Error('no')
    }
    const patient = { closeTimeoutMs: 60_000, drainMs: 60_000, timeoutMs: 60_000 }
    nodes.push(await webNode(t, id, nodes, () => {}, { upgrade, ...patient, ...options }))
  }
  await Promise.all(nodes.map(({ ring }) => ring.settled()))
  return { ...seen, nodes, path: pathOf(nodes[0].ring, 'm1') }
}

async function open(t: Test, port: number, path: string): Promise<WebSocket> {
  const client = new WebSocket(`ws://127.0.0.1:${port}${path}`)
  t.teardown(() => client.terminate())
  await once(client, 'open')
  return client
}

/**
 * Starts a proxy that, like many load balancers, drops both directions when the server closes its
 * side. While `held` is an array, the server's data is collected there instead of being passed on.
 */
async function slowProxy(t: Test, to: number) {
  const state = { port: 0, held: undefined as Buffer[] | undefined, release: () => {} }
  const proxy = createServer((client) => {
    const server = connect(to, '127.0.0.1')
    client.on('error', () => {}).pipe(server)
    server.on('error', () => {}).on('end', () => client.end())
    server.on('data', (bytes) => (state.held ? state.held.push(bytes) : client.write(bytes)))
    state.release = () => {
      client.write(Buffer.concat(state.held ?? []))
      state.held = undefined
    }
  }).listen(0, '127.0.0.1')
  t.teardown(() => void proxy.close())
  await once(proxy, 'listening')
  state.port = (proxy.address() as AddressInfo).port
  return state
}

for (const [title, entry, leaver] of [
  ['the owner leaves and the client is connected to it', 1, 1],
  ['the owner leaves and the client is relayed', 0, 1],
  ['the relaying member leaves', 0, 0],
] as const) {
  t.test(`messages sent before the close frame arrives are delivered if ${title}`, async (t) => {
    const { nodes, messages, codes, path } = await service(t)
    const proxy = await slowProxy(t, nodes[entry].port)
    const client = await open(t, proxy.port, path)
    const closed = once(client, 'close')
    const held: Buffer[] = (proxy.held = [])
    const left = nodes[leaver].cluster.leave()
    await until(() => held.length > 0)
    const sent = Array.from({ length: 40 }, (_, i) => `${i}`.padEnd(20_000))
    for (const text of sent) client.send(text)
    proxy.release()
    t.equal((await closed)[0], 1012)
    await left
    if (leaver === 1) t.equal(messages.length, sent.length, 'the handoff waits for the messages')
    await until(() => codes.length > 0)
    t.ok(messages.join() === sent.join(), 'all messages arrive in order')
    t.same(codes, [1012])
  })

  t.test(`a client that reads nothing is cut off if ${title}`, async (t) => {
    const { nodes, codes, path } = await service(t, { closeTimeoutMs: 100 })
    const client = await open(t, nodes[entry].port, path)
    client.pause()
    await nodes[leaver].cluster.leave()
    await until(() => codes.length > 0)
    await new Promise((resolve) => nodes[leaver].server.close(resolve))
    t.same(codes, [1006])
  })
}

for (const outcome of ['completes', 'is cancelled'] as const) {
  t.test(`new connections wait until a handoff ${outcome}`, async (t) => {
    const { nodes, accepted, path } = await service(t)
    const [, owner] = nodes
    let finish!: () => void
    const blocked = new Promise<void>((resolve) => (finish = resolve))
    const moving = await owner.ring.run(path, (own) => own.moving)
    void owner.ring.run(path, () => blocked)
    owner.cluster.setTraits({ weight: 0 })
    await once(moving, 'abort')
    let attempts = 0
    owner.server.on('upgrade', () => void attempts++)
    const clients = Promise.all(nodes.map(({ port }) => open(t, port, path)))
    await until(() => attempts > 5)
    t.same(accepted, [])
    if (outcome === 'is cancelled') {
      owner.cluster.setTraits({ weight: 1 })
      await until(() => nodes.every(({ ring }) => ring.preferenceList(path)[0].id === 'm1'))
    }
    finish()
    await clients
    t.same(accepted, outcome === 'completes' ? ['m0', 'm0'] : ['m1', 'm1'])
  })
}

t.test('a relayed client is closed with 1012 when its owner is declared dead', async (t) => {
  const { nodes, path } = await service(t)
  const client = await open(t, nodes[0].port, path)
  const closed = once(client, 'close')
  // The owner's socket stays open and silent, as it does when a machine fails.
  nodes[0].ring.peers.live = () => undefined
  t.equal((await closed)[0], 1012)
})

t.test('the handler is not called for a client that has gone while it waited', async (t) => {
  let calls = 0
  const { nodes, path } = await service(t, {
    keyOf: ({ url, socket }) => {
      socket.destroy()
      return url
    },
    upgrade: () => void calls++,
  })
  await once(new WebSocket(`ws://127.0.0.1:${nodes[1].port}${path}`), 'error')
  t.equal(calls, 0)
})

t.test('a handler that throws after the handshake closes its client with 1011', async (t) => {
  const { nodes, path } = await service(t)
  const faults: string[] = []
  nodes[1].cluster.on('fault', ({ message }) => void faults.push(message))
  for (const { port } of nodes) {
    const client = new WebSocket(`ws://127.0.0.1:${port}${path}`, { headers: { mode: 'throw' } })
    t.equal((await once(client, 'close'))[0], 1011)
  }
  t.match(faults[0], /no$/)
})

t.test(
  'a relay delivers the last data of a protocol that closes one direction first',
  async (t) => {
    let received = ''
    let upgraded!: Duplex
    const { nodes, path } = await service(t, {
      upgrade: (_request, socket) => {
        upgraded = socket.on('data', (bytes) => (received += bytes))
        socket.write('HTTP/1.1 101 x\r\nconnection: upgrade\r\nupgrade: lines\r\n\r\n')
      },
    })
    const client: Socket = connect({ port: nodes[0].port, host: '127.0.0.1', allowHalfOpen: true })
    client.write(`GET ${path} HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: lines\r\n\r\n`)
    await once(client, 'data')
    nodes[1].cluster.setTraits({ weight: 0 })
    await once(client.resume(), 'end')
    client.end('last words')
    await until(() => upgraded.destroyed)
    t.equal(received, 'last words')
  },
)

t.test('a relay stops reading from the owner while its client does not read', async (t) => {
  let upgraded!: Duplex
  const { nodes, path } = await service(t, {
    upgrade: (_request, socket) => {
      upgraded = socket.resume().on('end', () => socket.end())
      socket.write('HTTP/1.1 101 x\r\nconnection: upgrade\r\nupgrade: lines\r\n\r\n')
    },
  })
  let relayed!: Duplex
  nodes[0].server.on('upgrade', (_request, socket) => void (relayed = socket))
  const client = connect(nodes[0].port, '127.0.0.1')
  client.write(`GET ${path} HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: lines\r\n\r\n`)
  await once(client, 'data')
  client.pause()
  const size = 32 << 20
  upgraded.end(Buffer.alloc(size))
  await until(() => relayed.writableLength > 0)
  let [length, mostBuffered] = [0, 0]
  for await (const bytes of client) {
    length += bytes.length
    mostBuffered = Math.max(mostBuffered, relayed.writableLength)
  }
  t.equal(length, size)
  t.ok(mostBuffered < 1 << 20)
})

t.test('an object is closed after the last messages of its sockets', async (t) => {
  const sockets = new WebSocketServer({ noServer: true })
  const { nodes, path } = await service(t, {
    upgrade: (request, socket, head) =>
      objects.attach(path, socket, (messages) => {
        sockets.handleUpgrade(request, socket, head, (client) => {
          client.on('message', (text) => void messages.push(String(text)))
        })
      }),
  })
  const saved: string[] = []
  const objects: RingObjects<string[]> = objectsOnRing(nodes[1].ring, {
    idleMs: 0,
    open: (): string[] => [],
    close: (messages, reason) => void saved.push(...messages, reason),
  })
  const proxy = await slowProxy(t, nodes[0].port)
  const client = await open(t, proxy.port, path)
  client.send('first')
  const held: Buffer[] = (proxy.held = [])
  const left = nodes[1].cluster.leave()
  await until(() => held.length > 0)
  client.send('last')
  proxy.release()
  await left
  t.same(saved, ['first', 'last', 'moved'])
})

t.test('clients whose object is still opening at a handoff reach the next owner', async (t) => {
  const sockets = new WebSocketServer({ noServer: true })
  const served: string[] = []
  let waiting = 0
  const { nodes, path } = await service(t, {
    upgrade: (request, socket, head, own) => {
      waiting++
      const member = nodes.findIndex(({ ring }) => ring.owns(path))
      return objects[member].attach(path, socket, (id) => {
        served.push(own!.moving.aborted ? 'too late' : id)
        sockets.handleUpgrade(request, socket, head, () => {})
      })
    },
  })
  let load!: () => void
  const loaded = new Promise<void>((resolve) => (load = resolve))
  const objects = nodes.map(({ ring, cluster }) =>
    objectsOnRing(ring, { timeoutMs: 60_000, open: () => loaded.then(() => cluster.id) }),
  )
  const clients = Promise.all(nodes.map(({ port }) => open(t, port, path)))
  await until(() => waiting === 2)
  const moving = await nodes[1].ring.run(path, (own) => own.moving)
  nodes[1].cluster.setTraits({ weight: 0 })
  await once(moving, 'abort')
  load()
  await clients
  t.same(served, ['m0', 'm0'])
})

t.test('connections that have closed are not kept in memory', async (t) => {
  const args = ['--expose-gc', 'test/adapters/http/websocket-memory.js', '400']
  await t.resolves(promisify(execFile)(process.execPath, args))
})
