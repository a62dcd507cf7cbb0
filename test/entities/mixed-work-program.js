// The program of hidden-classes.release.real.test.ts. Three members run every kind of work once for each key.
//
//     node mixed-work-program.js KEYS [DATABASE_URL]
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { Entity, EntityLog, EntityTask, entities, memoryStore } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'

const CALLERS = 20
/** Each key has two tasks, a message and an alarm. */
const PIECES_OF_WORK = 4

const [keys, url] = process.argv.slice(2)
const types = []
const finished = new Set()

async function work({ self, broadcast }) {
  broadcast('started')
  await self.add()
}

class Order extends Entity {
  state = { count: 0 }
  log = new EntityLog(this, 'log')
  shared = new EntityTask(this, 'shared', work, () => this.finish('shared'), { runOn: 'any' })
  local = new EntityTask(this, 'local', work, () => this.finish('local'))

  start() {
    this.shared.start()
    this.local.start()
    this.setAlarm(Date.now())
    this.send(types[this.env], `${this.key} receiver`).finish('message')
    this.log.append('started')
  }

  alarm() {
    return this.finish('alarm')
  }

  async finish(kind) {
    await types[this.env].get(`${this.key} total`).add()
    finished.add(`${this.key} ${kind}`)
  }

  add() {
    this.state.count++
  }
}

async function openStore() {
  const { Pool } = await import('pg')
  return postgresStore({ pool: new Pool({ connectionString: url }) })
}

const seeds = []
for (const env of [0, 1, 2]) {
  const store = url ? await openStore() : memoryStore()
  const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [...seeds] })
  seeds.push(cluster.self.endpoint)
  // With so few places, some tasks wait, and some run on other members.
  types.push(entities(cluster, 'orders', Order, { env, store, maxTasks: 5, timeoutMs: 60_000 }))
}

async function startOrders(_, caller) {
  const type = types[caller % types.length]
  for (let key = caller; key < keys; key += CALLERS) await type.get(`order ${key}`).start()
}

await Promise.all(Array.from({ length: CALLERS }, startOrders))
while (finished.size < PIECES_OF_WORK * keys) await sleep(50)
process.exit()
