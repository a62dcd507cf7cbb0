// Runs a service on the public API through short outages, partitions, pauses and restarts, and checks
// that it recovers within the times in docs/reference/guarantees.md.
import { simulate } from 'gyre/sim'
import { createAdapter } from 'gyre/socket.io'
import { Server } from 'socket.io'

/** The guaranteed times from the end of the last fault. */
const LIMITS_MS = {
  members: 20_000,
  metadata: 20_000,
  workers: 20_000,
  state: 45_000,
  messages: 45_000,
}
const SLOTS = 16
const KEYS = ['mail', 'billing', 'reports']
const STEP_MS = 250
const EMIT_MS = 1_000
/** A gap in the broadcasts needs a report that is at most this old. */
const MAX_REPORT_AGE_MS = 10_000
/** A run ends once everything has agreed for this long, which gives late messages time to arrive. */
const STABLE_MS = 10_000

const range = (count) => Array.from({ length: count }, (_, at) => at)
const text = (bytes) => bytes && Buffer.from(bytes).toString()

/** Returns random integers that do not depend on the draws of the release that is being tested. */
function randomOf(seed) {
  let state = seed
  const below = (bound) => {
    state = (state * 48_271) % 2_147_483_647
    return Math.floor((bound * state) / 2_147_483_647)
  }
  range(5).forEach(below)
  return below
}

/** One process of the service. It records what it has written, received and is working on. */
class Service {
  workers = []
  sent = 0
  /** The latest number on each channel from each process. */
  latest = new Map()
  lostAt = -Infinity

  constructor(cluster, name, problems) {
    Object.assign(this, { cluster, name, problems })
    cluster.on(
      'fault',
      ({ code }) => code === 'BROADCASTS_LOST' && (this.lostAt = performance.now()),
    )
    cluster.handle('tick', ({ body }) => this.receive('broadcast', ...JSON.parse(text(body))))
    this.io = new Server().adapter(createAdapter(cluster))
    this.io.on('tick', (from, number) => this.receive('Socket.IO event', from, number))
  }

  openRing(options) {
    const ring = this.cluster.ring('jobs', { slots: SLOTS, ...options })
    const work = (job, signal) => {
      this.workers.push({ job, signal })
      return new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    ring.each(({ slot, signal }) => work(slot, signal))
    ring.eachKey(({ key, signal }) => work(key, signal)).set(KEYS)
  }

  emit() {
    const message = [this.name, ++this.sent]
    void this.cluster.broadcast('tick', Buffer.from(JSON.stringify(message)), { ordered: true })
    this.io.serverSideEmit('tick', ...message)
  }

  receive(channel, from, number) {
    const last = this.latest.get(`${channel} ${from}`) ?? number - 1
    this.latest.set(`${channel} ${from}`, Math.max(last, number))
    if (number <= last) this.problems.add(`a ${channel} has gone backwards`)
    if (
      channel === 'broadcast' &&
      number > last + 1 &&
      performance.now() - this.lostAt > MAX_REPORT_AGE_MS
    )
      this.problems.add('a broadcast was skipped without BROADCASTS_LOST')
  }

  change(value, isDeletion) {
    this.meta = value
    this.cluster.setMeta(Buffer.from(value))
    this.status = isDeletion ? undefined : value
    if (isDeletion) this.cluster.state.delete('status')
    else this.cluster.state.set('status', Buffer.from(value))
  }
}

/** Returns the conditions, each of which compares every process with what the others really did. */
function conditionsOf(services) {
  const inPairs = (holds) => () =>
    services.every((one) => services.every((other) => holds(one, other, other.cluster.id)))
  const isCurrent = (one, other, channel) =>
    one.latest.get(`${channel} ${other.name}`) >= other.sent - 5
  return {
    members: inPairs(({ cluster }, _, id) => cluster.member(id)?.state === 'alive'),
    metadata: inPairs(({ cluster }, { meta }, id) => text(cluster.member(id)?.meta) === meta),
    state: inPairs(
      ({ cluster }, { status }, id) => text(cluster.state.get('status', id)) === status,
    ),
    messages: inPairs(
      (one, other) =>
        one === other ||
        other.sent === 0 ||
        ['broadcast', 'Socket.IO event'].every((channel) => isCurrent(one, other, channel)),
    ),
    workers: () => {
      const running = services.flatMap(({ workers }) =>
        workers.filter(({ signal }) => !signal.aborted),
      )
      const count = SLOTS + KEYS.length
      return running.length === count && new Set(running.map(({ job }) => job)).size === count
    },
  }
}

/** Applies one fault to a random node, during which that node and another one change their data. */
async function applyFault(world, below, change) {
  const [node, other] = [below(world.nodes), below(world.nodes)]
  const cutOff = (some) =>
    world.partition([some, range(world.nodes).filter((one) => !some.includes(one))])
  const half = range(world.nodes >> 1).map((at) => (node + at) % world.nodes)
  const kind = ['outage', 'outage', 'partition', 'partition', 'pause', 'kill', 'crash'][below(7)]
  const ms = 500 + below({ outage: 3_000, partition: below(2) ? 10_000 : 50_000 }[kind] ?? 8_000)
  const heal =
    kind === 'outage' || kind === 'partition'
      ? cutOff(kind === 'outage' ? [node] : half)
      : undefined
  for (const index of [[node], [other], [node, other]][below(3)]) change(index)
  if (kind === 'pause') world.stall(node, ms)
  else if (heal === undefined) world[kind](node)
  await world.sleep(ms)
  heal?.()
  if (!world.node(node).up) world.start(node)
}

/** Resolves with the time from which each condition has held without interruption. */
async function measure(world, services) {
  const conditions = Object.entries(conditionsOf(services))
  const times = Object.fromEntries(conditions.map(([name]) => [name, 0]))
  const endsAt = () => Math.min(Math.max(...Object.values(times)), LIMITS_MS.state) + STABLE_MS
  for (let ms = 0; ms <= endsAt(); ms += STEP_MS) {
    const isJoined = services.every(Boolean)
    for (const [name, holds] of conditions) if (!isJoined || !holds()) times[name] = ms + STEP_MS
    await world.sleep(STEP_MS)
  }
  return times
}

/** Runs one seed, and resolves with its problems and its recovery times. */
export async function converge(seed) {
  const below = randomOf(seed)
  const nodes = [2, 3, 3, 4, 4, 5, 5, 6, 8, 16][below(10)]
  const voters = ['node-0', 'node-1', 'node-2']
  const ringOptions = nodes > 2 && below(2) ? { mode: 'majority', voters } : {}
  // A pair that keeps changing makes mismatches of the state look like updates that are spreading.
  const noiseMs = [0, 0, 700, 1_900][below(4)]
  const [services, problems] = [[], new Set()]
  let serial = 0
  const program = async (node) => {
    services[node.index] = undefined
    const cluster = await node.join({ snapshot: 'snapshot' })
    const service = new Service(cluster, `process ${++serial}`, problems)
    service.openRing(ringOptions)
    service.change(`started ${serial}`, false)
    services[node.index] = service
    if (node.index < 2) setInterval(() => service.emit(), EMIT_MS)
    if (node.index === 1 && noiseMs > 0)
      setInterval(() => cluster.state.set('load', Buffer.from(`${++serial}`)), noiseMs)
  }
  const times = await simulate(
    { nodes, seed, program, durationMs: 1_000_000, checks: false },
    async (world) => {
      const change = (index) => {
        const isDeletion = below(4) === 0
        world.node(index).run(() => services[index]?.change(`changed ${++serial}`, isDeletion))
      }
      await world.sleep(15_000)
      for (let faults = 1 + below(3); faults > 0; faults--) {
        await world.sleep(below(4_000))
        await applyFault(world, below, change)
      }
      return measure(world, services)
    },
  )
  for (const [name, ms] of Object.entries(times))
    if (ms > LIMITS_MS[name]) problems.add(`the ${name} did not agree within ${LIMITS_MS[name]} ms`)
  return { problems: [...problems], times }
}
