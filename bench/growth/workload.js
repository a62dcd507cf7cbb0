// Counts what a cluster of one size spends on each kind of work, in the simulator.
import { countingDatabase } from './database.js'

const KEYS_PER_HOST = 20
const WAITING_TASKS_PER_HOST = 20
/** The operations per second of each host. */
const RATES = { call: 20, job: 5, alarm: 5, deploy: 2 }
const PHASE_MS = 2_000
const IDLE_MS = 10_000
/** The time within which all hosts start. */
const START_MS = 2_000
/** The time after which a change of the members causes no more work. */
const SETTLE_MS = 7_000
const TIMEOUT_MS = 120_000

const range = (count) => Array.from({ length: count }, (_, at) => at)

function defineItem({ Entity, EntityTask }, done) {
  const hold = ({ signal }) => new Promise((end) => signal.addEventListener('abort', end))
  return class Item extends Entity {
    state = { count: 0, text: ''.padEnd(200, '.') }
    job = new EntityTask(
      this,
      'job',
      () => 1,
      () => void done.add(this.key),
    )
    blocked = new EntityTask(this, 'blocked', hold, () => {})
    add() {
      return ++this.state.count
    }
    submit() {
      this.job.start()
    }
    block() {
      this.blocked.start()
    }
    remind() {
      this.setAlarm(Date.now() + 3_000)
    }
    alarm() {
      done.add(this.key)
    }
  }
}

/** The hosts of one simulated world, with the counters of their traffic. */
class Fleet {
  /** The running hosts, oldest first. */
  hosts = []
  failedCalls = 0
  started = 0

  constructor(world, open, database) {
    Object.assign(this, { world, open, database, sent: Array(world.nodes).fill(0) })
    const judge = ({ source, length }) => ((this.sent[source] += length), 0)
    world.rule({ cuts: () => false, judge })
  }

  async start() {
    const { world, hosts } = this
    const index = this.started++
    const seeds = hosts.slice(-3).map(({ node }) => node.endpoint)
    const cluster = await world.join(index, { seeds: seeds.length > 0 ? seeds : undefined })
    const node = world.node(index)
    const host = { index, node, cluster, items: node.run(() => this.open(cluster)) }
    hosts.push(host)
    return host
  }

  untilReady(hosts) {
    return this.world.until(() => hosts.every((one) => one.cluster.readiness().ready), TIMEOUT_MS)
  }

  async replaceOldest() {
    await this.untilReady([await this.start()])
    const { index, node, cluster } = this.hosts.shift()
    await node.run(() => cluster.leave())
    this.world.kill(index)
  }

  call({ node, items }, key, method) {
    return node.run(() => items.get(key)[method]()).catch(() => void this.failedCalls++)
  }

  /** Makes the hosts take turns in calling `method` at `rate` each, until `isOver`. Returns the number of calls. */
  async load(rate, method, keyOf, isOver) {
    const { world, hosts } = this
    const calls = []
    const startedAt = world.now
    const perMs = (rate * hosts.length) / 1_000
    while (!isOver(world.now - startedAt)) {
      await world.sleep(10)
      while (calls.length < (world.now - startedAt) * perMs)
        calls.push(this.call(hosts[calls.length % hosts.length], keyOf(calls.length), method))
    }
    await Promise.all(calls)
    return calls.length
  }

  /** Returns the counts of `work`, divided by the number that it resolves with. */
  async costOf(work) {
    const read = () => ({ bytes: this.sent.reduce((a, b) => a + b), ...this.database?.counts })
    const before = read()
    const count = await work()
    const costs = Object.entries(read()).map(([name, n]) => [name, (n - before[name]) / count])
    return Object.fromEntries(costs)
  }
}

/**
 * `gyre` has the exports of `gyre/sim` and `gyre/entities`. The deploy replaces `replacements` hosts, one
 * at a time.
 */
export function measureGrowth(gyre, { hosts, store, replacements, slots, seed = 1 }) {
  return gyre.simulate({ nodes: hosts + replacements, seed, checks: false }, async (world) => {
    const done = new Set()
    const Item = defineItem(gyre, done)
    const database = store === 'database' ? countingDatabase() : undefined
    const options = {
      store: database?.store ?? gyre.memoryStore(),
      maxTasks: 1,
      ring: { slots, drainMs: 100 },
    }
    const open = (cluster) => gyre.entities(cluster, 'items', Item, options)
    const fleet = new Fleet(world, open, database)
    const randomKey = () => `key ${Math.floor(Math.random() * KEYS_PER_HOST * hosts)}`
    const forPhase = (elapsedMs) => elapsedMs >= PHASE_MS
    const background = (name, method) => async () => {
      done.clear()
      const count = await fleet.load(RATES[name], method, (n) => `${name} ${n}`, forPhase)
      await world.until(() => done.size === count, TIMEOUT_MS)
      return count
    }

    await fleet.start()
    const startLater = () => world.sleep(START_MS * Math.random()).then(() => fleet.start())
    await Promise.all(range(hosts - 1).map(startLater))
    await fleet.untilReady(fleet.hosts)
    await world.sleep(SETTLE_MS)
    const start = { bytes: Math.max(...fleet.sent) }

    const idle = await fleet.costOf(() => world.sleep(IDLE_MS).then(() => (hosts * IDLE_MS) / 1e3))
    // The first calls create the entities, and open the connections between the hosts.
    await fleet.load(RATES.call, 'add', randomKey, (elapsedMs) => elapsedMs >= 3 * PHASE_MS)
    const call = await fleet.costOf(() => fleet.load(RATES.call, 'add', randomKey, forPhase))
    const job = await fleet.costOf(background('job', 'submit'))
    const alarm = await fleet.costOf(background('alarm', 'remind'))

    const tasks = range(WAITING_TASKS_PER_HOST * hosts)
    await Promise.all(tasks.map((n) => fleet.call(fleet.hosts[n % hosts], `task ${n}`, 'block')))
    const deploy = await fleet.costOf(async () => {
      let isOver = false
      const calls = fleet.load(RATES.deploy, 'add', randomKey, () => isOver)
      for (let count = 0; count < replacements; count++) {
        await fleet.replaceOldest()
        await world.sleep(SETTLE_MS)
      }
      isOver = true
      await calls
      return replacements
    })
    // A complete deploy has as many replacements as hosts, and the number of tasks grows likewise.
    deploy.listed &&= deploy.listed / WAITING_TASKS_PER_HOST
    return { hosts, store, start, idle, call, job, alarm, deploy, failedCalls: fleet.failedCalls }
  })
}
