import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { deserialize, serialize } from 'node:v8'
import { Server, type Socket } from 'socket.io'
import { type Socket as Client, io as connectTo } from 'socket.io-client'
import t, { type Test } from 'tap'
import {
  type SocketIoAdapter,
  createAdapter,
  createEmitter,
} from '../../../lib/adapters/socket-io/index.js'
import { type Cluster, type GyreError, newKey } from '../../../lib/index.js'
import { cluster as startCluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'

// These tests use real Socket.IO servers and clients. failures.real.test.ts covers members that
// fail, restart or have no server.

const TIMEOUT_MS = 20_000

interface Connection {
  readonly client: Client
  /** The server's side of the connection. */
  readonly socket: Socket
  /** The name and arguments of each event that the client has received. */
  readonly events: unknown[][]
}

interface Site extends Connection {
  readonly cluster: Cluster
  readonly io: Server
  readonly faults: GyreError[]
  connect(namespace: string): Promise<Connection>
}

async function startSite(t: Test, cluster: Cluster, parser?: object): Promise<Site> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const io = new Server(server, { parser })
  io.adapter(createAdapter(cluster, { timeoutMs: TIMEOUT_MS }))
  io.of(/^\/dynamic-/)
  t.teardown(() => io.close())
  const faults: GyreError[] = []
  cluster.on('fault', (error) => void faults.push(error))
  const connect = async (namespace: string): Promise<Connection> => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${namespace}`
    const client = connectTo(url, { transports: ['websocket'], forceNew: true, parser })
    t.teardown(() => void client.close())
    const events: unknown[][] = []
    client.onAny((...event) => void events.push(event))
    await new Promise<void>((resolve) => client.once('connect', resolve))
    return { client, events, socket: io.of(namespace).sockets.get(client.id!)! }
  }
  return { cluster, io, faults, connect, ...(await connect('/')) }
}

/** Starts three servers with one client each. A fourth member has no server. */
async function startSites(t: Test, parser?: object): Promise<Site[]> {
  const members = await startCluster(t, 4)
  const sites = await Promise.all(members.slice(0, 3).map((member) => startSite(t, member, parser)))
  // On a loaded machine, the servers may admit clients before they have found each other.
  await until(async () => (await sites[0].io.fetchSockets()).length === sites.length)
  return sites
}

/** Waits until everything that `io` has emitted has arrived, and returns each client's events. */
async function drain(
  io: { emit(event: string): unknown },
  all: readonly Connection[],
): Promise<unknown[][][]> {
  io.emit('end')
  await until(() => all.every(({ events }) => events.at(-1)?.[0] === 'end'), TIMEOUT_MS)
  return all.map(({ events }) => events.splice(0).slice(0, -1))
}

const namesOf = (events: unknown[][][]): string[] => {
  return events.map((ofClient) => ofClient.map(([name]) => name).join(' '))
}

t.test('events reach the selected clients on all servers, in order', async (t) => {
  const sites = await startSites(t)
  const [a, b, c] = sites
  await b.socket.join(['red', 'blue'])
  await c.socket.join('blue')
  a.io.emit('all')
  a.socket.emit('direct')
  a.io.to('red').emit('red')
  a.io.to(['red', 'blue']).emit('either')
  a.io.to('blue').except('red').emit('only-blue')
  a.io.to(c.socket.id).emit('by-id')
  a.socket.broadcast.emit('others')
  a.io.local.emit('local')
  t.same(namesOf(await drain(a.io, sites)), [
    'all direct local',
    'all red either others',
    'all either only-blue by-id others',
  ])
})

t.test('static and dynamic namespaces are separate, and need not exist everywhere', async (t) => {
  const sites = await startSites(t)
  const [a, b, c] = sites
  for (const { io } of sites) io.of('/admin')
  const admins = await Promise.all([b.connect('/admin'), c.connect('/admin')])
  const guest = await b.connect('/dynamic-1')
  a.io.of('/admin').emit('for-admins')
  a.io.of('/dynamic-1').emit('for-guests')
  t.same(namesOf(await drain(a.io.of('/admin'), admins)), ['for-admins', 'for-admins'])
  t.same(namesOf(await drain(a.io.of('/dynamic-1'), [guest])), ['for-guests'])
  t.same(namesOf(await drain(a.io, sites)), ['', '', ''])

  const dynamic = a.io.of('/dynamic-1')
  t.match(await dynamic.fetchSockets(), { length: 1, 0: { id: guest.socket.id } })
  guest.client.on('ask', (ack) => ack('here'))
  t.same(await dynamic.timeout(TIMEOUT_MS).emitWithAck('ask'), ['here'])
})

t.test('remote clients receive the same values as local clients', async (t) => {
  const sites = await startSites(t)
  const [a] = sites
  const value = {
    buffer: Buffer.of(1, 2),
    nested: [{ view: new Uint16Array([1, 2, 3]).subarray(1) }, new Uint8Array([9]).buffer, null],
    date: new Date(0),
    text: 'naïve 🙂',
    missing: undefined,
    custom: { toJSON: () => ({ shown: true }) },
  }
  a.io.emit('values', 1, Buffer.of(), value)
  value.text = 'changed after the emit'
  const [own, ...remote] = await drain(a.io, sites)
  t.strictSame(remote, [own, own])
  t.match(own, [['values', 1, Buffer.of(), { buffer: Buffer.of(1, 2), text: 'naïve 🙂' }]])
  t.ok(Buffer.isBuffer(value.buffer), 'the original value is not modified')
})

/** A parser that preserves everything that the structured clone algorithm preserves. */
const CLONING_PARSER = {
  Encoder: class {
    encode = (packet: object): Buffer[] => [serialize(packet)]
  },
  Decoder: class extends EventEmitter {
    add = (bytes: Buffer): boolean => this.emit('decoded', deserialize(Buffer.from(bytes)))
    destroy(): void {}
  },
}

t.test('the values that a custom parser preserves reach remote clients and return', async (t) => {
  const sites = await startSites(t, CLONING_PARSER)
  const [a] = sites
  const value = { at: new Date(5), totals: new Map([[1n, Float32Array.of(0.5)]]), ratio: NaN }
  a.io.emit('server', value)
  createEmitter(a.cluster).emit('emitter', value)
  const expected = [
    ['server', value],
    ['emitter', value],
  ]
  t.strictSame(await drain(a.io, sites), [expected, expected, expected])
  for (const { client } of sites) client.on('echo', (sent, ack) => ack(sent))
  t.strictSame(await a.io.timeout(TIMEOUT_MS).emitWithAck('echo', value), [value, value, value])
  for (const { io } of sites) io.on('type', (sent, ack) => ack(typeof sent))
  t.same(await a.io.serverSideEmitWithAck('type', value.at), ['string', 'string'])
})

t.test('an emitter selects clients and rooms on all servers', async (t) => {
  const members = await startCluster(t, 3)
  const sites = await Promise.all(members.slice(0, 2).map((member) => startSite(t, member)))
  const [a, b] = sites
  const guest = await b.connect('/dynamic-1')
  const emitter = createEmitter(members[2])
  emitter.socketsJoin(['everyone', 'red'])
  emitter.in(a.socket.id).socketsLeave('red')
  emitter.to('everyone').compress(false).emit('all', new Date(0), Uint8Array.of(1))
  emitter.to('red').emit('red')
  emitter.except('red').emit('others')
  emitter.to(a.socket.id).to([b.socket.id]).emit('both')
  emitter.of('dynamic-1').emit('guests')
  const events = await drain(emitter, sites)
  t.same(namesOf(events), ['all others both', 'all red both'])
  t.strictSame(events[0][0], ['all', new Date(0).toJSON(), Buffer.of(1)])
  t.same(namesOf(await drain(emitter.of('/dynamic-1'), [guest])), ['guests'])

  emitter.volatile.emit('volatile')
  t.same(namesOf(await drain(emitter, sites)), ['volatile', 'volatile'])
  emitter.in('red').disconnectSockets()
  await until(() => b.client.disconnected)
  t.same([a.client.connected, guest.client.connected], [true, true])
})

t.test('an empty selection of an emitter reaches nobody', async (t) => {
  const sites = await startSites(t)
  const [a] = sites
  await a.socket.join('red')
  const emitter = createEmitter(a.cluster)
  const empty = [emitter.to([]), emitter.in([]).except('red').volatile.compress(false).of('/')]
  for (const nobody of empty) {
    nobody.emit('private')
    nobody.socketsJoin('blue')
    nobody.socketsLeave('red')
  }
  emitter.to('blue').emit('blue')
  emitter.to([]).to('red').to([]).emit('red')
  emitter.except([]).emit('all')
  t.same(namesOf(await drain(emitter, sites)), ['red all', 'all', 'all'])
  for (const nobody of empty) nobody.disconnectSockets()
  emitter.emit('connected')
  t.same(namesOf(await drain(emitter, sites)), ['connected', 'connected', 'connected'])
})

t.test('allRooms returns the rooms of one namespace on all servers', async (t) => {
  const sites = await startSites(t)
  const [a, b, c] = sites
  await Promise.all([a.socket.join('red'), b.socket.join(['red', 'blue'])])
  await (await c.connect('/dynamic-1')).socket.join('green')
  // The request must not depend on the data of the sockets.
  b.socket.data = { size: 1n }
  const rooms = await (a.io.of('/').adapter as SocketIoAdapter).allRooms()
  t.same([...rooms].toSorted(), ['red', 'blue', ...sites.map(({ socket }) => socket.id)].toSorted())
})

t.test('a burst of 10,000 events and large events arrive complete and in order', async (t) => {
  const sites = await startSites(t)
  const [a] = sites
  const large = new Map<number, string | Buffer>([
    [3_000, 'x'.repeat(1_000_000)],
    [6_000, Buffer.alloc(9_000_000, 'abcdefg')],
  ])
  for (let i = 0; i < 10_000; i++) a.io.emit('event', i, large.get(i))
  for (const events of await drain(a.io, sites)) {
    t.ok(events.length === 10_000 && events.every(([, number], index) => number === index))
    t.ok(events[3_000][2] === large.get(3_000))
    t.ok((large.get(6_000) as Buffer).equals(events[6_000][2] as Buffer))
  }
  t.same(a.faults, [])
})

t.test('a broadcast collects the acknowledgements of all clients', async (t) => {
  const sites = await startSites(t)
  const [a, b, c] = sites
  const second = await b.connect('/')
  for (const [index, { client }] of [...sites, second].entries()) {
    client.on('number', (ack) => ack(index))
    client.on('binary', (bytes, ack) => ack(Buffer.concat([bytes, Buffer.of(index)])))
  }
  const asker = a.io.timeout(TIMEOUT_MS)
  t.same((await asker.emitWithAck('number')).toSorted(), [0, 1, 2, 3])
  t.same(await asker.to(c.socket.id).emitWithAck('binary', Buffer.of(7)), [Buffer.of(7, 2)])
  t.same(await asker.to('empty room').emitWithAck('number'), [])
  t.same(await asker.local.emitWithAck('number'), [0])
  const [remote] = await a.io.in(c.socket.id).fetchSockets()
  t.equal(await remote.timeout(TIMEOUT_MS).emitWithAck('number'), 2)

  // One client never acknowledges this event.
  for (const { client } of sites) client.on('partial', (ack) => ack(true))
  await t.rejects(a.io.timeout(200).emitWithAck('partial'), /timed out/)
  const { pendingRequests } = a.io.of('/').adapter as unknown as { pendingRequests: Set<unknown> }
  await until(() => pendingRequests.size === 0)
})

t.test('socketsJoin, socketsLeave and disconnectSockets apply to all servers', async (t) => {
  const sites = await startSites(t)
  const [a, b, c] = sites
  a.io.socketsJoin('everyone')
  a.io.in([a.socket.id, b.socket.id]).socketsJoin(['pair', 'extra'])
  a.io.to('pair').emit('joined')
  a.io.in(b.socket.id).socketsLeave('pair')
  a.io.to('pair').emit('stayed')
  a.io.local.socketsLeave('everyone')
  a.io.to('everyone').emit('remote')
  t.same(namesOf(await drain(a.io, sites)), ['joined stayed', 'joined remote', 'remote'])

  const reasons: string[] = []
  for (const { client } of sites) client.on('disconnect', (reason) => void reasons.push(reason))
  a.io.emit('bye')
  a.io.in('extra').disconnectSockets(true)
  await until(() => reasons.length === 2)
  t.same(reasons, ['io server disconnect', 'io server disconnect'])
  t.same(namesOf([a.events, b.events, ...(await drain(a.io, [c]))]), ['bye', 'bye', 'bye'])
})

t.test('fetchSockets returns the sockets of all servers', async (t) => {
  const sites = await startSites(t)
  const [a, b] = sites
  const idsOf = (sockets: readonly { id: string }[]) => sockets.map(({ id }) => id).toSorted()
  t.same(idsOf(await a.io.fetchSockets()), idsOf(sites.map(({ socket }) => socket)))
  t.same(idsOf(await a.io.local.fetchSockets()), [a.socket.id])
  t.equal(await a.io.of('/').adapter.serverCount(), 3, 'the member without a server is not counted')

  b.socket.data = { name: 'b', avatar: Buffer.of(1) }
  await b.socket.join('red')
  const [remote, ...others] = await a.io.in('red').fetchSockets()
  t.same([remote.data, remote.rooms, others], [b.socket.data, b.socket.rooms, []])
  t.same(remote.handshake, JSON.parse(JSON.stringify(b.socket.handshake)))
  remote.emit('hello')
  t.same(namesOf(await drain(a.io, sites)), ['', 'hello', ''])

  b.socket.data = { size: 1n }
  await t.rejects(a.io.fetchSockets(), { code: 'HANDLER_FAILED', message: /"m1".*BigInt/ })
  t.match(b.faults, [{ code: 'HANDLER_FAILED', message: /BigInt/ }])
})

t.test('serverSideEmit reaches the other servers and collects their responses', async (t) => {
  const sites = await startSites(t)
  const [a] = sites
  const notes: unknown[][] = []
  for (const [index, { io }] of sites.entries()) {
    io.on('note', (...values) => void notes.push([index, ...values]))
    io.on('add', (amount, ack) => ack(index + amount))
  }
  a.io.serverSideEmit('note', 'text', Buffer.of(1))
  t.same((await a.io.serverSideEmitWithAck('add', 10)).toSorted(), [11, 12])
  t.same(notes.toSorted(), [
    [1, 'text', Buffer.of(1)],
    [2, 'text', Buffer.of(1)],
  ])
})

t.test('a client of a new server receives every event after it has connected', async (t) => {
  const [first, second] = await startCluster(t, 2, { keys: newKey() })
  const a = await startSite(t, first)
  await until(async () => (await a.io.of('/').adapter.serverCount()) === 1)
  // Delay the announcement of the new server, as a slow network would.
  const createSender = second.orderedSender.bind(second)
  second.orderedSender = (to, topic, options) => {
    const sender = createSender(to, topic, options)
    if (!topic.includes('announce')) return sender
    const delay = new Promise((resolve) => setTimeout(resolve, 300))
    const send = sender.send.bind(sender)
    return Object.assign(sender, { send: (body: Uint8Array) => delay.then(() => send(body)) })
  }
  const b = await startSite(t, second)
  a.io.emit('first')
  t.same(namesOf(await drain(a.io, [b])), ['first'])
})
