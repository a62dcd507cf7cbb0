// Prints the live heap in kB that each further idle type takes on a member that owns all its slots.
// The arguments are the folder of a gyre build and, for PostgreSQL instead of the memory store, a URL.
import pg from 'pg'
import { SHARED_KEYS, loadBuild } from '../entities/build.js'
import { sleep } from '../report.js'

const TYPES = 25
/** Each type has looked for due work after this time. */
const POLL_MS = 1_500
const [build, connectionString] = process.argv.slice(2)
const { joinCluster, Entity, entities, memoryStore, postgresStore } = await loadBuild(build)

class Counter extends Entity {
  state = { count: 0 }
  add() {
    this.state.count++
  }
}

const cluster = await joinCluster({ bind: '127.0.0.1:0', keys: SHARED_KEYS })
const pool = new pg.Pool({ connectionString, max: 1 })
const store = connectionString
  ? postgresStore({ query: (text, values) => pool.query(text, values) })
  : memoryStore({ minMembers: 1 })
let types = 0

async function heapBytesWith(count) {
  while (types < count) await entities(cluster, `type${types++}`, Counter, { store }).get('a').add()
  await sleep(POLL_MS)
  globalThis.gc()
  return process.memoryUsage().heapUsed
}

const first = await heapBytesWith(1)
console.log(Math.round(((await heapBytesWith(TYPES)) - first) / (TYPES - 1) / 1_000))
process.exit()
