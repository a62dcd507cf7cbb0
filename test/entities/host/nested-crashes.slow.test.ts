import t from 'tap'
import { type Entities, Entity, EntityTask } from '../../../lib/entities/index.js'
import { SocketTurns } from '../../../lib/entities/sockets/socket-turns.js'
import { type Members, type World, keyOn, never, sleep, withMembers } from '../members.js'

// A chain of nested calls ends at the entity "leaf", which takes down its owners. The tests place the
// outer turns on those owners, and on members that survive.

const NODES = 5
let crash: (index: number) => unknown
/** The keys of the entities that the nested calls visit after the outermost turn. */
let path: string[]
/** How often the outermost method has started. */
let runs: number

class Link extends Entity<any> {
  state = 0
  callback = new EntityTask(this, 'callback', () => {}, this.enter)
  task = new EntityTask(this, 'task', ({ self }: any) => self.enter())
  enter() {
    runs++
    return this.follow(path)
  }
  async follow([next, ...rest]: string[]) {
    if (next === undefined) await crash(this.env.id)
    else await this.env.links.get(next).follow(rest)
    return ++this.state
  }
  post(key: string) {
    this.send<Link>(this.env.links, key).enter()
  }
  /** Sends these harmless messages to the next entity, and then a message that follows the path. */
  forward(harmless: Harmless[]) {
    const next = this.send<Link>(this.env.links, path[0])
    for (const method of harmless) next[method]()
    next.follow(path.slice(1))
  }
  pause() {
    return sleep(100)
  }
  schedule() {
    this.setAlarm(Date.now() + 100)
  }
  alarm() {
    return this.enter()
  }
  start(name: 'callback' | 'task') {
    this[name].start()
  }
  async onConnect() {
    await this.enter()
  }
  read() {
    return this.state
  }
}

type Harmless = 'read' | 'pause'
type Fault = 'exits' | 'hangs' | 'is killed once'
/** The first or the second owner of the leaf, or a member that is not among its first three owners. */
type Place = 'first' | 'second' | 'other'

interface Chain {
  readonly world: World
  /** The members that the leaf has taken down, and when. */
  readonly exits: { index: number; at: number }[]
  /** The type on a member that survives. */
  readonly links: Entities<Link>
  /** The type on the owner of the outermost entity. */
  readonly owner: Entities<Link>
  readonly key: string
  /** Returns how often each entity of the chain has committed its method. */
  effects(): Promise<number[]>
}

async function open(members: Members, fault: Fault) {
  const { world } = members
  const exits: Chain['exits'] = []
  crash = (index) => {
    if (fault === 'is killed once' && exits.length > 0) return
    exits.push({ index, at: world.now })
    if (fault === 'hangs') world.stall(index, 3_600_000)
    else world.kill(index)
    return never()
  }
  return { exits, types: await members.open('links', Link, { timeoutMs: 60_000 }) }
}

/** The indexes of the members, starting with the first three owners of the leaf. */
const order: number[] = []
await withMembers(NODES, async (members, world) => {
  const { types } = await open(members, 'exits')
  for (let i = 0; i < 3; i++) {
    order.push(types.findIndex(({ ring }, index) => !order.includes(index) && ring.owns('leaf')))
    world.kill(order[i])
    await world.sleep(3_000)
  }
  order.push(...[...types.keys()].filter((index) => !order.includes(index)))
})

async function withChain(places: Place[], fault: Fault, body: (chain: Chain) => Promise<void>) {
  await withMembers(NODES, async (members, world) => {
    const { exits, types } = await open(members, fault)
    const owners = places.map((place) => types[order[{ first: 0, second: 1, other: 3 }[place]]])
    const keys = [...owners.map((owner, depth) => keyOn(owner, `${depth}-`)), 'leaf']
    const links = types[order[4]]
    const effects = () => Promise.all(keys.map((key) => links.get(key).read()))
    path = keys.slice(1)
    runs = 0
    await body({ world, exits, links, owner: owners[0], key: keys[0], effects })
  })
}

const CHAINS: Place[][] = [
  ['second'],
  ['other', 'second'],
  ['second', 'other'],
  ['second', 'first'],
]

for (const places of CHAINS) {
  for (const fault of ['exits', 'hangs'] as const) {
    t.test(`a call through [${places}] takes down two members if its leaf ${fault}`, async (t) => {
      await withChain(places, fault, async ({ world, exits, links, key }) => {
        await t.rejects(links.get(key).enter(), { code: 'CALL_LOST', message: /two owners died/ })
        await world.sleep(2_000)
        t.same(
          exits.map(({ index }) => index),
          order.slice(0, 2),
        )
      })
    })
  }

  t.test(`a call through [${places}] takes effect once after a single kill`, async (t) => {
    await withChain(places, 'is killed once', async ({ exits, links, key, effects }) => {
      t.equal(await links.get(key).enter(), 1)
      t.same([exits.length, await effects()], [1, [...places.map(() => 1), 1]])
    })
  })
}

t.test('a turn is not repeated if its nested call moves to another member', async (t) => {
  await withChain(['other'], 'is killed once', async ({ links, key }) => {
    t.same([await links.get(key).enter(), runs], [1, 1])
  })
})

const BACKGROUND: Record<string, (chain: Chain) => Promise<unknown>> = {
  'an alarm': ({ links, key }) => links.get(key).schedule(),
  'a message': ({ links, key }) => links.get(keyOn(links, 'sender')).post(key),
  "a task's callback": ({ links, key }) => links.get(key).start('callback'),
}
for (const [name, start] of Object.entries(BACKGROUND)) {
  for (const places of [['second'], ['second', 'other']] as Place[][]) {
    t.test(`${name} through [${places}] backs off after two exits`, async (t) => {
      await withChain(places, 'exits', async (chain) => {
        const { world, exits } = chain
        await start(chain)
        await world.sleep(20_000)
        t.equal(exits.length, 3)
        t.ok(exits[2].at - exits[1].at > 9_000)
      })
    })
  }

  t.test(`${name} does not back off after a single kill`, async (t) => {
    await withChain(['second'], 'is killed once', async (chain) => {
      await start(chain)
      await chain.world.sleep(5_000)
      t.same(await chain.effects(), [1, 1])
    })
  })
}

const SENDERS: [places: Place[], harmless: Harmless[]][] = [
  [['second', 'other'], []],
  // Only the first message is confirmed before the crash, and the next batch ends before the last.
  [['second'], ['read', 'pause', 'read', 'read', 'read']],
]
for (const [places, harmless] of SENDERS) {
  const name = `a message from [${places}] behind ${harmless.length} others`
  t.test(`${name} backs off after two exits, which include its sender's owner`, async (t) => {
    await withChain(places, 'exits', async ({ world, exits, links, key }) => {
      await links.get(key).forward(harmless)
      await world.sleep(9_000)
      t.equal(exits.length, 2)
    })
  })
}

function connect({ owner, key }: Chain): Promise<unknown> {
  const connection = { id: 'id', data: undefined, write: () => {}, close: () => {} }
  const event = { connection, method: 'onConnect', args: [] } as const
  return owner.ring.run(key, (own) => new SocketTurns(owner).run(key, event, own))
}

const UNREPEATED: Record<string, (chain: Chain) => Promise<unknown>> = {
  "a socket's handler": connect,
  "a task's call to self": ({ links, key }) => links.get(key).start('task'),
}
for (const [name, start] of Object.entries(UNREPEATED)) {
  t.test(`${name} continues after a single kill`, async (t) => {
    await withChain(['second'], 'is killed once', async (chain) => {
      await start(chain)
      await chain.world.sleep(5_000)
      t.same([runs, await chain.effects()], [1, [1, 1]])
    })
  })
}

t.test("a socket's handler takes down two members", async (t) => {
  await withChain(['other', 'second'], 'exits', async (chain) => {
    t.match([await connect(chain), chain.exits.length], [{ code: 'CALL_LOST' }, 2])
  })
})
