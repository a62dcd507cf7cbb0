import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import t from 'tap'
import { EmbeddedDatabases } from '../../../../sim/simulate/processes/embedded-databases.js'
import { cleanupsFinished } from '../../../../sim/simulate/context/real-cleanup.js'
import { simulate } from '../../../../sim/simulate/simulate.js'
import { entryOf } from '../../exec/programs.js'

const require = createRequire(import.meta.url)
const load = (name) => `require(${JSON.stringify(require.resolve(name))})`

// Each program prints the number of its predecessors' commits, commits once, and leaves work unfinished.

const sqlite = (Database) => `
  class Store extends ${Database} {}
  new Store(':memory:').close()
  const db = new Store(__dirname + '/data', { timeout: 0 })
  db.exec('create table if not exists starts (a); insert into starts values (1)')
  console.log([...db.prepare('select * from starts').iterate()].length - 1)
  db.exec('begin; insert into starts values (2)')
  db.prepare('select * from starts').iterate().next()
  process.on('SIGTERM', () => { try { process.exit() } finally { db.exec('commit') } })
  setInterval(() => db, 1000)`

const level = (name) => `
  const db = new (${load(name)}.ClassicLevel)(__dirname + '/data')
  db.open().then(async () => {
    await db.close()
    await db.open()
    const { length } = await db.keys().all()
    await db.put(String(length), 'committed')
    console.log(length)
    await db.iterator({ snapshot: db.snapshot?.() }).next()
  }, (error) => console.log(error.cause.code))
  process.on('SIGTERM', () => {
    db.iterator().next().then(() => require('fs').rmSync(__dirname + '/data', { recursive: true }))
    try { process.exit() } finally { db.put('late', 'written by a dead process') }
  })
  setInterval(() => db, 1000)`

const PROGRAMS = {
  'classic-level': level('classic-level'),
  'classic-level 1': level('classic-level-1'),
  'node:sqlite': sqlite(`require('node:sqlite').DatabaseSync`),
  'better-sqlite3': sqlite(load('better-sqlite3')),
}

for (const [name, code] of Object.entries(PROGRAMS)) {
  t.test(`each way to end a process releases the locks of ${name}`, async (t) => {
    const entry = entryOf(t, { 'main.cjs': code })
    const output = []
    for (const faults of [['kill', 'crash', 'stop', 'start'], []]) {
      await simulate({ nodes: 1, program: (node) => node.exec(entry) }, async (world) => {
        for (const fault of faults) {
          await world.sleep(100)
          output.push(...world.node(0).output)
          await world[fault](0)
          if (fault !== 'start') world.start(0)
        }
        await world.sleep(100)
        output.push(...world.node(0).output)
      })
    }
    t.same(output, ['0', '1', '2', '3', '4', '5'])
  })
}

t.test('a paused process keeps its lock until the simulation has finished', async (t) => {
  const entry = entryOf(t, { 'main.cjs': level('classic-level') })
  await simulate({ nodes: 2 }, async (world) => {
    world.node(0).exec(entry)
    await world.sleep(100)
    world.stall(0, 1_000)
    for (let attempt = 0; attempt < 2; attempt++) {
      world.start(1)
      world.node(1).exec(entry)
      await world.sleep(100)
      t.same(world.node(1).output, ['LEVEL_LOCKED'])
    }
  })
  const db = new (require('classic-level').ClassicLevel)(join(dirname(entry), 'data'))
  t.equal(await db.get('0'), 'committed')
  await db.close()
})

t.test('a process closes only its own connections, after their open iterators', async (t) => {
  const closed = []
  class Statement {
    iterate(name) {
      this.busy = name !== 'finished'
      return { return: () => closed.push(name) }
    }
  }
  class Database {
    close = () => closed.push(this)
    prepare() {
      return new Statement()
    }
  }
  const addon = { Database, StatementIterator: Object }
  const [own, other] = [new EmbeddedDatabases(), new EmbeddedDatabases()]
  const [view, otherView] = [own, other].map((one) => one.viewOf('sqlite.node', addon))
  const [db] = [new view.Database(), new otherView.Database()]
  const builtIn = new (own.viewOf('node:sqlite', { DatabaseSync: Database }).DatabaseSync)()
  for (const name of ['finished', 'first', 'second']) db.prepare().iterate(name)
  view.isInitialized = true
  t.ok(otherView.isInitialized, 'the addon is initialised only once')
  t.equal(own.viewOf('sqlite.node', addon), view)
  t.equal(own.viewOf('other.node', Database), Database)
  own.dispose()
  t.same(closed, ['first', 'second', db, builtIn])
})

t.test('an exit inside a SQL function closes the database after the statement', async (t) => {
  class DatabaseSync {
    isOpen = true
    close = () => (this.isOpen = false)
    function() {}
  }
  const databases = new EmbeddedDatabases()
  const db = new (databases.viewOf('node:sqlite', { DatabaseSync }).DatabaseSync)()
  db.function()
  databases.dispose()
  t.ok(db.isOpen)
  await cleanupsFinished()
  t.notOk(db.isOpen)
})
