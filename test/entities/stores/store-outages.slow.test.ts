import t from 'tap'
import {
  type Entities,
  Entity,
  type EntityOptions,
  type EntityStore,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, type World, keyOn, never, sleep } from '../members.js'

// Tests which members keep their slots while some of them cannot reach the database.

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

/** Stands between one member and its store. */
type Link = (real: () => Promise<unknown>, method: string) => Promise<unknown>

const silent: Link = never
const rejecting: Link = () => Promise.reject(new Error('password authentication failed'))
const throwing: Link = () => {
  throw new Error('the client is closed')
}
const delayed = (ms: number): Link => {
  return (real) => sleep(ms).then(real)
}

type OptionsOf = (index: number) => EntityOptions

class Outage {
  readonly links: (Link | undefined)[] = []
  readonly types: Entities<Counter>[] = []
  /** The log events of the entities, each preceded by the index of its member. */
  readonly events: string[] = []
  /** The number of slots that members have acquired since the ring first settled. */
  moves = 0
  isReadOnly = false
  world!: World
  members!: Members

  async start(world: World, nodes: number, optionsOf: OptionsOf): Promise<void> {
    const log = (fields: any): void => {
      const index = this.clusters.findIndex(({ id }) => id === fields.by)
      if (fields.event.startsWith('entities-')) this.events.push(`${index} ${fields.event}`)
    }
    this.world = world
    this.members = new Members(world, [])
    const logger = { debug: log, info: log, warn: log, error: log }
    this.members = new Members(world, await world.joinAll({ logger }))
    for (let index = 0; index < nodes; index++) {
      const options = optionsOf(index)
      const store = this.linked(index, options.store ?? world.node(index).store.entities)
      this.types.push(this.members.openOn(index, 'counters', Counter, { ...options, store }))
    }
    await world.sleep(3_000)
    for (const { ring } of this.types) {
      ring.on('acquire', ({ slots }) => void (this.moves += slots.length))
    }
  }

  get clusters(): Cluster[] {
    return this.members.clusters
  }

  /** Whether each member owns any slots. */
  get owners(): boolean[] {
    return this.types.map(({ ring }) => ring.owned.length > 0)
  }

  problem(index: number): object | undefined {
    const { troubles } = this.clusters[index].status()
    return troubles.find(({ code }) => code === 'DATABASE_UNREACHABLE')
  }

  /** Resolves with the number of seconds after which a member does or does not own slots. */
  async secondsUntil(index: number, isOwner: boolean): Promise<number> {
    const startedAt = this.world.now
    await this.world.until(() => this.owners[index] === isOwner, 400_000)
    return (this.world.now - startedAt) / 1_000
  }

  private linked(index: number, store: EntityStore): EntityStore {
    return {
      open: (context) => {
        const table: any = store.open(context)
        const through = (method: string) => {
          return (...args: unknown[]): any => {
            const real = () => table[method](...args)
            return this.links[index]?.(real, method) ?? real()
          }
        }
        const [load, commit, due, keys] = ['load', 'commit', 'due', 'keys'].map(through)
        return { load, commit, due, keys, isReadOnly: () => this.isReadOnly }
      },
    }
  }
}

function withOutage(
  nodes: number,
  body: (outage: Outage, world: World) => Promise<void>,
  optionsOf: OptionsOf = () => ({}),
): Promise<void> {
  return simulate({ nodes, seed: 1, limitMs: 3_600_000 }, async (world) => {
    const outage = new Outage()
    await outage.start(world, nodes, optionsOf)
    await body(outage, world)
  })
}

const isAbout = (seconds: number, expected: number): boolean => Math.abs(seconds - expected) <= 2

for (const [name, link] of Object.entries({ silent, rejecting, throwing })) {
  t.test(`an owner whose database is ${name} gives its slots to idle members`, async (t) => {
    await withOutage(3, async (outage) => {
      const { links, types } = outage
      const key = keyOn(types[0])
      await types[1].get(key).add()
      links[0] = link
      const calls = Promise.all([0, 1].map((index) => types[index].get(key).add()))
      t.ok(isAbout(await outage.secondsUntil(0, false), 10))
      t.same((await calls).sort(), [2, 3], 'the calls in flight succeed, also from that member')
      t.match(outage.problem(0), { urgent: false, ring: 'counters', message: /has given up/ })
      t.equal(outage.problem(1), undefined)
      await outage.world.sleep(60_000)
      links[0] = undefined
      t.ok(isAbout(await outage.secondsUntil(0, true), 11))
      t.equal(outage.problem(0), undefined)
      t.equal(await types[1].get(key).add(), 4)
      t.same(outage.events, ['0 entities-withdrawn', '0 entities-returned'])
    })
  })
}

t.test('no slot moves during or after an outage of the database itself', async (t) => {
  await withOutage(3, async (outage, world) => {
    // Requests that are lost time out after 5 s, so the members recover at different times.
    const ends = [0, 1, 2].map((index) => world.storeTrouble.trouble([index], Infinity))
    await world.sleep(60_000)
    t.match(outage.problem(0), { urgent: true, message: /keeps its slots/ })
    for (const end of ends) await world.sleep(2_000).then(end)
    await world.sleep(30_000)
    t.equal(outage.moves, 0)
    t.equal(outage.problem(0), undefined)
    t.same(
      outage.events.filter((event) => event.startsWith('0')),
      ['0 entities-database-unreachable', '0 entities-database-reachable'],
    )
  })
})

t.test('no slot moves because of a slow database, a short outage or a pause', async (t) => {
  await withOutage(3, async (outage, world) => {
    const { links } = outage
    links[0] = delayed(8_000)
    await world.sleep(60_000)
    links.push(delayed(15_000), delayed(15_000))
    links[0] = silent
    await world.sleep(60_000)
    links.length = 0
    await world.sleep(20_000)
    outage.events.length = 0
    for (let round = 0; round < 5; round++) {
      links[0] = rejecting
      await world.sleep(7_000)
      links[0] = undefined
      await world.sleep(2_000)
    }
    t.equal(outage.moves, 0)
    world.stall(0, 20_000)
    await world.sleep(40_000)
    t.same(outage.events, [])
  })
})

t.test('an owner keeps its slots while any of its requests get a response', async (t) => {
  await withOutage(2, async (outage, world) => {
    const key = keyOn(outage.types[0])
    outage.links[0] = (real, method) => (method === 'load' ? real() : rejecting(real, method))
    for (let second = 0; second < 35; second++) {
      void outage.types[1]
        .get(key)
        .add()
        .catch(() => {})
      await world.sleep(1_000)
    }
    t.equal(outage.moves, 0)
  })
})

t.test('slots move only for a member that can own them and can commit', async (t) => {
  await withOutage(5, async (outage, world) => {
    const { links, clusters, types } = outage
    links[1] = (real, method) => (method === 'commit' ? rejecting(real, method) : real())
    clusters[2].setTraits({ weight: 0 })
    // Removing the handler makes the member respond with `NO_HANDLER`.
    types[3].ring.peers.handle('entity-store-probe', () => {})()
    types[4].ring.beforeLeave(() => sleep(25_000))
    void world.node(4).run(() => types[4].close())
    links[0] = silent
    await world.sleep(60_000)
    t.same(outage.owners, [true, true, false, true, false])
    t.same(outage.events, ['0 entities-database-unreachable'])
    clusters[2].setTraits({ weight: 1 })
    t.ok(isAbout(await outage.secondsUntil(0, false), 8))
  })
})

t.test('a member without slots does not need the database', async (t) => {
  await withOutage(2, async (outage, world) => {
    outage.clusters[0].setTraits({ weight: 0 })
    await outage.secondsUntil(0, false)
    outage.links[0] = rejecting
    await world.sleep(30_000)
    t.same(outage.events, [])
    t.equal(outage.problem(0), undefined)
  })
})

t.test(
  'members that lose the database together find the one member that still reaches it',
  async (t) => {
    await withOutage(6, async (outage, world) => {
      outage.links.push(silent, silent, silent, silent, silent)
      await world.sleep(40_000)
      t.same(outage.owners, [false, false, false, false, false, true])
      const { moves } = outage
      outage.links[5] = silent
      await world.sleep(60_000)
      t.equal(outage.moves, moves, 'the last host keeps its slots')
      outage.links[0] = undefined
      await world.sleep(30_000)
      t.same(outage.owners, [true, false, false, false, false, false])
    })
  },
)

t.test('a member waits longer after each relapse, unless it is needed', async (t) => {
  await withOutage(2, async (outage, world) => {
    const relapse = async (successor?: Link): Promise<number> => {
      outage.links[0] = rejecting
      await outage.secondsUntil(0, false)
      outage.links.splice(0, 2, undefined, successor)
      const seconds = await outage.secondsUntil(0, true)
      outage.links.length = 0
      return seconds
    }
    for (const seconds of [10, 20, 40, 80, 160, 320, 320]) t.ok(isAbout(await relapse(), seconds))
    t.ok(isAbout(await relapse(rejecting), 10), 'the other member has lost the database')
    await world.sleep(600_000)
    t.ok(isAbout(await relapse(), 10), 'earlier relapses are forgotten')
  })
})

t.test('a member does not return while its connection works only at times', async (t) => {
  await withOutage(2, async (outage, world) => {
    outage.links[0] = rejecting
    await outage.secondsUntil(0, false)
    for (let round = 0; round < 10; round++) {
      outage.links[0] = undefined
      await world.sleep(7_000)
      outage.links[0] = rejecting
      await world.sleep(2_000)
    }
    t.same(outage.events, ['0 entities-withdrawn'])
  })
})

t.test('a withdrawal affects neither the weight nor other rings', async (t) => {
  await withOutage(2, async (outage, world) => {
    const { clusters, links } = outage
    const [jobs] = clusters.map((cluster) => cluster.ring('jobs', { slots: 16 }))
    clusters[0].setTraits({ weight: 2 })
    links[0] = silent
    await outage.secondsUntil(0, false)
    t.equal(clusters[0].self.weight, 2)
    t.ok(jobs.owned.length > 0)
    clusters[0].setTraits({ weight: 0 })
    links[0] = undefined
    await world.sleep(30_000)
    t.same(outage.events, ['0 entities-withdrawn', '0 entities-returned'])
    t.same(outage.owners, [false, true])
  })
})

for (const [leaver, other] of [
  [0, 1],
  [1, 0],
]) {
  const who = leaver === 0 ? 'a withdrawn member' : 'the last successor of a withdrawn member'
  t.test(`${who} leaves promptly`, async (t) => {
    await withOutage(2, async (outage, world) => {
      outage.links[0] = silent
      await outage.secondsUntil(0, false)
      const startedAt = world.now
      await world.node(leaver).run(() => outage.clusters[leaver].leave())
      t.ok(world.now - startedAt < 4_000)
      await world.sleep(30_000)
      t.equal(outage.types[other].ring.owned.length, 16)
      t.same(
        outage.members.faults.filter(({ code }) => code !== 'UNREACHABLE'),
        [],
      )
    })
  })
}

t.test('a withdrawal that cannot be announced is announced later', async (t) => {
  await withOutage(2, async (outage, world) => {
    const [cluster] = outage.clusters
    const exhaustIncarnations = (): void => {
      try {
        for (let at = 0; ; at++) cluster.setTraits({ zone: `${at}` })
      } catch {
        cluster.log('info', { event: 'exhausted' }, 'the metadata has changed too often')
      }
    }
    outage.links[0] = silent
    await world.sleep(8_000)
    while (outage.events.length === 0) await world.sleep(1).then(exhaustIncarnations)
    t.ok(outage.members.faults.some(({ code }) => code === 'META_TOO_OFTEN'))
    t.ok((await outage.secondsUntil(0, false)) < 3)
  })
})

t.test('setWithdrawn rejects an argument that is not a boolean', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const ring = (await world.join(0)).ring('jobs')
    t.throws(() => ring.setWithdrawn('yes' as never), { code: 'BAD_OPTION' })
  })
})

for (const mode of ['lease', 'majority'] as const) {
  t.test(`slots move away and back in ${mode} mode`, async (t) => {
    const faults = [{ kind: 'store', nodes: [0], atMs: 20_000, forMs: 30_000 }] as const
    await simulate({ nodes: 3, seed: 1, faults, durationMs: 50_000 }, async (world) => {
      const outage = new Outage()
      const voters = [0, 1, 2].map((voter) => world.node(voter).id)
      await outage.start(world, 3, (index) => {
        const { leases } = world.node(index).store
        return { ring: { slots: 16, mode, ...(mode === 'lease' ? { leases } : { voters }) } }
      })
      await world.sleep(19_000 - world.now)
      const key = keyOn(outage.types[0])
      await world.sleep(1_100)
      t.equal(await outage.types[1].get(key).add(), 1)
      t.ok(world.now < 50_000)
      await world.healed()
      t.ok((await outage.secondsUntil(0, true)) < 30)
    })
  })
}

t.test('a member never withdraws from the memory store, even if it is wrapped', async (t) => {
  const body = async (outage: Outage, world: World): Promise<void> => {
    outage.links[0] = rejecting
    await world.sleep(60_000)
    t.equal(outage.moves, 0)
    t.equal(outage.problem(0), undefined)
    t.notMatch(outage.events.join(), /withdrawn|database/)
  }
  await withOutage(3, body, () => ({ store: memoryStore() }))
})

for (const [code, link] of Object.entries<Link>({
  DATABASE_UNREACHABLE: rejecting,
  COMMITS_REJECTED: (real, method) => (method === 'commit' ? rejecting(real, method) : real()),
})) {
  t.test(`${code} names a read-only server as the cause`, async (t) => {
    await withOutage(1, async (outage, world) => {
      outage.links[0] = link
      outage.isReadOnly = true
      outage.types[0]
        .get('ann')
        .add()
        .catch(() => {})
      await world.sleep(15_000)
      t.match(outage.clusters[0].status().troubles, [
        { code, message: /is a read-only server/, help: /at the primary/ },
      ])
    })
  })
}

for (const [title, link, reason] of [
  [
    'does not respond',
    silent,
    /: the call has waited for the store, whose database is unreachable/,
  ],
  [
    'rejects each connection after a delay',
    (real, method) => sleep(2_000).then(() => rejecting(real, method)),
    /: the call has waited for the store, whose database is unreachable/,
  ],
  [
    'is only slow to load',
    (real, method) => (method === 'load' ? sleep(5_000).then(real) : real()),
    /: the entity's owner is busy, and the call has waited for the store$/,
  ],
] as [string, Link, RegExp][]) {
  t.test(`a call that exceeds maxWaitMs names the cause if the database ${title}`, async (t) => {
    const body = async (outage: Outage, world: World): Promise<void> => {
      outage.links[0] = link
      await world.sleep(3_000)
      await t.rejects(outage.types[0].get('ann').add(), { code: 'BUSY', message: reason })
    }
    await withOutage(1, body, () => ({ maxWaitMs: 1_000 }))
  })
}
