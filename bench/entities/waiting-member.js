// Queues tasks behind one that never ends, and prints what the member then reads in one minute.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { SHARED_KEYS, loadBuild } from './build.js'

const { system, address, folder, tasks } = JSON.parse(process.argv[2])
const gyre = await loadBuild(folder)
const require = createRequire(import.meta.url)

/** A new owner lists all rows for a few seconds, which is not part of the steady state. */
const SETTLE_MS = 7_000
const CALLERS = 250
const STORES = {
  memory: () => gyre.memoryStore(),
  sqlite: () => gyre.sqliteStore(address),
  redis() {
    const client = new (require('ioredis').Redis)({ path: address })
    return gyre.redisStore({
      evaluate: (script, keys, args) => client.eval(script, keys.length, ...keys, ...args),
    })
  },
  postgres() {
    const pool = new (require('pg').Pool)({ connectionString: address, max: 5 })
    return gyre.postgresStore({ query: (text, values) => pool.query(text, values) })
  },
}

class Job extends gyre.Entity {
  state = {}
  task = new gyre.EntityTask(this, 'task', () => new Promise(() => {}))
  start() {
    this.task.start()
  }
}

const counts = { listed: 0, loaded: 0, compared: 0 }

/** Modifies the table in place, because gyre recognises the memory store by the class of its tables. */
function count(table, method, name, rowsOf = () => 1) {
  const original = table[method].bind(table)
  table[method] = async (...args) => {
    const result = await original(...args)
    counts[name] += rowsOf(result)
    return result
  }
}

const store = STORES[system]()
const open = store.open.bind(store)
store.open = (context) => {
  const table = open(context)
  count(table, 'due', 'listed', ({ keys }) => keys.length)
  count(table, 'load', 'loaded')
  count(table, 'commit', 'compared')
  return table
}

const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS })
const jobs = gyre.entities(cluster, 'jobs', Job, { store, maxTasks: 1 })
let started = 0
await Promise.all(
  Array.from({ length: CALLERS }, async () => {
    while (started <= tasks) await jobs.get(`job-${started++}`).start()
  }),
)
await sleep(SETTLE_MS)
Object.assign(counts, { listed: 0, loaded: 0, compared: 0 })
await sleep(60_000)
const { waitingTasks } = cluster.status().adapters.find(({ name }) => name === 'jobs').gauges
if (waitingTasks !== tasks) throw new Error(`${waitingTasks} tasks are waiting instead of ${tasks}`)
process.stdout.write(JSON.stringify(counts), () => process.exit())
