import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { type ClientOptions, WebSocket } from 'ws'
import { openTypes } from '../../../../lib/entities/entity-type.js'
import {
  type Entities,
  Entity,
  type EntitySocket,
  type EntityStore,
  EntityTask,
  type TaskContext,
  entities,
} from '../../../../lib/entities/index.js'
import {
  type EntitySocketsOptions,
  entitySockets,
} from '../../../../lib/entities/sockets/server/index.js'
import { pathPart } from '../../../../lib/adapters/http/index.js'
import { type GyreError, joinCluster } from '../../../../lib/index.js'
import { simulatedEntityStore } from '../../../../sim/simulate/processes/simulated-entity-store.js'
import { until } from '../../../support/until.js'

async function recite(
  { broadcast, self, signal }: TaskContext<Room>,
  count: number,
  bytes: number,
) {
  for (let at = 0; at < count; at++) broadcast(`${at}`.padEnd(bytes))
  await self.say('recited')
  await once(signal, 'abort')
}

class Room extends Entity {
  state = { said: [] as string[], closed: [] as number[] }
  poem: EntityTask<Room, [number, number], void> = new EntityTask(this, 'poem', recite)
  recite(count: number, bytes: number): void {
    this.poem.start(count, bytes)
  }
  onConnect(socket: EntitySocket): void {
    if (socket.data === 'unwelcome') throw new Error('cannot connect')
    this.poem.replay(socket)
    socket.send(`history:${this.state.said}`)
  }
  onMessage(socket: EntitySocket, message: string | Uint8Array): void {
    if (typeof message !== 'string') return socket.send(message)
    this.say(message)
    if (message === 'throw') throw new Error('bad message')
    if (message === 'bye') socket.close(4_000, 'goodbye')
    if (message === 'who')
      socket.send(this.sockets.map((one) => (one === socket ? 'me' : one.data)).join())
  }
  onClose(_socket: EntitySocket, code: number): void {
    this.state.closed.push(code)
  }
  say(text: string): void {
    this.state.said.push(text)
    this.broadcast(text)
  }
  flood(): number {
    this.broadcast(new Uint8Array(500_000))
    return this.sockets.length
  }
  /** Calls a method of the first socket. */
  use(method: 'send' | 'close', ...args: unknown[]): void {
    Reflect.apply(this.sockets[0][method], undefined, args)
  }
  read() {
    return { ...this.state, sockets: this.sockets.length }
  }
}

/** Returns a key that this member owns. */
function keyOn({ ring }: Entities<Room>): string {
  for (let i = 0; ; i++) if (ring.owns(`k${i}`)) return `k${i}`
}

/** Starts members that share a store in this process. `hook` can delay or fail each operation. */
async function start(
  t: Test,
  count: number,
  options: Partial<EntitySocketsOptions> = {},
  timeoutMs?: number,
) {
  const control = { hook: <T>(operation: () => T): T | Promise<T> => operation() }
  const store: EntityStore = simulatedEntityStore(new Map(), async (operation) =>
    control.hook(operation),
  )
  const faults: GyreError[] = []
  const members = []
  const seeds: string[] = []
  for (let i = 0; i < count; i++) {
    const cluster = await joinCluster({ id: `m${i}`, seeds: [...seeds], profile: 'lan' })
    seeds.push(cluster.self.endpoint)
    cluster.on('fault', (error) => void faults.push(error))
    const rooms = entities(cluster, 'rooms', Room, { store, timeoutMs, ring: { slots: 8 } })
    const server = createServer().on(
      'upgrade',
      entitySockets(rooms, { keyOf: pathPart(1), authorize: () => true, ...options }),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => cluster.close().then(() => void server.close()))
    const { port } = server.address() as AddressInfo
    const dial = (path: string, client: ClientOptions = {}) => {
      const socket = new WebSocket(`ws://127.0.0.1:${port}/${path}`, client)
      const heard: string[] = []
      socket.on('message', (data, isBinary) =>
        heard.push(isBinary ? `${(data as Buffer).length} bytes` : `${data}`),
      )
      const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve))
      t.teardown(() => socket.terminate())
      return { socket, heard, closed }
    }
    const connect = async (path: string, client?: ClientOptions) => {
      const dialled = dial(path, client)
      await once(dialled.socket, 'message')
      return dialled
    }
    members.push({ cluster, rooms, dial, connect, port })
  }
  for (const { rooms } of members) await until(() => rooms.ring.owned.length > 0)
  await Promise.all(members.map(({ rooms }) => rooms.ring.settled()))
  return { members, faults, control }
}

t.test('clients of any member share an entity, whose handlers run as turns', async (t) => {
  const authorize: EntitySocketsOptions['authorize'] = async ({ url }) => url?.split('?')[1]
  const { members, faults } = await start(t, 2, { authorize })
  const key = keyOn(members[0].rooms)
  const room = members[1].rooms.get(key)
  await room.say('first')
  const [ann, bob] = [
    await members[0].connect(`${key}?ann`),
    await members[1].connect(`${key}?bob`),
  ]
  for (const message of ['who', Buffer.of(1, 2), 'bye', 'after the close']) bob.socket.send(message)
  t.equal(await bob.closed, 4_000)
  t.same(bob.heard, ['history:first', 'who', 'ann,me', '2 bytes', 'bye'])
  await room.say('from a call')
  for (const message of ['throw', 'after the error']) ann.socket.send(message)
  t.equal(await ann.closed, 1_011)
  t.same(ann.heard, ['history:first', 'who', 'bye', 'from a call'])
  t.equal(await members[0].dial(`${key}?unwelcome`).closed, 1_011)
  await until(async () => (await room.read()).sockets === 0)
  t.same(await room.read(), {
    said: ['first', 'who', 'bye', 'from a call'],
    closed: [4_000, 1_011],
    sockets: 0,
  })
  t.match(faults, [{ message: /onMessage\(\) threw.*bad message/ }, { message: /cannot connect/ }])
})

t.test('a broadcast waits for its commit, and clients reconnect if the commit fails', async (t) => {
  const { members, control } = await start(t, 1)
  const [{ connect, rooms }] = members
  const [ann, bob] = [await connect('a'), await connect('a')]
  const direct = control.hook
  let isCommitting = false
  control.hook = async (operation) => {
    const result = operation()
    if (result !== true) return result
    isCommitting = true
    await once(bob.socket, 'pong')
    control.hook = direct
    throw new Error('connection reset')
  }
  ann.socket.send('uncertain')
  await until(() => isCommitting)
  bob.socket.ping()
  t.same(
    [await ann.closed, await bob.closed, ann.heard, bob.heard],
    [1_012, 1_012, ['history:'], ['history:']],
  )
  await until(async () => (await rooms.get('a').read()).closed.length === 2)

  let failures = 2
  control.hook = (operation) => (failures-- > 0 ? Promise.reject(new Error('down')) : operation())
  openTypes(members[0].cluster).get('rooms')!.host.evict('a')
  t.same((await connect('a')).heard, ['history:uncertain'], 'a turn that has not run is retried')
})

t.test('a handoff commits every message that a client sent before the close frame', async (t) => {
  const { members, faults } = await start(t, 2)
  const key = keyOn(members[0].rooms)
  const { socket, closed } = await members[1].connect(key)
  const sent: string[] = []
  const send = (): void => {
    if (socket.readyState === socket.OPEN) socket.send(`${sent.push(`${sent.length + 1}`)}`)
  }
  socket.on('message', send)
  for (let i = 0; i < 10; i++) send()
  await members[0].cluster.leave()
  t.equal(await closed, 1_012)
  t.same((await members[1].connect(key)).heard, [`history:${sent}`])
  t.same(faults, [])
})

t.test('slow, silent and invalid clients are disconnected', async (t) => {
  const { members, faults } = await start(t, 1, {
    maxBufferedBytes: 1_000_000,
    maxMessageBytes: 10,
  })
  const [{ connect, rooms }] = members
  ;(await connect('slow')).socket.pause()
  let floods = 0
  while ((await rooms.get('slow').flood()) > 0 && floods < 200) floods++
  t.ok(floods < 200, 'the buffer is bounded')

  const large = await connect('large')
  large.socket.send('more than ten bytes')
  t.equal(await large.closed, 1_009)

  ;(await connect('deaf')).socket.pause()
  const deaf = rooms.get('deaf')
  await t.rejects(deaf.use('send', {}), { code: 'BAD_VALUE' })
  await t.rejects(deaf.use('close', 1_006), { code: 'BAD_OPTION' })
  await t.rejects(deaf.use('close', 1_008, 'x'.repeat(124)), { code: 'BAD_OPTION' })
  await deaf.use('close')
  await until(
    () => openTypes(members[0].cluster).get('rooms')!.host.sockets.of('deaf').length === 0,
  )

  const [pinging] = (await start(t, 1, { pingMs: 100 })).members
  t.equal(await pinging.dial('silent', { autoPong: false }).closed, 1_006)
  t.same(faults, [])
})

t.test('a request is rejected unless its key, origin and credentials are valid', async (t) => {
  const authorize: EntitySocketsOptions['authorize'] = async (_request, key) => {
    if (key === 'throws') throw new Error('no session store')
    return key === 'hangs' ? new Promise(() => {}) : key !== 'private'
  }
  const { members, faults } = await start(
    t,
    1,
    { authorize, origins: ['https://friend.example'] },
    500,
  )
  const [{ dial, port, rooms }] = members
  const statusOf = (path: string, origin?: string): Promise<unknown> => {
    const { socket } = dial(path, { origin })
    return new Promise((resolve) => {
      socket.on('upgrade', ({ statusCode }) => resolve(statusCode))
      socket.on('unexpected-response', (_request, { statusCode }) => resolve(statusCode))
    })
  }
  const paths = ['', 'a%00', 'private', 'throws', 'hangs']
  t.same(await Promise.all(paths.map((path) => statusOf(path))), [400, 400, 403, 500, 500])
  const origins = ['https://stranger.example', 'https://friend.example', `http://127.0.0.1:${port}`]
  t.same(await Promise.all(origins.map((origin) => statusOf('a', origin))), [403, 101, 101])
  t.match(faults, [{ message: /no session store/ }, { message: /authorize did not finish/ }])
  const keyOf = pathPart(1)
  for (const options of [{}, { keyOf, origins: '*' }, { keyOf, pingms: 1 }]) {
    t.throws(() => entitySockets(rooms, { authorize: () => true, ...options } as never), {
      code: 'BAD_OPTION',
    })
  }
  t.throws(() => entitySockets(Room as never, { keyOf, authorize: () => true }), {
    message: /the result of entities/,
  })
})

t.test('a client that is being authorised neither delays a handoff nor fails', async (t) => {
  let calls = 0
  const authorize = () => ++calls > 1 || new Promise(() => {})
  const { members, faults } = await start(t, 2, { authorize })
  const [stayer, leaver] = members
  const connected = stayer.connect(keyOn(leaver.rooms))
  await until(() => calls === 1)
  await leaver.cluster.leave()
  t.same([(await connected).heard, faults], [['history:'], []])
})

t.test('the handlers are optional', async (t) => {
  class Feed extends Entity {
    state = null
    publish(text: string): number {
      this.broadcast(text)
      return this.sockets.length
    }
  }
  const cluster = await joinCluster({ profile: 'lan' })
  const store = simulatedEntityStore(new Map(), async (operation) => operation())
  const feeds = entities(cluster, 'feeds', Feed, { store })
  const server = createServer().on(
    'upgrade',
    entitySockets(feeds, { keyOf: () => 'news', authorize: () => true }),
  )
  t.teardown(() => cluster.close().then(() => void server.close()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.teardown(() => socket.terminate())
  const received = once(socket, 'message')
  await until(async () => (await feeds.get('news').publish('hello')) > 0)
  t.equal(`${(await received)[0]}`, 'hello')
})

t.test('a replay is complete, or its WebSocket is closed with 1013', async (t) => {
  const { members } = await start(t, 1, { maxBufferedBytes: 1_000 })
  const [{ rooms, dial }] = members
  const dialAfter = async (key: string, count: number, bytes: number) => {
    await rooms.get(key).recite(count, bytes)
    await until(async () => (await rooms.get(key).read()).said.length > 0, 60_000)
    return dial(key)
  }
  const { heard } = await dialAfter('long', 50_000, 200)
  await until(() => heard.at(-1) === 'history:recited', 60_000)
  t.equal(heard.filter((text, at) => Number(text) === at).length, 50_000)
  const refused = await dialAfter('endless', 40, 2 ** 20)
  t.same([(await once(refused.socket, 'close'))[0], refused.heard], [1013, []])
})
