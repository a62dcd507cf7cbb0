import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'
import { Members, type World, never, sleep } from '../members.js'

// Members 0 and 1 host the entities that start the work, and all other members host the targets.

let crash: (index: number) => unknown
class Target extends Entity<any> {
  state: unknown[] = []
  async take(value: unknown) {
    if (value === 'poison') await crash(this.env.id)
    return this.state.push(value)
  }
  read() {
    return this.state
  }
}
class Source extends Entity<any> {
  state = 0
  task = new EntityTask(this, 'task', () => {}, this.nest)
  startTask() {
    this.task.start()
  }
  post(values: unknown[]) {
    for (const value of values) this.send<Target>(this.env.targets, 't').take(value)
  }
  nest() {
    return this.env.targets.get('t').take('poison')
  }
  postNest() {
    this.send<Source>(this.env.sources, 'relay').nest()
  }
  schedule() {
    this.setAlarm(Date.now())
  }
  alarm() {
    return this.nest()
  }
}

async function withMembers(nodes: number, body: (members: Members, world: World) => Promise<void>) {
  await simulate({ nodes, seed: 1 }, async (world) => {
    const join = (_: unknown, i: number) => world.join(i, { roles: [i < 2 ? 'source' : 'target'] })
    const clusters = await Promise.all(Array.from({ length: nodes }, join))
    await world.sleep(2_000)
    await body(new Members(world, clusters), world)
  })
}

async function setUp(members: Members, world: World, hangs = false) {
  const exits: number[] = []
  crash = (index) => {
    exits.push(Date.now())
    if (hangs) world.stall(index, 3_600_000)
    else world.kill(index)
    return never()
  }
  const targets = await members.open('targets', Target, { ring: { slots: 4, role: 'target' } })
  const sources = await members.open('sources', Source, { ring: { slots: 4, role: 'source' } })
  return { exits, sources, source: sources[0].get('s'), target: targets[0].get('t') }
}

for (const hangs of [false, true]) {
  t.test(`a call fails once two owners have ${hangs ? 'hung' : 'died'}`, async (t) => {
    await withMembers(6, async (members, world) => {
      const { exits, target } = await setUp(members, world, hangs)
      await t.rejects(target.take('poison'), { code: 'CALL_LOST', message: /two owners died/ })
      t.same([exits.length, await target.take('next')], [2, 1])
    })
  })
}

t.test('an owner that is restarted immediately is not taken for a survivor', async (t) => {
  await withMembers(4, async (members, world) => {
    const { exits, target } = await setUp(members, world)
    const exit = crash
    crash = (index) => {
      world.at(world.now + 200, async () => {
        members.clusters[index] = await world.join(index, { roles: ['target'] })
        const options = { env: { id: index }, ring: { slots: 4, role: 'target' } }
        members.openOn(index, 'targets', Target, options)
      })
      return exit(index)
    }
    await t.rejects(target.take('poison'), { code: 'CALL_LOST', message: /two owners died/ })
    t.equal(exits.length, 2)
  })
})

t.test('an owner that was already dead when a call started is not counted', async (t) => {
  await withMembers(5, async (members, world) => {
    const { exits, target } = await setUp(members, world)
    const exit = crash
    const first = await new Promise<number>((resolve) => {
      crash = resolve
      void target.take('poison')
    })
    await world.sleep(100)
    world.kill(first)
    await world.sleep(20)
    crash = (index) => (exits.length === 0 ? exit(index) : undefined)
    // Both requests wait for a connection that is never opened.
    const earlier = target.read()
    await world.sleep(1)
    t.same([await target.take('poison'), exits.length], [2, 1])
    await earlier
  })
})

const STARTS: Record<string, (source: any) => Promise<unknown>> = {
  'a message in a batch': (source) => source.post([1, 2, 3, 'poison', 4]),
  'the nested call of an alarm': (source) => source.schedule(),
  'the nested call of a message': (source) => source.postNest(),
  "the nested call of a task's callback": (source) => source.startTask(),
}
for (const [name, start] of Object.entries(STARTS)) {
  t.test(`${name} ends two members, and is then retried slowly`, async (t) => {
    await withMembers(7, async (members, world) => {
      const { exits, source, target } = await setUp(members, world)
      await start(source)
      await world.sleep(9_000)
      t.equal(exits.length, 2)
      await world.sleep(100_000)
      t.equal(exits.length, 3)
      t.match(
        members.faults.map(({ message }) => message).join(),
        /may have caused that|two owners/,
      )
      crash = () => {}
      await world.sleep(70_000)
      t.same(await target.read(), name.includes('batch') ? [1, 2, 3, 'poison', 4] : ['poison'])
    })
  })
}

t.test('a new owner counts the messages that it inherits before it delivers them', async (t) => {
  await withMembers(4, async (members, world) => {
    const { sources, source } = await setUp(members, world)
    const owner = sources.findIndex(({ ring }) => ring.owns('s'))
    const outbox = async () => JSON.parse((await members.row('sources', 's'))!.data).outbox
    crash = () => sleep(4_000)
    await source.post(['poison', 'next'])
    await world.sleep(100)
    t.equal((await outbox())[0].attempts, undefined)
    world.kill(owner)
    await world.sleep(2_500)
    t.match(await outbox(), [{ attempts: 1 }, { attempts: 1 }])
    await world.sleep(3_000)
    t.equal(await outbox(), undefined)
    t.match((await members.row('targets', 't'))?.data, '"state":["poison","next"]')
  })
})

t.test('an inherited message is still counted after its predecessor has timed out', async (t) => {
  await withMembers(4, async (members, world) => {
    const { exits, sources, source } = await setUp(members, world)
    const [exit, endsAt] = [crash, Date.now() + 36_000]
    // The first message is slow until `endsAt`, and the second one then ends its process.
    crash = (index) => (Date.now() < endsAt ? sleep(endsAt - Date.now()) : exit(index))
    await source.post(['poison', 'poison'])
    await world.sleep(100)
    world.kill(sources.findIndex(({ ring }) => ring.owns('s')))
    await world.sleep(44_000)
    t.equal(exits.length, 1)
  })
})
