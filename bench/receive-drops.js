// Counts the datagrams that Linux drops because a member's receive buffer is full, in a cold start and a
// rolling update of real processes. Too few cores cause suspicions too, so each trial repeats the same
// work with another buffer size. This file is also the program of the members.
import { fork } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { Socket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'
import { runInNamespace } from './network-namespace.js'
import { formatNumber, median, sleep, table, waitUntil } from './report.js'

const PROGRAM = fileURLToPath(import.meta.url)
/** The first port is below the range that Linux uses for outgoing connections. */
const FIRST_PORT = 27_000
/** A process joins at a random time within this period, as if its container had to start. */
const START_MS = 2_000
const SEEDS = 3
/** A phase is over when no slot has moved for this long. */
const QUIET_MS = 2_000
const POLL_MS = 500

/**
 * `buffers` lists the size of the receive buffer for each trial, in KiB as Linux reports it. The default
 * of Linux is 208, and 0 leaves the size to gyre. `limitSeconds` applies to each phase. `stretch` multiplies the
 * protocols' timings, so that two cores can run all processes. The bursts of a gossip round keep their size.
 *
 * @param {{ members?: number, rings?: number, slots?: number, buffers?: string | number,
 *   limitSeconds?: number, stretch?: number }} sizes
 */
export async function benchReceiveDrops(sizes = {}) {
  const { members = 50, rings = 3, slots = 256, buffers = '208,8192' } = sizes
  const { limitSeconds = 180, stretch = 4 } = sizes
  const trials = []
  for (const bufferKib of String(buffers).split(',').map(Number)) {
    const settings = { members, rings, slots, bufferKib, limitSeconds, stretch }
    trials.push(await runInNamespace(import.meta.url, 'runTrial', settings))
  }
  return { members, rings, slots, stretch, trials }
}

export function describeReceiveDrops({ members, rings, trials }) {
  const rowOf = (label, phase) => [
    label,
    formatNumber(phase.delivered + phase.dropped),
    formatNumber(phase.dropped),
    formatNumber(phase.suspected),
    formatNumber(phase.declaredFaulty),
    formatNumber(phase.lostStates),
    phase.seconds === undefined ? 'not settled' : formatNumber(phase.seconds, 1),
    formatNumber(phase.stallMs),
  ]
  return table(`Datagrams that the kernel drops, with ${members} processes and ${rings} rings`, [
    [
      'Event and buffer',
      'Datagrams',
      'Dropped',
      'Suspected',
      'Declared faulty',
      'Slots that lost state',
      'Seconds',
      'Longest stall of the median member (ms)',
    ],
    ...trials.map((one) => rowOf(`Cold start, ${formatNumber(one.bufferKib)} KiB`, one.coldStart)),
    ...trials.map((one) => rowOf(`Rollout, ${formatNumber(one.bufferKib)} KiB`, one.rollout)),
  ])
}

/** Runs a cold start and a rollout. The caller provides the network namespace. */
export async function runTrial(settings) {
  const fleet = new Fleet(settings)
  try {
    await fleet.load()
    const coldStart = await fleet.measure(() => fleet.coldStart())
    const before = await fleet.origins()
    const rollout = await fleet.measure((deadline) => fleet.rollOut(deadline))
    // A slot that is still in transit has not lost its state.
    const after = [...(await fleet.origins())].filter(([slot]) => before.has(slot))
    // Before a cold start has settled, a slot can have several states.
    if (coldStart.seconds !== undefined)
      rollout.lostStates = after.filter(([slot, origin]) => before.get(slot) !== origin).length
    return { bufferKib: fleet.bufferKib, coldStart, rollout }
  } finally {
    await fleet.kill()
  }
}

function readUdpCounters() {
  const lines = readFileSync('/proc/net/snmp', 'utf8').split('\n')
  const [names, values] = lines
    .filter((line) => line.startsWith('Udp:'))
    .map((line) => line.split(' '))
  const valueOf = (name) => Number(values[names.indexOf(name)])
  return { delivered: valueOf('InDatagrams'), dropped: valueOf('RcvbufErrors') }
}

/** The processes of two versions of a service. The state of a process is `loaded`, `joining`, `ready`, `leaving` or `exited`. */
class Fleet {
  #settings
  #keys = randomBytes(32).toString('base64')
  #processes = []
  #phase

  constructor(settings) {
    this.#settings = settings
  }

  get bufferKib() {
    return this.#processes[0].bufferKib
  }

  /** Loads all processes beforehand, because their start would take the cores from the running members. */
  async load() {
    for (let index = 0; index < 2 * this.#settings.members; index++) {
      const child = fork(PROGRAM, { execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
      const id = `shop-api-${randomBytes(8).toString('hex')}`
      const endpoint = `127.0.0.1:${FIRST_PORT + index}`
      const member = {
        id,
        endpoint,
        zone: `zone-${index % 3}`,
        child,
        state: 'loaded',
        exited: once(child, 'exit'),
      }
      child.on('exit', () => (member.state = 'exited'))
      this.#processes.push(member)
    }
    await Promise.all(this.#processes.map(({ child }) => once(child, 'message')))
    for (const member of this.#processes)
      member.child.on('message', (message) => this.#receive(member, message))
  }

  async measure(act) {
    const [startedAt, before] = [performance.now(), readUdpCounters()]
    const deadline = startedAt + 1_000 * this.#settings.limitSeconds
    const phase = { suspect: new Set(), faulty: new Set(), stalls: new Map(), movedAt: startedAt }
    this.#phase = phase
    await act(deadline)
    await waitUntil(() => this.#isSettled(), deadline - performance.now())
    const after = readUdpCounters()
    return {
      delivered: after.delivered - before.delivered,
      dropped: after.dropped - before.dropped,
      suspected: phase.suspect.size,
      declaredFaulty: phase.faulty.size,
      seconds: performance.now() < deadline ? (phase.movedAt - startedAt) / 1_000 : undefined,
      stallMs: median([...phase.stalls.values()]),
    }
  }

  coldStart() {
    const { members: minMembers } = this.#settings
    for (const member of this.#processes.slice(0, minMembers)) this.#join(member, minMembers)
  }

  /**
   * Replaces a quarter of the members at a time. Kubernetes would not wait for the slots between the steps,
   * but on one machine, the overlapping steps would only measure the lack of cores.
   */
  async rollOut(deadline) {
    const { members } = this.#settings
    const [old, fresh] = [this.#processes.slice(0, members), this.#processes.slice(members)]
    while (old.length > 0 && performance.now() < deadline) {
      for (const member of old.splice(0, Math.ceil(members / 4))) {
        member.state = 'leaving'
        member.child.send({ action: 'leave' })
        this.#join(fresh.pop())
      }
      await waitUntil(() => this.#isSettled(), deadline - performance.now())
    }
  }

  /** Returns the random id that the state of each slot received when it was created. */
  async origins() {
    const members = this.#in('joining', 'ready')
    for (const member of members) {
      member.origins = undefined
      member.child.send({ action: 'listOrigins' })
    }
    await waitUntil(() => members.every(({ origins }) => origins !== undefined))
    return new Map(members.flatMap(({ origins }) => origins).filter(([, origin]) => origin))
  }

  async kill() {
    for (const { child } of this.#processes) child.kill('SIGKILL')
    await Promise.all(this.#processes.map(({ exited }) => exited))
  }

  #in(...states) {
    return this.#processes.filter(({ state }) => states.includes(state))
  }

  #join(member, minMembers = 2) {
    const { id, endpoint: bind, zone, child } = member
    member.state = 'joining'
    setTimeout(
      () => {
        const peers = [...this.#in('ready'), ...this.#in('joining')].slice(0, SEEDS)
        const seeds = peers.map((one) => one.endpoint)
        const options = { id, bind, zone, keys: this.#keys, seeds, minMembers }
        if (child.connected) child.send({ action: 'join', options, ...this.#settings })
      },
      Math.random() * START_MS * this.#settings.stretch,
    )
  }

  #receive(member, { accused, report, ...fields }) {
    const phase = this.#phase
    Object.assign(member, fields)
    if (accused !== undefined && this.#in('joining', 'ready').some(({ id }) => id === accused.id))
      phase[accused.state].add(accused.id)
    if (report === undefined) return
    if (report.isReady && member.state === 'joining') member.state = 'ready'
    if (report.moves !== member.report?.moves) phase.movedAt = performance.now()
    phase.stalls.set(member, Math.max(phase.stalls.get(member) ?? 0, report.stallMs))
    member.report = report
  }

  #isSettled() {
    const { members, rings, slots } = this.#settings
    const ready = this.#in('ready')
    return (
      performance.now() - this.#phase.movedAt >= QUIET_MS &&
      this.#in('joining', 'leaving').length === 0 &&
      ready.length === members &&
      ready.every(({ report }) => report.members === members && report.owned > 0) &&
      ready.reduce((sum, { report }) => sum + report.owned, 0) === rings * slots
    )
  }
}

/** Resizes the member's UDP socket once it is bound. Linux doubles the size that a program requests. */
function resizeBuffer(kib) {
  const { bind } = Socket.prototype
  const resize = (socket) => {
    if (kib > 0) socket.setRecvBufferSize(512 * kib)
    process.send({ bufferKib: socket.getRecvBufferSize() / 1_024 })
  }
  Socket.prototype.bind = function (...args) {
    return bind.apply(
      this.once('listening', () => setImmediate(resize, this)),
      args,
    )
  }
}

async function runMember() {
  const { joinCluster } = await import('../dist/lib/index.js')
  const origins = new Map()
  let cluster
  let moves = 0

  function openRing(name, slots, stretch) {
    const ring = cluster.ring(name, {
      slots,
      stopAfterMs: 2_000 * stretch,
      drainMs: 10_000 * stretch,
    })
    ring.on('acquire', () => void moves++)
    ring.carry({
      release: ({ slot }) => Buffer.from(origins.get(`${name} ${slot}`)),
      acquire({ slot }, state) {
        origins.set(`${name} ${slot}`, state ? Buffer.from(state).toString() : randomUUID())
      },
    })
    return ring
  }

  let rings = []
  const actions = {
    async join({ options, bufferKib, rings: length, slots, stretch }) {
      const delays = monitorEventLoopDelay({ resolution: 50 })
      delays.enable()
      resizeBuffer(bufferKib)
      const protocol = {
        gossipIntervalMs: 100 * stretch,
        periodMs: 500 * stretch,
        probeTimeoutMs: 150 * stretch,
      }
      const logger = { info() {}, warn() {}, error() {} }
      cluster = await joinCluster({ ...options, protocol, leaveMs: 25_000 * stretch, logger })
      cluster.on('member', ({ id, state }) => {
        if (state === 'suspect' || state === 'faulty') process.send({ accused: { id, state } })
      })
      rings = Array.from({ length }, (_, at) => openRing(`ring-${at}`, slots, stretch))
      for (let isReady = false; ; await sleep(POLL_MS)) {
        isReady ||= cluster.readiness().ready
        const owned = rings.reduce((sum, ring) => sum + ring.owned.length, 0)
        const [members, stallMs] = [cluster.members.length, delays.max / 1e6]
        process.send({ report: { isReady, owned, members, moves, stallMs } })
        delays.reset()
      }
    },
    leave: () => cluster.leave().then(() => process.exit()),
    listOrigins() {
      const keys = rings.flatMap(({ name, owned }) => owned.map((slot) => `${name} ${slot}`))
      process.send({ origins: keys.map((key) => [key, origins.get(key)]) })
    },
  }
  process.on('message', (message) => actions[message.action](message))
  process.on('disconnect', () => process.exit())
  process.send({})
}

if (process.argv[1] === PROGRAM) await runMember()
