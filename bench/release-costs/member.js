// Runs all members of one service. They share a thread, so that the sizes of their batches do not depend
// on the scheduler. The argument is the folder of a gyre build.
import pg from 'pg'
import { SHARED_KEYS, loadBuild } from '../entities/build.js'
import { sleep } from '../report.js'
import { meter } from './meter.js'

const MEMBERS = 3
/** A prime that spreads consecutive calls over the keys, in the same order for both builds. */
const KEY_STRIDE = 7_919

const gyre = await loadBuild(process.argv[2], ['.', './entities', './postgres'])
const range = (length) => Array.from({ length }, (_, index) => index)

const row = (id) => ({ id, name: `item ${id}`, price: id + 0.5, tags: ['new', 'sale'] })
/** The large states. `rows` has about 500 kB, and the others about 100 kB. */
const SHAPES = {
  rows: () => range(7_500).map(row),
  dictionary: () => Object.fromEntries(range(1_300).map((id) => [`key-${id}`, row(id)])),
  irregular: () =>
    range(2_500).map((id) => ({ [`a${id % 97}`]: id, [`b${id % 89}`]: [id, { id }] })),
  numbers: () => range(150).map((id) => range(100).map((at) => id * at + 0.25)),
  text: () => 'a long text '.repeat(8_500),
  'numeric keys': () => range(3_500).map((id) => ({ 200: id, 404: 1, 500: 2 })),
  'numeric ids': () => Object.fromEntries(range(6_500).map((id) => [id * KEY_STRIDE, id])),
  'many keys': () =>
    range(20).map(() => Object.fromEntries(range(500).map((id) => [`k${id}`, id]))),
  'deep nesting': () => range(100).map(() => range(160).reduce((a) => ({ a }))),
}

/**
 * Each kind returns its class and options, or `register` if it has no class, and the following functions:
 * - `call` starts the operation with the given number.
 * - `drain` resolves once the given number of operations have finished, if they outlast their calls.
 * - `countEffects` returns how many operations have taken effect.
 * - `baseline` does the work with which the CPU time of the operation is compared, if there is any.
 */
const KINDS = {
  /** With `isNested`, a call also adds to a second counter, and the first counts only what that confirms. */
  counters({ keys, isNested }) {
    class Counter extends gyre.Entity {
      state = { count: 0 }
      add() {
        return ++this.state.count
      }
      async addBoth() {
        this.state.count = await this.env.type.get(`second ${this.key}`).add()
      }
      read() {
        return this.state.count
      }
    }
    async function countEffects(type) {
      let sum = 0
      const read = async (caller) => {
        for (let key = caller; key < keys; key += 100) {
          const count = await type.get(`k${key}`).read()
          sum += count
        }
      }
      await Promise.all(range(100).map(read))
      return sum
    }
    const method = isNested ? 'addBoth' : 'add'
    const call = (type, number) => type.get(`k${(number * KEY_STRIDE) % keys}`)[method]()
    return { Class: Counter, call, countEffects }
  },

  /** One large state for each key. Every call reads one number, and some calls also write. */
  documents({ shapes, writeEvery = Infinity }) {
    let writes = 0
    class Document extends gyre.Entity {
      state = { writes: 0 }
      use(isWrite) {
        this.state.content ??= SHAPES[this.key]()
        return isWrite ? ++this.state.writes : this.state.writes
      }
    }
    const texts = shapes.map((shape) => JSON.stringify(SHAPES[shape]()))
    function call(type, number) {
      const isWrite = (Math.floor(number / shapes.length) + 1) % writeEvery === 0
      if (isWrite) writes++
      return type.get(shapes[number % shapes.length]).use(isWrite)
    }
    async function countEffects(type) {
      const counts = await Promise.all(shapes.map((shape) => type.get(shape).use(false)))
      return started - writes + counts.reduce((a, b) => a + b)
    }
    const baseline = (number) => JSON.stringify(JSON.parse(texts[number % texts.length]))
    return { Class: Document, call, countEffects, baseline }
  },

  jobs() {
    const { complete, ...completions } = countCompletions()
    const run = async (_context, { number }) => number
    class Job extends gyre.Entity {
      state = {}
      work = new gyre.EntityTask(this, 'work', run, (end) => this.#finish(end), { runOn: 'any' })
      start(input) {
        this.work.start(input)
      }
      #finish({ status }) {
        if (status === 'completed') complete()
        this.destroy()
      }
    }
    return {
      Class: Job,
      options: { maxTasks: 50 },
      call: (type, number) => type.get(`job-${number}`).start({ number }),
      ...completions,
    }
  },

  /** The handlers wait until a round has added all its jobs, so that every key has a backlog. */
  queue({ keys }) {
    const { complete, drain, countEffects } = countCompletions()
    let added = Promise.withResolvers()
    const handle = () => added.promise.then(complete)
    return {
      register: (cluster, store) => gyre.queue(cluster, 'queue', handle, { store, maxTasks: 50 }),
      call: (type, number) => type.get(`k${number % keys}`).add({ number }),
      async drain(count) {
        added.resolve()
        await drain(count)
        added = Promise.withResolvers()
        // The last jobs are committed after their handlers have returned.
        await sleep(20)
      },
      countEffects,
    }
  },
}

function countCompletions() {
  let completed = 0
  let onCompleted
  return {
    complete() {
      completed++
      onCompleted?.()
    },
    drain(count) {
      return new Promise((resolve) => {
        onCompleted = () => completed >= count && resolve()
        onCompleted()
      })
    },
    countEffects: () => completed,
  }
}

let kind
let started = 0
const types = []

function isStable(cluster) {
  const { rings, adapters } = cluster.status()
  const [{ settled, unowned, moving, shares }] = rings
  const hasBackups = adapters.every(({ gauges }) => !gauges?.slotsWithoutBackup)
  const isSpread = shares.filter(({ owned }) => owned > 0).length === MEMBERS
  return cluster.readiness().ready && settled && unowned + moving === 0 && isSpread && hasBackups
}

const COMMANDS = {
  async open({ url, ...service }) {
    kind = KINDS[service.kind](service)
    const clusters = []
    for (const index of range(MEMBERS)) {
      const seeds = clusters.map(({ self }) => self.endpoint)
      const cluster = await gyre.joinCluster({
        id: `m${index}`,
        bind: '127.0.0.1:0',
        keys: SHARED_KEYS,
        seeds,
      })
      const pool = url && new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 })
      const store = pool ? gyre.postgresStore({ pool }) : gyre.memoryStore()
      const env = {}
      env.type =
        kind.register?.(cluster, store) ??
        gyre.entities(cluster, service.kind, kind.Class, { ...kind.options, store, env })
      types.push(env.type)
      clusters.push(cluster)
    }
    while (!clusters.every(isStable)) await sleep(50)
  },

  /** Runs a load, and returns its total costs. */
  async run({ callers, count, pauseMs }) {
    const end = started + count
    async function keepCalling(caller) {
      // oxlint-disable-next-line no-unmodified-loop-condition
      while (started < end) {
        await kind.call(types[caller % MEMBERS], started++)
        if (pauseMs !== undefined) await sleep(pauseMs)
      }
    }
    const costs = await meter(async () => {
      await Promise.all(range(callers).map(keepCalling))
      await kind.drain?.(end)
    })
    if (kind.baseline === undefined) return costs
    const baseline = await meter(() => range(count).forEach(kind.baseline))
    // The caller divides each cost by the number of operations.
    return { ...costs, cpuPerBaseline: (count * costs.cpuMicros) / baseline.cpuMicros }
  },

  async audit() {
    const effects = await kind.countEffects(types[0])
    if (effects !== started) throw new Error(`${started} operations have had ${effects} effects`)
  },
}

process.on('message', async ({ id, command, args }) => {
  try {
    process.send({ id, result: await COMMANDS[command](args) })
  } catch (error) {
    process.send({ id, error: error.stack })
  }
})
process.on('disconnect', () => process.exit())
