import { readFileSync } from 'node:fs'
import t from 'tap'
import { Entity, EntityTask, entities } from '../../../lib/entities/index.js'
import { withMembers } from '../members.js'

// Tests custom stores that were written for a single table.

/** One object is both the store and the table of the type that was opened last. */
class SwitchingStore {
  constructor(database) {
    this.database = database
  }
  open({ type }) {
    this.rows = this.database[type] ??= new Map()
    return this
  }
  async load(key) {
    return this.rows.get(key)
  }
  async commit(key, etag, row) {
    if (this.rows.get(key)?.etag !== etag) return false
    if (row === null) this.rows.delete(key)
    else if (row !== undefined) this.rows.set(key, row)
    return true
  }
  async due(now) {
    return { keys: [...this.rows.keys()].filter((key) => this.rows.get(key).wakeAt <= now) }
  }
  async keys({ cursor = '' }) {
    const keys = [...this.rows.keys()]
      .filter((key) => key > cursor)
      .sort()
      .slice(0, 2)
    return { keys, cursor: keys[1] }
  }
}

/** A correct store, unless `check` throws for a key. */
const separate = (database, check = () => {}) => ({
  open(context) {
    const table = new SwitchingStore(database).open(context)
    return {
      load: async (key) => (check(key), table.load(key)),
      commit: async (key, ...rest) => (check(key), table.commit(key, ...rest)),
      due: (now) => table.due(now),
      keys: (page) => table.keys(page),
    }
  },
})

class Account extends Entity {
  state = 0
  job = new EntityTask(
    this,
    'job',
    () => {},
    () => void this.state++,
  )
  add(amount) {
    return (this.state += amount)
  }
  start() {
    this.job.start()
  }
}

let seed = 0
/** Runs one host. */
async function serve(store, body) {
  await withMembers(
    1,
    async (members, world) => {
      const [accounts] = await members.open('accounts', Account, { store })
      await world.sleep(2_000)
      await body(accounts, world)
    },
    ++seed,
  )
}

t.test('a store that accepts only integer keys runs its tasks', async (t) => {
  await serve(separate({}, BigInt), async (accounts, world) => {
    await accounts.get('7').start()
    await world.sleep(5_000)
    t.equal(await accounts.get('7').add(0), 1)
  })
})

t.test('a store that lists keys but loads none does not lose its pause', async (t) => {
  let isDown = false
  const store = separate({}, () => {
    if (isDown) throw new Error('the database is down')
  })
  await serve(store, async (accounts) => {
    await accounts.tasks.pause()
    await accounts.get('7').start()
  })
  isDown = true
  await serve(store, async (accounts, world) => {
    isDown = false
    await world.sleep(70_000)
    t.equal(await accounts.get('7').add(0), 0)
  })
})

t.test('the steps for a reused table recover the rows under both names', async (t) => {
  const [code] = /async function recoverRows[^]*?(?=```)/.exec(readFileSync('CHANGELOG.md', 'utf8'))
  const recoverRows = new Function(`return ${code.trim()}`)()
  const database = {}
  const store = separate(database)
  const add = (accounts, keys, amount) =>
    Promise.all(keys.map((key) => accounts.get(key).add(amount)))
  await serve(store, (accounts) => add(accounts, ['old', 'combined', 'replaced'], 100))
  // The release 0.8.0 accepts a switching store, and stores the entities among their rules.
  const switched = new SwitchingStore(database)
  await serve({ open: (context) => Object.create(switched.open(context)) }, async (accounts) => {
    t.same(await add(accounts, ['new', 'combined', 'replaced'], 5), [5, 5, 5])
    await accounts.tasks.pause()
    await accounts.get('new').start()
  })

  const before = structuredClone(database)
  await recoverRows(new SwitchingStore(database), 'accounts')
  t.same(database, before, 'the function changes nothing until the store is corrected')
  const conflicts = await recoverRows(store, 'accounts')
  t.same(await recoverRows(store, 'accounts'), conflicts, 'the function can be repeated')
  const claim = await store.open({ type: 'accounts' }).load('gyre:cluster')
  t.equal(claim, undefined, 'the name of the cluster does not become an entity')
  const [combined, { key, older, newer }] = conflicts
  await store.open({ type: 'accounts' }).commit(key, older.etag, newer)
  await serve(store, async (accounts, world) => {
    await accounts.get(combined.key).add(JSON.parse(combined.newer.data).state)
    t.same(await add(accounts, ['old', 'new', 'combined', 'replaced'], 0), [100, 5, 105, 5])
    await accounts.tasks.resume()
    await world.sleep(10_000)
    t.equal(await accounts.get('new').add(0), 6, 'the task and its pause have survived')
  })
})

t.test('a store that returns one table for two types is rejected', async (t) => {
  await withMembers(1, async ({ clusters: [cluster] }) => {
    t.throws(() => entities(cluster, 'accounts', Account, { store: new SwitchingStore({}) }), {
      code: 'BAD_OPTION',
      message: /for "accounts" and "gyre:rules:accounts".*#recover-the-rows-of-a-reused-table$/,
    })
    const correct = separate({})
    const table = correct.open({ type: 'any' })
    const store = { open: (to) => (to.type.startsWith('gyre:') ? correct.open(to) : table) }
    entities(cluster, 'accounts', Account, { store })
    t.throws(() => entities(cluster, 'wallets', Account, { store }), /"accounts" and "wallets"/)
  })
})
