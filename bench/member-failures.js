// Measures what each failure of one member costs its callers. Run `npm run build` first.
//
//     node bench/member-failures.js [--build FOLDER] [PART_OF_A_ROW...]
//
// Each figure gives the failed and the slow requests out of 500, from two simulated runs in which the
// failure lasts for two minutes. One of five members has the failure, and owns the keys of 100 of those
// requests. No request enters at that member. `--build` measures another built checkout.
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { exhaustDescriptors } from '../test/support/descriptor-shortage.js'
import { sleep } from './report.js'

const { values, positionals } = parseArgs({
  options: { build: { type: 'string', default: '.' } },
  allowPositionals: true,
})
const load = (folder) => import(pathToFileURL(resolve(values.build, 'dist', folder, 'index.js')))
const { DROP, PASS, simulate } = await load('sim')
const { Entity, entities, memoryStore } = await load('lib/entities')
const { httpOnRing, pathPart } = await load('lib/adapters/http')

const SEEDS = [1, 2]
const REQUESTS = 250
const INTERVAL_MS = 480
const SLOW_MS = 1_000
const SLOTS = 32
/** The index of the member that fails. */
const BAD = 0
const KEYS = [Buffer.alloc(32, 1).toString('base64')]
/** The round trips of a LAN take 0.1 to 0.2 ms, whereas the simulator's default is 1 to 2 ms. */
const LAN = { latency: { kind: 'uniform', minMs: 0.05, maxMs: 0.1 } }
/** Unused connections close within this time. */
const IDLE_MS = 150_000

const drop = (share, isHit) => (world) => {
  const judge = (packet) => {
    const isOnLink = (packet.source === BAD) !== (packet.target === BAD)
    return isOnLink && isHit(packet) && packet.draw(77) < share ? DROP : PASS
  }
  world.rule({ judge })
}
const loseOutput = (share) => drop(share, ({ source }) => source === BAD)

const repeat = (downMs, periodMs, start) => async (world) => {
  for (let at = 0; at < REQUESTS * INTERVAL_MS; at += periodMs) {
    const end = start(world, downMs)
    await world.sleep(downMs)
    end?.()
    await world.sleep(periodMs - downMs)
  }
}
const pause = (world, ms) => void world.stall(BAD, ms)

async function reboot(world) {
  await world.sleep(20_000)
  world.crash(BAD)
  await world.sleep(1_000)
  world.start(BAD)
}

async function crashLoop(world) {
  for (let at = 0; at < REQUESTS * INTERVAL_MS; at += 25_000) {
    world.crash(BAD)
    await world.sleep(5_000)
    world.start(BAD)
    await world.sleep(20_000)
  }
}

const WRONG_MTU = { start: drop(1, ({ length }) => length > 1_400), bytes: 3_000 }

/** The failures, by the first cell of their rows. */
const FAILURES = {
  Crashes: { start: (world) => world.crash(BAD) },
  'Crashes 20 s after each start': { start: crashLoop },
  'Crashes 20 s after each start, with `crashProbation`': {
    start: crashLoop,
    options: { crashProbation: true },
  },
  'Reboots during requests of 8 s': { start: reboot, workMs: 8_000, services: ['http'] },
  'Loses 30 % of its output': { start: loseOutput(0.3) },
  'Loses 50 % of its output': { start: loseOutput(0.5) },
  'Loses 80 % of its output': { start: loseOutput(0.8) },
  'Loses 80 %, among three hosts': { start: loseOutput(0.8), nodes: 3 },
  'Drops large packets': WRONG_MTU,
  'Drops large packets, among five hosts in three zones': {
    ...WRONG_MTU,
    zones: 3,
    services: ['memory'],
  },
  'Has no TCP': { start: drop(1, ({ stream }) => stream) },
  'Accepts no new connections': {
    start: drop(1, ({ target, stream, opens }) => target === BAD && stream && opens),
  },
  'Runs out of file descriptors': { start: (world) => exhaustDescriptors(world, BAD) },
  'Runs out of file descriptors while idle': {
    start: (world) => exhaustDescriptors(world, BAD),
    isIdle: true,
  },
  'Loses its link to one peer': { start: drop(1, ({ source, target }) => source + target === 1) },
  'Is offline for 20 s in every 40': {
    start: repeat(20_000, 40_000, (world) => world.partition([[BAD], [1, 2, 3, 4]])),
  },
  'Pauses for 3 s in every 10': { start: repeat(3_000, 10_000, pause) },
  'Pauses for 10 s in every 30': { start: repeat(10_000, 30_000, pause) },
  'Loses its database or lease store': {
    start: (world) => world.storeTrouble.trouble([BAD], Infinity),
    services: ['ring', 'database'],
    hasLeases: true,
  },
  'Fails in every handler': { start: (_, members) => (members[BAD].isBroken = true) },
}

function openEntities({ cluster, work, body }, name, store) {
  class Counter extends Entity {
    state = 0
    async add() {
      await work()
      return ++this.state
    }
  }
  const type = entities(cluster, name, Counter, { store, ring: { slots: SLOTS } })
  return { ring: type.ring, call: (key) => type.get(key).add(body) }
}

/** The services, in the order of their columns. */
const SERVICES = {
  ring({ cluster, node, work, body, hasLeases }) {
    const mode = hasLeases && { mode: 'lease', leases: node.store.leases }
    const ring = cluster.ring('ring', { slots: SLOTS, ...mode })
    ring.handle('echo', (request) => work().then(() => request.body), { idempotent: true })
    return { ring, call: (key) => ring.forward('echo', key, Buffer.from(body)) }
  },
  http({ cluster, work, body }) {
    const ring = cluster.ring('http', { slots: SLOTS })
    const app = (_, response) => work().then(() => response.end(body))
    createServer(httpOnRing(ring, { keyOf: pathPart(1) }, app)).listen(8080)
    async function call(key) {
      const signal = AbortSignal.timeout(30_000)
      const response = await fetch(`http://127.0.0.1:8080/${key}`, { signal })
      await response.text()
      if (!response.ok) throw new Error(`the status is ${response.status}`)
    }
    return { ring, call }
  },
  database: (host) => openEntities(host, 'database', { ...host.node.store.entities, shared: true }),
  memory: (host) => openEntities(host, 'memory', memoryStore()),
}

/** Returns keys whose owners take turns, so that the failing member gets the same share in every service. */
function keysOf(members, service) {
  let next = 0
  return Array.from({ length: REQUESTS }, (_, index) => {
    const { ring } = members[index % members.length][service]
    if (ring.owned.length === 0) throw new Error(`a member owns no slot of "${service}"`)
    while (!ring.owns(`key-${next}`)) next++
    return `key-${next++}`
  })
}

/** Resolves with the service and the outcome of each request. */
function run(failure, seed) {
  const { start, nodes = 5, workMs = 0, bytes = 1, services = Object.keys(SERVICES) } = failure
  const members = []
  async function program(node) {
    const zone = failure.zones && `zone-${node.index % failure.zones}`
    const cluster = (await node.join({ keys: KEYS, zone, ...failure.options })).on(
      'fault',
      () => {},
    )
    const member = (members[node.index] = { isBroken: false })
    async function work() {
      if (member.isBroken) throw new Error('the disk is full')
      if (workMs > 0) await sleep(workMs)
    }
    const host = { cluster, node, work, body: 'x'.repeat(bytes), hasLeases: failure.hasLeases }
    for (const service of services) member[service] = SERVICES[service](host)
  }
  const options = {
    nodes,
    seed,
    program,
    network: LAN,
    durationMs: 1e9,
    limitMs: 1e9,
    checks: false,
  }
  return simulate(options, async (world) => {
    await world.sleep(25_000)
    const keys = Object.fromEntries(services.map((one) => [one, keysOf(members, one)]))
    async function request(service, index) {
      const [from, sentAt] = [1 + (index % (nodes - 1)), world.now]
      try {
        await world.node(from).run(() => members[from][service].call(keys[service][index]))
        return `${service} ${world.now - sentAt > workMs + SLOW_MS ? 'slow' : 'fast'}`
      } catch {
        return `${service} failed`
      }
    }
    async function send(count, intervalMs) {
      const requests = []
      for (let index = 0; index < count; index++) {
        requests.push(...services.map((service) => request(service, index)))
        await world.sleep(intervalMs)
      }
      return Promise.all(requests)
    }
    // These requests open a connection from every caller to every owner.
    await send(nodes * (nodes - 1), 20)
    if (failure.isIdle) await world.sleep(IDLE_MS)
    void start(world, members)
    return send(REQUESTS, INTERVAL_MS)
  })
}

console.log(`| The member | ${Object.keys(SERVICES).join(' | ')} |`)
for (const [name, failure] of Object.entries(FAILURES)) {
  if (positionals.length > 0 && !positionals.some((part) => name.includes(part))) continue
  const outcomes = []
  for (const seed of SEEDS) outcomes.push(...(await run(failure, seed)))
  const count = (outcome) => outcomes.filter((one) => one === outcome).length
  const cells = Object.keys(SERVICES).map((service) => {
    const isMeasured = failure.services?.includes(service) ?? true
    return isMeasured ? `${count(`${service} failed`)}/${count(`${service} slow`)}` : '–'
  })
  console.log(`| ${name} | ${cells.join(' | ')} |`)
}
