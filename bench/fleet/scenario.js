// Plays a cold start, a rollout and the loss of a zone in one simulation, and measures each event.
import { cpuSeconds, median } from '../report.js'
import { Deployment } from './deployment.js'
import { Service } from './service.js'

/** An event is over when no slot has moved for this long. That outlasts the grace period of a leave. */
const QUIET_MS = 3_000
/** An idle pod sends less than this per second, and a pod that gossips claims sends much more. */
const MAX_IDLE_BYTES = 8_000
const TIMEOUT_MS = 120_000
/** A longer step of the simulation is a garbage collection of the heap that all members share. */
const MAX_STEP_MS = 10

const EVENTS = {
  coldStart: (deployment) => deployment.coldStart(),
  rollout: (deployment) => deployment.rollOut(),
  zoneLoss: (deployment) => deployment.loseZone(),
}

/** Counts the bytes that each node sends, and the CPU time that it uses. */
function meterNodes(world) {
  const usage = { bytes: new Float64Array(world.nodes), cpuMs: new Float64Array(world.nodes) }
  const judge = ({ source, length }) => ((usage.bytes[source] += length), 0)
  world.rule({ cuts: () => false, judge })
  // Every input of a simulated process passes through `when`. A process is charged until the next
  // input of any process, because its promise callbacks run in between.
  let last = { index: 0, seconds: cpuSeconds() }
  for (const instance of world.instances) {
    const when = instance.when.bind(instance)
    instance.when = (...args) => {
      const seconds = cpuSeconds()
      usage.cpuMs[last.index] += Math.min(MAX_STEP_MS, 1_000 * (seconds - last.seconds))
      last = { index: instance.index, seconds }
      when(...args)
    }
  }
  return usage
}

/** Returns the mean number of bytes that a running pod sends in the next second. */
async function measureTraffic({ world, deployment, usage }) {
  const total = () => usage.bytes.reduce((sum, bytes) => sum + bytes)
  const before = total()
  await world.sleep(1_000)
  return (total() - before) / deployment.running.length
}

/** Waits until an event causes no more moves or gossip, and until its requests have finished. */
async function settle(fleet) {
  const { world, service } = fleet
  const isSettled = () =>
    world.now - service.counts.lastMoveAt >= QUIET_MS && service.hasOneOwnerPerSlot
  await world.until(isSettled, TIMEOUT_MS)
  const endsAt = world.now + TIMEOUT_MS
  while ((await measureTraffic(fleet)) > MAX_IDLE_BYTES) {
    if (world.now > endsAt) throw new Error(`the traffic is still high after ${TIMEOUT_MS} ms`)
  }
  await Promise.all([...service.requests].map(({ finished }) => finished))
  await world.until(isSettled, TIMEOUT_MS)
}

async function measureEvent(fleet, play) {
  const { world, deployment, service, usage } = fleet
  const startedAt = world.now
  const ownersBefore = service.records.map(({ owner }) => owner)
  const earlierPods = new Set(deployment.pods.filter(({ phase }) => phase === 'exited'))
  service.resetCounts()
  for (const counters of Object.values(usage)) counters.fill(0)
  await play(deployment)
  await settle(fleet)
  const pods = deployment.pods.filter((pod) => !earlierPods.has(pod) && pod.phase !== 'crashed')
  const spreadOf = (counters) => {
    const values = pods.map(({ index }) => Math.round(counters[index]))
    return { median: median(values), busiest: Math.max(...values) }
  }
  const { lastMoveAt, ...counts } = service.counts
  return {
    ...counts,
    durationMs: world.now - startedAt,
    lastMoveMs: lastMoveAt - startedAt,
    minMoves: service.records.filter(({ owner }, at) => owner !== ownersBefore[at]).length,
    lostSlots: service.audit(),
    bytes: spreadOf(usage.bytes),
    cpuMs: spreadOf(usage.cpuMs),
  }
}

/**
 * Resolves with the figures of each event, by its name, and passes them to `report` as soon as they are
 * known. `simulate` is the export of `gyre/sim`.
 */
export function measureFleet(simulate, { members, rings, slots, seed }, report = () => {}) {
  return simulate({ nodes: 2 * members, seed, checks: false }, async (world) => {
    const service = new Service(world, { rings, slots })
    const deployment = new Deployment(world, members, service)
    const fleet = { world, deployment, service, usage: meterNodes(world) }
    const events = {}
    for (const [name, play] of Object.entries(EVENTS)) {
      events[name] = await measureEvent(fleet, play)
      report(name, events[name])
    }
    return events
  })
}
