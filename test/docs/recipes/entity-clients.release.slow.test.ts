import assert from 'node:assert/strict'
import { compileFunction } from 'node:vm'
import t from 'tap'
import { Agent, EventSource } from 'undici'
import { WebSocket } from 'ws'
import {
  ALL,
  assertRising,
  assertUnique,
  eventually,
  linesOf,
  NODES,
} from '../../sim/services/service-run.js'
import { connect } from '../../sim/services/socket-services.js'
import { printed } from '../blocks.js'
import { testRecipe } from './aimed-faults.js'
import { assertOnce, call, type Clients, insist } from './recipe-run.js'

// These recipes name no database, so they share one service on `node.store`. The subclasses add only
// what a guide leaves to its reader, and what a verdict must observe.

const WEB = 'docs/guides/web.md'
const ORDERS = [...'abcdef']
/** A simulated process inherits the test's globals. */
const stores = (globalThis.entityStores = {})
t.teardown(() => delete globalThis.entityStores)

const files = {
  'entities.js': `import { entities as register } from 'gyre/entities'
    export { Entity } from 'gyre/entities'
    export const types = {}
    export const store = entityStores[process.env.HOSTNAME]
    const options = { store, ring: { slots: 4 } }
    export const entities = (cluster, name, type) => (types[name] = register(cluster, name, type, options))`,
  'room.js': `import { cluster } from './member.js'
    import { store } from './entities.js'
    ${printed('docs/guides/entity-sockets.md', 'class Room').replace('gyre/entities', './entities.js')}
    export { server }`,
  'writer.js': `import { setTimeout as sleep } from 'node:timers/promises'
    async function* model(signal) {
      const attempt = Math.random()
      for (let at = 0; at < 100; at++, await sleep(100, null, { signal })) yield attempt + ':' + at + ' '
    }
    ${printed('docs/guides/tasks.md', 'class Writer')}
    export { Writer }`,
  'change.js': printed('docs/guides/entity-queries.md', 'changeAll'),
  'auction.js': printed(WEB, 'class Auction'),
  'events.js': printed(WEB, 'function streamEvents'),
  'main.js': `import { serve as serveHono } from '@hono/node-server'
    import { Hono } from 'hono'
    import { Auction } from './auction.js'
    import { changeAll } from './change.js'
    import { Entity, entities, types } from './entities.js'
    import { cluster, serve } from './member.js'
    import { server } from './room.js'
    import { Writer } from './writer.js'
    const auctions = entities(cluster, 'auctions', class extends Auction {
      state = { price: 0, prices: [0] }
      bid(price) { this.state.prices.push(super.bid(price)) }
      onConnect(socket) { socket.send('connected'), super.onConnect(socket) }
    })
    const writers = entities(cluster, 'writers', class extends Writer {
      start() { this.reply.start() }
    })
    const orders = entities(cluster, 'orders', class extends Entity {
      state = { loops: [] }
      visit(loop) { this.state.loops.push(loop) }
    })
    const app = new Hono()
    ${printed(WEB, "app.get('/:id/prices'")}
    serveHono({ fetch: app.fetch, port: 3001 })
    serve({
      stateOf: async (type, key) => (await types[type].inspect(key)).state,
      bid: (price) => auctions.get('vase').bid(Number(price)).catch((error) => {
        if (error.code !== 'BID_TOO_LOW') throw error
      }),
      create: (key) => orders.get(key).visit('created'),
      change: (loop) => changeAll({
        keys: () => orders.keys(),
        get: (key) => ({ setDefaultCurrency: () => orders.get(key).visit(loop) }),
      }),
      async watch(key) {
        const watcher = await writers.watch(key, { signal: AbortSignal.timeout(20_000) })
        const show = async () => { for await (const word of watcher) console.log('word', key, word) }
        show().catch(() => {})
        await writers.get(key).start()
      },
      stop: (key) => writers.get(key).stop(),
    }).on('upgrade', (...args) => server.emit('upgrade', ...args))`,
}

const stateOf = (world, path) => insist(world, 0, `stateOf/${path}`)

function room(world): Clients {
  const clients = ALL.map((node) => connect(node, '/rooms/tea'))
  return {
    async act(n) {
      const { socket, sent, received } = clients[n % NODES].at(-1)
      if (socket.readyState !== WebSocket.OPEN) return false
      // Pairs test the order, but the history must stay within its 100 messages.
      for (const id of n < 20 ? [n, n + 0.5] : [n]) {
        sent.push(id)
        socket.send(`${id}`)
      }
      await world.sleep(2_000)
      return received.includes(n)
    },
    async verify() {
      const connections = clients
        .flat()
        .map(({ sent, received }) => ({ sent, shown: [...received] }))
      const history = (await stateOf(world, 'rooms/tea')).history.map(Number)
      assertUnique(history, 'the room repeats messages')
      for (const { sent, shown } of connections) {
        assertRising(history.filter((id) => sent.includes(id)))
        assert.deepEqual(shown, history.slice(0, shown.length), 'a client shows another history')
      }
    },
  }
}

function eventStreams(world): Clients {
  const dispatcher = new Agent()
  class Source extends EventSource {
    constructor(url) {
      super(url, { dispatcher })
    }
  }
  const code = printed(WEB, 'function subscribe').replace('export', 'return')
  const subscribe = compileFunction(code, ['EventSource'])(Source)
  const browsers = ALL.map((node) => {
    const connections = []
    subscribe(`http://node-${node}:3001/vase/prices`, {
      onMessage: (data) =>
        data === 'connected' ? connections.push([]) : connections.at(-1).push(Number(data)),
    })
    return connections
  })
  return {
    act: async (n) => (await call(n, `bid/${n + 1}`)) !== undefined,
    verify: () =>
      eventually(world, async () => {
        const { price, prices } = await stateOf(world, 'auctions/vase')
        for (const shown of browsers.flat()) {
          const start = prices.indexOf(shown[0])
          assert.deepEqual(
            shown,
            prices.slice(start, start + shown.length),
            'a stream differs from the bids',
          )
        }
        for (const connections of browsers)
          assert.equal(connections.flat().at(-1), price, 'a browser shows an old price')
      }),
  }
}

function writer(world): Clients {
  const stopped = []
  return {
    async act(n) {
      if ((await call(n, `watch/${n}`)) === undefined) return false
      await world.sleep(800)
      return (await call(n + 1, `stop/${n}`)) && stopped.push(n) > 0
    },
    async verify() {
      for (const n of stopped) {
        const { text } = await stateOf(world, `writers/${n}`)
        const kept = text.split(' ').slice(0, -1)
        const [attempt] = text.split(':')
        assert.ok(
          kept.every((word, at) => word === `${attempt}:${at}`),
          'the text has a gap',
        )
        const shown = linesOf(world, `word ${n}`).map((line) => line.text.trim())
        // Only the latest attempt is kept. The model's first word is immediate, and identifies it.
        assertOnce(
          kept,
          shown.filter((word) => word.startsWith(attempt)),
          `the text of writer ${n}`,
        )
      }
    },
  }
}

async function changes(world): Promise<Clients> {
  for (const key of ORDERS) await insist(world, 0, `create/${key}`)
  const finished = []
  return {
    act: async (n) => (await call(n, `change/${n}`)) !== undefined && finished.push(`${n}`) > 0,
    async verify() {
      for (const key of ORDERS) {
        const { loops } = await stateOf(world, `orders/${key}`)
        assert.ok(
          finished.every((n) => loops.includes(n)),
          `a loop has skipped order ${key}`,
        )
      }
    },
  }
}

testRecipe(t, 'rooms, event streams, stopped tasks and loops omit nothing', 'entities', {
  files,
  command(node) {
    stores[`node-${node.index}`] = node.store.entities
    return ['main.js']
  },
  intervalMs: 1_500,
  options: { durationMs: 40_000 },
  async clients(world) {
    const all = [await changes(world), room(world), eventStreams(world), writer(world)]
    return {
      act: async (n) => (await Promise.all(all.map((one) => one.act(n)))).every(Boolean),
      verify: () => Promise.all(all.map((one) => one.verify())),
    }
  },
})
