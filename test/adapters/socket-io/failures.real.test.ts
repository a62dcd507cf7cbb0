import { createServer } from 'node:http'
import { Server } from 'socket.io'
import t from 'tap'
import {
  type SocketIoAdapterOptions,
  createAdapter,
  createEmitter,
} from '../../../lib/adapters/socket-io/index.js'
import { encodeMessage } from '../../../lib/adapters/socket-io/message-codec.js'
import { toParts } from '../../../lib/adapters/socket-io/namespace-router.js'
import type { Cluster, ClusterOptions, GyreError } from '../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../sim/index.js'
import { BLOCKS } from '../../docs/blocks.js'
import { componentsOf } from '../../support/components.js'

// These tests run Socket.IO servers without clients in the simulator. Events are observed with
// `serverSideEmit`, which takes the same path between the servers as events for clients.

const MIB = 1_024 * 1_024

interface Site {
  readonly cluster: Cluster
  readonly io: Server
  /** The argument of each `note` event from another server. */
  readonly notes: unknown[]
  readonly faults: GyreError[]
}

function startSite(cluster: Cluster, options?: SocketIoAdapterOptions): Site {
  const io = new Server(createServer(), { adapter: createAdapter(cluster, options) })
  const site: Site = { cluster, io, notes: [], faults: [] }
  io.on('note', (note) => void site.notes.push(note))
  io.on('who', (ack) => ack(cluster.id))
  cluster.on('fault', (error) => void site.faults.push(error))
  return site
}

async function withSites(
  test: (world: SimulatedWorld, sites: Site[]) => Promise<void>,
  options: ClusterOptions = {},
): Promise<void> {
  await simulate({ nodes: 3 }, async (world) => {
    const members = await world.joinAll(options)
    await world.until(() => members.every((one) => one.members.length === 3), 10_000)
    const sites = members.map((member, index) => world.node(index).run(() => startSite(member)))
    await world.sleep(1_000)
    await test(world, sites)
  })
}

const who = async ({ io }: Site): Promise<unknown[]> => {
  return (await io.serverSideEmitWithAck('who')).toSorted()
}

t.test('requests stop waiting for a member that dies, and lost events are reported', async (t) => {
  await withSites(async (world, [a, b]) => {
    world.crash(2)
    for (const note of [1, 2]) a.io.serverSideEmit('note', note)
    const asker = a.io.timeout(60_000)
    const listed = asker.fetchSockets().catch(({ code }) => code)
    t.same(await Promise.all([listed, asker.emitWithAck('ask')]), ['UNREACHABLE', []])
    t.same([await who(a), b.notes], [['node-1'], [1, 2]])
    await world.sleep(1_000)
    t.match(a.faults, { length: 1, 0: { code: 'MESSAGES_LOST', message: /"node-2"/ } })
    t.same(b.faults, [], 'a server that has emitted nothing has lost nothing')
  })
})

t.test('members without a server and other applications are ignored', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const members = await world.joinAll()
    await world.until(() => members.every((one) => one.members.length === 4), 10_000)
    const other = startSite(members[2], { name: 'other' })
    const [a, b] = members.slice(0, 2).map((member) => startSite(member))
    a.io.serverSideEmit('note', 'before the servers know each other')
    t.same(await who(a), ['node-1'])
    t.same([b.notes.length, other.notes, await who(other)], [1, [], []])
    t.same(await other.io.timeout(100).emitWithAck('ask'), [])

    const late = startSite(members[2])
    await world.sleep(100)
    t.same(await who(a), ['node-1', 'node-2'], 'a server that starts later is included')
    t.same([a.faults, b.faults, late.faults], [[], [], []])
  })
})

t.test('a rolling restart reports nothing, and each new server receives all events', async (t) => {
  await withSites(async (world, sites) => {
    const [a] = sites
    let sent = 0
    const timer = world
      .node(0)
      .run(() => setInterval(() => a.io.serverSideEmit('note', ++sent), 20))
    for (const index of [1, 2]) {
      // The second server leaves without closing Socket.IO.
      if (index === 1) await sites[index].io.close()
      await sites[index].cluster.leave()
      const cluster = await world.join(index)
      sites[index] = world.node(index).run(() => startSite(cluster))
      await world.sleep(1_000)
    }
    clearInterval(timer)
    t.same(await who(a), ['node-1', 'node-2'])
    for (const { notes } of sites.slice(1)) {
      t.ok(notes.length >= 40 && notes.every((note, at) => note === sent - notes.length + 1 + at))
    }
    t.same(a.faults, [])
  })
})

t.test('a server that restarts before its crash is detected receives later events', async (t) => {
  await withSites(async (world, [a]) => {
    world.crash(1)
    const restarted = startSite(await world.join(1))
    const { announcing } = (restarted.io.of('/').adapter as any).router.links
    await announcing
    a.io.serverSideEmit('note', 'first')
    t.same([await who(a), restarted.notes, a.faults], [['node-1', 'node-2'], ['first'], []])
  })
})

t.test('events survive a short partition, and a long partition is reported', async (t) => {
  await withSites(async (world, [a, , c]) => {
    let heal = world.partition([[0, 1], [2]])
    a.io.serverSideEmit('note', 'delayed')
    await world.sleep(300)
    heal()
    await world.until(() => c.notes.length === 1, 10_000)
    await world.sleep(5_000)
    t.same(a.faults, [])

    heal = world.partition([[0, 1], [2]])
    await world.until(() => a.cluster.members.length === 2, 30_000)
    for (const note of ['missed', 'missed']) a.io.serverSideEmit('note', note)
    heal()
    await world.until(() => [a, c].every(({ cluster }) => cluster.members.length === 3), 60_000)
    a.io.serverSideEmit('note', 'later')
    await world.until(() => c.notes.length === 2, 10_000)
    t.same(c.notes, ['delayed', 'later'])
    t.match(a.faults, [{ code: 'MESSAGES_LOST', message: /^2 Socket.IO events were not sent/ }])
  })
})

t.test('an announcement is repeated until a live member accepts it', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const members = await world.joinAll()
    const a = startSite(members[0])
    await world.sleep(1_000)
    const { handlers } = componentsOf(members[0]).messenger
    const internal = (handlers as any).internal.get('ordered')
    handlers.addInternal('ordered', () => new Promise(() => {}))
    const b = startSite(members[1])
    const { announcing } = (b.io.of('/').adapter as any).router.links
    await announcing
    await t.rejects(b.io.timeout(40_000).fetchSockets(), { code: 'DEADLINE' })
    t.match(b.faults, [{ code: 'MESSAGES_LOST', cause: { code: 'DEADLINE' } }])
    handlers.addInternal('ordered', internal)
    await world.sleep(10_000)
    t.same(await who(a), ['node-1'])
  })
})

t.test('a request ends when a server closes, or times out with partial responses', async (t) => {
  await withSites(async (world, [a, b, c]) => {
    b.io.on('slow', (ack) => ack('b'))
    c.io.on('slow', (ack) => void setTimeout(ack, 6_000, 'too late'))
    const expected = { code: 'DEADLINE', message: /"node-2" did not/, responses: ['b'] }
    await t.rejects(a.io.serverSideEmitWithAck('slow'), expected)
    const answered = a.io.serverSideEmitWithAck('slow')
    await world.sleep(1_500)
    b.io.of('/other')
    await b.io.close()
    await world.sleep(100)
    await c.io.close()
    await c.io.close()
    t.same(await answered, ['b'])
    t.same([await who(a), a.faults], [[], []])
  })
})

t.test('closing waits for responses, and later requests do not wait', async (t) => {
  await withSites(async (_, [a, b, c]) => {
    const asked = who(a)
    await a.io.close()
    t.same(await asked, ['node-1', 'node-2'])
    await b.cluster.leave()
    for (const site of [a, b]) {
      t.same(await who(site), [])
      await t.rejects(site.io.fetchSockets(), { code: 'CLOSED' })
    }
    t.same(c.faults, [])
  })
})

t.test('a broadcast times out if a server dies before its clients acknowledge', async (t) => {
  await withSites(async (world, [a, b]) => {
    const { adapter, sockets } = b.io.of('/')
    sockets.set('id', { id: 'id', acks: new Map(), client: { writeToEngine() {} } } as never)
    await adapter.addAll('id', new Set())
    const asked = a.io.timeout(20_000).emitWithAck('ask')
    await world.sleep(100)
    world.kill(1)
    await t.rejects(asked, /timed out/)
  })
})

t.test('listeners that throw and malformed messages do not affect later events', async (t) => {
  await withSites(async (world, [a, b]) => {
    b.io.on('throw', () => JSON.parse('{'))
    a.io.serverSideEmit('throw')
    a.io.serverSideEmit('who', () => JSON.parse('{'))
    const [head, tail] = toParts({ bytes: Buffer.alloc(5 * MIB) })!
    const withPath = (path: string): Buffer => {
      const json = Buffer.from(`[{"a":{}},[[${path},0]]]`)
      return Buffer.concat([Buffer.of(0, 0, 0, 0, json.length), json])
    }
    const malformed = [
      Buffer.of(0, 1),
      Buffer.alloc(20, 7),
      tail,
      Buffer.concat([encodeMessage({}, 1).fill(0, 0, 1), Buffer.of(1)]),
      withPath('["a","__proto__","toString"]'),
    ]
    const sender = a.cluster.orderedSender('node-1', 'socket.io:default')
    for (const body of [head, ...malformed]) await sender.send(body)
    await sender.close()
    a.io.serverSideEmit('note', 'still working')
    await world.until(() => b.notes.length === 1, 1_000)
    const codes = b.faults.map(({ code }) => code).toSorted()
    t.same(codes, [...malformed.map(() => 'BAD_BODY'), 'HANDLER_FAILED'])
    t.match(a.faults, [{ code: 'HANDLER_FAILED', message: /JSON/ }])
  })
})

t.test('events that cannot be sent are reported, even without a working listener', async (t) => {
  const logged: string[] = []
  const error = (_: object, message: string): void => void logged.push(message)
  const logger = { info() {}, warn() {}, error }
  await simulate({ nodes: 2 }, async (world) => {
    const [a] = (await world.joinAll({ logger })).map((member) => startSite(member))
    t.throws(() => a.io.emit('size', 1n), /BigInt/)
    a.io.serverSideEmit('note', Buffer.alloc(48 * MIB))
    world.crash(1)
    const large = Buffer.alloc(22 * MIB)
    for (let i = 0; i < 4; i++) a.io.serverSideEmit('note', large)
    t.match(a.faults, {
      length: 2,
      0: { code: 'MESSAGE_TOO_LARGE' },
      1: { code: 'MESSAGES_LOST', message: /faster than the member can/ },
    })
    await a.cluster.close()
  })
  await withSites(
    async (_, [a, b]) => {
      a.cluster.removeAllListeners('fault')
      b.cluster.on('fault', () => JSON.parse('{'))
      for (const { cluster } of [a, b]) await cluster.close()
      for (const { io } of [a, a, b]) io.emit('too late')
      await a.io.close()
    },
    { logger },
  )
  t.equal(logged.filter((line) => /call io.close\(\) before/.test(line)).length, 4)
})

t.test('a response that cannot be sent fails its request immediately', async (t) => {
  await withSites(async (_, [a, b, c]) => {
    b.io.on('large', (ack) => ack(Buffer.alloc(48 * MIB)))
    const message = /"node-1" could not send its response: it is too large/
    await t.rejects(a.io.serverSideEmitWithAck('large'), { code: 'HANDLER_FAILED', message })
    t.match([b.faults, c.faults.length], [[{ code: 'MESSAGE_TOO_LARGE' }], 0])
  })
})

t.test('a broadcast keeps the acknowledgements that follow one that cannot be sent', async (t) => {
  await withSites(async (world, [a, b]) => {
    const { adapter, sockets } = b.io.of('/')
    const acks = new Map<number, (value: unknown) => void>()
    for (const id of ['one', 'two']) {
      sockets.set(id, { id, acks, client: { writeToEngine() {} } } as never)
      await adapter.addAll(id, new Set())
    }
    const asked = a.io.timeout(1_000).emitWithAck('ask')
    await world.sleep(100)
    for (const ack of acks.values()) for (const value of [1n, 'second']) ack(value)
    await t.rejects(asked, { message: /timed out/, responses: ['second'] })
  })
})

t.test("the guide's class for NestJS connects the servers of each path", async (t) => {
  const { code } = BLOCKS.find((block) => block.code.includes('extends IoAdapter'))!
  const body = `${code.replace(/^import .*$/m, '')}; return new GyreIoAdapter()`
  class IoAdapter {
    createIOServer(_port: number, options: object): Server {
      return new Server(options)
    }
  }
  await simulate({ nodes: 2 }, async (world) => {
    const [[chat, admin]] = (await world.joinAll()).map((cluster): Server[] => {
      const create = new Function('IoAdapter', 'createAdapter', 'cluster', body)
      const nest = create(IoAdapter, createAdapter, cluster)
      return [undefined, { path: '/admin' }].map((options) => {
        const io = nest.createIOServer(0, options)
        return io.on('path', (ack: (path: string) => void) => ack(io.path()))
      })
    })
    await world.sleep(1_000)
    t.same(await chat.serverSideEmitWithAck('path'), ['/socket.io'])
    t.same(await admin.serverSideEmitWithAck('path'), ['/admin'])
  })
})

t.test('nothing is kept about a member that has been forgotten', async (t) => {
  await withSites(
    async (world, [a]) => {
      world.kill(2)
      await world.until(() => a.cluster.member('node-2') === undefined, 120_000)
      const { peers } = (a.io.of('/').adapter as any).router.links
      t.same([...peers.keys()], ['node-1'])
    },
    { protocol: { tombstoneMs: 60_000 } },
  )
})

t.test('invalid options are rejected immediately', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const rejects = (call: () => unknown, message: RegExp): void => {
      t.throws(call, { code: 'BAD_OPTION', message })
    }
    rejects(() => createAdapter(Promise.resolve(cluster) as never), /await joinCluster/)
    rejects(() => createAdapter(cluster, { nmae: 'x' } as object), /did you mean name/)
    rejects(() => createAdapter(cluster, { name: '' }), /1 to 100 bytes/)
    rejects(() => createAdapter(cluster, { timeoutMs: 0 }), /timeoutMs/)
    rejects(() => createAdapter(cluster, { lossAfterMs: -1 }), /lossAfterMs/)
    const adapter = createAdapter(cluster)
    rejects(() => new Server({ adapter, connectionStateRecovery: {} }), /connectionStateRecovery/)
    new Server({ adapter }).adapter(adapter)
    for (const other of [adapter, createAdapter(cluster)]) {
      rejects(() => new Server({ adapter: other }), /"default"; .* its own name option.*NestJS/)
    }
  })
})

t.test('no server waits for an emitter, whose events survive its departure', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const members = [await world.join(0), await world.join(1), await world.join(2)]
    await world.until(() => members.every((one) => one.members.length === 3), 10_000)
    const [a, b] = members.slice(0, 2).map((member) => startSite(member))
    const emitter = createEmitter(members[2])
    emitter.serverSideEmit('note', 1)
    t.same(await who(a), ['node-1'])
    const late = startSite(await world.join(3))
    await world.sleep(1_000)
    t.equal(await late.io.of('/').adapter.serverCount(), 3)
    emitter.serverSideEmit('note', 2)
    await members[2].leave()
    t.same([a.notes, b.notes, late.notes], [[1, 2], [1, 2], [2]])
    t.same([a.faults, b.faults, late.faults], [[], [], []])
  })
})

t.test('an emitter reaches a server that starts on a member that had none', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const members = await world.joinAll()
    const emitter = createEmitter(members[0], { name: 'chat' })
    emitter.serverSideEmit('note', 'for nobody')
    await world.sleep(1_000)
    const site = startSite(members[1], { name: 'chat' })
    await world.sleep(1_000)
    emitter.serverSideEmit('note', 'first')
    createEmitter(members[0]).serverSideEmit('note', 'for another application')
    await world.sleep(1_000)
    t.same(site.notes, ['first'])
  })
})

t.test('an emitter can share its member with a server, and outlives that server', async (t) => {
  await withSites(async (world, [a, b, c]) => {
    const emitter = createEmitter(a.cluster)
    emitter.serverSideEmit('note', 1)
    for (const { io } of [a, b]) await io.close()
    for (const note of [2, 3]) {
      emitter.serverSideEmit('note', note)
      await world.sleep(1_000)
    }
    const restarted = startSite(b.cluster)
    await world.sleep(1_000)
    emitter.serverSideEmit('note', 4)
    await world.sleep(1_000)
    t.same([a.notes, restarted.notes, c.notes], [[1], [4], [1, 2, 3, 4]])
    t.same([await who(c), a.faults], [['node-1'], []])
  })
})

t.test('an emitter rejects invalid use immediately', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const rejects = (call: () => unknown, message: RegExp): void => {
      t.throws(call, { code: 'BAD_OPTION', message })
    }
    rejects(() => createEmitter(undefined as never), /^createEmitter: expected a cluster/)
    rejects(() => createEmitter(cluster, { timeoutMs: 1 } as object), /timeoutMs/)
    const emitter = createEmitter<{ ask(ack: () => void): void; disconnect(): void }>(cluster)
    rejects(() => emitter.of(/^\/team-/ as never), /expected the name of a namespace/)
    rejects(() => emitter.emit('disconnect'), /reserved/)
    rejects(() => emitter.emit('ask', () => {}), /cannot receive acknowledgements/)
    rejects(() => emitter.serverSideEmit('ask', () => {}), /cannot receive acknowledgements/)
    // @ts-expect-error The event is not declared.
    t.ok(emitter.emit('other'))
  })
})
