import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { joinCluster } from 'gyre'
import { simulate } from 'gyre/sim'
import t from 'tap'
import { ALL, assertRising, assertUnique, linesOf } from '../../sim/services/service-run.js'
import { rounds } from '../../support/rounds.js'
import { definitionsOf, printed } from '../blocks.js'
import { call, prepareRecipe, type Recipe, sweepRecipe } from './recipe-run.js'

const MESSAGES = 'docs/guides/messages.md'
const KEYS = 4
const COPY_MS = 1_000
/** Makes the printed `cluster.ring(name)` return a ring in the mode of the test. */
const WITH_RING = `import { cluster as member, openRing, serve } from './member.js'
  const ring = await openRing()
  const cluster = { ring: () => ring }`

const carry: Recipe = {
  env: { MODE: 'majority' },
  files: {
    'main.js': `${WITH_RING}
      member.on('fault', ({ code, slots }) => {
        if (code === 'STATE_LOST') for (const slot of slots) console.log('lost', slot)
      })
      ${printed('docs/guides/state-transfer.md', 'ring.carry')}
      const route = ring.route('add')
      route.handle(({ key, body, own: { slot } }) => {
        const ids = (carts.get(slot)[key] ??= [])
        ids.push(body)
        console.log('cart', JSON.stringify({ key, slot, ids }))
        return true
      })
      serve({ add: (key, id) => route.forward(key, id) })`,
  },
  clients: (world) => ({
    act: (n) => call(n, `add/${n % KEYS}/${n}`),
    verify() {
      const previous = new Map()
      for (const { text, atMs } of linesOf(world, 'cart')) {
        const { key, slot, ids } = JSON.parse(text)
        assertUnique(ids, 'a request was handled twice')
        const last = previous.get(key)
        previous.set(key, { ids, atMs })
        if (last === undefined || `${ids.slice(0, -1)}` === `${last.ids}`) continue
        const reports = linesOf(world, 'lost').filter((line) => line.text === `${slot}`)
        assert.ok(
          reports.some((line) => line.atMs >= last.atMs && line.atMs < atMs + 15_000),
          `slot ${slot} has lost its state between ${last.atMs} and ${atMs} ms, without STATE_LOST`,
        )
      }
    },
  }),
}

const cache = (MODE): Recipe => ({
  env: { MODE },
  intervalMs: 300,
  files: {
    'main.js': `${WITH_RING}
      const loadProfile = async (id) => (await fetch('http://source.test/' + id)).json()
      ${definitionsOf(printed(MESSAGES, 'cacheOnRing'))}
      serve(profiles)`,
  },
  clients(world) {
    const versions = Array.from({ length: KEYS }, () => 0)
    const oldestAllowed = [...versions]
    createServer(({ url }, response) => response.end(`${versions[url.slice(1)]}`)).listen(
      80,
      'source.test',
    )
    async function change(n, key) {
      const version = ++versions[key]
      if ((await call(n, `delete/${key}`)) === undefined) return false
      await world.sleep(COPY_MS)
      oldestAllowed[key] = Math.max(oldestAllowed[key], version)
      return true
    }
    async function read(n, key) {
      const oldest = oldestAllowed[key]
      const version = await call(n, `get/${key}`)
      if (version === undefined) return false
      assert.ok(version >= oldest, `a read at ${world.now} ms is stale for longer than copyMs`)
      return true
    }
    return { act: (n) => (n % 5 === 0 ? change : read)(n, n % KEYS) }
  },
})

/** The leader acts every 100 ms until its signal is aborted. */
const leader: Recipe = {
  files: {
    'main.js': `import { setTimeout as sleep } from 'node:timers/promises'
      process.env.MEMBER_ID = 'api-' + (Number(process.env.HOSTNAME.at(-1)) + 1)
      async function lead(signal) {
        const reign = Math.random()
        for (; !signal.aborted; await sleep(100)) console.log('leads', reign)
      }
      ${printed('docs/guides/background-jobs.md', "cluster.ring('leader'")}
      process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))`,
  },
  clients: (world) => ({
    act: async () => linesOf(world, 'leads').at(-1)?.atMs > world.now - 200,
    verify() {
      const reigns = linesOf(world, 'leads').map(({ text }) => text)
      assertUnique(
        reigns.filter((one, at) => one !== reigns[at - 1]),
        'a leader has acted after its successor',
      )
    },
  }),
}

function valuesBySender(world, word) {
  const values = {}
  for (const [sender, value] of linesOf(world, word).map(({ text }) => text.split(' ')))
    (values[sender] ??= []).push(value)
  return values
}

/** Each operation runs the guide's ordered sender once, and sends an ordered broadcast. */
const [handler, sending] = printed(MESSAGES, 'orderedSender').split('\n\n')
const messages: Recipe = {
  files: {
    'main.js': `import { cluster, serve } from './member.js'
      const show = (body) => console.log('row', String(Buffer.from(body)))
      ${handler}
      let sent = 0
      const self = Math.random()
      cluster.handle('tick', ({ body }) => console.log('tick', self + '/' + Buffer.from(body)))
      serve({
        async send(n, to) {
          await cluster.broadcast('tick', Buffer.from(self + ' ' + sent++), { ordered: true })
          ${sending.replace("'api-2'", 'to').replace('from(row)', "from(n + ' ' + row)")}
          return true
        },
      })`,
  },
  clients(world) {
    const closed = []
    return {
      act: async (n) =>
        (await call(n, `send/${n}/node-${(n + 1) % ALL.length}`)) && closed.push(n) > 0,
      verify() {
        const rows = valuesBySender(world, 'row')
        const ticks = Object.values(valuesBySender(world, 'tick'))
        for (const some of Object.values(rows)) assert.match(`${some}`, /^tea(,milk(,sugar)?)?$/)
        for (const n of closed) assert.equal(rows[n].length, 3)
        assert.ok(ticks.length >= ALL.length ** 2, 'a member has received no broadcast of a peer')
        for (const some of ticks) assertRising(some.map(Number))
      },
    }
  },
}

/** The balances are kept in memory, so each process counts the deposits that it has handled. */
const deposits: Recipe = {
  files: {
    'main.js': `${WITH_RING}
      const self = Math.random()
      ${definitionsOf(printed('docs/guides/requests.md', "route('deposit')"))}
      const set = balances.set.bind(balances)
      balances.set = (key, balance) => (console.log('balance', self, key, balance), set(key, balance))
      serve({ add: (key) => Promise.all([1, 2, 3].map(() => deposits.forward(key, { amount: 1 }))) })`,
  },
  clients: (world) => ({
    act: async (n) => (await call(n, `add/${n % KEYS}`)) !== undefined,
    verify: () =>
      assertUnique(
        linesOf(world, 'balance').map(({ text }) => text),
        'an update was lost',
      ),
  }),
}

/** Each operation forwards requests for 500 ms without awaiting them, so that they span the handoffs. */
const orders: Recipe = {
  command: ['main.ts'],
  files: {
    'main.ts': `${WITH_RING}
      import { setTimeout as sleep } from 'node:timers/promises'
      const book = (key, items) => (console.log('order', ...items), sleep(50, true))
      ${definitionsOf(printed('docs/guides/requests.md', 'orders.handle(({ key, body }) => book'))}
      serve({
        async send(n) {
          const results = []
          for (let at = 0; at < 20; at++, await sleep(25)) {
            results.push(orders.forward(n, { items: [n, at] }).catch(() => false))
          }
          return (await Promise.all(results)).every(Boolean)
        },
      })`,
  },
  clients: (world) => ({
    act: (n) => call(n, `send/${n}`),
    verify() {
      for (const some of Object.values(valuesBySender(world, 'order')))
        assertRising(some.map(Number))
    },
  }),
}

t.test(
  'state that is discarded after a loss of the quorum is reported with that cause',
  async (t) => {
    // The members contest each other's leases only once the partition has outlasted `hangMs`.
    const faults = [
      { kind: 'kill', nodes: [2], atMs: 8_000, with: { down: 44_000 } },
      { kind: 'partition', groups: [[0, 2], [1]], atMs: 14_000, forMs: 33_400 },
    ]
    let output
    const clients = (world, sql) => (({ output } = world), carry.clients(world, sql))
    await prepareRecipe(t, { ...carry, clients })({ faults, durationMs: 53_000 })
    t.ok(output.lines.some(({ text }) => /^STATE_LOST.*the lease expired/.test(text)))
  },
)

t.test(
  'a partition makes a cache stale for longer than copyMs only in available mode',
  async (t) => {
    const faults = [{ kind: 'partition', groups: [[0], [1, 2]], atMs: 6_000, forMs: 16_000 }]
    const run = (mode) => prepareRecipe(t, cache(mode))({ faults, durationMs: 22_000 })
    await t.rejects(run('available'), /is stale/)
    await t.resolves(run('majority'))
  },
)

t.test(
  'the carry example frees a moved slot, survives a new generation, and reports a loss',
  async (t) => {
    const code = printed('docs/guides/state-transfer.md', 'ring.carry')
    const members = []
    const reported = new Set()
    const program = async ({ index }) => {
      const cluster = await joinCluster()
      cluster.on('fault', ({ code, slots }) => {
        if (code === 'STATE_LOST') for (const slot of slots) reported.add(slot)
      })
      const ring = cluster.ring('carts', { slots: 16, generation: members[index] ? 1 : 0 })
      members[index] = { cluster, carts: new Function('ring', `${code}return carts`)(ring) }
    }
    const countCarts = ({ carts }) => [...carts.values()].filter(({ ann }) => ann).length
    await simulate({ nodes: 2, seed: 1, program }, async (world) => {
      await world.sleep(10_000)
      for (const { carts } of members) for (const cart of carts.values()) cart.ann = 'tea'
      reported.clear()
      members[0].cluster.setTraits({ weight: 0 })
      await world.sleep(10_000)
      t.same([members[0].carts.size, countCarts(members[1]), reported.size], [0, 16, 0])
      for (const index of [0, 1]) {
        await members[index].cluster.leave()
        world.start(index)
        await world.sleep(10_000)
      }
      t.same([countCarts(members[0]) + countCarts(members[1]), reported.size], [16, 0])
      for (const { cluster } of members) await cluster.leave()
      t.equal(reported.size, 16)
    })
  },
)

t.test('with the carry example, the finalize example saves every cart exactly once', async (t) => {
  const code = ['ring.carry', 'ring.finalize'].map((mark) =>
    printed('docs/guides/state-transfer.md', mark),
  )
  const saved = []
  const save = (_slot, _token, cart) => void saved.push(cart)
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const start = new Function('ring', 'save', `${code.join('')}return carts`)
    const all = clusters.map((cluster) => start(cluster.ring('carts', { slots: 8 }), save))
    await world.sleep(10_000)
    for (const carts of all) for (const cart of carts.values()) cart.ann = 'tea'
    for (const cluster of clusters) await cluster.leave()
    t.same(
      saved,
      Array.from({ length: 8 }, () => ({ ann: 'tea' })),
    )
    t.same(
      all.map(({ size }) => size),
      [0, 0],
    )
  })
})

const seeds = rounds(30, 0)
sweepRecipe(t, 'carried state arrives once, or its loss is reported', carry, seeds, {
  without: ['outage'],
})
sweepRecipe(t, 'a cache with one owner is stale for at most copyMs', cache('majority'), seeds)
sweepRecipe(t, 'no leader acts after its successor', leader, seeds)
sweepRecipe(t, 'ordered messages keep their order, and never repeat', messages, seeds)
sweepRecipe(t, 'an exclusive route loses no update within a process', deposits, seeds)
// The guide guarantees no order if an owner crashes or hangs, or if a connection fails.
sweepRecipe(t, 'requests keep their order during handoffs', orders, seeds, {
  without: [
    'kill',
    'crash',
    'outage',
    'pause',
    'partition',
    'partial-partition',
    'late-write',
    'lost-response',
  ],
})
