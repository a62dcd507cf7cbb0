import { isMarkedAsUntransferable } from 'node:worker_threads'
import t from 'tap'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const bytes = (what: string): Uint8Array => Buffer.from(what)

const NAMES = ['ann', 'bob', 'cat', 'dan', 'eve']
/** The ways in which a handler can return the result of `respond`. */
const STYLES = {
  synchronous: (respond) => respond,
  async: (respond) => async (request) => respond(request),
  awaiting: (respond) => async (request) => respond(await request),
}
const TRACING = {
  outgoing: (_about, call) => call('trace'),
  incoming: (_about, _context, handle) => handle(),
}

/** Starts two members, all of whose handlers and codecs return the same buffer or object. */
async function setUp(world: SimulatedWorld, style, tracing?) {
  const [reused, value] = [Buffer.alloc(3), { name: '' }]
  const started: string[] = []
  const fill = style(({ body }) => (started.push(text(body)), reused.fill(body)))
  const set = style(({ body }) => Object.assign(value, { name: body }))
  const echo = style(({ body }) => body)
  const codec = { encode: (name: string) => reused.fill(name), decode: text }
  const clusters = await Promise.all([0, 1].map((index) => world.join(index, { tracing })))
  const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 64 }))
  for (const [index, ring] of rings.entries()) {
    const cluster = clusters[index]
    for (const typed of [ring.route('json'), cluster.topic('json')]) typed.handle(set)
    for (const typed of [ring.route('codec', codec), cluster.topic('codec', codec)])
      typed.handle(echo)
    cluster.handle('fill', fill)
    ring.handle('fill', fill)
    ring.handle('exclusive', fill, { exclusive: true })
    ring.peers.handle('fill', (body) => fill({ body }))
    ring.handle('key', ({ key }) => world.sleep(1).then(() => key as Uint8Array))
  }
  await world.sleep(3_000)
  await Promise.all(rings.map((ring) => ring.settled()))
  const owner = rings[0].owner('x').member.id
  const keys = Array.from({ length: 40 }, (_, index) => `key-${index}`)
  const ownKeys = keys.filter((key) => rings[0].owner(key).member.id === owner)
  const waysOf = (index: number) => {
    const [cluster, ring, key] = [clusters[index], rings[index], Buffer.alloc(3)]
    const nameOf = ({ name }) => name
    return {
      route: (name) => ring.forward('fill', 'x', bytes(name)).then(text),
      'exclusive route': (name) =>
        ring.forward('exclusive', ownKeys[NAMES.indexOf(name)], bytes(name)).then(text),
      'JSON route': (name) => ring.route('json').forward('x', name).then(nameOf),
      'route with a codec': (name) => ring.route('codec', codec).forward('x', name),
      topic: (name) => cluster.request(owner, 'fill', bytes(name)).then(text),
      'JSON topic': (name) => cluster.topic('json').request(owner, name).then(nameOf),
      'topic with a codec': (name) => cluster.topic('codec', codec).request(owner, name),
      peers: (name) => ring.peers.request(clusters[1 - index].id, 'fill', bytes(name)).then(text),
      key: (name) => ring.forward('key', key.fill(name), bytes('')).then(text),
    }
  }
  const local = clusters.findIndex(({ id }) => id === owner)
  const ways = { local: waysOf(local), remote: waysOf(1 - local) }
  return { ways, started, reused, cluster: clusters[local], ring: rings[local] }
}

for (const [name, style] of Object.entries(STYLES)) {
  for (const tracing of [undefined, TRACING]) {
    t.test(`${name} handlers may reuse their responses${tracing ? ' while traced' : ''}`, (t) =>
      simulate({ nodes: 2, seed: 11 }, async (world) => {
        const { ways } = await setUp(world, style, tracing)
        for (const [place, asks] of Object.entries(ways)) {
          for (const [way, ask] of Object.entries(asks))
            t.same(await Promise.all(NAMES.map(ask)), NAMES, `${place} ${way}`)
        }
      }),
    )
  }
}

for (const [name, style] of Object.entries(STYLES)) {
  t.test(`${name} handlers fail if they have transferred their response`, (t) =>
    simulate({ nodes: 2, seed: 11 }, async (world) => {
      const { ways, reused } = await setUp(world, style)
      reused.buffer.transfer()
      reused.fill = () => reused
      for (const [place, asks] of Object.entries(ways)) {
        for (const way of [
          'route',
          'exclusive route',
          'route with a codec',
          'topic',
          'topic with a codec',
          'peers',
        ])
          await t.rejects(asks[way]('ann'), /transferred/, `${place} ${way}`)
      }
    }),
  )
}

/** Starts two members, and returns each way to send a body that `receive` then receives. */
async function sendersOf(world: SimulatedWorld, receive: (body: Uint8Array) => void, tracing?) {
  const clusters = await Promise.all([0, 1].map((index) => world.join(index, { tracing })))
  const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 64 }))
  for (const [index, ring] of rings.entries()) {
    for (const each of [clusters[index], ring]) each.handle('use', ({ body }) => receive(body))
    ring.peers.handle('use', (body) => receive(body))
  }
  await world.sleep(3_000)
  const owner = rings[0].owner('x').member.id
  const senders: Record<string, (body: Uint8Array) => unknown> = {}
  for (const [index, cluster] of clusters.entries()) {
    const place = cluster.id === owner ? 'local' : 'remote'
    senders[`${place} route`] = (body) => rings[index].forward('use', 'x', body).then(receive)
    senders[`${place} topic`] = (body) => cluster.request(owner, 'use', body).then(receive)
    senders[`${place} peers`] = (body) =>
      rings[index].peers.request(owner, 'use', body).then(receive)
    senders[`${place} message`] = (body) => cluster.send(owner, 'use', body)
    senders[`${place} datagram`] = (body) => cluster.send(owner, 'use', body, { reliable: false })
    senders[`${place} broadcast`] = (body) => cluster.broadcast('use', body)
  }
  return senders
}

t.test('a body that has been transferred is refused', (t) =>
  simulate({ nodes: 2, seed: 11 }, async (world) => {
    const body = new Uint8Array(3)
    body.buffer.transfer()
    for (const [way, send] of Object.entries(await sendersOf(world, () => t.fail('received'))))
      await t.rejects(async () => send(body), { code: 'BAD_OPTION', message: /transferred/ }, way)
  }),
)

for (const tracing of [undefined, TRACING]) {
  t.test(`the transfer of an empty body affects no other${tracing ? ' while traced' : ''}`, (t) =>
    simulate({ nodes: 2, seed: 11 }, async (world) => {
      const received: Uint8Array[] = []
      const senders = await sendersOf(world, (body) => void received.push(body), tracing)
      for (const [way, send] of [...Object.entries(senders), ...Object.entries(senders)]) {
        await send(new Uint8Array(0))
        await world.sleep(1_000)
        const buffers = received.splice(0).map(({ buffer }) => buffer as ArrayBuffer)
        t.ok(buffers.length > 0 && buffers.every(({ detached }) => !detached), way)
        // Node.js forbids the transfer of its pool.
        for (const buffer of buffers)
          if (!isMarkedAsUntransferable(buffer) && !buffer.detached) buffer.transfer()
      }
    }),
  )
}

t.test('a response is read before a handler of another kind starts', (t) =>
  simulate({ nodes: 2, seed: 11 }, async (world) => {
    const { ways, cluster } = await setUp(world, STYLES.async)
    const send = (name) => cluster.send(cluster.id, 'fill', bytes(name)).then(() => name)
    for (const [place, { route, topic }] of Object.entries(ways)) {
      const asks = [route, topic, route, send, topic]
      t.same(await Promise.all(NAMES.map((name, at) => asks[at](name))), NAMES, place)
    }
  }),
)

t.test('local requests, messages and runs start in the order of their calls', (t) =>
  simulate({ nodes: 2, seed: 11 }, async (world) => {
    const { ways, started, cluster, ring } = await setUp(world, STYLES.async)
    const send = (name) => cluster.send(cluster.id, 'fill', bytes(name))
    const run = (name) => ring.run('x', () => started.push(name))
    const asks = [ways.local.route, ways.local.route, run, ways.local.topic, send]
    await Promise.all(NAMES.map((name, at) => asks[at](name)))
    t.same(started, NAMES)
  }),
)

t.test('a local request that is cancelled before its handler starts is not handled', (t) =>
  simulate({ nodes: 2, seed: 11 }, async (world) => {
    const { ways, started, ring } = await setUp(world, STYLES.async)
    const control = new AbortController()
    const first = ways.local.route('ann')
    const second = ring.forward('fill', 'x', bytes('bob'), { signal: control.signal })
    control.abort()
    await Promise.all([first, t.rejects(second, { code: 'ABORTED' })])
    t.same(started, ['ann'])
  }),
)

t.test('a caller may reuse the body of a request that has to be retried', (t) =>
  simulate({ nodes: 2, seed: 11 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 1 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    const body = Buffer.alloc(3)
    // The first attempts find no handler, and the later requests wait behind the first one.
    const calls = rings.map((ring) =>
      NAMES.map((name) => ring.forward('late', 'x', body.fill(name)).then(text)),
    )
    await world.sleep(200)
    for (const ring of rings) ring.handle('late', (request) => request.body)
    for (const responses of calls) t.same(await Promise.all(responses), NAMES)
  }),
)
