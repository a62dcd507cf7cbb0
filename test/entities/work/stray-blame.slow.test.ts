import t from 'tap'
import { Entity, EntityTask } from '../../../lib/entities/index.js'
import { containStrayError } from '../../../lib/entities/internal.js'
import { never, withMembers } from '../members.js'

/** Raises a rejection that a listener of the application receives. */
let stray: (member: number) => void
const ticks: number[] = []

class Careless extends Entity<{ id: number }> {
  state = 0
  task = new EntityTask(this, 'task', ({ env }: any) => (stray(env.id), never()))
  shared = new EntityTask(this, 'shared', ({ env }: any) => (stray(env.id), never()), undefined, {
    runOn: 'any',
  })
  callback = new EntityTask(
    this,
    'callback',
    () => {},
    () => {
      stray(this.env.id)
      throw new Error('failed')
    },
  )
  start(what: 'task' | 'shared' | 'callback' | number) {
    if (typeof what === 'string') this[what].start()
    else this.setAlarm(Date.now() + (this.state = what))
  }
  alarm() {
    if (this.key === 'healthy') ticks.push(Date.now())
    else stray(this.env.id)
    if (this.state > 0) this.start(this.state)
  }
}

for (const [title, what, ms, expected] of [
  ['a recurring alarm', 200, 40_000, 3],
  ['an alarm whose period exceeds the first delay', 15_000, 80_000, 3],
  ['an alarm that does not recur', 0, 5_000, 1],
  ['a task', 'task', 30_000, 3],
  ['a task that can run on any member', 'shared', 30_000, 3],
  ['a callback', 'callback', 40_000, 3],
] as const) {
  t.test(`a leave after a stray error counts as a crash of ${title}`, async (t) => {
    await withMembers(5, async (members, world) => {
      const types = await members.open('careless', Careless, { ring: { slots: 1 } })
      const left = new Set<number>()
      stray = (member) => {
        containStrayError(new Error('forgotten'), true, true)
        left.add(member)
        world.after(10, () => void members.clusters[member].leave())
      }
      ticks.length = 0
      await types[0].get('healthy').start(500)
      await types[0].get('a').start(what)
      await world.sleep(ms)
      t.equal(left.size, expected)
      t.ok(
        ticks.every((time, at) => (ticks[at + 1] ?? Date.now()) - time < 4_000),
        'the other alarm is not delayed',
      )
    })
  })
}

t.test('an exit on the second stray error of a recurring alarm counts as a crash', async (t) => {
  await withMembers(5, async (members, world) => {
    const types = await members.open('careless', Careless)
    const warned = new Set<number>()
    stray = (member) => {
      containStrayError(new Error('forgotten'), true, true)
      if (warned.has(member)) world.kill(member)
      warned.add(member)
    }
    await types[0].get('a').start(200)
    await world.sleep(40_000)
    t.equal(warned.size, 3)
  })
})

t.test('an alarm whose stray errors are only logged stays punctual through deploys', async (t) => {
  await withMembers(3, async (members, world) => {
    const types = await members.open('careless', Careless)
    const times: number[] = []
    stray = () => times.push(Date.now()) && containStrayError(new Error('logged'), true, true)
    await types[0].get('a').start(500)
    for (let leaves = 0; leaves < 2; leaves++) {
      await world.sleep(20_000)
      await members.clusters[types.findIndex(({ ring }) => !ring.closed && ring.owns('a'))].leave()
    }
    await world.sleep(5_000)
    t.ok(times.every((time, at) => (times[at + 1] ?? Date.now()) - time < 4_000))
  })
})

t.test('a leave long after a stray error is an ordinary handoff', async (t) => {
  await withMembers(2, async (members, world) => {
    const types = await members.open('careless', Careless)
    const owner = types.findIndex(({ ring }) => ring.owns('a'))
    stray = () => containStrayError(new Error('forgotten'), true, true)
    await types[0].get('a').start('task')
    await world.sleep(16_000)
    await members.clusters[owner].leave()
    await world.sleep(2_000)
    t.match(await types[1 - owner].inspect('a'), { tasks: [{ attempt: 2, crashes: 0 }] })
  })
})
