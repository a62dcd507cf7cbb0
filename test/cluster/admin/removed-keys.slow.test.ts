import t from 'tap'
import { labelOf } from '../../../lib/membership/core/index.js'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { newKey } from '../../../lib/index.js'
import { decodeStream, encodeStream } from '../../../lib/wire/index.js'
import { DROP, PASS, simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'

// Tests what a rotation does to the connections between members.

const keys = newKey()
const between = (source, target) => source + target === 3 && source * target === 2
/** The rules that make the members 1 and 2 use each kind of connection. */
const PATHS = {
  direct: undefined,
  reversed: {
    judge: ({ source, opens }) => (opens && source === 1 ? DROP : PASS),
    bars: (source) => source === 1,
  },
  relayed: {
    judge: ({ source, target, stream }) => (stream && between(source, target) ? DROP : PASS),
    bars: between,
  },
}

class Counter extends Entity {
  state = { count: 0 }
  add() {
    return ++this.state.count
  }
}

for (const [path, rule] of Object.entries(PATHS)) {
  t.test(`rotations under load fail no request on ${path} connections`, async (t) => {
    for (let seed = 1; seed <= rounds(10, 1); seed++) {
      const failures = []
      await simulate({ nodes: 4, seed }, async (world) => {
        const clusters = await world.joinAll({ keys })
        if (rule) world.rule(rule)
        const kinds = clusters.map((cluster) => {
          cluster.on('fault', ({ message }) => /TCP/.test(message) || failures.push(message))
          cluster.handle('wait', async ({ body }) => (await world.sleep(body[0] * 100), body))
          const route = cluster.ring('jobs', { slots: 16 }).route('job')
          route.handle(({ key }) => key)
          const counters = entities(cluster, 'counters', Counter, {
            store: memoryStore(),
            ring: { slots: 16 },
          })
          return { cluster, route, counters }
        })
        await world.sleep(10_000)
        let [added, calls] = [0, 0]
        const finished = new AbortController()
        const repeat = async (pauseMs, send) => {
          for (let n = 0; !finished.signal.aborted; n++, calls++, await world.sleep(pauseMs))
            await send(n).catch((error) => void failures.push(String(error)))
        }
        const clients = kinds.slice(1, 3).flatMap(({ cluster, route, counters }, at) => [
          repeat(10, () => cluster.request(`node-${2 - at}`, 'wait', Buffer.of(0))),
          repeat(0, () => cluster.request(`node-${2 - at}`, 'wait', Buffer.of(30))),
          repeat(30, (n) => route.forward(`key-${n}`, {})),
          repeat(30, (n) =>
            counters
              .get(`key-${n % 8}`)
              .add()
              .then(() => added++),
          ),
        ])
        await world.sleep(500)
        // A rotation needs direct connections to all members.
        for (const by of [0, 3]) await clusters[by].keys.rotate(newKey())
        await world.sleep(500)
        finished.abort()
        await Promise.all(clients)
        let stored = 0
        for (let n = 0; n < 8; n++) stored += (await kinds[0].counters.get(`key-${n}`).add()) - 1
        t.same([failures.slice(0, 5), stored, calls > 300], [[], added, true], `seed ${seed}`)
        const { dialer } = clusters[1].components
        t.same(
          [dialer.detours > 0, dialer.relayTo('node-2') !== undefined],
          [path !== 'direct', path === 'relayed'],
        )
        await world.sleep(12_000)
        const states = clusters.flatMap(({ components }) =>
          [...components.messenger.deps.drainer.watched].map(({ stream }) => stream.keyState),
        )
        t.same(new Set(states), new Set(['current']), 'no connection of a removed key is left')
      })
    }
  })
}

// Both directions share one connection, so one caller has opened it, and the other has not.
t.test('an entity call in flight finishes during a rotation, and runs once', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    let runs = 0
    class Report extends Counter {
      async render() {
        runs++
        await world.sleep(20_000)
        return 'done'
      }
    }
    const clusters = await world.joinAll({ keys })
    const types = clusters.map((cluster) =>
      entities(cluster, 'reports', Report, { store: memoryStore(), ring: { slots: 16 } }),
    )
    await world.sleep(10_000)
    const names = Array.from({ length: 64 }, (_, n) => `key-${n}`)
    const stubs = types.map((type) =>
      names.filter((key) => !type.ring.owner(key).member.isSelf).map((key) => type.get(key)),
    )
    for (const [, quick] of stubs) await quick.add()
    const reports = Promise.all(stubs.map(([slow]) => slow.render().catch(({ code }) => code)))
    await world.sleep(11_000)
    const finished = new AbortController()
    const clients = stubs.map(async ([, quick]) => {
      for (; !finished.signal.aborted; await world.sleep(10)) await quick.add()
    })
    await clusters[0].keys.rotate(newKey())
    finished.abort()
    await Promise.all(clients)
    t.same([await reports, runs], [['done', 'done'], 2])
  })
})

t.test('a link of entity calls accepts no call once its key is removed', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const clusters = await world.joinAll({ keys })
    const [{ ring }] = clusters.map((cluster) =>
      entities(cluster, 'counters', Counter, { store: memoryStore(), ring: { slots: 16 } }),
    )
    await world.sleep(10_000)
    const channel = await openChannel(clusters, false)
    channel.write(1, 'entity-calls:counters', [])
    await clusters[0].keys.rotate(newKey())
    await world.sleep(1_000)
    t.notOk(channel.isClosed, 'the link may still await outcomes')
    let decoded = 0
    ring.peers.countMalformed = () => void decoded++
    channel.write(1, '')
    await world.sleep(1_000)
    t.same([decoded, channel.isClosed], [0, true])
  })
})

/** Opens a channel to node 0 that ignores the request to reconnect, as any holder of the key can. */
async function openChannel(clusters, isRelayed) {
  const { transport } = clusters[1].components.driver
  const stream = await transport.connect(clusters[isRelayed ? 2 : 0].self.endpoint, 1_000)
  const send = (message) => stream.send(encodeStream(message))
  const ids = {
    label: labelOf('gyre') >>> 0,
    from: Buffer.from('node-1'),
    target: Buffer.from('node-0'),
  }
  for (const message of [...(isRelayed ? [{ relayOpen: ids }] : []), { channelOpen: ids }]) {
    send(message)
    await stream.receive(1_000)
  }
  const replies = new Map()
  const channel = {
    replies,
    isClosed: false,
    call: (id, topic, kind = 0) =>
      send({ call: { id, kind, topic, body: Buffer.of(), timeoutMs: 60_000 } }),
    write: (id, topic, frames = [Buffer.of(id)]) =>
      send({ links: { parts: [{ id, topic, frames, end: 0, received: 0 }] } }),
  }
  void (async () => {
    for (let bytes; (bytes = await stream.receive(Infinity));) {
      const { reply } = decodeStream(bytes)
      if (reply?.id) replies.set(reply.id, reply.failure || String(Buffer.from(reply.body)))
    }
    channel.isClosed = true
  })()
  return channel
}

for (const isRelayed of [false, true]) {
  const title = `a ${isRelayed ? 'relayed' : 'direct'} connection of a removed key`
  t.test(`${title} finishes its requests, accepts no others, and closes`, async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const clusters = await world.joinAll({ keys })
      const [{ peers }] = clusters.map((cluster) => cluster.ring('jobs', { drainMs: 6_000 }))
      const frames = []
      peers.acceptLinks('frames', () => ({ receive: ([id]) => void frames.push(id), closed() {} }))
      clusters[0].handle('quick', () => Buffer.from('secret'))
      clusters[0].handle('slow', () => world.sleep(3_000).then(() => Buffer.from('done')))
      clusters[0].handle('hung', () => new Promise(() => {}))
      const next = newKey()
      await clusters[0].keys.install(next)
      const [slow, hung] = [
        await openChannel(clusters, isRelayed),
        await openChannel(clusters, isRelayed),
      ]
      slow.call(1, 'slow')
      hung.call(1, 'hung')
      hung.call(2, 'token', 3)
      hung.write(1, 'frames:jobs')
      await world.sleep(100)
      t.same([hung.replies.get(2), frames], [peers.tokens.own, [1]])
      await clusters[0].keys.rotate(next)

      await world.sleep(1)
      hung.call(3, 'quick')
      hung.call(4, 'token', 3)
      hung.write(1, '')
      hung.write(3, 'frames:jobs')
      await world.sleep(3_000)
      t.same([hung.replies.get(3), hung.replies.get(4), frames], ['BUSY', 'BUSY', [1]])
      t.same([slow.replies.get(1), slow.isClosed, hung.isClosed], ['done', true, false])
      t.not(hung.replies.get(2), peers.tokens.own, 'the token is replaced')
      await world.sleep(3_500)
      t.ok(hung.isClosed, 'after drainMs')
    })
  })
}
