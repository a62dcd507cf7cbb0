// Compares gyre with @effect/cluster, which is the closest TypeScript alternative for assigning one
// owner to each key. @effect/cluster uses PostgreSQL for storage. Both libraries run the same small
// counter service in three processes on loopback.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { noPostgres, startPostgres } from '../test/support/postgres.js'
import { formatNumber, freePort, median, sleep, table } from './report.js'

const MEMBER = new URL('./sharding-member.js', import.meta.url)
/** Whether @effect/cluster has been installed with `npm ci --prefix bench/peers`. */
const hasEffect = existsSync(new URL('./peers/node_modules', import.meta.url))
/** Keys that are used to check whether all members agree on the owners. */
const PROBE_KEYS = Array.from({ length: 24 }, (_, i) => `user ${i}`)
/**
 * Candidate keys for the throughput test, which selects up to 128 keys that belong to the same
 * member.
 */
const LOAD_KEYS = Array.from({ length: 300 }, (_, i) => `user ${i}`)
/**
 * Settings that speed up the failover of @effect/cluster, which by default checks for dead
 * processes only once a minute.
 */
const FAST_FAILOVER = { runnerHealthCheckInterval: 1_000, refreshAssignmentsInterval: 500 }

class CounterProcess {
  calls = new Map()

  constructor(library, options) {
    this.startedAt = performance.now()
    this.child = fork(MEMBER, [library, JSON.stringify(options)], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      execArgv: [],
    })
    this.exited = once(this.child, 'exit')
    /**
     * Resolves with the time in milliseconds from the start of the process to its first response.
     */
    this.ready = new Promise((resolve, reject) => {
      void this.exited.then(([code]) =>
        reject(new Error(`a ${library} process exited with code ${code}`)),
      )
      this.child.on('message', ({ ready, id, result }) => {
        if (ready) resolve(performance.now() - this.startedAt)
        else this.calls.get(id)(result)
      })
    })
  }

  call(command, args) {
    const id = this.calls.size
    this.child.send({ id, command, ...args })
    return new Promise((resolve) => this.calls.set(id, resolve))
  }

  /** Returns the keys that this member owns according to `observer`. */
  async ownedKeys(observer, keys) {
    const owners = await observer.call('where', { keys })
    return keys.filter((_, i) => owners[i] === this.child.pid)
  }

  stop(signal) {
    this.child.kill(signal)
    return this.exited
  }

  /** CPU time that the process has used, in milliseconds. */
  get cpuMs() {
    const fields = readFileSync(`/proc/${this.child.pid}/stat`, 'utf8')
      .split(') ')
      .at(-1)
      .split(' ')
    return 10 * (Number(fields[11]) + Number(fields[12]))
  }

  get residentMb() {
    const status = readFileSync(`/proc/${this.child.pid}/status`, 'utf8')
    return Number(/VmRSS:\s+(\d+)/.exec(status)[1]) / 1_024
  }
}

/** Waits until every member owns some keys and all members agree on the owners. */
async function waitForAgreement(members) {
  for (;;) {
    const views = await Promise.all(
      members.map((member) => member.call('where', { keys: PROBE_KEYS })),
    )
    const [first] = views
    const isSame = views.every((view) => view.join() === first.join())
    if (isSame && new Set(first).size === members.length) return
    await sleep(100)
  }
}

/**
 * Starts three members and calls `work` with them. `optionsOf(i)` returns the options of member
 * `i`.
 */
async function withMembers(library, optionsOf, work) {
  const members = []
  const start = (i) => (members[i] = new CounterProcess(library, optionsOf(i)))
  try {
    // Start the first @effect/cluster process alone, because it creates the database tables and
    // concurrent attempts to do so fail.
    if (library === 'effect') await start(0).ready
    await Promise.all([0, 1, 2].map((i) => (members[i] ?? start(i)).ready))
    await waitForAgreement(members)
    return await work(members, start)
  } finally {
    await Promise.all(members.map((member) => member.stop('SIGKILL')))
  }
}

/** Measures idle resource use, throughput, and how long an additional member takes to start. */
function measureSteadyState(library, optionsOf, { joins, seconds, idleSeconds }) {
  return withMembers(library, optionsOf, async (members) => {
    await sleep(200 * idleSeconds)
    const [from, before] = [performance.now(), members.map(({ cpuMs }) => cpuMs)]
    await sleep(1_000 * idleSeconds)
    const elapsed = performance.now() - from
    const idleCpuPercent = median(
      members.map(({ cpuMs }, i) => (100 * (cpuMs - before[i])) / elapsed),
    )
    const residentMb = median(members.map((member) => member.residentMb))
    const keys = (await members[1].ownedKeys(members[0], LOAD_KEYS)).slice(0, 128)
    await members[0].call('load', { keys, seconds })
    const perSecond = await members[0].call('load', { keys, seconds })
    const joinMs = []
    while (joinMs.length < joins) {
      const joiner = new CounterProcess(library, optionsOf(3 + joinMs.length))
      joinMs.push(await joiner.ready)
      await joiner.stop('SIGTERM')
    }
    return { idleCpuPercent, residentMb, perSecond, joinMs }
  })
}

/**
 * Kills the owner of a key repeatedly. Returns the time in milliseconds from each kill until
 * another process receives a response for that key.
 */
function measureFailover(library, optionsOf, kills) {
  return withMembers(library, optionsOf, async (members, start) => {
    const all = []
    for (;;) {
      const [victim, client] = [members[all.length % 3], members[(all.length + 1) % 3]]
      // Wait until keys have stopped moving to the restarted member. The random delay makes the
      // kill independent of the phase of any timer.
      await sleep(1_000 + 1_000 * Math.random())
      const [key] = await victim.ownedKeys(client, PROBE_KEYS)
      const from = performance.now()
      await victim.stop('SIGKILL')
      await client.call('add', { key })
      all.push(performance.now() - from)
      if (all.length === kills) return all
      await start((all.length - 1) % 3).ready
      await waitForAgreement(members)
    }
  })
}

async function measureGyre({ kills, joins, seconds, idleSeconds }) {
  const ports = await freePorts(3 + joins)
  const seeds = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`)
  const optionsWith = (options) => (i) => ({ id: `c${i}`, port: ports[i], seeds, options })
  const majority = optionsWith({ mode: 'majority', voters: ['c0', 'c1', 'c2'] })
  return {
    ...(await measureSteadyState('gyre', optionsWith({}), { joins, seconds, idleSeconds })),
    killMs: await measureFailover('gyre', optionsWith({}), kills),
    majorityKillMs: await measureFailover('gyre', majority, kills),
  }
}

async function measureEffect({ kills, joins, seconds, idleSeconds }) {
  const [one, other] = [await startPostgres(), await startPostgres()]
  try {
    const optionsWith = async (database, settings) => {
      const ports = await freePorts(3 + joins)
      return (i) => ({ port: ports[i], database, settings })
    }
    const defaults = await optionsWith(one.url)
    const results = await measureSteadyState('effect', defaults, { joins, seconds, idleSeconds })
    // Both configurations run concurrently, because they spend most of their time waiting.
    const [killMs, quickKillMs] = await Promise.all([
      measureFailover('effect', defaults, 1),
      measureFailover('effect', await optionsWith(other.url, FAST_FAILOVER), kills),
    ])
    return { ...results, killMs, quickKillMs }
  } finally {
    await Promise.all([one.stop(), other.stop()])
  }
}

async function freePorts(count) {
  const ports = []
  while (ports.length < count) ports.push(await freePort())
  return ports
}

/**
 * Measures the libraries that are named in `only`, or both by default.
 * @param {{ kills?: number, joins?: number, seconds?: number, idleSeconds?: number, only?: string[] }} sizes
 */
export async function benchSharding(sizes = {}) {
  const { only = ['gyre', 'effect'] } = sizes
  const all = { kills: 4, joins: 3, seconds: 2, idleSeconds: 10, ...sizes }
  const results = {}
  if (only.includes('gyre')) results.gyre = await measureGyre(all)
  const canRun = hasEffect && noPostgres === undefined
  if (canRun && only.includes('effect')) results.effect = await measureEffect(all)
  return results
}

/**
 * Formats the minimum and maximum of a list of durations, in seconds. A median would be misleading,
 * because only some failovers have to wait for a lock to expire.
 */
export function formatRange(list) {
  const [min, max] = [Math.min(...list), Math.max(...list)].map((ms) => (ms / 1_000).toFixed(1))
  return min === max ? min : `${min}–${max}`
}

export function describeSharding({ gyre, effect }) {
  const failover = (label, times) => [label, formatRange(times), String(times.length)]
  const failovers = [
    ['Configuration', 'Time to the next response (s)', 'Trials'],
    failover('gyre, `available` mode (default)', gyre.killMs),
    failover('gyre, `majority` mode', gyre.majorityKillMs),
  ]
  const systems = { 'gyre, `available` mode': gyre }
  if (effect !== undefined) {
    failovers.push(
      failover('@effect/cluster, default settings', effect.killMs),
      failover('@effect/cluster, tuned for fast failover', effect.quickKillMs),
    )
    systems['@effect/cluster'] = effect
  }
  const row = (label, read, digits) => [
    label,
    ...Object.values(systems).map((system) => formatNumber(read(system), digits)),
  ]
  return [
    ...table('Failover after the owner of a key is killed', failovers),
    ...table('Throughput and resource use', [
      ['Measurement', ...Object.keys(systems)],
      row('Requests/s to another process', ({ perSecond }) => perSecond),
      row('Process start to first response, median (s)', ({ joinMs }) => median(joinMs) / 1_000, 2),
      row(
        'Idle CPU shortly after the start (% of a core)',
        ({ idleCpuPercent }) => idleCpuPercent,
        2,
      ),
      row('Resident memory per process, excluding PostgreSQL (MB)', ({ residentMb }) => residentMb),
    ]),
  ]
}
