import { execFileSync, spawnSync } from 'node:child_process'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { Socket, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import t from 'tap'
import { WebSocket } from 'ws'
import { httpOnRing } from '../../../lib/adapters/http/index.js'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { entitySockets } from '../../../lib/entities/sockets/server/index.js'
import { joinCluster, newKey } from '../../../lib/index.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { pathOf, webNode } from '../../support/web-nodes.js'

// Tests the encryption of forwarded requests with real sockets, because the simulator skips TLS.

const SECRET = 'confidential'
const UPGRADE = { connection: 'upgrade', upgrade: 'echo' }

const pathNameOf = (socket) => (socket instanceof Socket ? 'port' : 'tunnel')
const respond = ({ socket }, response) => response.end(`${SECRET} ${pathNameOf(socket)}`)

/** Echoes, and names its path some time after the client has closed its side. */
function upgrade(_request, socket) {
  socket.write('HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n')
  socket.on('data', (chunk) => socket.write(chunk))
  socket.on('end', () => sleep(20).then(() => socket.end(` ${pathNameOf(socket)}`)))
}

async function listen(t, server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return server.address().port
}

async function addressOf(asker, offer) {
  return Buffer.from(
    await asker.peers.request('owner', 'http-address', Buffer.from(offer)),
  ).toString()
}

/**
 * Makes the owner's ring publish a relay instead of its peer port. The relay records the bytes, and
 * first passes each connection to `wire.admit`.
 */
async function tap(t, owner, asker) {
  const address = await addressOf(asker, 'https://')
  const wire = { port: Number(/\d+$/.exec(address)), text: '', sockets: [], admit(_socket) {} }
  const relay = createServer({ allowHalfOpen: true, pauseOnConnect: true }, async (near) => {
    wire.sockets.push(near.on('error', () => {}))
    await wire.admit(near)
    if (near.destroyed) return
    const far = connect({ host: '127.0.0.1', port: wire.port, allowHalfOpen: true })
    near.on('close', () => far.destroySoon())
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on('data', (chunk) => (wire.text += chunk.toString('latin1')))
      from.on('error', () => to.destroy()).pipe(to)
    }
  })
  const published = address.replace(/\d+$/, await listen(t, relay))
  t.teardown(() => wire.sockets.forEach((socket) => socket.destroy()))
  owner.peers.handle('http-address', (offer) =>
    Buffer.from(offer.length > 0 ? published : published.replace('https://', '')),
  )
  return wire
}

/** Starts two members. Requests enter at `from`, for a routing key that belongs to `owner`. */
async function pair(t, { paths = ['tls', 'tls'], handler = respond, ...options } = {}) {
  const settings = paths.map((path) => ({ path, upgrade, ...options }))
  const from = await webNode(t, 'from', [], handler, settings[0])
  const owner = await webNode(t, 'owner', [from], handler, settings[1])
  await Promise.all([from.ring.settled(), owner.ring.settled()])
  const faults = []
  from.cluster.on('fault', ({ message }) => void faults.push(message))
  const url = `http://127.0.0.1:${from.port}${pathOf(from.ring, 'owner')}`
  const open = (more) => request(url, { agent: false, headers: { cookie: SECRET }, ...more })
  async function ask(method = 'POST') {
    const [response] = await once(open({ method }).end(method === 'POST' ? SECRET : ''), 'response')
    return `${response.statusCode} ${await text(response)}`
  }
  async function dial() {
    const sent = open({ headers: UPGRADE }).end()
    sent.on('response', ({ statusCode }) => sent.destroy(new Error(`status ${statusCode}`)))
    return (await once(sent, 'upgrade'))[1]
  }
  const chat = async () => text((await dial()).end(SECRET))
  return { from, owner, faults, ask, dial, chat }
}

/** Resolves with the status line that a TLS client receives, or with `refused`. */
function knock(port, options, onSession = (_session) => {}) {
  const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options })
  socket.on('session', onSession).write('GET / HTTP/1.0\r\n\r\n')
  return text(socket).then(
    (response) => response.slice(0, 12) || 'refused',
    () => 'refused',
  )
}

function withKey(keys, identity = keys.activeId(), psk = keys.derive(keys.activeId())) {
  return { ciphers: 'TLS_AES_128_GCM_SHA256', pskCallback: () => ({ identity, psk }) }
}

for (const [path, isReadable] of [
  ['port', true],
  ['tls', false],
  ['user', false],
]) {
  t.test(
    `the wire of "${path}" ${isReadable ? 'shows' : 'hides'} secrets and the token`,
    async (t) => {
      const { from, owner, ask, chat } = await pair(t, { paths: [path, path] })
      const wire = await tap(t, owner.ring, from.ring)
      t.same([await ask(), await chat()], [`200 ${SECRET} port`, `${SECRET} port`])
      const found = [SECRET, owner.ring.peers.tokens.own].map((one) => wire.text.includes(one))
      t.same([wire.text.length > 0, ...found], [true, isReadable, isReadable])
    },
  )
}

t.test('the WebSockets of entities are encrypted', async (t) => {
  const { from, owner } = await pair(t)
  class Room extends Entity {
    state = {}
    onMessage(socket, data) {
      socket.send(data)
    }
  }
  const types = [from, owner].map(({ cluster }) =>
    entities(cluster, 'rooms', Room, { store: memoryStore() }),
  )
  for (const [at, { server }] of [from, owner].entries()) {
    const listener = entitySockets(types[at], { keyOf: ({ url }) => url, authorize: () => true })
    server.removeAllListeners('upgrade').on('upgrade', listener)
  }
  await until(() => types.every(({ ring }) => ring.owned.length > 0))
  await Promise.all(types.map(({ ring }) => ring.settled()))
  const wire = await tap(t, types[1].ring, types[0].ring)
  const socket = new WebSocket(`ws://127.0.0.1:${from.port}${pathOf(types[0].ring, 'owner')}`)
  await once(socket, 'open')
  socket.send(SECRET)
  t.equal(String((await once(socket, 'message'))[0]), SECRET)
  t.same([wire.text.length > 0, wire.text.includes(SECRET)], [true, false])
  socket.close()
  await once(socket, 'close')
})

for (const paths of [
  ['tls', 'port'],
  ['port', 'tls'],
]) {
  t.test(`a "${paths[0]}" member reaches a "${paths[1]}" member on its port`, async (t) => {
    const { faults, ask, chat } = await pair(t, { paths })
    t.same([await ask(), await chat(), faults], [`200 ${SECRET} port`, `${SECRET} port`, []])
  })
}

for (const paths of [
  ['strict', 'port'],
  ['port', 'strict'],
]) {
  t.test(
    `a "${paths[0]}" member reaches a "${paths[1]}" member only through tunnels`,
    async (t) => {
      const { from, faults, ask, chat } = await pair(t, { paths })
      t.same([await ask(), await chat(), faults], [`200 ${SECRET} tunnel`, `${SECRET} tunnel`, []])
      const { port } = new URL(`http://x${await addressOf(from.ring, '')}`)
      t.equal(
        port === '0',
        paths[1] === 'strict',
        'a TLS port is not revealed to a plaintext member',
      )
    },
  )
}

t.test("a member with tls: 'keys' never dials a port that speaks plaintext", async (t) => {
  const { from, owner, ask } = await pair(t, { paths: ['strict', 'port'] })
  const wire = await tap(t, owner.ring, from.ring)
  t.same([await ask(), wire.sockets.length], [`200 ${SECRET} tunnel`, 0])
})

for (const runtime of ['bun', 'deno']) {
  t.test(`on ${runtime}, a member neither opens nor dials a peer port`, async (t) => {
    const { ask } = await pair(t)
    process.versions[runtime] = '1'
    t.teardown(() => void delete process.versions[runtime])
    t.equal(await ask(), `200 ${SECRET} tunnel`)
    const { from } = await pair(t)
    t.equal(await addressOf(from.ring, 'https://'), 'https://:0')
  })
}

t.test(
  'a member on bun relays 1,500 sockets in tunnels, and still forwards requests',
  async (t) => {
    process.versions.bun = '1'
    t.teardown(() => void delete process.versions.bun)
    const { ask, dial } = await pair(t)
    const sockets: Socket[] = []
    t.teardown(() => sockets.forEach((socket) => socket.destroy()))
    while (sockets.length < 1_500)
      sockets.push(...(await Promise.all(Array.from({ length: 100 }, dial))))
    t.same(
      [await ask(), await text(sockets.at(-1)!.end('last'))],
      [`200 ${SECRET} tunnel`, 'last tunnel'],
    )
  },
)

t.test('a member on bun opens its port for a peer that needs plaintext', async (t) => {
  process.versions.bun = '1'
  t.teardown(() => void delete process.versions.bun)
  const { ask } = await pair(t, { paths: ['port', 'tls'] })
  t.equal(await ask(), `200 ${SECRET} port`)
})

t.test('the peer port accepts only TLS 1.3 with an installed key', async (t) => {
  let handled = 0
  const handler = (...exchange) => (handled++, respond(...exchange))
  const { from, owner, faults, ask, dial } = await pair(t, { handler })
  const { port } = await tap(t, owner.ring, from.ring)
  const { peerPortKeys: keys, tokens } = owner.ring.peers
  const plain = `GET ${pathOf(from.ring, 'owner')} HTTP/1.0\r\ngyre-peer: ${tokens.own}\r\n\r\n`
  t.notMatch(await raw(port, plain).catch(() => ''), /HTTP/)
  t.equal(handled, 0, 'the token is worthless in plaintext')

  const [first, sessions] = [withKey(keys), []]
  t.equal(await knock(port, first, (one) => sessions.push(one)), 'HTTP/1.1 421')
  const wrong = {
    'no key': {},
    'an unknown id': withKey(keys, '00000000'),
    'another key with the same id': withKey(keys, keys.activeId(), Buffer.alloc(32)),
    'TLS 1.2': { ...first, ciphers: 'PSK', maxVersion: 'TLSv1.2' },
  }
  for (const [name, options] of Object.entries(wrong))
    t.equal(await knock(port, options), 'refused', name)

  const socket = await dial()
  await from.cluster.keys.rotate(newKey())
  t.equal(await knock(port, first), 'refused', 'a removed key no longer connects')
  for (const session of sessions) {
    t.equal(await knock(port, { session }), 'refused', 'a session of that key cannot be resumed')
  }
  t.equal(await text(socket), '', 'an upgraded connection of that key is closed')
  t.same([await ask(), faults], [`200 ${SECRET} port`, []])
})

t.test("a connection that is diverted to another ring's port delivers no request", async (t) => {
  const { from, owner, ask } = await pair(t)
  const other = owner.cluster.ring('other')
  httpOnRing(other, { keyOf: () => undefined }, (_, out) => out.end('other ring'))
  await until(() => other.owned.length > 0)
  await other.settled()
  const wire = await tap(t, owner.ring, from.ring)
  wire.port = (await tap(t, other, other)).port
  t.equal(await ask(), `200 ${SECRET} tunnel`)
})

const skip = spawnSync('openssl', ['version']).status !== 0 && 'openssl is not installed'

t.test(
  'a server with a certificate receives no request, even if any certificate is accepted',
  { skip },
  async (t) => {
    const command = 'req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=localhost'
    const pem = execFileSync('openssl', command.split(' '), { stdio: 'pipe' })
    const { from, owner, faults, ask } = await pair(t)
    const wire = await tap(t, owner.ring, from.ring)
    wire.port = await listen(
      t,
      createHttpsServer({ key: pem, cert: pem }, (_, out) => out.end('leaked')),
    )
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
    t.teardown(() => void delete process.env.NODE_TLS_REJECT_UNAUTHORIZED)
    t.equal(await ask(), `200 ${SECRET} tunnel`)
    await until(() => faults.some((message) => /the peer port of owner/.test(message)), 20_000)
  },
)

t.test('a handler cannot tell the TLS socket from a TCP socket', async (t) => {
  const handlers = {
    'frameworks do not conclude that the client has used HTTPS': [
      ({ socket }, response) => response.end(String(socket.encrypted)),
      '200 undefined',
    ],
    'a response arrives although the socket is destroyed immediately': [
      ({ socket }, response) => (response.writeHead(413).end(), socket.destroy()),
      '413 ',
    ],
    'the socket can be reset': [({ socket }) => socket.resetAndDestroy(), /^502 /],
  }
  let current
  const { ask } = await pair(t, { handler: (...exchange) => current(...exchange) })
  for (const [name, [handler, expected]] of Object.entries(handlers)) {
    current = handler
    t.match(await ask(), expected, name)
  }
})

t.test(
  'a POST is acknowledged before its handler starts, so a crash cannot repeat it',
  async (t) => {
    const handler = async ({ socket: { _handle: tls } }, response) => {
      const { _parent: tcp } = tls
      const before = tcp.bytesWritten
      await sleep(5)
      response.end(tcp.bytesWritten === before ? 'sent' : 'held back')
    }
    const { ask } = await pair(t, { handler })
    for (const connections of ['new', 'reused']) {
      const results = await Promise.all(Array.from({ length: 10 }, () => ask()))
      t.same(new Set(results), new Set(['200 sent']), `on ${connections} connections`)
    }
  },
)

t.test('a request waits twice timeoutMs for a slow handshake, and takes no tunnel', async (t) => {
  const { from, owner, faults, ask, chat } = await pair(t, { timeoutMs: 4_000 })
  const wire = await tap(t, owner.ring, from.ring)
  // The owner responds only after both requests have timed out once, and have dialled again.
  wire.admit = () => until(() => wire.sockets.length >= 4).catch(() => {})
  t.same(await Promise.all([ask(), chat()]), [`200 ${SECRET} port`, `${SECRET} port`])
  t.same(faults, [])
})

t.test('a handshake that never finishes fails the request with 503, and is named', async (t) => {
  const { from, owner, faults, ask } = await pair(t, { timeoutMs: 1_000 })
  const wire = await tap(t, owner.ring, from.ring)
  wire.admit = () => new Promise(() => {})
  t.match(await ask(), /^503 /)
  t.match(faults, [/within 2000 ms.*its TLS handshake is slow/])
})

t.test(
  'a probe blames a port whose handshake fails, but not one whose handshake is slow',
  async (t) => {
    const { from, owner, ask } = await pair(t)
    const wire = await tap(t, owner.ring, from.ring)
    const isBlamed = () =>
      from.cluster.status().troubles.some(({ message }) => /peer port/.test(message))
    wire.admit = (socket) => socket.destroy()
    t.equal(await ask(), `200 ${SECRET} tunnel`)
    await until(isBlamed, 20_000)
    wire.admit = () => new Promise(() => {})
    await t.resolves(until(() => !isBlamed(), 20_000))
  },
)

t.test('the port closes a probe immediately, and counts only an invalid handshake', async (t) => {
  const { from, owner } = await pair(t)
  const { port } = await tap(t, owner.ring, from.ring)
  const probe = connect(port, '127.0.0.1').end().resume()
  t.teardown(() => void probe.destroy())
  await t.resolves(until(() => probe.destroyed, 10_000))
  await knock(port, withKey(owner.ring.peers.peerPortKeys, '00000000'))
  await raw(port, 'GET / HTTP/1.0\r\n\r\n').catch(() => {})
  t.equal(owner.cluster.stats.messagesMalformed, 2)
})

t.test('an unfinished handshake does not keep the process alive', async (t) => {
  const { from, owner } = await pair(t)
  const { port } = await tap(t, owner.ring, from.ring)
  const accepted = []
  const record = ({ socket }) => void accepted.push(socket)
  subscribe('net.server.socket', record)
  const clients = ['', '\x16'].map((first) => {
    const client = connect(port, '127.0.0.1')
    client.write(first)
    return client
  })
  const held = () => accepted.filter(({ localPort }) => localPort === port)
  await until(() => held().length === 2 && held().some(({ bytesRead }) => bytesRead > 0))
  t.same(
    held().map(({ _handle: handle }) => handle.hasRef()),
    [false, false],
  )
  unsubscribe('net.server.socket', record)
  for (const client of clients) client.destroy()
})

for (const paths of [
  ['tls', 'tls'],
  ['port', 'tls'],
  ['port', 'port'],
]) {
  t.test(
    `a "${paths[1]}" port with a "${paths[0]}" peer limits unproven connections`,
    async (t) => {
      const { from, owner, ask, dial } = await pair(t, { paths })
      const { port } = await tap(t, owner.ring, from.ring)
      const proven = await dial()
      const open = new Set<Socket>()
      t.teardown(() => open.forEach((socket) => socket.destroy()))
      for (let i = 0; i < 1_100; i++) {
        const socket = connect(port, '127.0.0.1').on('error', () => {})
        open.add(socket.on('close', () => open.delete(socket)).resume())
        await once(socket, 'connect')
        // Half of the connections start a handshake, or a request if plaintext is accepted.
        if (i % 2 === 1) socket.write(paths[0] === 'tls' ? '\x16' : 'G')
      }
      await until(() => open.size <= 1_024)
      t.same([await text(proven.end('open')), await ask()], ['open port', `200 ${SECRET} port`])
    },
  )
}

t.test('a captured token is worthless once no live peer needs plaintext', async (t) => {
  const handler = ({ socket }, response) => response.end(socket.remoteAddress)
  const { from, owner, ask } = await pair(t, { paths: ['port', 'tls'], handler, profile: 'local' })
  const { port } = await tap(t, owner.ring, from.ring)
  const path = pathOf(from.ring, 'owner')
  const headers = { 'gyre-peer': owner.ring.peers.tokens.own, 'gyre-from': '192.0.2.1' }
  const agent = new Agent({ keepAlive: true })
  t.teardown(() => agent.destroy())
  const replay = (to, through) =>
    once(
      request({ host: '127.0.0.1', port: to, path, headers, agent: through }).end(),
      'response',
    ).then(
      async ([response]) => `${response.statusCode} ${await text(response)}`,
      () => 'closed',
    )
  const replayAll = () =>
    Promise.all([replay(port, false), replay(port, agent), replay(owner.port, false)])
  t.equal(await ask(), '200 127.0.0.1')
  t.same(await replayAll(), Array(3).fill('200 192.0.2.1'))
  // The member closes without a leave, which would give its last requests 30 s.
  await from.cluster.close()
  await until(async () => (await replay(port, agent), !owner.ring.peers.live('from')))
  const [onNew, onOpen, onPublic] = await replayAll()
  t.same([onNew, onPublic], ['closed', '200 127.0.0.1'])
  t.match(onOpen, /^(421 |closed)$/)
})

t.test('a plaintext member that has left still forwards', async (t) => {
  const { from, owner, ask } = await pair(t, { paths: ['port', 'tls'] })
  await ask()
  await from.cluster.leave()
  await until(() => owner.ring.peers.hasLeft('from'))
  t.equal(await ask(), `200 ${SECRET} port`)
})

t.test("a member with tls: 'keys' accepts no plaintext, even if a peer needs it", async (t) => {
  const { from, owner, ask } = await pair(t, { paths: ['port', 'strict'] })
  await ask()
  const { port } = await tap(t, owner.ring, from.ring)
  const token = owner.ring.peers.tokens.own
  const plain = `GET ${pathOf(from.ring, 'owner')} HTTP/1.0\r\ngyre-peer: ${token}\r\n\r\n`
  t.notMatch(await raw(port, plain).catch(() => ''), /HTTP/)
})

t.test('a configuration that cannot encrypt is rejected with its remedy', async (t) => {
  async function listenerOf(join) {
    const cluster = await joinCluster(join)
    t.teardown(() => cluster.close())
    const shared = { keyOf: () => 'k', server: { emit() {} } }
    return (ring, options) => httpOnRing(cluster.ring(ring), { ...shared, ...options })
  }
  const [keys, on] = [newKey(), { tls: 'keys' }]
  const rejects = (create, message) => t.throws(create, { code: 'BAD_OPTION', message })
  const [keyless, mixed] = [await listenerOf({}), await listenerOf({ keys, unencrypted: 'allow' })]
  rejects(() => keyless('a', on), /pass keys to joinCluster/)
  rejects(() => mixed('a', on), /remove unencrypted: 'allow'/)
  const create = await listenerOf({ keys })
  for (const tls of [undefined, 'keys'])
    rejects(() => create('a', { tls, addressOf: () => '' }), /remove addressOf.*set tls: false/)
  for (const tls of [false, {}])
    t.doesNotThrow(() => create('c', { tls, server: undefined, addressOf: () => '' }))
  for (const [ring, first, second] of [
    ['a', on, {}],
    ['b', {}, { tls: false }],
  ]) {
    create(ring, first)
    rejects(() => create(ring, second), /give them the same tls option/)
    t.doesNotThrow(() => create(ring, first))
  }
})
