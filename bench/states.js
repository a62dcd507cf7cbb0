// Measures the CPU cost of shared state, and its effect on failure detection, in large simulated
// clusters with 64 KiB of state per member. There are two cases:
//
// - Without `prefilled`, all members publish their whole state at once, which is the worst case.
// - With `prefilled`, the state is already replicated. Each member keeps rewriting one entry while
// a new member fetches everything.
//
// The members run the real code, except that they share one copy of each entry's bytes. With
// separate copies, 1,000 members would need 64 GB of memory.
import { simulate } from 'gyre/sim'
import { SharedStateReplica } from '../lib/state/shared-state-replica.js'
import { cpuSeconds, formatNumber, median, percentile, table } from './report.js'

const ENTRIES = 16
const ENTRY_BYTES = 4_000
const LAST_KEY = `k${ENTRIES - 1}`
const REWRITE_MS = 30_000
const REWRITE_BYTES = 400
const DETECTION_WINDOW_MS = 6_000
const CRASH_INTERVAL_MS = 8_000

/** Makes all members share one copy of each entry. Returns a function that undoes the patch. */
function shareCopies() {
  const { put } = SharedStateReplica.prototype
  const known = new Map()
  SharedStateReplica.prototype.put = function (fact) {
    const name = `${this.owner} ${this.run} ${fact.version}`
    if (!known.hasStateOf(name)) known.set(name, { ...fact, value: Uint8Array.from(fact.value) })
    put.call(this, known.get(name))
  }
  return () => {
    SharedStateReplica.prototype.put = put
  }
}

/** Crashes simulated members one at a time, and records when the survivors detect each crash. */
class CrashDetectionTimer {
  falseFaulty = 0
  dead = new Set()

  constructor(world, clusters) {
    this.world = world
    this.living = new Map(clusters.entries())
    for (const cluster of clusters) {
      cluster.on('member', ({ id, state }) => {
        if (state !== 'faulty') return
        if (id === this.victim) this.seen.push(world.now - this.at)
        else if (!this.dead.hasStateOf(id)) this.falseFaulty++
      })
    }
  }

  /**
   * Crashes one member. Returns the detection time of each survivor in milliseconds, or Infinity
   * for a survivor that did not detect the crash.
   */
  async crashOne() {
    const index = [...this.living.keys()].at(-1)
    this.victim = this.living.get(index).id
    this.dead.add(this.victim)
    this.living.delete(index)
    this.at = this.world.now
    this.seen = []
    this.world.crash(index)
    await this.world.sleep(DETECTION_WINDOW_MS)
    const missing = Array(this.living.size - this.seen.length).fill(Infinity)
    return [...this.seen, ...missing]
  }

  async crashSeveral(count) {
    const times = []
    for (let i = 0; i < count; i++) times.push(...(await this.crashOne()))
    return times
  }

  /** Keeps crashing members until the condition is true or half of the members are gone. */
  async crashUntil(condition) {
    const [startedMs, cpu] = [this.world.now, cpuSeconds()]
    const minSurvivors = this.living.size / 2
    const times = []
    do {
      times.push(...(await this.crashOne()))
      await this.world.sleep(CRASH_INTERVAL_MS - DETECTION_WINDOW_MS)
    } while (!condition() && this.living.size > minSurvivors)
    const seconds = (this.world.now - startedMs) / 1_000
    const coreShare = (cpuSeconds() - cpu) / seconds / this.living.size
    return { times, seconds, coreShare, reached: condition() }
  }
}

const hasStateOf = (one, other) => one.state.get(LAST_KEY, other.id) !== undefined

function publishState({ state }) {
  for (let i = 0; i < ENTRIES; i++) state.set(`k${i}`, new Uint8Array(ENTRY_BYTES).fill(i))
}

/** Copies every member's state directly to all other members, as if replication had finished. */
function prefillStates(clusters) {
  const states = clusters.map(({ state }) => state.disseminator.states)
  const facts = states.map((store, i) => store.of(clusters[i].id).after(0))
  for (const store of states) {
    for (const one of facts) if (store.classify(one) === 'fits') store.merge(one)
  }
}

/** @param {{ nodes?: number, kills?: number, prefilled?: boolean }} sizes */
export async function benchStates({ nodes = 300, kills = 3, prefilled = false } = {}) {
  const restore = shareCopies()
  const results = { nodes, prefilled }
  try {
    await simulate({ nodes, limitMs: 36e5 }, async (world) => {
      // The last member is held back, so that it can join later.
      const count = nodes - 1
      const first = await world.join(0)
      const others = Array.from({ length: count - 1 }, (_, i) => world.join(i + 1))
      const clusters = [first, ...(await Promise.all(others))]
      const allSee = () => clusters.every(({ members }) => members.length === count)
      while (!allSee()) await world.sleep(500)
      await world.sleep(5_000)
      const run = new CrashDetectionTimer(world, clusters)
      results.before = await run.crashSeveral(kills)
      const living = () => [...run.living.values()]
      for (const one of living()) publishState(one)
      if (prefilled) {
        prefillStates(living())
        await world.sleep(20_000)
        Object.assign(results, { during: await measureDuringRewrites(world, run, count) })
      } else {
        const all = () => living().every((one) => living().every((other) => hasStateOf(one, other)))
        results.during = await run.crashUntil(all)
      }
      results.after = await run.crashSeveral(kills)
      results.falseFaulty = run.falseFaulty
    })
    return results
  } finally {
    restore()
  }
}

/**
 * Measures detection while each member rewrites an entry every 30 seconds and a new member fetches
 * all state.
 */
async function measureDuringRewrites(world, run, newcomer) {
  const controller = new AbortController()
  const rewrite = async (one, phase) => {
    await world.sleep(REWRITE_MS * phase)
    for (let version = 1; !controller.signal.aborted; version++) {
      one.state.set('load', new Uint8Array(REWRITE_BYTES).fill(version))
      await world.sleep(REWRITE_MS)
    }
  }
  let index = 0
  for (const one of run.living.values()) void rewrite(one, index++ / run.living.size)
  const newMember = await world.join(newcomer)
  const during = await run.crashUntil(() =>
    [...run.living.values()].every((other) => hasStateOf(newMember, other)),
  )
  controller.abort()
  return during
}

export function describeStates({ nodes, prefilled, before, during, after, falseFaulty }) {
  const summarise = (times) =>
    `${formatNumber(median(times))} / ${formatNumber(percentile(times, 0.99))}`
  const workload = prefilled
    ? `each rewrites ${REWRITE_BYTES} bytes every ${REWRITE_MS / 1_000} s while a new member joins`
    : 'all publish at once'
  return table(`${nodes} simulated members with 64 KiB of state each; ${workload}`, [
    ['Measurement', 'Result'],
    ['Replication finished within (simulated s)', during.reached ? `${during.seconds}` : 'never'],
    ['CPU per member during replication (% of a core)', (100 * during.coreShare).toFixed(2)],
    ['Crash detection before replication, median / p99 (ms)', summarise(before)],
    ['Crash detection during replication, median / p99 (ms)', summarise(during.times)],
    ['Crash detection after replication, median / p99 (ms)', summarise(after)],
    ['Healthy members declared faulty', String(falseFaulty)],
  ])
}
