// Tests whether a ring keeps working in partially broken networks, using complete clusters in
// virtual time. For each combination of network fault, start time and ring mode, the script prints
// the seconds until every slot had one owner, the requests that failed after 10 s, and the faults
// that members reported.
//
//     node test/system/broken-networks.js [--seed 1] [--short] [--only 'wrong address'] [--build DIRECTORY]
//
// A combination passes if every slot has one owner within 10 s, no request fails after that, and an
// affected member reports a fault. The script exits with 1 if any combination fails.
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { buildChecked } from '../../build/checked.js'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    short: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    build: { type: 'string' },
  },
})
const build = values.build ?? (await buildChecked())
const { simulate } = await import(pathToFileURL(resolve(build, 'dist/sim/index.js')).href)

const NODES = 5
const SLOTS = 16
/** Number of routing keys. It is large enough for every member to own some keys. */
const KEYS = 24
/** Every slot must have exactly one owner within this time. */
const WITHIN_MS = 10_000
/**
 * How long each run is observed after its last change. Members need some time to diagnose the cause
 * of a fault.
 */
const WATCHED_MS = 40_000
const LOOK_MS = 100
const REQUEST_MS = 5_000
/**
 * Duration of two steps in a rolling restart: the maximum time for a member to leave, and the pause
 * before the next member leaves.
 */
const LEAVE_MS = 10_000
const BETWEEN_MS = 4_000
/** Fault codes that do not identify a network problem. */
const OTHER_FAULTS = new Set(['HANDLER_FAILED', 'BROKEN', 'SLOTS_LEFT', 'STATE_LOST'])

const everyone = Array.from({ length: NODES }, (_, i) => i)

/** The other nodes still reach both sides. */
const cutsBetween = (one, other) => [
  { kind: 'cut', from: one, to: other },
  { kind: 'cut', from: other, to: one },
]

/**
 * Returns the network faults, keyed by name. The seed selects the affected members. For each fault,
 * at least one of the members listed in `concerned` must report the cause.
 */
function networksOf(seed) {
  const pairs = everyone.flatMap((a) => everyone.slice(a + 1).map((b) => [a, b]))
  // The default seed selects the link between the first and the fourth member. A broken link can
  // prevent a ring from starting only if it involves the member with the lowest id.
  const [a, b] = pairs[(seed + 1) % pairs.length]
  const one = (seed + 2) % NODES
  const joint = (seed + 1) % NODES
  const rest = everyone.filter((i) => i !== joint)
  const halves = cutsBetween(rest.slice(0, 2), rest.slice(2))
  return {
    'one link': { fault: cutsBetween([a], [b]), concerned: [a, b] },
    'one way': { fault: { kind: 'cut', from: [b], to: [a] }, concerned: [a, b] },
    'UDP blocked at one': {
      fault: { kind: 'noudp', from: [one], with: { ways: 'both' } },
      concerned: everyone,
    },
    'TCP to one blocked': {
      fault: { kind: 'notcp', to: [one], with: { open: 'stay' } },
      concerned: everyone,
    },
    'wrong address': { fault: { kind: 'address', nodes: [one] }, concerned: [one] },
    'halves, joined inside': { fault: halves, concerned: everyone },
    'halves, joined outside': { fault: halves, concerned: everyone, outside: joint },
  }
}

/**
 * For each case, the virtual times in milliseconds at which the fault begins and at which the ring
 * is opened.
 */
const MOMENTS = {
  'at the start': { faultMs: 0, openMs: 0 },
  'when the ring opens': { faultMs: 8_000, openMs: 8_000 },
  'new options': { faultMs: 10_000, openMs: 0, deploys: true },
  'in operation': { faultMs: 10_000, openMs: 0 },
}
const MODES = ['available', 'majority', 'lease']

const KEY_NAMES = Array.from({ length: KEYS }, (_, i) => `key ${i}`)

/** One run of the test matrix, for one network fault, start time and ring mode. */
class Cell {
  constructor(network, moment, mode) {
    this.network = network
    this.moment = moment
    this.mode = mode
    this.inRing = everyone.filter((i) => i !== network.outside)
    this.generation = 0
    /**
     * Maps each member that has opened the ring to its ring object. The run also records when the
     * last member opened the ring.
     */
    this.rings = new Map()
    this.openedMs = 0
    /** The last time at which any slot had no owner or two owners. */
    this.brokenMs = 0
    this.faults = new Set()
    this.errors = []
  }

  async perform(seed) {
    const { network, moment } = this
    const options = {
      nodes: NODES,
      seed,
      program: (node) => this.member(node),
      checks: false,
      durationMs: 1e6,
      faults: [network.fault].flat().map((fault) => Object.assign({ atMs: moment.faultMs }, fault)),
    }
    return simulate(options, (world) => this.watch(world))
  }

  /** The program that each simulated process runs. */
  async member(node) {
    const { mode, moment, inRing, generation } = this
    const cluster = await node.join()
    cluster.on('fault', ({ code }) => {
      if (this.world.now >= moment.faultMs) this.faults.add(`${code} at ${node.index}`)
    })
    if (!inRing.includes(node.index)) return
    await node.sleep(Math.max(0, moment.openMs - this.world.now))
    const ring = cluster.ring('jobs', {
      slots: SLOTS,
      mode,
      ...(mode === 'majority' && { voters: inRing.map((i) => `node-${i}`) }),
      ...(mode === 'lease' && { leases: node.store.leases }),
      ...(generation > 0 && { generation, loadBound: 1.5 }),
    })
    ring.handle('ask', () => Uint8Array.of(node.index))
    this.rings.set(node.index, ring)
    this.openedMs = this.world.now
  }

  async watch(world) {
    this.world = world
    this.look()
    const { moment, rings } = this
    await world.sleep(Math.max(moment.faultMs, moment.openMs) + 1)
    if (moment.deploys) await this.deploy()
    const fromMs = Math.max(moment.faultMs, this.openedMs)
    await world.sleep(Math.max(0, fromMs + WITHIN_MS - world.now))
    const requests = [...rings.values()].flatMap((ring) =>
      KEY_NAMES.map((key) => this.ask(ring, key)),
    )
    await world.sleep(WATCHED_MS - WITHIN_MS)
    await Promise.all(requests)
    this.asked = requests.length
    this.ownedMs = this.isWhole ? Math.max(0, this.brokenMs - fromMs) : Infinity
  }

  /** Performs a rolling restart that changes the ring's options. */
  async deploy() {
    const { world } = this
    await world.sleep(5_000)
    this.generation = 1
    for (const i of this.inRing) {
      await Promise.race([world.node(i).cluster?.leave(), world.sleep(LEAVE_MS)])
      this.rings.delete(i)
      world.start(i)
      await world.sleep(BETWEEN_MS)
    }
  }

  async ask(ring, key) {
    const asked = ring.forward('ask', key, Uint8Array.of(1), { timeoutMs: REQUEST_MS })
    await asked.catch(({ code }) => void this.errors.push(code))
  }

  look() {
    if (!this.isWhole) this.brokenMs = this.world.now
    this.world.after(1_000 * LOOK_MS, () => this.look())
  }

  /** True if every slot has exactly one owner. */
  get isWhole() {
    const owned = [...this.rings.values()].flatMap((ring) => ring.owned)
    return owned.length === SLOTS && new Set(owned).size === SLOTS
  }

  /** True if an affected member has reported the cause of the network problem. */
  get isNamed() {
    return [...this.faults].some((fault) => {
      const [code, index] = fault.split(' at ')
      return !OTHER_FAULTS.has(code) && this.network.concerned.includes(Number(index))
    })
  }

  get isWell() {
    const all = this.rings.size === this.inRing.length
    return all && this.ownedMs <= WITHIN_MS && this.errors.length === 0 && this.isNamed
  }

  /** The columns of this run's row in the result table. */
  get columns() {
    const { ownedMs, errors, asked, faults, rings, inRing } = this
    const missing = inRing.length - rings.size
    return [
      (ownedMs === Infinity ? 'never' : `${(ownedMs / 1_000).toFixed(1)} s`).padStart(6),
      `${errors.length}/${asked}`.padStart(7),
      [...new Set(errors)].join(' ').padEnd(8),
      [...faults].toSorted().join(', ') || 'none',
      missing === 0 ? '' : `${missing} did not join`,
    ]
  }
}

const seed = Number(values.seed)
const titles = Object.entries(networksOf(seed)).flatMap(([name, network]) => {
  return Object.entries(MOMENTS).flatMap(([when, moment]) => {
    return MODES.map((mode) => [`${name}, ${when}, ${mode}`, new Cell(network, moment, mode)])
  })
})
console.log(`      ${'network, moment, mode'.padEnd(54)}   owned  failed  with      faults`)
// With --short, each combination of network fault and start time runs in only one ring mode, and
// the combinations rotate through the modes.
const isInShortForm = (_, index) =>
  index % MODES.length === Math.floor(index / MODES.length) % MODES.length
const selected = values.short ? titles.filter(isInShortForm) : titles
const cells = selected.filter(([name]) => name.includes(values.only))
if (cells.length === 0) throw new Error(`found no combination that contains "${values.only}"`)
for (const [title, cell] of cells) {
  await cell.perform(seed)
  if (!cell.isWell) process.exitCode = 1
  const columns = [cell.isWell ? 'well' : 'RED ', title.padEnd(54), ...cell.columns]
  console.log(columns.join('  ').trimEnd())
}
