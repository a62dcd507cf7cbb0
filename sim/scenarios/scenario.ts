import type { Span } from '../../lib/terminal/index.js'
import { draw } from '../network/draw.js'
import { SimError } from '../plans/sim-error.js'
import type { Fault, Plan } from '../plans/plan.js'
import { withRandomShape } from './random-shape.js'
import { swarmFaults, type Swarm } from './swarm.js'

/**
 * The nodes that a fault affects. The value is a list of indexes, `all`, or a number of nodes to
 * pick at random.
 */
export type NodeSet = readonly number[] | 'all' | { readonly random: number }

/** One entry of a timeline, which injects a fault once or repeatedly. */
export interface Entry {
  readonly fault: Omit<Fault, 'atMs' | 'forMs' | 'nodes' | 'from' | 'to' | 'with'>
  readonly atMs: Span
  readonly forMs?: Span
  readonly everyMs?: number
  readonly untilMs?: number
  /**
   * Injects the fault into each of these nodes in turn, at intervals of `everyMs`. This field is
   * used instead of `nodes`.
   */
  readonly each?: readonly number[]
  readonly nodes?: NodeSet
  readonly from?: NodeSet
  readonly to?: NodeSet
  /** The arguments of the fault, keyed by name. A duration may be a range. */
  readonly with?: Readonly<Record<string, Span | string>>
}

/**
 * A cluster, the faults to inject into it, and the expected outcome. Create a scenario with
 * `scenario()` or `readScenario()`.
 */
export interface Scenario {
  readonly name: string
  readonly says: string
  /** The paper, issue or project that the scenario or its limits are based on. */
  readonly source: string
  /** A description of the expected outcome, which is shown in reports. */
  readonly expected: string
  readonly plan: Omit<Plan, 'faults' | 'name'>
  /**
   * The minimum number of nodes. If this field is set, each run picks a random cluster size between
   * this value and `plan.nodes`.
   */
  readonly nodesLeast?: number
  /** With `random`, each run draws its own deployment and faults. */
  readonly shape?: 'random'
  /** The voters of the ring in mode `majority`. */
  readonly voters?: NodeSet
  readonly timeline: readonly Entry[]
  readonly swarm?: Swarm
  /** Upper limits for the metrics of each run. */
  readonly expect: Readonly<Record<string, number>>
  /** Upper limits for statistics across all runs of a sweep. */
  readonly budget: Budget
}

/**
 * Upper limits for the mean, median or 99th percentile of each metric across all runs of a sweep.
 */
export type Budget = Readonly<
  Record<string, { readonly mean?: number; readonly p50?: number; readonly p99?: number }>
>

const PURPOSE = 0x73636e72
const SPANS = 0x7370616e
const SIZE = 0x73697a65

/**
 * Resolves every random choice in a scenario for one seed, and returns the resulting plan.
 *
 * @example
 * const outcome = run(planOf(myScenario, 42), 42)
 */
export function planOf(scenario: Scenario, seed: number): Plan {
  if (scenario.shape === 'random') {
    const { plan, name, nodesLeast = plan.nodes } = scenario
    return withRandomShape({ ...plan, name, faults: [] }, nodesLeast, seed)
  }
  const { durationMs, ring } = scenario.plan
  const nodes = sizeOf(scenario, seed)
  const timed = scenario.timeline.flatMap((entry, i) => {
    return faultsOf(entry, durationMs, new SeededRandomPicker(seed, i, nodes))
  })
  const swarm = scenario.swarm === undefined ? [] : swarmFaults(scenario.swarm, nodes, seed)
  const faults = [...timed, ...swarm].toSorted((a, b) => a.atMs - b.atMs)
  checkNodes(scenario.name, nodes, faults)
  const last = faults.at(-1)
  if (last !== undefined && last.atMs > durationMs) {
    throw new SimError(
      'USAGE',
      `${scenario.name}: the fault "${last.kind}" is planned for ${last.atMs} ms, but all faults end at ${durationMs} ms; increase durationMs`,
    )
  }
  const voters = new SeededRandomPicker(seed, -1, nodes).nodesOf(scenario.voters, 0)
  const rings = ring && { ring: { ...ring, ...(voters && { voters }) } }
  return { ...scenario.plan, ...rings, nodes, name: scenario.name, faults }
}

function sizeOf({ plan, nodesLeast = plan.nodes }: Scenario, seed: number): number {
  return nodesLeast + Math.floor(draw(seed, SIZE, 0, 0, 0) * (plan.nodes - nodesLeast + 1))
}

/** Makes the random choices for one timeline entry, deterministically from the seed. */
class SeededRandomPicker {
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

  /**
   * Picks a random duration from a range. Pass a different `what` for each range in a timeline
   * entry, so that the durations are independent.
   */
  msOf(span: Span, turn: number, what: number): number {
    if (typeof span === 'number') return span
    const [least, most] = span
    return Math.round(least + draw(this.seed, SPANS, this.entry, turn, what) * (most - least))
  }
}

/** Expands a timeline entry into one fault per repetition. */
function faultsOf(entry: Entry, durationMs: number, choices: SeededRandomPicker): Fault[] {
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
    // The `takeover` fault names a second node in its `of` argument.
    const other = Number(given?.of ?? 0)
    const beyond = [...on, ...from, ...to, ...groups.flat(), other].find((node) => node >= nodes)
    if (beyond === undefined) continue
    throw new SimError(
      'USAGE',
      `${name}: ${kind}: expected node indexes below ${nodes}, got ${beyond}`,
    )
  }
}
