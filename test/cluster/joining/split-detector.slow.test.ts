import t from 'tap'
import { seedRegistry } from '../../../lib/databases/seed-registry.js'
import { newKey } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'

const keys = newKey()
const range = (length) => Array.from({ length }, (_, at) => at)
const isSplit = ({ message }) => message.startsWith('the cluster is split')

/** Members that run the real registry on a database in memory. */
class Fleet {
  rows = new Map()
  /** The faults that report a split, each with the index of its node. */
  faults = []
  /** The nodes that cannot reach the database. */
  cutOff = new Set()

  constructor(world) {
    this.world = world
  }

  source(at) {
    const { rows, world } = this
    const run = async (apply) => {
      await world.node(at).sleep(5)
      return this.cutOff.has(at) ? new Promise(() => {}) : apply()
    }
    const write = (endpoint, id, expiryMs) => {
      const replaced = rows.get(endpoint)?.id
      rows.set(endpoint, { id, seen: world.now })
      for (const [key, { seen }] of rows)
        if (expiryMs && world.now - seen > expiryMs) rows.delete(key)
      return replaced
    }
    const read = () =>
      [...rows]
        .map(([endpoint, { id, seen }]) => [endpoint, id, String(seen)])
        .toSorted((one, other) => other[2] - one[2])
    return seedRegistry(
      { database: 'Redis', name: 'shop', timeoutMs: 2_000 },
      {
        write: (...args) => run(() => write(...args)),
        read: () => run(read),
        remove: (endpoint, id) => run(() => rows.get(endpoint)?.id === id && rows.delete(endpoint)),
        clientIp: async () => undefined,
      },
    )
  }

  async start(at, options = {}) {
    const error = ({ code }, text) => {
      const message = text.replace('gyre: ', '')
      if (isSplit({ message })) this.faults.push({ at, code, message })
    }
    const logger = { info() {}, warn() {}, error }
    const cluster = await this.world.join(at, {
      keys,
      logger,
      seeds: [this.source(at)],
      ...options,
    })
    this.world.node(at).run(() => cluster.ring('jobs', { slots: 16 }))
    return cluster
  }

  problems(at) {
    return this.world.node(at).cluster.status().troubles.filter(isSplit)
  }
}

function withFleet(nodes, seed, body) {
  return simulate({ nodes, seed, checks: false, limitMs: 3_600_000 }, (world) =>
    body(new Fleet(world), world),
  )
}

for (const [title, groups] of [
  [
    'two pairs',
    [
      [0, 1],
      [2, 3],
    ],
  ],
  ['a single member and three others', [[0], [1, 2, 3]]],
  ['two groups of ten', [range(10), range(20).slice(10)]],
]) {
  t.test(`${title} that have never met report the split until they meet`, (t) => {
    const all = groups.flat()
    return withFleet(all.length, 1, async (fleet, world) => {
      const heal = world.partition(groups)
      const clusters = await Promise.all(all.map((at) => fleet.start(at)))
      await world.sleep(15_000)
      t.same(fleet.faults, [])
      const ownership = () =>
        clusters.map((one) => [one.readiness().ready, one.status().rings[0].shares])
      const before = ownership()
      await world.sleep(50_000)
      t.equal(fleet.faults.length, all.length, 'every member reports the split within 65 s')
      await world.sleep(60_000)
      t.same(
        fleet.faults.map(({ at }) => at).toSorted((a, b) => a - b),
        all,
        'each member emits one fault',
      )
      const { code, message } = fleet.faults.find(({ at }) => at === 0)
      t.equal(code, 'NOT_REACHED')
      t.ok(groups[1].some((at) => message.includes(world.node(at).endpoint)))
      t.match(fleet.problems(0), [
        {
          code: 'VIEWS_DIFFER',
          urgent: true,
          message: `(${groups[1].length} running`,
          help: /firewalls/,
        },
      ])
      t.same(ownership(), before, 'the report changes neither slots nor readiness')
      t.ok(before.every(([isReady]) => isReady))
      heal()
      await world.until(() => clusters.every((one) => one.members.length === all.length), 60_000)
      t.same(
        all.flatMap((at) => fleet.problems(at)),
        [],
      )
    })
  })
}

t.test('a partition of a running cluster is reported until the other side has stopped', (t) =>
  withFleet(4, 1, async (fleet, world) => {
    for (const at of range(4)) await fleet.start(at)
    await world.sleep(20_000)
    world.partition([
      [0, 1],
      [2, 3],
    ])
    await world.until(() => fleet.faults.length === 4, 80_000)
    for (const at of [2, 3]) world.crash(at)
    await world.sleep(35_000)
    t.same([fleet.problems(0), fleet.problems(1), fleet.faults.length], [[], [], 4])
  }),
)

t.test("a member reports a rival that always writes just before the member's own write", (t) =>
  withFleet(2, 1, async (fleet, world) => {
    const clusters = [await fleet.start(0), await fleet.start(1)]
    await world.sleep(20_000)
    const { endpoint } = world.node(0)
    const { rows } = fleet
    // A write reads the entry that it replaces, whereas a lookup iterates over the entries.
    rows.get = (key) => (key === endpoint ? { id: 'twin' } : Map.prototype.get.call(rows, key))
    await world.sleep(60_000)
    t.match(fleet.faults, {
      length: 1,
      0: {
        at: 0,
        code: 'ADDRESS_SHARED',
        message: `"twin" keeps registering this member's address ${endpoint}`,
      },
    })
    t.match(fleet.problems(0), [{ code: 'VIEWS_DIFFER', help: /set advertise/ }])
    t.same(
      clusters.map((one) => [one.readiness().ready, one.status().rings[0].shares.length]),
      [
        [true, 2],
        [true, 2],
      ],
    )
    delete rows.get
    await world.sleep(20_000)
    t.same(fleet.problems(0), [])
  }),
)

t.test('an entry that nobody renews or deletes is not a split', (t) =>
  withFleet(3, 1, async (fleet, world) => {
    fleet.rows.set(world.node(2).endpoint, { id: 'gone', seen: Infinity })
    for (const at of [0, 1]) await fleet.start(at)
    await world.sleep(120_000)
    t.same([fleet.rows.size, fleet.faults], [3, []])
  }),
)

for (const hasStableId of [true, false]) {
  t.test(`a crash loop with ${hasStableId ? 'one id' : 'new ids'} is not a split`, (t) =>
    withFleet(4, 1, async (fleet, world) => {
      for (const at of range(3)) await fleet.start(at)
      for (const life of range(20)) {
        await fleet.start(3, hasStableId ? {} : { id: `life-${life}` })
        await world.sleep(300)
        world.crash(3)
        await world.sleep(6_000)
      }
      t.same(fleet.faults, [])
    }),
  )
}

for (let seed = 1; seed <= rounds(10, 1); seed++) {
  t.test(
    `a fleet reports no split in a cold start, a rollout or a zone's loss (seed ${seed})`,
    (t) => {
      const size = 30
      return withFleet(size + 10, seed, async (fleet, world) => {
        const formed = (nodes) =>
          world.until(
            () => nodes.every((at) => world.node(at).cluster.members.length === nodes.length),
            180_000,
          )
        // Slow gossip stands for a larger fleet, in which a lookup lists a member long before its rumour arrives.
        const start = (at) => fleet.start(at, { profile: 'wan' })
        world.lose(0.05)
        for (const at of range(size))
          fleet.rows.set(world.node(at).endpoint, { id: world.node(at).id, seen: 0 })
        await Promise.all(
          range(size).map((at) => world.sleep((at % 3) * 12_000).then(() => start(at))),
        )
        await formed(range(size))

        // The first ten members are replaced at new addresses, and the next ten restart in place.
        for (const at of range(20)) {
          if (at < 10) await start(size + at)
          await world.node(at).cluster.leave()
          world.crash(at)
          if (at >= 10) await start(at)
          await world.sleep(2_000)
        }
        const running = range(size + 10).slice(10)
        await formed(running)

        const zone = running.filter((at) => at % 3 === 0)
        const others = running.filter((at) => !zone.includes(at))
        fleet.cutOff = new Set(zone)
        const heal = world.partition([zone, range(world.nodes).filter((at) => !zone.includes(at))])
        await world.sleep(70_000)
        await formed(others)
        fleet.cutOff.clear()
        heal()
        await formed(running)
        await world.sleep(30_000)
        t.same(fleet.faults, [])
      })
    },
  )
}
