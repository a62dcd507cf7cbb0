import { createServer } from 'node:http'
import { Server } from 'socket.io'
import t from 'tap'
import { createAdapter, createEmitter } from '../../../lib/adapters/socket-io/index.js'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'

const MIB = 2 ** 20

/** Starts a server whose clients are stand-ins, which record their events and their disconnection. */
function startSite(cluster, options?) {
  const io = new Server(createServer(), { adapter: createAdapter(cluster, options) })
  const clients = new Map()
  function connect(id, rooms, namespace = '/') {
    const { adapter, sockets } = io.of(namespace)
    const client = { events: 0, isClosed: false }
    const close = () => ((client.isClosed = true), sockets.delete(id), adapter.delAll(id))
    const writeToEngine = () => client.events++
    const leave = (room) => adapter.del(id, room)
    sockets.set(id, {
      id,
      handshake: {},
      rooms: [],
      leave,
      conn: { close },
      client: { writeToEngine },
    })
    adapter.addAll(id, new Set([id, ...rooms]))
    clients.set(id, client)
  }
  for (const room of ['news', 'staff', 'quiet']) connect(room, [room])
  const closed = () => [...clients].filter(([, { isClosed }]) => isClosed).map(([id]) => id)
  return { cluster, io, clients, connect, closed }
}

/** Runs a test with three servers, and a fourth member that has none. */
function withSites(test, options?) {
  return simulate({ nodes: 5, seed: 1 }, async (world) => {
    const members = await Promise.all([0, 1, 2, 3].map((index) => world.join(index)))
    for (const member of members) member.on('fault', () => {})
    await world.until(() => members.every((one) => one.members.length === 4), 10_000)
    const sites = [0, 1, 2].map((at) => world.node(at).run(() => startSite(members[at], options)))
    await world.sleep(1_000)
    /** Partitions the third server, and resolves with a function that heals the partition. */
    async function isolate() {
      const heal = world.partition([[0, 1, 3, 4], [2]])
      await world.sleep(20_000)
      return () => (heal(), world.sleep(30_000))
    }
    await test({ world, sites, worker: members[3], isolate })
  })
}

const closedOf = (sites) => sites.map((site) => site.closed())

for (const pauseMs of [1_000, 2_500, 4_000, 8_000]) {
  t.test(`a client receives every event or is disconnected after a pause of ${pauseMs} ms`, (t) =>
    withSites(async ({ world, sites }) => {
      const [a, , c] = sites
      a.io.to('quiet').emit('before')
      await world.sleep(1_000)
      world.stall(2, pauseMs)
      for (let ms = 0; ms < 10_000; ms += 100) {
        a.io.to('news').emit('news')
        if (ms === pauseMs - 300) a.io.in('staff').socketsLeave('staff')
        if (ms >= pauseMs) a.io.to('staff').emit('secret')
        await world.sleep(100)
      }
      await world.sleep(10_000)
      const { events, isClosed } = c.clients.get('news')
      t.equal(isClosed, events < 100)
      if (pauseMs !== 2_500) t.equal(isClosed, pauseMs > 2_500)
      t.equal(c.clients.get('staff').events, 0)
      t.same(closedOf(sites), [[], [], isClosed ? ['news', 'staff'] : []])
    }),
  )
}

t.test('a partition disconnects only the audience of each side', (t) =>
  withSites(async ({ world, sites, worker, isolate }) => {
    const [a, , c] = sites
    c.connect('elsewhere', ['news'], '/other')
    const heal = await isolate()
    createEmitter(worker).to('news').emit('missed')
    a.io.volatile.emit('dispensable')
    a.io.serverSideEmit('note')
    c.io.to('staff').emit('missed')
    await world.sleep(1_000)
    c.connect('later', ['news'])
    await heal()
    t.same(closedOf(sites), [['staff'], ['staff'], ['news']])
  }),
)

t.test('an event for a namespace disconnects all of its clients, and silence nobody', (t) =>
  withSites(async ({ sites, isolate }) => {
    await (
      await isolate()
    )()
    t.same(closedOf(sites), [[], [], []])
    const heal = await isolate()
    sites[0].io.emit('missed')
    await heal()
    t.same(closedOf(sites), [[], [], ['news', 'staff', 'quiet']])
  }),
)

t.test('a deploy during a partition hides no gap', (t) =>
  withSites(async ({ world, sites, worker, isolate }) => {
    const heal = await isolate()
    createEmitter(worker).to('news').emit('missed')
    await worker.leave()
    const cluster = await world.join(4)
    sites.push(world.node(4).run(() => startSite(cluster)))
    await world.sleep(1_000)
    sites[2].io.to('staff').emit('missed')
    await heal()
    t.same(closedOf(sites), [['staff'], ['staff'], ['news', 'staff', 'quiet'], ['staff']])
  }),
)

t.test('a deploy without a fault disconnects nobody', (t) =>
  withSites(async ({ world, sites }) => {
    const timer = world.node(0).run(() => setInterval(() => sites[0].io.emit('tick'), 20))
    await sites[1].cluster.leave()
    const cluster = await world.join(1)
    sites[1] = world.node(1).run(() => startSite(cluster))
    // Real clients are admitted only after the announcement.
    await world.sleep(100)
    sites[1].connect('admitted', [])
    await world.sleep(10_000)
    clearInterval(timer)
    t.same([sites[0].closed(), sites[2].closed()], [[], []])
    t.match(sites[1].clients.get('admitted'), { isClosed: false })
  }),
)

t.test('events that a failed link has not confirmed count as missed', (t) =>
  withSites(async ({ world, sites }) => {
    const [a, b] = sites
    a.io.to('quiet').emit('confirmed')
    await world.sleep(1_000)
    const { handlers } = componentsOf(b.cluster).messenger
    const internal = handlers.internal.get('ordered')
    handlers.addInternal('ordered', () => new Promise(() => {}))
    a.io.to('news').emit('unconfirmed')
    // The first report of the gap is lost too.
    await world.sleep(80_000)
    handlers.addInternal('ordered', internal)
    await world.sleep(10_000)
    t.same(closedOf(sites), [[], ['news'], []])
  }),
)

t.test('an event that is too large, or that meets a full queue, counts as missed', (t) =>
  withSites(async ({ world, sites }) => {
    const [a, b, c] = sites
    await c.io.close()
    await world.sleep(1_000)
    a.io.to('news').emit('large', Buffer.alloc(48 * MIB))
    const large = Buffer.alloc(22 * MIB)
    for (let count = 0; count < 3; count++) a.io.to('nobody').emit('filler', large)
    a.io.to('staff').emit('dropped')
    await world.sleep(20_000)
    a.io.to('quiet').emit('later')
    await world.sleep(1_000)
    t.same([b.closed(), b.clients.get('quiet').events], [['news', 'staff'], 1])
  }),
)

const countOf = ({ io }) =>
  io.fetchSockets().then(
    ({ length }) => length,
    ({ code }) => code,
  )

t.test('fetchSockets fails while a server that may have clients is unreachable', (t) =>
  withSites(async ({ world, sites, isolate }) => {
    const heal = await isolate()
    t.same(await Promise.all(sites.map(countOf)), Array(3).fill('UNREACHABLE'))
    await t.rejects(sites[0].io.of('/').adapter.allRooms(), { message: /"node-2".*lossAfterMs/ })
    t.equal((await sites[0].io.local.fetchSockets()).length, 3)
    await heal()
    t.equal(await countOf(sites[0]), 9)
    world.crash(3)
    world.kill(2)
    await world.sleep(20_000)
    t.equal(await countOf(sites[0]), 6, 'an exited server and a member without one are omitted')
    world.crash(1)
    await world.sleep(20_000)
    t.equal(await countOf(sites[0]), 'UNREACHABLE')
    await sites[0].cluster.forget('node-1')
    await world.sleep(100)
    t.equal(await countOf(sites[0]), 3)
  }),
)

t.test('fetchSockets omits a faulty server after lossAfterMs', (t) =>
  withSites(
    async ({ world, sites, isolate }) => {
      await isolate()
      t.equal(await countOf(sites[0]), 'UNREACHABLE')
      await world.sleep(20_000)
      t.equal(await countOf(sites[0]), 6)
    },
    { lossAfterMs: 30_000 },
  ),
)
