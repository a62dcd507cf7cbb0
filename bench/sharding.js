// One owner for each key: gyre beside @effect/cluster with PostgreSQL, which is what a TypeScript team would take else.
// Three processes each, the same small service, on loopback.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { noPostgres, startPostgres } from '../test/net/postgres.js'
import { freePort, median, sleep, table } from './report.js'

const MEMBER = new URL('./sharding-member.js', import.meta.url)
/** Whether the peer is installed: `npm ci --prefix bench/peers`. */
const hasPeer = existsSync(new URL('./peers/node_modules', import.meta.url))
/** Keys whose owners tell whether all members agree; and enough to keep one of them busy. */
const FEW = Array.from({ length: 24 }, (_, i) => `user ${i}`)
const MANY = Array.from({ length: 300 }, (_, i) => `user ${i}`)
/** Settings of the peer for a quick failover: by default it looks for dead processes once a minute. */
const QUICK = { runnerHealthCheckInterval: 1_000, refreshAssignmentsInterval: 500 }

class Member {
  calls = new Map()

  constructor(library, options) {
    this.startedAt = performance.now()
    this.child = fork(MEMBER, [library, JSON.stringify(options)], {
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      execArgv: [],
    })
    this.gone = once(this.child, 'exit')
    /** Milliseconds from its start until an owner has answered it. */
    this.ready = new Promise((resolve, reject) => {
      void this.gone.then(([code]) => reject(new Error(`a process of ${library} ended: ${code}`)))
      this.child.on('message', ({ ready, id, answer }) => {
        if (ready) resolve(performance.now() - this.startedAt)
        else this.calls.get(id)(answer)
      })
    })
  }

  ask(does, given) {
    const id = this.calls.size
    this.child.send({ id, does, ...given })
    return new Promise((resolve) => this.calls.set(id, resolve))
  }

  /** Which of the keys this member owns, as `asker` sees it. */
  async owned(asker, keys) {
    const owners = await asker.ask('where', { keys })
    return keys.filter((_, i) => owners[i] === this.child.pid)
  }

  end(signal) {
    this.child.kill(signal)
    return this.gone
  }

  /** Milliseconds of processor time that it has used. */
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

/** Waits until each member owns keys, and all name the same owners. */
async function settled(members) {
  for (;;) {
    const views = await Promise.all(members.map((member) => member.ask('where', { keys: FEW })))
    const [first] = views
    const isSame = views.every((view) => view.join() === first.join())
    if (isSame && new Set(first).size === members.length) return
    await sleep(100)
  }
}

/** Has three members work. `optionsOf(i)`: the options of member i. */
async function withMembers(library, optionsOf, work) {
  const members = []
  const start = (i) => (members[i] = new Member(library, optionsOf(i)))
  try {
    // The peer's first process creates its tables: several at once fail.
    if (library === 'effect') await start(0).ready
    await Promise.all([0, 1, 2].map((i) => (members[i] ?? start(i)).ready))
    await settled(members)
    return await work(members, start)
  } finally {
    await Promise.all(members.map((member) => member.end('SIGKILL')))
  }
}

/** Idle members, then busy ones, then some that join. */
function working(library, optionsOf, { joins, seconds, idleSeconds }) {
  return withMembers(library, optionsOf, async (members) => {
    await sleep(200 * idleSeconds)
    const [from, before] = [performance.now(), members.map(({ cpuMs }) => cpuMs)]
    await sleep(1_000 * idleSeconds)
    const elapsed = performance.now() - from
    const idleCpuPercent = median(
      members.map(({ cpuMs }, i) => (100 * (cpuMs - before[i])) / elapsed),
    )
    const residentMb = median(members.map((member) => member.residentMb))
    const keys = (await members[1].owned(members[0], MANY)).slice(0, 128)
    await members[0].ask('load', { keys, seconds })
    const perSecond = await members[0].ask('load', { keys, seconds })
    const joinMs = []
    while (joinMs.length < joins) {
      const joiner = new Member(library, optionsOf(3 + joinMs.length))
      joinMs.push(await joiner.ready)
      await joiner.end('SIGTERM')
    }
    return { idleCpuPercent, residentMb, perSecond, joinMs }
  })
}

/** Milliseconds from the end of an owner until another process has an answer for its key. */
function dying(library, optionsOf, kills) {
  return withMembers(library, optionsOf, async (members, start) => {
    const all = []
    for (;;) {
      const [victim, asker] = [members[all.length % 3], members[(all.length + 1) % 3]]
      // At any phase of its timers, and once keys have stopped moving to the member that came back.
      await sleep(1_000 + 1_000 * Math.random())
      const [key] = await victim.owned(asker, FEW)
      const from = performance.now()
      await victim.end('SIGKILL')
      await asker.ask('add', { key })
      all.push(performance.now() - from)
      if (all.length === kills) return all
      await start((all.length - 1) % 3).ready
      await settled(members)
    }
  })
}

async function ofGyre({ kills, joins, seconds, idleSeconds }) {
  const ports = await freePorts(3 + joins)
  const seeds = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`)
  const optionsWith = (options) => (i) => ({ id: `c${i}`, port: ports[i], seeds, options })
  const majority = optionsWith({ mode: 'majority', voters: ['c0', 'c1', 'c2'] })
  return {
    ...(await working('gyre', optionsWith({}), { joins, seconds, idleSeconds })),
    killMs: await dying('gyre', optionsWith({}), kills),
    majorityKillMs: await dying('gyre', majority, kills),
  }
}

async function ofEffect({ kills, joins, seconds, idleSeconds }) {
  const [one, other] = [await startPostgres(), await startPostgres()]
  try {
    const optionsWith = async (database, settings) => {
      const ports = await freePorts(3 + joins)
      return (i) => ({ port: ports[i], database, settings })
    }
    const usual = await optionsWith(one.url)
    const figures = await working('effect', usual, { joins, seconds, idleSeconds })
    // Mostly they wait, so both do at the same time.
    const [killMs, quickKillMs] = await Promise.all([
      dying('effect', usual, 1),
      dying('effect', await optionsWith(other.url, QUICK), kills),
    ])
    return { ...figures, killMs, quickKillMs }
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
 * `only`: names of those to measure.
 * @param {{ kills?: number, joins?: number, seconds?: number, idleSeconds?: number, only?: string[] }} sizes
 */
export async function benchSharding(sizes = {}) {
  const { only = ['gyre', 'effect'] } = sizes
  const all = { kills: 4, joins: 3, seconds: 2, idleSeconds: 10, ...sizes }
  const figures = {}
  if (only.includes('gyre')) figures.gyre = await ofGyre(all)
  const canRun = hasPeer && noPostgres === undefined
  if (canRun && only.includes('effect')) figures.effect = await ofEffect(all)
  return figures
}

/** Shortest and longest, in seconds: a failover may need a lock to expire, or not. */
export function span(list) {
  const [least, most] = [Math.min(...list), Math.max(...list)].map((ms) => (ms / 1_000).toFixed(1))
  return least === most ? least : `${least}–${most}`
}

/** `isBusy`: other programs had most of the processors meanwhile. */
export function describeSharding({ gyre, effect, isBusy }) {
  const seconds = (list) => (median(list) / 1_000).toFixed(2)
  const whole = (figure) => Math.round(figure).toLocaleString('en')
  const row = (name, ours, theirs) => [name, ours, ...(effect ? [theirs(effect)] : [])]
  const same = (name, of) => row(name, of(gyre), of)
  const lines = table('one owner for each key, three processes, loopback', [
    row('', 'gyre', () => '@effect/cluster 0.60, PostgreSQL'),
    row('kill −9 of an owner: next answer, s', span(gyre.killMs), () => ''),
    row(
      'the same, at most one owner at any time, s',
      span(gyre.majorityKillMs),
      ({ killMs, quickKillMs }) => `${span(killMs)}; quick settings ${span(quickKillMs)}`,
    ),
    same('messages a second to another process', ({ perSecond }) => whole(perSecond)),
    same('start of a process to its first answer, s', ({ joinMs }) => seconds(joinMs)),
    same('idle CPU, % of a core', ({ idleCpuPercent }) => idleCpuPercent.toFixed(2)),
    row(
      'memory, MB',
      whole(gyre.residentMb),
      (peer) => `${whole(peer.residentMb)}, and PostgreSQL`,
    ),
  ])
  const note = [
    '  At most one owner: gyre in mode majority, which names three voters; the peer needs no names, but PostgreSQL.',
    "  Where the peer is better: its messages, schedules and workflows outlive all processes; gyre's do not.",
    '  Its callers wait through a failover unasked; those of gyre with `idempotent`. Idle is just after the start.',
  ]
  if (isBusy) {
    note.push('  Other programs kept the processors busy meanwhile: compare the columns only.')
  }
  if (effect === undefined)
    note.push('  Beside the peer: npm ci --prefix bench/peers, and PostgreSQL.')
  return [...lines, ...note]
}
