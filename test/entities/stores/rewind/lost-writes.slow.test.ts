import t from 'tap'
import { runOperation } from '../../../../lib/entities/backups/index.js'
import {
  Entity,
  EntityLog,
  type EntityStore,
  type RegisteredEntities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import { publicOpen } from '../../../../lib/entities/stores/built-in-store.js'
import { type Members, keyOn, withMembers } from '../../members.js'
import { RewindingDatabase } from './rewinding-database.js'

class Diary extends Entity {
  state = 0
  entries = new EntityLog<string>(this, 'entries')
  add(): number {
    return ++this.state
  }
  fillPage(): void {
    this.entries.append('x'.repeat(9_000))
  }
}
type Diaries = RegisteredEntities<Diary>

const marksIn = (database: RewindingDatabase): string[] => {
  return database.dataOf('gyre:tokens').flatMap(([key]) => (key.includes('/') ? [key] : []))
}
const lossesOn = ({ clusters }: Members, index: number): string[] => {
  const { troubles } = clusters[index].status()
  return troubles.filter(({ code }) => code === 'ENTITIES_LOST').map(({ message }) => message)
}
/** Returns the start and the end of the period that a message names. */
const periodOf = (message: string): number[] => message.match(/\S+Z/g)!.map(Date.parse)

function pooled(database: RewindingDatabase): EntityStore {
  return { shared: true, open: publicOpen({ isPooled: true, open: database.connect(true).open }) }
}

t.test('the report names the period from the newest surviving mark of any host', (t) => {
  return withMembers(2, async (members, world) => {
    const database = new RewindingDatabase(world)
    const hosts = [0, 1].map((at) => {
      return members.openOn(at, 'diaries', Diary, { store: database.connect(true) })
    })
    const write = async (host: Diaries, ms: number): Promise<void> => {
      await host.get(keyOn(host)).add()
      await world.sleep(ms)
    }
    await world.sleep(7_000)
    await write(hosts[0], 100_000)
    const [keptAt, cutAt] = [Date.now(), world.now + 500]
    await write(hosts[1], 20_000)
    await Promise.all(hosts.map((host) => write(host, 10_000)))
    const restoredAt = Date.now()
    database.rewind(cutAt)
    await world.sleep(5_000)
    t.same(lossesOn(members, 0), lossesOn(members, 1))
    const [from, until] = periodOf(lossesOn(members, 0)[0])
    t.ok(from > keptAt - 1_000 && from <= keptAt + 500, `${from - keptAt} ms`)
    t.ok(until >= restoredAt && until <= restoredAt + 5_000, `${until - restoredAt} ms`)

    await world.sleep(60_000)
    await write(hosts[0], 1_000)
    await write(hosts[0], 1_000)
    database.rewind(world.now - 1_500)
    await world.sleep(5_000)
    const [start, end] = periodOf(lossesOn(members, 0)[0])
    t.ok(start === from && end > until + 60_000, 'the problem covers both losses')
    t.ok(periodOf(members.faults.at(-1)!.message)[0] > until, 'the fault covers only its own loss')
  })
})

t.test('after an acknowledgement, the report starts with the next loss', (t) => {
  return withMembers(1, async (members, world) => {
    const database = new RewindingDatabase(world)
    const diary = members.openOn(0, 'diaries', Diary, { store: database.connect(true) }).get('a')
    const lose = async (): Promise<number[]> => {
      for (const _ of [1, 2]) await diary.add().then(() => world.sleep(10_000))
      database.rewind(world.now - 15_000)
      await world.sleep(5_000)
      return periodOf(lossesOn(members, 0)[0])
    }
    const [, until] = await lose()
    await runOperation(members.clusters[0], 'diaries', 'acknowledge', {})
    t.same(lossesOn(members, 0), [])
    t.ok((await lose())[0] >= until - 1_000)
  })
})

t.test('an acknowledgement also clears the report of the memory store', (t) => {
  return withMembers(3, async (members, world) => {
    await members.open('diaries', Diary, { store: memoryStore({ backups: 0 }) })
    await world.sleep(3_000)
    world.kill(2)
    await world.until(() => members.faults.length === 2, 30_000)
    const cleared = [0, 1].map((at) => world.node(at).id)
    const result = await runOperation(members.clusters[0], 'diaries', 'acknowledge', {})
    t.same([result, lossesOn(members, 0), lossesOn(members, 1)], [{ cleared, silent: [] }, [], []])
  })
})

t.test('the types of a pooled store share a mark, and a loss repairs them all', (t) => {
  return withMembers(1, async (members, world) => {
    const database = new RewindingDatabase(world)
    const store = pooled(database)
    const types = ['a', 'b', 'c'].map((name) => members.openOn(0, name, Diary, { store }))
    await world.sleep(7_000)
    const watcher = await types[2].watch('idle', { resetMessage: 'reset' })
    for (const type of types.slice(0, 2)) await type.get('key').add()
    await world.sleep(1_000)
    t.equal(marksIn(database).length, 1)
    await types[0].close()
    const cutAt = world.now
    await types[1].get('key').add()
    await world.sleep(1_000)
    database.rewind(cutAt)
    t.equal((await watcher[Symbol.asyncIterator]().next()).value, 'reset')
    t.has(members.faults, [{ ring: 'b' }, { ring: 'c' }], 'the mark outlives its first type')

    await Promise.all(types.slice(1).map((type) => type.close()))
    await members.openOn(0, 'd', Diary, { store }).get('key').add()
    await world.sleep(1_000)
    t.equal(marksIn(database).length, 2, 'a later type starts a new mark')
  })
})

t.test('a wrapper of a pooled store keeps a mark for each type', (t) => {
  return withMembers(1, async (members, world) => {
    const database = new RewindingDatabase(world)
    const inner = pooled(database)
    const store: EntityStore = { ...inner, open: (context) => inner.open(context) }
    for (const name of ['a', 'b']) await members.openOn(0, name, Diary, { store }).get('key').add()
    await world.sleep(1_000)
    t.equal(marksIn(database).length, 2)
  })
})

const SHARDS = {
  'the shard of the pages': [['pages'], /^the shard that holds the log pages of .* between \d/],
  'the shard of the records': [['records'], /^the database of/],
  'both shards': [['pages', 'records'], /^the database of/],
} as const

for (const [name, [lost, message]] of Object.entries(SHARDS)) {
  t.test(`a loss on ${name} is reported once`, (t) => {
    return withMembers(1, async (members, world) => {
      const shards = { records: new RewindingDatabase(world), pages: new RewindingDatabase(world) }
      const open: EntityStore['open'] = (context) => {
        const isPages = (context.beside ?? context.type).startsWith('gyre:pages:')
        return shards[isPages ? 'pages' : 'records'].connect(true).open(context)
      }
      const diary = members.openOn(0, 'diaries', Diary, { store: { shared: true, open } }).get('a')
      await diary.fillPage()
      await world.sleep(2_000)
      const cutAt = world.now
      await diary.fillPage()
      await world.sleep(2_000)
      for (const shard of lost) shards[shard].rewind(cutAt)
      await world.sleep(20_000)
      t.match(members.faults, [{ code: 'STATE_LOST', message }])
      t.equal(members.faults.length, 1)
      t.match(lossesOn(members, 0), [message])
    })
  })
}

t.test('in one PostgreSQL database, the pages need no mark of their own', (t) => {
  return withMembers(1, async (members, world) => {
    const database = new RewindingDatabase(world)
    const store = { ...database.connect(true), description: 'the PostgreSQL table entities' }
    await members.openOn(0, 'diaries', Diary, { store }).get('a').fillPage()
    await world.sleep(2_000)
    t.equal(marksIn(database).length, 1)
  })
})
