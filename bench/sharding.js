// Compares gyre with @effect/cluster, which is the closest TypeScript alternative for assigning one
// owner to each key. @effect/cluster uses PostgreSQL for storage. Both libraries run the same small
// counter service in three processes on loopback.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { noPostgres, startPostgres } from '../test/support/postgres.js'
import { baselineFolder, COMPARED_RELEASE } from './baseline.js'
import { CURRENT_BUILD } from './entities/build.js'
import { formatNumber, freePort, median, sleep, table } from './report.js'

const MEMBER = new URL('./children/sharding-member.js', import.meta.url)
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
 * another process receives a response for that key. With the signal SIGSTOP, the owner falls silent
 * without closing its connections, as a lost host does.
 */
function measureFailover(library, optionsOf, kills, signal = 'SIGKILL') {
  return withMembers(library, optionsOf, async (members, start) => {
    const all = []
    for (;;) {
      const [victim, client] = [members[all.length % 3], members[(all.length + 1) % 3]]
      // Wait until keys have stopped moving to the restarted member. The random delay makes the
      // kill independent of the phase of any timer.
      await sleep(1_000 + 1_000 * Math.random())
      const [key] = await victim.ownedKeys(client, PROBE_KEYS)
      const from = performance.now()
      const exited = victim.stop(signal)
      if (signal === 'SIGKILL') await exited
      await client.call('add', { key })
      all.push(performance.now() - from)
      await victim.stop('SIGKILL')
      if (all.length === kills) return all
      await start((all.length - 1) % 3).ready
      await waitForAgreement(members)
    }
  })
}

/** Returns the `optionsOf` functions of a cluster in `available` mode and in `majority` mode. */
async function gyreOptions(build, joins) {
  const ports = await freePorts(3 + joins)
  const seeds = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`)
  const optionsWith = (options) => (i) => ({ build, id: `c${i}`, port: ports[i], seeds, options })
  return [optionsWith({}), optionsWith({ mode: 'majority', voters: ['c0', 'c1', 'c2'] })]
}

async function measureHostLoss({ kills }) {
  const [available, majority] = await gyreOptions(CURRENT_BUILD, 0)
  return {
    availableMs: await measureFailover('gyre', available, kills, 'SIGSTOP'),
    majorityMs: await measureFailover('gyre', majority, kills, 'SIGSTOP'),
  }
}

async function measureGyre(build, { kills, joins, seconds, idleSeconds }) {
  const [available, majority] = await gyreOptions(build, joins)
  return {
    ...(await measureSteadyState('gyre', available, { joins, seconds, idleSeconds })),
    killMs: await measureFailover('gyre', available, kills),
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
 * Measures the parts that are named in `only`, or all parts by default. With `compare`, it also measures
 * the build that `release` names.
 * @param {{ kills?: number, joins?: number, seconds?: number, idleSeconds?: number, only?: string[],
 *   compare?: number, release?: string }} sizes
 */
export async function benchSharding(sizes = {}) {
  const { only = ['gyre', 'effect', 'hostLoss'], compare, release = COMPARED_RELEASE } = sizes
  const all = { kills: 4, joins: 3, seconds: 2, idleSeconds: 10, ...sizes }
  const results = {}
  if (only.includes('gyre')) results.gyre = await measureGyre(CURRENT_BUILD, all)
  if (compare) results.earlier = await measureGyre(baselineFolder(release), all)
  const canRun = hasEffect && noPostgres === undefined
  if (canRun && only.includes('effect')) results.effect = await measureEffect(all)
  if (only.includes('hostLoss')) results.hostLoss = await measureHostLoss(all)
  return results
}

/**
 * Formats the minimum and maximum of a list of durations, in seconds. A median alone would mislead,
 * because only some failovers have to wait for a lock to expire.
 */
function formatRange(list) {
  const [min, max] = [Math.min(...list), Math.max(...list)].map((ms) => (ms / 1_000).toFixed(1))
  return min === max ? min : `${min}–${max}`
}

const FAILOVER_HEADINGS = [
  'Configuration',
  'Time to the next response (s)',
  'Median (ms)',
  'Trials',
]

function failover(label, times) {
  return [label, formatRange(times), formatNumber(median(times)), String(times.length)]
}

function describeHostLoss({ availableMs, majorityMs }) {
  return table("Failover after the host of a key's owner is lost", [
    FAILOVER_HEADINGS,
    failover('gyre, `available` mode (default)', availableMs),
    failover('gyre, `majority` mode', majorityMs),
  ])
}

export function describeSharding({ hostLoss, ...systems }) {
  return [
    ...(systems.gyre ? describeSystems(systems) : []),
    ...(hostLoss ? describeHostLoss(hostLoss) : []),
  ]
}

function describeSystems({ gyre, earlier, effect }) {
  const failovers = [
    FAILOVER_HEADINGS,
    failover('gyre, `available` mode (default)', gyre.killMs),
    failover('gyre, `majority` mode', gyre.majorityKillMs),
  ]
  const systems = { 'gyre, `available` mode': gyre }
  if (earlier !== undefined) {
    failovers.push(
      failover('Earlier release, `available` mode', earlier.killMs),
      failover('Earlier release, `majority` mode', earlier.majorityKillMs),
    )
    systems['Earlier release'] = earlier
  }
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
