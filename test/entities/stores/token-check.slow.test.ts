import t from 'tap'
import { type Entities, Entity, type EntityStore } from '../../../lib/entities/index.js'
import { type Members, type World, keyOn, never, sleep, withMembers } from '../members.js'

// Tests which differences between the members' databases are reported, and which failures are not.

const TOKENS = 'gyre:tokens'

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

/** Stands between a member and its tokens. `action` is "write", "compare", "delete" or "due". */
type Link = (real: () => Promise<unknown>, action: string) => Promise<unknown>

class Fleet {
  readonly members: Members
  readonly world: World
  /** The name of each member's database. A test can change it at any time. */
  databases: string[] = []
  links: (Link | undefined)[] = []
  types: Entities<Counter>[] = []
  /** The operations on tokens, each preceded by the index of its member. */
  readonly actions: string[] = []

  constructor(members: Members) {
    this.members = members
    this.world = members.world
  }

  /** Each letter names a database. A capital letter is a member whose store does not set `shared`. */
  start(letters: string): void {
    this.databases = [...letters.toLowerCase()]
    this.types = [...letters].map((letter, index) => {
      const store = { ...this.storeOf(index), shared: letter === this.databases[index] }
      return this.members.openOn(index, 'counters', Counter, { store })
    })
  }

  /** Starts all members on one database, because a new host with another database is withheld. */
  async startAndDiverge(letters: string): Promise<void> {
    this.start(letters.replaceAll('b', 'a').replaceAll('B', 'A'))
    await Promise.all(this.types.map(({ ring }) => ring.settled()))
    this.databases = [...letters.toLowerCase()]
  }

  get faults(): string[] {
    const mismatches = this.members.faults.filter(({ code }) => code !== 'UNREACHABLE')
    return mismatches.map(({ code, message }) => `${code}: ${message}`)
  }

  /** The indexes of the running members that report the problem. */
  get reporters(): number[] {
    return this.members.clusters.flatMap((cluster, index) => {
      const troubles = this.world.node(index).up ? cluster.status().troubles : []
      return troubles.some(({ code }) => code === 'STORES_DIFFER') ? [index] : []
    })
  }

  async keysOf(type: string): Promise<readonly string[]> {
    const table = this.world.node(0).store.entities.open({ type: `a/${type}` } as never)
    // The mark of a host is not a token.
    return (await table.keys({ limit: 99 })).keys.filter((key) => !key.endsWith('/counters'))
  }

  private storeOf(index: number): EntityStore {
    const { entities } = this.world.node(index).store
    return {
      open: (context) => {
        const through = (method: 'load' | 'commit' | 'due' | 'keys') => {
          return (...args: unknown[]): any => {
            const table = entities.open({
              ...context,
              type: `${this.databases[index]}/${context.type}`,
            })
            const real = () => (table[method] as any)(...args)
            if (context.type !== TOKENS) return real()
            const change = args[2] === null ? 'delete' : args[2] ? 'write' : 'compare'
            const action = method === 'commit' ? change : method
            this.actions.push(`${index} ${action}`)
            return this.links[index]?.(real, action) ?? real()
          }
        }
        const [load, commit, due, keys] = (['load', 'commit', 'due', 'keys'] as const).map(through)
        const close = (): void => void this.actions.push(`${index} close ${context.type}`)
        return { load, commit, due, keys, close }
      },
    }
  }
}

function withFleet(
  letters: string,
  body: (fleet: Fleet, world: World) => Promise<void>,
): Promise<void> {
  return withMembers(letters.length, async (members, world) => {
    const fleet = new Fleet(members)
    await fleet.startAndDiverge(letters)
    return body(fleet, world)
  })
}

t.test('members that share a database check it twice a minute, and leave nothing behind', (t) => {
  return withFleet('aaa', async (fleet, world) => {
    await world.sleep(15_000)
    fleet.actions.length = 0
    await world.sleep(62_000)
    const own = fleet.actions.filter((action) => action.startsWith('0')).toSorted()
    t.same(
      own,
      ['0 compare', '0 delete', '0 due', '0 write'].flatMap((one) => [one, one]),
    )
    t.same([fleet.faults, fleet.reporters, await fleet.keysOf(TOKENS)], [[], [], []])
    await fleet.types[0].close()
    t.ok(fleet.actions.includes(`0 close ${TOKENS}`))
  })
})

t.test('a difference is reported once by each side, and the members keep serving', (t) => {
  return withFleet('aabb', async (fleet, world) => {
    await world.sleep(12_000)
    t.same(fleet.reporters, [1, 3])
    const { clusters } = fleet.members
    const message = `this member and member "${clusters[2].id}" store the entities "counters" in different databases`
    t.has(clusters[1].status().troubles, [{ message, urgent: true, alert: 'GyreStoresDiffer' }])
    t.equal(await fleet.types[0].get(keyOn(fleet.types[3])).add(), 1)
    await world.sleep(60_000)
    t.equal(fleet.faults.length, 2)
    t.ok(fleet.faults.some((fault) => fault.startsWith(`RING_MISMATCH: ${message}, so `)))
    fleet.databases = [...'aaaa']
    await world.sleep(12_000)
    t.same(fleet.reporters, [], 'the problem ends when the databases match')
  })
})

t.test('a difference that begins later is reported, and ends when the other member leaves', (t) => {
  return withFleet('aa', async (fleet, world) => {
    await world.sleep(5_000)
    fleet.databases[1] = 'b'
    await world.sleep(40_000)
    t.same(fleet.reporters, [0, 1])
    await fleet.types[1].close()
    await world.sleep(12_000)
    t.same(fleet.reporters, [])
  })
})

t.test('two missing tokens in a row are not reported', (t) => {
  return withFleet('aa', async (fleet, world) => {
    let lookups = 0
    fleet.links[1] = async (real, action) =>
      action === 'compare' && ++lookups % 3 !== 0 ? false : real()
    await world.sleep(80_000)
    t.ok(lookups > 6)
    t.same(fleet.faults, [])
  })
})

const failures: Record<string, Link> = {
  slow: (real) => sleep(4_000).then(real),
  'slower than the request timeout': (real) => sleep(20_000).then(real),
  silent: never,
  rejecting: () => Promise.reject(new Error('the server is read-only')),
  'losing its writes': async (real, action) => action === 'write' || real(),
}
for (const [name, link] of Object.entries(failures)) {
  t.test(`a database that is ${name} is not reported as different`, (t) => {
    return withFleet('aaa', async (fleet, world) => {
      fleet.links = [link, link]
      await world.sleep(150_000)
      t.ok(fleet.actions.filter((action) => action === '0 write').length > 3)
      t.same([fleet.faults, fleet.reporters], [[], []])
    })
  })
}

t.test('a slow database that differs is reported, and an outage does not hide that', (t) => {
  return withFleet('ab', async (fleet, world) => {
    fleet.links = [failures.slow, failures.slow]
    await world.sleep(60_000)
    t.same(fleet.reporters, [0, 1])
    fleet.links = [failures.rejecting]
    await world.sleep(40_000)
    t.same(fleet.reporters, [0, 1])
  })
})

t.test('members without the check are skipped, and never use tokens', async (t) => {
  for (const [letters, reporters] of Object.entries({ aAaA: [], aB: [], aAbB: [0, 2] })) {
    await withFleet(letters, async (fleet, world) => {
      await world.sleep(40_000)
      t.same(fleet.reporters, reporters, letters)
      t.equal(fleet.faults.length, reporters.length)
      t.notOk(fleet.actions.some((action) => action.startsWith('1')))
    })
  }
})

t.test('a member without slots is not checked', (t) => {
  return withMembers(3, async (members, world) => {
    const fleet = new Fleet(members)
    members.clusters[2].setTraits({ weight: 0 })
    await world.sleep(2_000)
    fleet.start('aab')
    await world.sleep(40_000)
    t.same([...new Set(fleet.actions.map(([index]) => index))].sort(), ['0', '1'])
    t.same(fleet.faults, [])
  })
})

t.test('a token that is left behind is never listed, and is deleted after ten minutes', (t) => {
  return withFleet('aa', async (fleet, world) => {
    fleet.links[1] = (real, action) => (action === 'delete' ? never() : real())
    await world.sleep(10_000)
    fleet.links = []
    await fleet.types[0].get('ann').add()
    await world.sleep(560_000)
    t.equal((await fleet.keysOf(TOKENS)).length, 1)
    t.same(await fleet.keysOf('counters'), ['ann'])
    await world.sleep(70_000)
    t.same(await fleet.keysOf(TOKENS), [])
  })
})
