import type { Span } from '../../lib/terminal/index.js'
import { draw } from '../network/draw.js'
import { SimError } from '../plans/sim-error.js'
import type { Fault, Plan } from '../plans/plan.js'
import { swarmFaults, type Swarm } from './swarm.js'

/** The nodes of a fault: a list, all, or a number of random ones, which the seed chooses. */
export type NodeSet = readonly number[] | 'all' | { readonly random: number }

/** One entry of a timeline: a fault once, or again and again. */
export interface Entry {
  readonly fault: Omit<Fault, 'atMs' | 'forMs' | 'nodes' | 'from' | 'to' | 'with'>
  readonly atMs: Span
  readonly forMs?: Span
  readonly everyMs?: number
  readonly untilMs?: number
  /** One fault for each of these nodes, `everyMs` apart; instead of `nodes`. */
  readonly each?: readonly number[]
  readonly nodes?: NodeSet
  readonly from?: NodeSet
  readonly to?: NodeSet
  /** The arguments of the fault, by name; times may be ranges. */
  readonly with?: Readonly<Record<string, Span | string>>
}

/** Faults on a cluster, and the expected outcome. Build one with `scenario()`, or in YAML. */
export interface Scenario {
  readonly name: string
  readonly says: string
  /** Where the figures come from. */
  readonly source: string
  /** What is expected, for people. */
  readonly expected: string
  readonly plan: Omit<Plan, 'faults' | 'name'>
  /** The seed chooses the number of nodes, from this one up to that of the plan. */
  readonly nodesLeast?: number
  /** The voters of the ring, in mode `majority`. */
  readonly voters?: NodeSet
  readonly timeline: readonly Entry[]
  readonly swarm?: Swarm
  /** Upper bounds of figures of each run. */
  readonly expect: Readonly<Record<string, number>>
  /** Upper bounds of figures over all runs of a sweep; see `Budget`. */
  readonly budget: Budget
}

/** For each figure: the most that its mean, median or 99th percentile over the runs of a sweep may be. */
export type Budget = Readonly<
  Record<string, { readonly mean?: number; readonly p50?: number; readonly p99?: number }>
>

const PURPOSE = 0x73636e72
const SPANS = 0x7370616e
const SIZE = 0x73697a65

/** The plan of a scenario for one seed: all that the seed decides is written out. */
export function planOf(scenario: Scenario, seed: number): Plan {
  const { durationMs, ring } = scenario.plan
  const nodes = sizeOf(scenario, seed)
  const timed = scenario.timeline.flatMap((entry, i) => {
    return faultsOf(entry, durationMs, new SeededChoices(seed, i, nodes))
  })
  const swarm = scenario.swarm === undefined ? [] : swarmFaults(scenario.swarm, nodes, seed)
  const faults = [...timed, ...swarm].toSorted((a, b) => a.atMs - b.atMs)
  checkNodes(scenario.name, nodes, faults)
  const voters = new SeededChoices(seed, -1, nodes).nodesOf(scenario.voters, 0)
  const rings = ring && { ring: { ...ring, ...(voters && { voters }) } }
  return { ...scenario.plan, ...rings, nodes, name: scenario.name, faults }
}

function sizeOf({ plan, nodesLeast = plan.nodes }: Scenario, seed: number): number {
  return nodesLeast + Math.floor(draw(seed, SIZE, 0, 0, 0) * (plan.nodes - nodesLeast + 1))
}

/** What the seed decides about one entry of a timeline. */
class SeededChoices {
  private readonly seed: number
  private readonly entry: number
  private readonly nodes: number

  constructor(seed: number, entry: number, nodes: number) {
    this.seed = seed
    this.entry = entry
    this.nodes = nodes
  }

  nodesOf(set: NodeSet | undefined, turn: number): number[] | undefined {
    const { nodes } = this
    if (set === undefined) return undefined
    if (set === 'all') return Array.from({ length: nodes }, (_, i) => i)
    if (!('random' in set)) return [...set]
    const chosen = new Set<number>()
    for (let i = 0; chosen.size < Math.min(set.random, nodes); i++) {
      chosen.add(Math.floor(draw(this.seed, PURPOSE, this.entry, turn, i) * nodes))
    }
    return [...chosen]
  }

  /** `what`: tells the ranges of one entry apart. */
  msOf(span: Span, turn: number, what: number): number {
    if (typeof span === 'number') return span
    const [least, most] = span
    return Math.round(least + draw(this.seed, SPANS, this.entry, turn, what) * (most - least))
  }
}

/** The faults of one entry, each at its own time. */
function faultsOf(entry: Entry, durationMs: number, choices: SeededChoices): Fault[] {
  const { fault, atMs, forMs, everyMs, untilMs = durationMs, each } = entry
  const turnsOf = (firstMs: number): number => {
    if (each !== undefined) return each.length
    if (everyMs === undefined) return 1
    return Math.max(1, Math.ceil((untilMs - firstMs) / everyMs))
  }
  const firstMs = choices.msOf(atMs, 0, 0)
  return Array.from({ length: turnsOf(firstMs) }, (_, turn): Fault => {
    const given = Object.entries(entry.with ?? {}).map(([name, value], i) => {
      return [name, typeof value === 'string' ? value : choices.msOf(value, turn, 2 + i)] as const
    })
    return {
      ...fault,
      atMs: firstMs + turn * (everyMs ?? 0),
      ...(forMs !== undefined && { forMs: choices.msOf(forMs, turn, 1) }),
      nodes: each === undefined ? choices.nodesOf(entry.nodes, turn) : [each[turn]],
      from: choices.nodesOf(entry.from, turn),
      to: choices.nodesOf(entry.to, turn),
      ...(entry.with && { with: Object.fromEntries(given) }),
    }
  })
}

function checkNodes(name: string, nodes: number, faults: readonly Fault[]): void {
  for (const { kind, nodes: on = [], from = [], to = [], groups = [], with: given } of faults) {
    // The other node of a takeover.
    const other = Number(given?.of ?? 0)
    const beyond = [...on, ...from, ...to, ...groups.flat(), other].find((node) => node >= nodes)
    if (beyond === undefined) continue
    throw new SimError('USAGE', `${name}: ${kind}: expected nodes below ${nodes}, got ${beyond}`)
  }
}
