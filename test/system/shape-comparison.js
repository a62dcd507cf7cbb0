// Plays the plans of the `shapes-*` sweeps on any build, and compares the results of two builds. The
// plans are played through `simulate()`, whose interface is the same in every release.

/** A timing is clearly worse if it has grown by this factor, and by `MAX_STANDARD_ERRORS`. */
const MAX_GROWTH = 1.05
const MAX_STANDARD_ERRORS = 3
/** A group of fewer runs than this has no meaningful standard error. */
const MIN_RUNS = 5
/** Short times are rounded up to this, because a millisecond would otherwise be a large factor. */
const MIN_MS = 50
/** A single run is much slower if it takes this many times as long. */
const MUCH_SLOWER = 1.3
/** From this size, members announce updates and back off. */
const LARGE_CLUSTER = 16
const COUNTS = ['false deaths', 'lost slots']

/** Returns the measurements of one plan by name. A time that never ends counts as the whole run. */
export function measure({ simulate }, plan, seed) {
  const { nodes, profile, faults, durationMs } = plan
  const network = { ...plan.network, ...(plan.network.sites === 1 && { siteLatency: undefined }) }
  const options = { nodes, seed, profile, network, faults, durationMs, checks: false }
  return simulate(options, async (world) => {
    const clusters = await Promise.all(plan.members.map((traits, i) => world.join(i, traits)))
    const rings = clusters.map((cluster, i) =>
      cluster.ring('jobs', ringOptions(plan, world.node(i))),
    )
    const death = faults.find(({ kind }) => kind === 'kill' || kind === 'crash')
    const [victim] = death.nodes
    await world.sleep(Math.max(0, death.atMs - 1 - world.now))
    const orphans = new Set(rings[victim].owned)
    const observers = clusters.toSpliced(victim, 1)
    // A slow peer is always the last to detect a death, which would hide the time of the others.
    const slowPeer = faults.find(({ kind, to }) => kind === 'delay' && to)?.to[0]
    const waiting = new Set(observers.filter((one) => nodes === 2 || one !== clusters[slowPeer]))
    const hasFailover = orphans.size > 0
    let [detectedAt, ownedAt, hasFalseDeath, hasLostSlot] = [durationMs, durationMs, false, false]
    for (const cluster of observers) {
      cluster.on('member', (member) => {
        if (member.state !== 'faulty') return
        if (member.id !== clusters[victim].id) hasFalseDeath = true
        else if (waiting.delete(cluster) && waiting.size === 0) detectedAt = world.now
      })
    }
    for (const ring of rings.toSpliced(victim, 1)) {
      ring.on('acquire', ({ slots }) => {
        const adopted = slots.filter((slot) => orphans.delete(slot))
        if (adopted.length > 0 && orphans.size === 0) ownedAt = world.now
      })
      ring.on('release', ({ reason }) => void (hasLostSlot ||= reason !== 'moved'))
    }
    await world.sleep(durationMs - world.now)
    const what = death.kind === 'kill' ? 'a kill' : 'a lost host'
    return {
      [`detection of ${what}${hardshipOf(plan)}${nodes >= LARGE_CLUSTER ? ', large' : ''}`]:
        detectedAt - death.atMs,
      ...(hasFailover && { [`failover after ${what}, ${plan.ring.mode}`]: ownedAt - death.atMs }),
      'false deaths': Number(hasFalseDeath),
      'lost slots': Number(hasLostSlot),
    }
  })
}

function ringOptions({ ring }, node) {
  const { mode, slots, role, stopAfterMs, takeAfterMs, voters } = ring
  const common = { mode, slots, role, stopAfterMs, takeAfterMs }
  if (mode === 'lease') return { ...common, leases: node.store.leases }
  return { ...common, voters: voters?.map((index) => `node-${index}`) }
}

/** Names the group of a plan, so that a regression in few plans is not hidden by all the others. */
function hardshipOf({ faults, network }) {
  if (faults.some(({ kind }) => kind === 'delay')) return ', slow peer'
  if (faults.some(({ kind }) => kind === 'jitter')) return ', late timers'
  return network.sites > 1 ? ', regions' : ''
}

/**
 * Compares the measurements of the same plans on two builds, and returns one row for each name. A
 * row has the geometric means of a timing, or the numbers of runs in which a counted event occurred.
 */
export function compare(current, baseline) {
  const names = [...new Set(current.flatMap(Object.keys))].toSorted()
  return names.map((name) => {
    const pairs = current
      .map((run, i) => [run[name], baseline[i][name]])
      .filter((pair) => !pair.includes(undefined))
    const result = COUNTS.includes(name) ? compareCounts(pairs) : compareTimes(pairs)
    return Object.assign({ name, runs: pairs.length }, result)
  })
}

/** Applies McNemar's test to the runs in which only one of the builds had the event. */
function compareCounts(pairs) {
  const [ours, theirs] = [0, 1].map((side) => pairs.filter((pair) => pair[side] > 0).length)
  const differing = pairs.filter(([one, other]) => one !== other).length
  return { ours, theirs, isWorse: ours - theirs > MAX_STANDARD_ERRORS * Math.sqrt(differing) }
}

function compareTimes(pairs) {
  const logs = pairs.map((pair) => pair.map((ms) => Math.log(Math.max(MIN_MS, ms))))
  const [ours, theirs] = [0, 1].map((side) => meanOf(logs.map((pair) => pair[side])))
  const growth = ours - theirs
  const variance = meanOf(logs.map(([one, other]) => (one - other - growth) ** 2))
  const noise = MAX_STANDARD_ERRORS * Math.sqrt(variance / (pairs.length - 1))
  const hasGrown = pairs.length >= MIN_RUNS && growth > Math.max(noise, Math.log(MAX_GROWTH))
  // A regression that doubles a few runs hardly moves the mean.
  const limit = Math.log(MUCH_SLOWER)
  const outliers = logs.map(([one, other]) =>
    [one - other > limit, other - one > limit].map(Number),
  )
  const isWorse = hasGrown || compareCounts(outliers).isWorse
  return { ours: Math.round(Math.exp(ours)), theirs: Math.round(Math.exp(theirs)), isWorse }
}

function meanOf(values) {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
