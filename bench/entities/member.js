// One application process of the entities benchmark. The process loads its modules and then waits
// for commands from its parent, so that a replacement can be prepared before it is needed. Its
// argument is the folder of the gyre build that it uses.
import { openSync, readSync } from 'node:fs'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { Arrivals } from './arrivals.js'
import { loadBuild } from './build.js'
import { now } from './history.js'

const {
  joinCluster,
  Entity,
  entities,
  exportEntities,
  memoryStore,
  postgresStore,
  redisStore,
  sqliteStore,
} = await loadBuild(process.argv[2])
const require = createRequire(import.meta.url)
// If the parent has disconnected, this process is about to exit, so a failed send does not matter.
const send = (message) => process.send(message, () => {})
const pick = (count) => Math.floor(Math.random() * count)

/** An append-only list. Its contents show whether a write was lost or applied twice. */
class Log extends Entity {
  state = { ids: [], padding: '' }
  append(id) {
    return this.state.ids.push(id)
  }
  last() {
    return [this.state.ids.length, this.state.ids.at(-1) ?? null]
  }
  all() {
    return this.state.ids
  }
  fill(bytes) {
    this.state.padding = 'x'.repeat(bytes)
  }
  size() {
    return this.state.padding.length
  }
}

class Counter extends Entity {
  state = { count: 0 }
  add() {
    return ++this.state.count
  }
}

class Mailbox extends Entity {
  state = { count: 0 }
  receive(_text) {
    this.state.count++
  }
  post(to, count, bytes) {
    for (let i = 0; i < count; i++) this.send(handle, to).receive('x'.repeat(bytes))
  }
  count() {
    return this.state.count
  }
}

const CLASSES = { counter: Counter, mailbox: Mailbox }

function connectRedis(path, options) {
  const { Redis } = require('ioredis')
  return new Redis({ path, ...options })
}

/** The entity stores by name. `address` is the address of the store's server. */
const STORES = {
  memory: () => memoryStore(),
  sqlite: (file) => sqliteStore(file),
  redis(address) {
    const client = connectRedis(address)
    const evaluate = (script, keys, args) => client.eval(script, keys.length, ...keys, ...args)
    return redisStore({ evaluate })
  },
  postgres(address) {
    const pool = new (require('pg').Pool)({ connectionString: address, max: 5 })
    return postgresStore({ query: (text, values) => pool.query(text, values) })
  },
  /** Keeps rows only in this process. The tests use it to show that losses are detected. */
  forgetful() {
    const rows = new Map()
    const none = async () => ({ keys: [] })
    const commit = async (key, etag, row) => {
      if (rows.get(key)?.etag !== etag) return false
      if (row !== undefined) rows.set(key, row ?? undefined)
      return true
    }
    return { open: () => ({ load: async (key) => rows.get(key), commit, due: none, keys: none }) }
  },
}

function incrementUnderLock(client, replicas = 0) {
  const Redlock = require('redlock')
  redisClient = client
  const locks = new Redlock([client], { retryCount: -1, retryDelay: 5, retryJitter: 5 })
  return async (key) => {
    const lock = await locks.lock(`lock:${key}`, 30_000)
    const state = JSON.parse((await client.get(key)) ?? '{"count":0}')
    state.count++
    await client.set(key, JSON.stringify(state))
    if (replicas > 0) await client.wait(replicas, 0)
    await lock.unlock()
    return state.count
  }
}

/** Needs two round trips. `WATCH` applies to a connection, so each call in flight has its own. */
function incrementOptimistically({ connection }, name) {
  const idle = []
  return async (key) => {
    const client = idle.pop() ?? connectRedis(undefined, connection)
    const stored = `${name}:${key}`
    for (;;) {
      const [, [error, text]] = await client.pipeline().watch(stored).get(stored).exec()
      if (error) throw error
      const state = JSON.parse(text ?? '{"count":0}')
      state.count++
      if ((await client.multi().set(stored, JSON.stringify(state)).exec()) === null) continue
      idle.push(client)
      return state.count
    }
  }
}

/** Needs one round trip, but the logic must run inside Redis. */
function incrementInScript({ connection }, name) {
  const lua = `local state = cjson.decode(redis.call('GET', KEYS[1]) or '{"count":0}')
state.count = state.count + 1
redis.call('SET', KEYS[1], cjson.encode(state))
return state.count`
  redisClient = connectRedis(undefined, {
    ...connection,
    scripts: { add: { lua, numberOfKeys: 1 } },
  })
  return (key) => redisClient.add(`${name}:${key}`)
}

/** The peers by name. Each returns a function that increments a counter and returns its value. */
const PEERS = {
  redlock: (port) => incrementUnderLock(connectRedis(undefined, { host: '127.0.0.1', port })),
  'redlock-tls': (address) =>
    incrementUnderLock(connectRedis(undefined, { host: '127.0.0.1', ...address })),
  // Automatic pipelining batches the commands of concurrent callers, as gyre batches its calls.
  'redlock-tuned': (path) => incrementUnderLock(connectRedis(path, { enableAutoPipelining: true })),
  // The set-ups share their servers, so each set-up has its own keys.
  'redlock-custom'({ connection, replicas }, name) {
    const add = incrementUnderLock(connectRedis(undefined, connection), replicas)
    return (key) => add(`${name}:${key}`)
  },
  watch: incrementOptimistically,
  script: incrementInScript,
  workerd(address) {
    const pool = new (require('undici').Pool)(address)
    return async (key) => {
      const { statusCode, body } = await pool.request({ method: 'POST', path: `/${key}` })
      const text = await body.text()
      if (statusCode !== 200) throw new Error(`workerd responded with ${statusCode}: ${text}`)
      return Number(text)
    }
  },
}

let cluster, ring, getLog, increment, handle, table, listing, redisClient, arrivals
const faults = []

/** Runs `task` for the numbers from `from` up to `to`, in steps of `step`, 256 at a time. */
async function forEachNumber({ from = 0, to, step = 1 }, task) {
  let next = from
  const work = async () => {
    while (next < to) await task((next += step) - step)
  }
  await Promise.all(Array.from({ length: 256 }, work))
}

/** Calls random entities, and sends the operations to the parent as soon as they finish. */
const load = {
  keys: 0,
  isRunning: false,
  callers: [],
  sequence: 0,
  finished: [],
  async call() {
    const key = `k${pick(this.keys)}`
    const id = pick(4) === 0 ? undefined : `${process.pid}.${this.sequence++}`
    const operation = { key, id, start: now() }
    try {
      if (id === undefined) [operation.length, operation.last] = await getLog(key).last()
      else operation.length = await getLog(key).append(id)
    } catch (error) {
      operation.error = `${error.code}: ${error.message}`
    }
    operation.end = now()
    if (this.finished.push(operation) === 1) setImmediate(() => this.report())
  },
  report() {
    send({ operations: this.finished.splice(0) })
  },
}

/** Records the longest time between two ticks of a fast timer, and the most CPU time in such a gap. */
function watchEventLoop() {
  // This file counts only the main thread, whereas `process.cpuUsage` includes the garbage
  // collector's helper threads.
  const file = openSync('/proc/thread-self/schedstat', 'r')
  const buffer = Buffer.alloc(64)
  const cpuNow = () =>
    parseInt(buffer.toString('latin1', 0, readSync(file, buffer, 0, 64, 0))) / 1e6
  let [wall, cpu, longest] = [now(), cpuNow(), { wallMs: 0, cpuMs: 0, gcMs: 0 }]
  new PerformanceObserver((pauses) => {
    for (const { duration } of pauses.getEntries()) longest.gcMs = Math.max(longest.gcMs, duration)
  }).observe({ entryTypes: ['gc'] })
  setInterval(() => {
    const [previousWall, previousCpu] = [wall, cpu]
    ;[wall, cpu] = [now(), cpuNow()]
    longest.wallMs = Math.max(longest.wallMs, wall - previousWall)
    longest.cpuMs = Math.max(longest.cpuMs, cpu - previousCpu)
  }, 2)
  return () => {
    const result = longest
    longest = { wallMs: 0, cpuMs: 0, gcMs: 0 }
    return result
  }
}
let takeLongestBlock

function heapBytes() {
  globalThis.gc()
  globalThis.gc()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

const COMMANDS = {
  async join({ system, address, type, workload, types = 0, ...options }) {
    if (system in PEERS) return void (increment = PEERS[system](address, type))
    cluster = await joinCluster(options)
    cluster.on('fault', ({ code, message }) => faults.push(`${code}: ${message}`))
    cluster.handle('echo', ({ body }) => body)
    if (system === 'forward') {
      // The baseline keeps no state, so it shows the pause that failover itself causes.
      ring = cluster.ring(type)
      const route = ring.route('echo')
      route.handle(() => 0, { idempotent: true })
      const forward = (key) => route.forward(key, null, { idempotent: true })
      getLog = (key) => ({ append: () => forward(key), last: async () => [await forward(key)] })
      increment = forward
      return
    }
    let store = STORES[system](address)
    if (workload === 'rows') {
      const inner = store ?? memoryStore()
      const open = (context) => {
        const opened = inner.open(context)
        // gyre opens further tables later, for the pages of logs and for comparing the stores.
        table ??= opened
        return opened
      }
      store = { ...inner, open }
    }
    handle = entities(cluster, type, CLASSES[workload] ?? Log, { store })
    ring = handle.ring
    getLog = (key) => handle.get(key)
    increment = (key) => handle.get(key).add()
    // With `types`, the process has started once each of that many types has served a call.
    const handles = Array.from({ length: types }, (_, at) => {
      return at === 0
        ? handle
        : entities(cluster, `${type}-${at}`, Counter, { store: memoryStore() })
    })
    await Promise.all(handles.map((each) => each.get('started').add()))
  },

  /** Describes what this member knows, so that the parent can tell when the cluster is stable. */
  state() {
    const { rings, adapters = [] } = cluster.status()
    const total = (name) => adapters.reduce((sum, { gauges }) => sum + (gauges?.[name] ?? 0), 0)
    const [{ settled, unowned, moving, shares }] = rings
    return {
      instance: cluster.instance,
      instances: cluster.members.map(({ instance }) => instance),
      isReady: cluster.readiness().ready,
      isSettled: settled && unowned + moving + total('slotsWaiting') === 0,
      owners: shares.filter(({ owned }) => owned > 0).length,
      slotsWithoutBackup: total('slotsWithoutBackup'),
      faults: faults.splice(0),
    }
  },

  startLoad({ keys, callers }) {
    Object.assign(load, { keys, isRunning: true })
    const caller = async () => {
      for (; load.isRunning; await sleep(pick(60))) await load.call()
    }
    for (let count = 0; count < callers; count++) load.callers.push(caller())
  },

  /** Adds callers that never pause, so that many calls are in flight when a process is killed. */
  burst({ ms }) {
    const end = now() + ms
    const caller = async () => {
      while (load.isRunning && now() < end) await load.call()
    }
    for (let count = 0; count < 16; count++) load.callers.push(caller())
  },

  /** Resolves once the calls that are in flight have finished and have been reported. */
  async stopLoad() {
    load.isRunning = false
    await Promise.all(load.callers.splice(0))
    load.report()
  },

  /** Leaves as a service does on SIGTERM: it starts no new calls, but does not wait for its calls. */
  async leave() {
    arrivals?.stop()
    await Promise.all([COMMANDS.stopLoad(), cluster.leave()])
    return faults.splice(0)
  },

  async readLogs({ keys }) {
    const logs = {}
    await forEachNumber({ to: keys.length }, async (at) => {
      logs[keys[at]] = await getLog(keys[at]).all()
    })
    return logs
  },

  exportLogs: ({ file }) => exportEntities(cluster, ring.name, file),

  fill: ({ bytes, ...range }) => forEachNumber(range, (at) => getLog(`k${at}`).fill(bytes)),

  /** Counts the entities that no longer contain what `fill` wrote. */
  async countMissing({ bytes, ...range }) {
    let missing = 0
    await forEachNumber(range, async (at) => {
      if ((await getLog(`k${at}`).size()) !== bytes) missing++
    })
    return missing
  },

  /** Writes the rows of this member's slots directly to the store, and returns their number. */
  async writeRows({ keys }) {
    const data = JSON.stringify({ format: 1, version: 1, receipts: [], state: { ids: [] } })
    // `ring.owns` would be false for a moment after the process has been short of CPU time.
    const owners = [...ring.slotOwners]
    let written = 0
    await forEachNumber({ to: keys }, async (at) => {
      if (owners[ring.slotOf(`k${at}`)] !== cluster.id) return
      if (await table.commit(`k${at}`, undefined, { etag: 'first', data })) written++
    })
    return written
  },

  startListing({ keys }) {
    listing = { keys: handle.keys(), isSeen: new Uint8Array(keys), lost: keys, duplicated: 0 }
  },

  /** Reads further keys, and counts the keys that have not appeared yet or have appeared twice. */
  async continueListing({ count = Infinity }) {
    for (let read = 0; read < count; read++) {
      const { value, done } = await listing.keys.next()
      if (done) break
      if (listing.isSeen[Number(value.slice(1))]++ === 0) listing.lost--
      else listing.duplicated++
    }
    return { lost: listing.lost, duplicated: listing.duplicated }
  },

  heapBytes,

  createCounters: ({ keys }) => forEachNumber({ to: keys }, (at) => increment(`k${at}`)),

  ownsFirstCounter: () => handle?.ring.owns('k0') ?? false,

  /** Increments random counters for a while, and returns the number and latency of the calls. */
  async increment({ callers, keys, ms }) {
    const latencies = []
    const start = now()
    const caller = async () => {
      for (let at = now(); at < start + ms; at = now()) {
        await increment(`k${pick(keys)}`)
        latencies.push(now() - at)
      }
    }
    await Promise.all(Array.from({ length: callers }, caller))
    const medianMs = Float64Array.from(latencies).sort()[latencies.length >> 1]
    return { calls: latencies.length, ms: now() - start, medianMs }
  },

  /** Sends requests of 100 bytes to one member for a while, and returns their number. */
  async request({ to, callers, ms }) {
    const [body, end] = [Buffer.alloc(100), now() + ms]
    let calls = 0
    const caller = async () => {
      for (; now() < end; calls++) await cluster.request(to, 'echo', body)
    }
    await Promise.all(Array.from({ length: callers }, caller))
    return calls
  },

  /** Increments random counters at a steady rate, and returns the latencies and the errors. */
  async keepRate({ perSecond, keys, ms }) {
    const steady = new Arrivals(() => increment(`k${pick(keys)}`))
    await steady.keepRate(perSecond, ms)
    return steady.collect()
  },

  startArrivals({ everyMs, keys }) {
    arrivals = new Arrivals(() => increment(`k${pick(keys)}`))
    arrivals.repeat(everyMs)
  },

  stopArrivals: () => arrivals?.stop(),

  collectArrivals: () => arrivals?.collect() ?? { latencies: [], errors: [] },

  /** Increments each counter once more, and returns the sum of their previous values. */
  async sumCounters({ keys }) {
    let sum = 0
    await forEachNumber({ to: keys }, async (at) => {
      const value = await increment(`k${at}`)
      sum += value - 1
    })
    return sum
  },

  /** Returns the time until an entity on another member has committed `count` calls or messages. */
  async deliver({ how, count, bytes }) {
    const newKey = (isLocal) => {
      for (;;) {
        const key = `k${pick(2 ** 40)}`
        if (ring.owns(key) === isLocal) return key
      }
    }
    const [from, to] = [newKey(true), newKey(false)]
    const receiver = handle.get(to)
    const start = now()
    if (how === 'messages') await handle.get(from).post(to, count, bytes)
    else await Promise.all(Array.from({ length: count }, () => receiver.receive('x'.repeat(bytes))))
    let received
    while ((received = await receiver.count()) < count) await sleep(2)
    if (received > count) throw new Error(`${count} ${how} were received ${received} times`)
    return now() - start
  },

  /** Returns the heap per new entity, and the heap per state object without gyre. */
  async measureHeap({ count }) {
    await COMMANDS.createCounters({ keys: 2_000 })
    const empty = heapBytes()
    const states = Array.from({ length: count }, () => JSON.parse('{"count":1}'))
    const withStates = heapBytes()
    await forEachNumber({ to: count }, (at) => increment(`entity-${at}`))
    return {
      totalBytes: (heapBytes() - withStates) / count,
      // The array needs 8 bytes for each reference.
      stateBytes: (withStates - empty) / states.length - 8,
    }
  },

  /** Returns the longest block of the event loop since the previous call. */
  longestBlock: () => (takeLongestBlock ??= watchEventLoop())(),

  cpuMs() {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1_000
  },

  /** Returns the CPU time of the peer's Redis server, or 0 if there is none. */
  async serverCpuMs() {
    if (redisClient === undefined) return 0
    const info = await redisClient.info('cpu')
    const seconds = (kind) => Number(new RegExp(`^used_cpu_${kind}:(.+)`, 'm').exec(info)[1])
    return 1_000 * (seconds('user') + seconds('sys'))
  },

  /** Returns the durations of sequential round trips to the Redis server. */
  async ping({ count }) {
    const latencies = []
    for (let at = now(); latencies.length < count; at = now()) {
      await redisClient.ping()
      latencies.push(now() - at)
    }
    return latencies
  },

  residentBytes: () => process.memoryUsage.rss(),
}

process.on('message', async ({ id, command, args }) => {
  try {
    send({ id, result: await COMMANDS[command](args) })
  } catch (error) {
    send({ id, error: error.stack })
  }
})
process.on('disconnect', () => process.exit())
