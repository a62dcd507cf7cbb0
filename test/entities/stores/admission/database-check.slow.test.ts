import t from 'tap'
import {
  Entity,
  type EntityStore,
  type RegisteredEntities,
  adoptEntities,
  entities,
} from '../../../../lib/entities/index.js'
import type { Cluster, ClusterOptions } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { type World, never, sleep } from '../../members.js'

// Tests when a new host may use its database. rollouts.real.test.ts has the settings of real servers.

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

const TYPES = ['carts', 'orders']
const KEYS = Array.from({ length: 20 }, (_, index) => `k${index}`)

class Host {
  /** The name of the member's database. A test can change it, and `failure`, at any time. */
  database: string
  failure: (() => Promise<never>) | undefined
  latencyMs = 0
  delayMs = 0
  hasOwned = false
  readonly faults: string[] = []
  readonly cluster: Cluster
  readonly types: RegisteredEntities<Counter>[]

  constructor(world: World, index: number, cluster: Cluster, database: string) {
    const node = world.node(index)
    this.cluster = cluster.on('fault', ({ code, message }) =>
      this.faults.push(`${code}: ${message}`),
    )
    this.database = database
    const options = { store: this.through(node.store.entities), ring: { slots: 16 } }
    this.types = TYPES.map((name) => node.run(() => entities(cluster, name, Counter, options)))
    for (const { ring } of this.types) ring.on('acquire', () => (this.hasOwned = true))
  }

  /** The reasons why the member is not ready. */
  get obstacles(): string {
    return this.cluster.readiness().reasons.join('\n')
  }

  /** Increments every counter, and returns the distinct results. */
  async add(): Promise<number[]> {
    const calls = this.types.flatMap((type) => KEYS.map((key) => type.get(key).add()))
    return [...new Set(await Promise.all(calls))]
  }

  private through(store: EntityStore): EntityStore {
    const open: EntityStore['open'] = (context) => {
      const [load, commit, due, keys] = ['load', 'commit', 'due', 'keys'].map((method) => {
        return async (...args: unknown[]): Promise<any> => {
          if (this.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, this.delayMs))
          const table: any = store.open({ ...context, type: `${this.database}/${context.type}` })
          const send = () => this.failure?.() ?? table[method](...args)
          return this.latencyMs > 0 ? sleep(this.latencyMs).then(send) : send()
        }
      })
      return { load, commit, due, keys }
    }
    return { shared: true, open }
  }
}

type Start = (index: number, database: string, options?: ClusterOptions) => Promise<Host>

function withHosts(body: (start: Start, world: World) => Promise<void>): Promise<void> {
  return simulate({ nodes: 4, seed: 1, limitMs: 1e6 }, (world) => {
    return body(async (index, database, options) => {
      return new Host(world, index, await world.join(index, options), database)
    }, world)
  })
}

const rejectLogin = (): Promise<never> => Promise.reject(new Error('wrong password for "app"'))

t.test('a host with another database stays out, even after the other hosts have crashed', (t) =>
  withHosts(async (start, world) => {
    const first = await start(0, 'a')
    await first.add()
    const stranger = await start(1, 'typo')
    await world.sleep(4_000)
    const why = /"carts", because member "node-0" keeps them in another database.*; restart this/
    t.match(stranger.obstacles, why)
    t.match(stranger.faults, { length: TYPES.length, 0: /^RING_MISMATCH/ })
    t.same(await stranger.add(), [2], 'it can call the entities')
    t.match(await adoptEntities(stranger.cluster), {
      adopted: { length: 0 },
      failed: { length: 2 },
    })
    world.kill(0)
    await world.sleep(60_000)
    t.same(await (await start(0, 'a')).add(), [3])
    t.same([stranger.hasOwned, stranger.cluster.readiness().ready], [false, false])
    stranger.database = 'a'
    await world.sleep(8_000)
    t.same([stranger.hasOwned, stranger.obstacles, await stranger.add()], [true, '', [4]])
  }),
)

for (const [how, failure] of Object.entries({ rejects: rejectLogin, hangs: never<never> })) {
  t.test(`a host whose database ${how} waits, and keeps no later host waiting`, (t) =>
    withHosts(async (start, world) => {
      const blocked = await start(0, 'a')
      blocked.failure = failure
      await world.sleep(35_000)
      t.match(blocked.obstacles, /its database has failed a request; check the database/)
      t.notMatch(blocked.obstacles, /password/, 'the public reason omits the error')
      t.match(blocked.faults[0], /^BAD_STORE: .*\((wrong password|no response)/)
      t.ok(blocked.cluster.status().troubles.some(({ code }) => code === 'HOST_WITHHELD'))
      const working = await start(1, 'a')
      t.same([await working.add(), blocked.hasOwned], [[1], false])
      blocked.failure = undefined
      await world.sleep(40_000)
      t.same([blocked.hasOwned, blocked.obstacles, await blocked.add()], [true, '', [2]])
      blocked.failure = working.failure = failure
      await world.sleep(30_000)
      t.same([blocked.obstacles, working.obstacles], ['', ''], 'an outage leaves both ready')
    }),
  )
}

t.test('if the other hosts have lost the database, only its earlier use admits a host', (t) =>
  withHosts(async (start, world) => {
    const old = await start(0, 'a')
    await old.add()
    old.failure = rejectLogin
    const stranger = await start(1, 'typo')
    await world.sleep(3_000)
    t.match(stranger.obstacles, /cannot compare its database with that of the other hosts/)
    const repaired = await start(2, 'a')
    await world.sleep(3_000)
    t.same([stranger.hasOwned, repaired.obstacles, repaired.hasOwned], [false, '', true])
  }),
)

t.test('the entities of another cluster stay untouched until one call adopts all types', (t) =>
  withHosts(async (start, world) => {
    const production = await start(0, 'a', { cluster: 'production', seeds: [] })
    await production.add()
    const options = { cluster: 'staging', seeds: [world.node(1).endpoint] }
    const staging = [await start(1, 'a', options), await start(2, 'a', options)]
    const agent = await world.join(3, options)
    const why = /belong to the cluster "production" .* this cluster is "staging"; .*entities adopt/
    await t.rejects(staging[0].add(), { message: why, hadNoEffect: true })
    await t.rejects(staging[0].types[0].tasks.pause(), { code: 'BAD_STORE', message: why })
    for (const { obstacles, hasOwned } of staging) t.match([obstacles, hasOwned], [why, false])
    t.same(await production.add(), [2])
    await production.cluster.leave()

    const adopted = TYPES.map((type) => ({ type, from: 'production' }))
    t.same(await adoptEntities(agent), { adopted, failed: [] })
    t.same(await staging[0].add(), [3])
    await world.sleep(3_000)
    for (const { obstacles, hasOwned } of staging) t.same([obstacles, hasOwned], ['', true])
    t.same(await adoptEntities(agent), { adopted: [], failed: [] })
    const listed: string[] = []
    for await (const key of staging[0].types[0].keys()) listed.push(key)
    t.same(listed.toSorted(), KEYS.toSorted(), 'the claim is not an entity')
  }),
)

t.test('a member with weight 0 is checked only when it receives a weight', (t) =>
  withHosts(async (start, world) => {
    await (await start(0, 'a')).add()
    const spare = await start(1, 'typo', { weight: 0 })
    await world.sleep(4_000)
    t.same([spare.obstacles, spare.faults], ['', []])
    spare.cluster.setTraits({ weight: 1 })
    await world.sleep(10_000)
    t.same([spare.hasOwned, await spare.add()], [false, [2]])
    t.match(spare.faults[0], /another database/)
  }),
)

t.test('the ring of a new host settles only when the host has its slots', (t) =>
  withHosts(async (start) => {
    await (await start(0, 'a')).add()
    const host = await start(1, 'a')
    host.latencyMs = 500
    const [{ ring }] = host.types
    await ring.settled()
    t.ok(ring.owned.length > 0)
  }),
)

t.test('of hosts that start together, only those with the database of the first serve', (t) =>
  withHosts(async (_, world) => {
    const clusters = await world.joinAll()
    const databases = ['a', 'typo', 'a', 'typo']
    const hosts = clusters.map((one, index) => new Host(world, index, one, databases[index]))
    // The hosts learn of each other during their first attempts.
    for (const host of hosts) host.delayMs = 300
    await world.sleep(10_000)
    t.same(
      hosts.map(({ hasOwned }) => hasOwned),
      [true, false, true, false],
    )
  }),
)
