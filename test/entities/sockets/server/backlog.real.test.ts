import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { WebSocket } from 'ws'
import { Entity, type EntityOptions, entities } from '../../../../lib/entities/index.js'
import { entitySockets } from '../../../../lib/entities/sockets/server/index.js'
import { type GyreError, joinCluster } from '../../../../lib/index.js'
import { simulatedEntityStore } from '../../../../sim/simulate/processes/simulated-entity-store.js'
import { until } from '../../../support/until.js'
import { keyOn, sleep } from '../../members.js'

class Room extends Entity<{ turnMs: number }> {
  state = { said: [] as number[], closed: 0 }
  onConnect(socket: { send(data: string): void }): void {
    socket.send('welcome')
  }
  async onMessage(
    socket: { send(data: string): void },
    message: string | Uint8Array,
  ): Promise<void> {
    if (this.env.turnMs > 0) await sleep(this.env.turnMs)
    this.state.said.push(Number(message))
    socket.send('received')
  }
  onClose(): void {
    this.state.closed++
  }
  flood(): void {
    this.broadcast(new Uint8Array(32 * 2 ** 20))
  }
  read() {
    return { ...this.state, sockets: this.sockets.length }
  }
}

/** Starts two members. The first member owns the room, and the second member relays to it. */
async function start(t: Test, turnMs: number, ring: EntityOptions['ring'] = {}, leaveMs?: number) {
  const store = simulatedEntityStore(new Map(), async (operation) => operation())
  const faults: GyreError[] = []
  const env = { turnMs }
  let key = ''
  const join = async (seeds: string[]) => {
    const cluster = await joinCluster({ seeds, profile: 'lan', leaveMs })
    cluster.on('fault', (error) => void faults.push(error))
    const rooms = entities(cluster, 'rooms', Room, { store, env, ring: { slots: 8, ...ring } })
    const server = createServer().on(
      'upgrade',
      entitySockets(rooms, { keyOf: () => key, authorize: () => true }),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => cluster.close().then(() => void server.close()))
    return { cluster, rooms, port: (server.address() as AddressInfo).port }
  }
  const owner = await join([])
  const relay = await join([owner.cluster.self.endpoint])
  for (const { rooms } of [owner, relay]) await until(() => rooms.ring.owned.length > 0)
  await Promise.all([owner, relay].map(({ rooms }) => rooms.ring.settled()))
  key = keyOn(owner.rooms)
  const connect = async (port = owner.port): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}`).on('error', () => {})
    t.teardown(() => socket.terminate())
    await once(socket, 'message')
    return socket
  }
  return { owner, relay, key, room: relay.rooms.get(key), connect, faults }
}

t.setTimeout(300_000)
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

t.test('events wait through a pause of an owner that keeps the key', async (t) => {
  const { room, connect } = await start(t, 0, { stopAfterMs: 300, takeAfterMs: 60_000 })
  const [leaving, staying] = [await connect(), await connect()]
  leaving.terminate()
  staying.send('7')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
  await until(async () => (await room.read()).sockets < 2)
  await until(async () => (await room.read()).said.length > 0 || staying.readyState > 1)
  t.same(await room.read(), { said: [7], closed: 1, sockets: 1 })
  t.equal(staying.readyState, WebSocket.OPEN)
})

t.test('a handoff reads and runs a backlog that fits into drainMs', async (t) => {
  const { owner, room, connect, faults } = await start(t, 30, { drainMs: 120_000 })
  const socket = await connect()
  // The backlog outlasts the closing handshake, and is too large for the owner's read buffer.
  for (const index of upTo(60)) socket.send(String(index).padEnd(20_000))
  await owner.cluster.leave()
  t.same(await room.read(), { said: upTo(60), closed: 1, sockets: 0 })
  t.same(faults, [])
})

t.test('a backlog may outlast the default drainMs', async (t) => {
  t.jobs = 2
  for (const change of ['leave', 'weight'] as const) {
    void t.test(`after a ${change === 'leave' ? 'leave' : 'change of the weight'}`, async (t) => {
      // A drain gives any run `leaveMs` from its start, and the handoff must not depend on that.
      const leaveMs = change === 'leave' ? 120_000 : 1_000
      const { owner, relay, room, key, connect, faults } = await start(t, 250, {}, leaveMs)
      const socket = await connect(relay.port)
      const closed = once(socket, 'close')
      for (const index of upTo(48)) socket.send(String(index))
      if (change === 'leave') await owner.cluster.leave()
      else owner.cluster.setTraits({ weight: 0 })
      await until(() => relay.rooms.ring.owns(key), 120_000)
      t.same(await room.read(), { said: upTo(48), closed: 1, sockets: 0 })
      t.same([(await closed)[0], faults], [1012, []])
    })
  }
})

const LIMITS = { drainMs: [{ drainMs: 2_500 }], leaveMs: [{}, 3_000] } as const
for (const [limit, options] of Object.entries(LIMITS)) {
  for (const length of [1, 100_000]) {
    t.test(`a backlog that exceeds ${limit} is reported (${length} bytes each)`, async (t) => {
      const { owner, room, connect, faults } = await start(t, 50, ...options)
      const socket = await connect()
      const closing = once(socket, 'close')
      for (const index of upTo(200)) socket.send(String(index).padEnd(length))
      await until(async () => (await room.read()).said.length > 0)
      await owner.cluster.leave()
      const { said, closed } = await room.read()
      t.ok(said.length < 200)
      t.same([said, closed, (await closing)[0]], [upTo(said.length), 1, 3012])
      t.same(
        faults.map(({ code }) => code),
        ['MESSAGES_LOST'],
      )
    })
  }
}

// The larger backlog fills the kernel's buffers too, so that the relay stops reading from its client.
// Its turns are longer, because the owner must be slower than the transfer, even on a slow machine.
for (const [length, turnMs] of [
  [5_000, 40],
  [500_000, 200],
]) {
  t.test(`a leaving relay delivers a backlog (${length} bytes each)`, async (t) => {
    const { owner, relay, key, connect, faults } = await start(t, turnMs, {}, 120_000)
    const socket = await connect(relay.port)
    const closed = once(socket, 'close')
    for (const index of upTo(80)) socket.send(String(index).padEnd(length))
    await until(async () => (await owner.rooms.get(key).read()).said.length > 0)
    await relay.cluster.leave()
    const read = () => owner.rooms.get(key).read()
    await until(async () => (await read()).closed === 1, 120_000)
    t.same([(await read()).said, (await closed)[0], faults], [upTo(80), 1012, []])
  })
}

t.test('a relay that cannot wait for a backlog reports it', async (t) => {
  const { relay, connect, faults } = await start(t, 1_000, {}, 2_000)
  const socket = await connect(relay.port)
  for (const index of upTo(200)) socket.send(String(index).padEnd(5_000))
  await relay.cluster.leave()
  t.match(faults.at(-1), { code: 'MESSAGES_LOST', message: /1 relayed WebSockets/ })
})

t.test('a client that sends pings without reading is disconnected', async (t) => {
  const { room, connect } = await start(t, 0)
  const socket = await connect()
  socket.pause()
  await room.flood()
  t.match(await room.read(), { closed: 0 })
  socket.ping()
  await until(async () => (await room.read()).closed === 1)
})

t.test('a relayed client cannot hide its origin by listing it in Connection', async (t) => {
  const { relay } = await start(t, 0)
  const headers = {
    connection: 'Upgrade, Origin',
    upgrade: 'websocket',
    origin: 'https://stranger.example',
    'sec-websocket-version': '13',
    'sec-websocket-key': Buffer.alloc(16).toString('base64'),
  }
  const sent = request({ host: '127.0.0.1', port: relay.port, headers }).end()
  const [response] = await Promise.race([once(sent, 'response'), once(sent, 'upgrade')])
  response.socket.destroy()
  t.equal(response.statusCode, 403)
})
