import { draw } from '../network/draw.js'
import { FAULTS } from './faults.js'
import { others, type Fault, type FaultKind } from '../plans/plan.js'

/**
 * Describes a set of random faults by their number, kinds and time window. The seed determines the
 * individual faults.
 */
export interface Swarm {
  readonly faults: number
  readonly kinds: readonly FaultKind[]
  readonly fromMs: number
  readonly untilMs: number
  /** Each fault lasts 500 ms plus a random time of up to this many milliseconds. */
  readonly forMs: number
}

/** Faults that slow down a process, disturb its clock, or partition the network. */
export const DISTURBING_KINDS: readonly FaultKind[] = [
  'stall',
  'suspend',
  'slow',
  'jitter',
  'drift',
  'step',
  'partition',
  'bridge',
  'majorities',
  'isolate',
  'address',
]

/** Faults that block UDP, TCP or all traffic on some links. */
const BLOCKING_KINDS: readonly FaultKind[] = ['cut', 'noudp', 'notcp', 'reject']

/** Faults that affect the links between nodes. */
export const LINK_KINDS: readonly FaultKind[] = [
  'swizzle',
  ...BLOCKING_KINDS,
  'loss',
  'bursts',
  'delay',
  'duplicate',
  'reorder',
]

/** The kinds from which random faults are chosen by default. */
export const USUAL_KINDS: readonly FaultKind[] = [
  'crash',
  'kill',
  'refuse',
  'restart',
  'port',
  'leave',
  'meta',
  ...DISTURBING_KINDS,
  'nat',
  ...LINK_KINDS,
  'replay',
  'corrupt',
  'limit',
]

const PURPOSE = 0x73776172

/**
 * The amounts, in seconds, by which a random fault shifts a wall clock. Several shifts in a row
 * must total less than a day, because a process cannot join if its clock is wrong by more than a
 * day.
 */
const CLOCK_STEPS_SECONDS: readonly number[] = [3, 600, 10_800]

/**
 * Generates the random faults of a swarm, sorted by start time. Each fault uses its own random
 * numbers, so it does not depend on the other faults.
 */
export function swarmFaults(swarm: Swarm, nodes: number, seed: number): Fault[] {
  const faults = Array.from({ length: swarm.faults }, (_, i) => randomFault(swarm, nodes, seed, i))
  return faults.toSorted((a, b) => a.atMs - b.atMs)
}

function randomFault(swarm: Swarm, nodes: number, seed: number, i: number): Fault {
  const random = (what: number): number => draw(seed, PURPOSE, i, what, 0)
  const below = (what: number, bound: number): number => Math.floor(random(what) * bound)
  const kind = swarm.kinds[below(0, swarm.kinds.length)]
  const atMs = swarm.fromMs + below(1, swarm.untilMs - swarm.fromMs)
  const lasts = { atMs, forMs: 500 + below(2, swarm.forMs) }
  const some = pick(nodes, sizeOf(nodes, random(3)), random)
  const { about } = FAULTS[kind]
  if (about === 'groups') return { kind, ...lasts, groups: sidesOf(nodes, some, random) }
  if (about === 'nodes') {
    const all = kind === 'swizzle' || kind === 'majorities'
    // Give only one node a wrong address, because several unreachable members could not relay
    // probes for each other.
    const concerned = kind === 'address' ? some.slice(0, 1) : some
    const fault = { kind, ...lasts, nodes: all ? others(nodes, []) : concerned }
    if (kind !== 'step') return fault
    const seconds =
      CLOCK_STEPS_SECONDS[below(8, CLOCK_STEPS_SECONDS.length)] * (random(9) < 0.5 ? 1 : -1)
    return { ...fault, with: { seconds } }
  }
  const way = below(4, 4)
  if (way === 0 && !BLOCKING_KINDS.includes(kind)) return { kind, ...lasts }
  const isBoth = FAULTS[kind].takes.ways !== undefined && random(7) < 0.5
  const fault = { kind, ...lasts, ...(isBoth && { with: { ways: 'both' } }) }
  if (way === 1) return { ...fault, to: some }
  if (way === 2) return { ...fault, from: some, to: [(some[0] + 1) % nodes] }
  return { ...fault, from: some }
}

/**
 * Chooses how many nodes a fault affects. Half of the faults affect at most three nodes. The other
 * half can affect any number of nodes, but never all of them.
 */
function sizeOf(nodes: number, at: number): number {
  const few = Math.max(1, Math.min(3, nodes >> 2))
  return 1 + Math.floor(at < 0.5 ? 2 * at * few : (2 * at - 1) * (nodes - 1))
}

/**
 * Chooses the groups of a random partition. The result is a two-way split, a three-way split, or a
 * partial partition in which some nodes still reach both sides.
 */
function sidesOf(nodes: number, some: number[], random: (what: number) => number): number[][] {
  const rest = others(nodes, some)
  const kind = random(5)
  if (kind < 0.5 || rest.length < 2) return [some, rest]
  const cut = 1 + Math.floor(random(6) * (rest.length - 1))
  return kind < 0.75 ? [some, rest.slice(0, cut), rest.slice(cut)] : [some, rest.slice(0, cut)]
}

function pick(nodes: number, count: number, random: (what: number) => number): number[] {
  const chosen = new Set<number>()
  for (let i = 0; chosen.size < count; i++) chosen.add(Math.floor(random(100 + i) * nodes))
  return [...chosen].toSorted((a, b) => a - b)
}
