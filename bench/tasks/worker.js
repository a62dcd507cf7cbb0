// One process that submits and runs jobs with gyre or with BullMQ. It loads only one of the two, because
// the async context tracking of entities would slow down BullMQ. Its argument is the folder of a build.
import { existsSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { SHARED_KEYS, loadBuild } from '../entities/build.js'
import { now } from '../entities/history.js'
import { cpuSeconds } from '../report.js'

const SUBMITTERS = 20
const HOUR_MS = 3_600_000

const send = (message) => new Promise((resolve) => process.send(message, resolve))
const report = (kind, fields) => {
  return send({ operations: [{ kind, pid: process.pid, atMs: now(), ...fields }] })
}

let system
let [completed, clockOffsetMs] = [0, 0]
let released = Promise.withResolvers()
let isHolding = false

/** A job lasts for `ms`, or until the command `release` if it is held. Other jobs are empty, and wait only after the command `hold`. */
async function work({ id, ms, isHeld, submittedAtMs }, signal) {
  if (isHolding) await released.promise
  if (ms === undefined && !isHeld) return id
  void report('run', { id, submittedAtMs })
  await (isHeld ? released.promise : sleep(ms, undefined, { signal }))
  return id
}

const CALLBACK_FAULTS = {
  throw: () => Promise.reject(new Error('the callback has thrown')),
  hang: () => new Promise(() => {}),
  crash: () => process.kill(process.pid, 'SIGKILL'),
}

/** With `keys`, the jobs go to a queue with that many keys, or with 'new' keys. Otherwise, each job is an entity with a task. */
async function openGyre({ name, port, concurrency, seeds, timeoutMs, keys }) {
  // gyre deletes a finished job when its receipt expires, so `ageJobs` must advance gyre's clock.
  const readClock = Date.now
  Date.now = () => readClock() + clockOffsetMs
  const { joinCluster, Entity, EntityTask, entities, queue, memoryStore, redisStore } =
    await loadBuild(process.argv[2])
  const run = ({ signal }, job) => work(job, signal)
  class Job extends Entity {
    state = { ends: [] }
    task = new EntityTask(this, 'task', run, (outcome) => this.#end(outcome), { runOn: 'any' })
    start(job) {
      this.task.start(job)
    }
    ends() {
      return this.state.ends
    }
    /** `marker` is the path of a file, which limits the fault to the first attempt in any process. */
    #end({ status, args: [{ isKept, fault, marker }] }) {
      if (fault !== undefined && !existsSync(marker)) {
        writeFileSync(marker, '')
        return CALLBACK_FAULTS[fault]()
      }
      if (status === 'completed') completed++
      return isKept ? this.state.ends.push(status) : this.destroy()
    }
  }
  const client = port && new (await import('ioredis')).Redis({ host: '127.0.0.1', port })
  const cluster = await joinCluster({
    cluster: name,
    bind: '127.0.0.1:0',
    keys: SHARED_KEYS,
    seeds,
  })
  cluster.on('fault', ({ code, message }) => report('fault', { error: `${code}: ${message}` }))
  cluster.on('member', ({ state }) => state === 'faulty' && report('detection'))
  cluster.on('processEnded', () => report('detection'))
  const store = client ? redisStore({ client }) : memoryStore()
  const options = { store, maxTasks: concurrency, timeoutMs }
  const handle = async (job) => (await work(job), completed++)
  const jobs = keys ? queue(cluster, name, handle, options) : entities(cluster, name, Job, options)
  let added = 0
  const keyOf = ({ id }) => (keys === 'new' ? id : `k${added++ % keys}`)
  return {
    endpoint: cluster.self.endpoint,
    submit: (job) => (keys ? jobs.get(keyOf(job)).add(job) : jobs.get(job.id).start(job)),
    endsOf: (id) => jobs.get(id).ends(),
    owns: (id) => jobs.ring.owns(id),
    close: () => cluster.leave(),
    /** Counts this process's share of the rows. With Redis, the first process counts all of them. */
    async countRows() {
      if (client) return seeds.length > 0 ? 0 : client.hlen(`gyre:entities:{${name}}:data`)
      return cluster.status().adapters.reduce((sum, { gauges }) => sum + (gauges?.records ?? 0), 0)
    },
    isStable(size) {
      const { rings, adapters } = cluster.status()
      const [{ settled, unowned, moving, shares }] = rings
      const isRepairing = adapters.some(({ gauges }) => gauges?.slotsWithoutBackup > 0)
      const isShared = unowned + moving === 0 && shares.filter((one) => one.owned).length === size
      return cluster.readiness().ready && settled && isShared && !isRepairing
    },
  }
}

async function openBullMq({ name, port, concurrency, bullmq, replicas = 0, ...options }) {
  const { Queue, Worker } = await import('bullmq')
  const { connection = { host: '127.0.0.1', port } } = options
  const queue = new Queue(name, { connection })
  // One script finishes a job and takes the next, so this `WAIT` confirms both, as gyre does before a job starts.
  async function confirmAndWork({ data }) {
    await (await worker.getBackend().client).wait(replicas, 0)
    return work(data)
  }
  const handle = replicas > 0 ? confirmAndWork : ({ data }) => work(data)
  const worker = new Worker(name, handle, { connection, concurrency, ...bullmq })
  worker.on('completed', () => completed++)
  worker.on('error', ({ message }) => report('fault', { error: message }))
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
  const client = await queue.getBackend().client
  return {
    async submit(job) {
      await queue.add('job', job, { jobId: job.id, removeOnComplete: !job.isKept })
      // `WAIT` covers only the writes of its own connection.
      if (replicas > 0) await client.wait(replicas, 0)
    },
    endsOf: async (id) => [await queue.getJobState(id)].filter((one) => /comp|fail/.test(one)),
    close: () => worker.close(),
    isStable: () => true,
  }
}

const COMMANDS = {
  async open(options) {
    system = await (options.bullmq ? openBullMq : openGyre)(options)
    return system.endpoint
  },

  /** Submits each job after its `delayMs`, whether or not the earlier jobs have been accepted. */
  async submit(jobs) {
    const submit = async ({ delayMs = 0, ...job }) => {
      await sleep(delayMs)
      await system.submit({ ...job, submittedAtMs: now() })
    }
    await Promise.all(jobs.map(submit))
  },

  async submitEmpty({ round, count }) {
    const submit = async () => {
      while (count-- > 0) await system.submit({ id: `${process.pid}-${round}-${count}` })
    }
    await Promise.all(Array.from({ length: SUBMITTERS }, submit))
  },

  heapBytes() {
    globalThis.gc()
    return process.memoryUsage().heapUsed
  },

  ageJobs: () => (clockOffsetMs += HOUR_MS),
  countRows: () => system.countRows(),
  hold() {
    released = Promise.withResolvers()
    isHolding = true
  },
  release() {
    isHolding = false
    released.resolve()
  },
  completed: () => completed,
  cpuSeconds,
  endsOf: (ids) => Promise.all(ids.map(system.endsOf)),
  owned: (ids) => ids.filter(system.owns),
  isStable: (size) => system.isStable(size),
  close: () => system.close(),
}

process.on('message', async ({ id, command, args }) => {
  try {
    await send({ id, result: await COMMANDS[command](args) })
  } catch (error) {
    await send({ id, error: error.stack })
  }
})
process.on('disconnect', () => process.exit())
