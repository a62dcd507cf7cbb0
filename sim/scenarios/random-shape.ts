import { PROFILES } from '../../lib/membership/core/index.js'
import { draw } from '../network/draw.js'
import type { NodeTraits } from '../plans/node-traits.js'
import { others, type Fault, type Plan } from '../plans/plan.js'
import { DEFAULT_RING, type RingPlan } from '../plans/ring-plan.js'
import { conditionsOf, failoverMs, renewalMs, type Death } from '../plans/timing-bounds.js'

const PURPOSE = 0x73686170
/** The range that `ring()` accepts for the lease timings. */
const MIN_LEASE_MS = 100
const MAX_LEASE_MS = 600_000
/** Most runs have at most this many nodes and this lease, because larger values cost CPU time. */
const SMALL_NODES = 6
const TINY_NODES = 4
const SHORT_LEASE_MS = 5_000
/** The longest one-way delay for which each profile guarantees that no member is declared dead. */
const MAX_ONE_WAY_MS = { local: 150, lan: 450, wan: 450 }
/** Some rings run for this many renewals before the death, unless that exceeds `MAX_IDLE_MS`. */
const IDLE_RENEWALS = 22
const MAX_IDLE_MS = 15_000
const ROLE = 'owner'

/**
 * Replaces the deployment in a plan with a random one, which has from `leastNodes` to `plan.nodes`
 * members. The cluster runs until its slots have owners, and then one member dies. In some runs,
 * links between the survivors are cut in one direction after the failover.
 */
export function withRandomShape(plan: Plan, leastNodes: number, seed: number): Plan {
  const random = new ShapeRandom(seed)
  const mostNodes = random.chance(0.92) ? Math.min(SMALL_NODES, plan.nodes) : plan.nodes
  const nodes = random.integer(leastNodes, Math.max(leastNodes, mostNodes))
  const profile = random.pick(['lan', 'lan', 'lan', 'local', 'wan'] as const)
  const { periodMs, probeTimeoutMs } = PROFILES[profile]
  const sites = random.pick([1, 1, 2, 3, 3, nodes])
  const distanceMs = sites === 1 ? 1 : random.integer(2, MAX_ONE_WAY_MS[profile] / 3)
  const siteLatency = { kind: 'uniform', minMs: 0.85 * distanceMs, maxMs: distanceMs } as const
  const death = random.pick<Death>(['kill', 'crash'])
  const [victim, slowPeer, ...rest] = random.shuffle(others(nodes, []))
  const ring = plan.ring && randomRing(random, plan.ring, nodes)
  const faults: Fault[] = []
  if (random.chance(0.25)) {
    const ms = random.integer(1, Math.floor((2 * probeTimeoutMs) / 3))
    faults.push({ kind: 'jitter', atMs: 0, nodes: others(nodes, []), with: { ms } })
  }
  const shaped: Plan = {
    ...plan,
    nodes,
    profile,
    network: { ...plan.network, sites, siteLatency },
    members: randomTraits(random, nodes, sites, [victim, slowPeer], death),
    ring,
    faults,
    checksTiming: true,
  }
  // Voters grant nothing for `takeAfterMs` after they have started.
  const openMs = 10 * periodMs + (ring?.mode === 'majority' ? ring.takeAfterMs : 0)
  const roundMs = renewalMs(conditionsOf(shaped), ring ?? DEFAULT_RING)
  const idleMs = random.chance(0.2) ? Math.min(MAX_IDLE_MS, IDLE_RENEWALS * roundMs) : 0
  const diesAtMs = Math.round(openMs + idleMs) + random.integer(0, Math.ceil(roundMs + periodMs))
  if (random.chance(0.25)) {
    const atMs = diesAtMs - random.integer(4 * periodMs, 10 * periodMs)
    const delay = {
      kind: 'delay',
      atMs,
      with: { ms: random.integer(20, MAX_ONE_WAY_MS[profile] - distanceMs) },
    } as const
    faults.push({ ...delay, from: [slowPeer] }, { ...delay, to: [slowPeer] })
  }
  faults.push({ kind: death, atMs: diesAtMs, nodes: [victim] })
  const recoveredMs =
    diesAtMs + Math.ceil(failoverMs(death, conditionsOf(shaped), ring ?? DEFAULT_RING))
  const cuts = rest.length >= 2 && random.chance(0.2) ? randomCuts(random, [slowPeer, ...rest]) : []
  for (const cut of cuts) faults.push({ kind: 'cut', atMs: recoveredMs + periodMs, ...cut })
  return { ...shaped, durationMs: recoveredMs + (cuts.length > 0 ? 40 : 1) * periodMs }
}

function randomRing(random: ShapeRandom, ring: RingPlan, nodes: number): RingPlan {
  const count = Math.min(nodes, random.pick([1, 2, 3, 3, 3, 4, 5, 5, 7]))
  const voters = random.shuffle(others(nodes, [])).slice(0, count)
  const common = { ...ring, role: ROLE, ...(ring.mode === 'majority' && { voters }) }
  if (random.chance(0.3)) return common
  const isLong = random.chance(0.1) && nodes <= TINY_NODES
  const stopAfterMs = random.logarithmic(MIN_LEASE_MS, isLong ? MAX_LEASE_MS - 1 : SHORT_LEASE_MS)
  const marginMs = random.chance(0.5) ? stopAfterMs / 2 : random.logarithmic(1, 3 * stopAfterMs)
  const takeAfterMs = Math.min(MAX_LEASE_MS, stopAfterMs + Math.ceil(marginMs))
  return { ...common, stopAfterMs, takeAfterMs }
}

/** Draws the traits of each node. The nodes in `owners` always have the ring's role. */
function randomTraits(
  random: ShapeRandom,
  nodes: number,
  sites: number,
  owners: readonly number[],
  death: Death,
): NodeTraits[] {
  const zones = sites > 1 ? sites : random.integer(1, 3)
  // The guarantees cover one death, so a host that is lost must not run a second member.
  const hosts = death === 'kill' && random.chance(0.3) ? 2 * zones : nodes
  const [hasWeights, hasRoles] = [random.chance(0.3), random.chance(0.3)]
  return others(nodes, []).map((node) => ({
    zone: `zone-${node % zones}`,
    host: `host-${node % hosts}`,
    roles: hasRoles && !owners.includes(node) && random.chance(0.5) ? [] : [ROLE],
    weight: hasWeights ? random.integer(1, 4) : 1,
  }))
}

/** Returns one-way cuts after which every node can still reach every other node indirectly. */
function randomCuts(random: ShapeRandom, nodes: readonly number[]): Pick<Fault, 'from' | 'to'>[] {
  const groups = [0, 1, 2].map((group) => nodes.filter((_, i) => i % 3 === group))
  const cycle = groups.map((from, i) => ({ from, to: groups[(i + 1) % 3] }))
  return cycle.slice(0, random.pick([1, 2, 3, 3]))
}

/** A sequence of random choices that depends only on the seed. */
class ShapeRandom {
  private readonly seed: number
  private drawn = 0

  constructor(seed: number) {
    this.seed = seed
  }

  chance(probability: number): boolean {
    return this.fraction() < probability
  }

  integer(least: number, most: number): number {
    return least + Math.floor(this.fraction() * (most - least + 1))
  }

  /** Returns an integer whose logarithm is uniformly distributed. */
  logarithmic(least: number, most: number): number {
    return Math.round(least * (most / least) ** this.fraction())
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.integer(0, choices.length - 1)]
  }

  shuffle(nodes: readonly number[]): number[] {
    const ranks = nodes.map(() => this.fraction())
    return nodes.toSorted((one, other) => ranks[one] - ranks[other])
  }

  private fraction(): number {
    return draw(this.seed, PURPOSE, 0, 0, this.drawn++)
  }
}
