import { EMPTY_PLAN, type FaultKind, type Plan } from '../plans/plan.js'
import type { Span } from '../../lib/terminal/index.js'
import type { Budget, Entry, NodeSet, Scenario } from './scenario.js'
import type { Swarm } from './swarm.js'

/** The options of `scenario()`. Only `name` is required. All times are in virtual milliseconds. */
export interface ScenarioOptions {
  readonly name: string
  /** A one-line description of what happens in the scenario. */
  readonly says?: string
  /** The paper, issue or project that the scenario or its limits are based on. */
  readonly source?: string
  /** A description of the expected outcome, which is shown in reports. */
  readonly expected?: string
  /**
   * The number of nodes.
   *
   * @default 8
   */
  readonly nodes?: number
  readonly profile?: Plan['profile']
  readonly protocol?: Plan['protocol']
  readonly network?: Plan['network']
  /**
   * With `together`, all nodes are running and know each other at the start. With `empty`, no node
   * is running yet.
   *
   * @default 'together'
   */
  readonly start?: Plan['start']
  /**
   * The number of separate clusters that share the network. Node i belongs to cluster `i %
   * clusters`.
   *
   * @default 1
   */
  readonly clusters?: number
  /**
   * The duration of the fault phase, in milliseconds.
   *
   * @default 60_000
   */
  readonly durationMs?: number
  /**
   * The time in milliseconds that the cluster may take to settle after the faults end. By default,
   * the limit is derived from the protocol options.
   */
  readonly settleMs?: number
  /**
   * A warm-up phase of restarts and replacements that runs before the first fault. For example,
   * pass `PRELUDES.long`.
   */
  readonly prelude?: Plan['prelude']
  /** Random faults to inject in addition to those added with `at` and `every`. */
  readonly swarm?: Swarm
  /** Upper limits for the metrics of each run, for example `{ falseDeaths: 0 }`. */
  readonly expect?: Scenario['expect']
  /**
   * Upper limits for statistics across all runs of a sweep, for example `{ detectionMs: { p99:
   * 1_000 } }`.
   */
  readonly budget?: Budget
  /** The names of the situations that must occur in at least one run of a sweep. */
  readonly sometimes?: readonly string[]
}

/** The affected nodes, the duration and the arguments of a fault. */
export interface FaultOptions {
  readonly nodes?: NodeSet
  readonly from?: NodeSet
  readonly to?: NodeSet
  readonly groups?: readonly (readonly number[])[]
  /** The duration in milliseconds, or a range from which the seed selects a duration. */
  readonly forMs?: Span
  readonly untilSettled?: boolean
  readonly with?: Readonly<Record<string, Span | string>>
}

/** Builds a scenario in code. Create a builder with `scenario()`. */
export class ScenarioBuilder {
  private readonly options: ScenarioOptions
  private readonly entries: Entry[] = []

  constructor(options: ScenarioOptions) {
    this.options = options
  }

  /**
   * Adds a fault that begins at the virtual time `atMs`.
   *
   * @example
   * builder.at(2_000, 'stall', { nodes: [1], forMs: 500 })
   */
  at(atMs: number, kind: FaultKind, faultOptions: FaultOptions = {}): this {
    return this.add({ atMs }, kind, faultOptions)
  }

  /**
   * Adds a fault that repeats every `everyMs`, starting after the first interval. It repeats until
   * `untilMs`, which defaults to the end of the fault phase.
   *
   * @example
   * builder.every(10_000, 'restart', { nodes: { random: 1 } })
   */
  every(everyMs: number, kind: FaultKind, faultOptions: FaultOptions = {}, untilMs?: number): this {
    return this.add({ atMs: everyMs, everyMs, untilMs }, kind, faultOptions)
  }

  build(): Scenario {
    const {
      name,
      says = '',
      source = '',
      expected = '',
      swarm,
      expect = {},
      budget = {},
      ...rest
    } = this.options
    const { name: _, faults: __, ...plan } = { ...EMPTY_PLAN, ...rest }
    return { name, says, source, expected, plan, timeline: this.entries, swarm, expect, budget }
  }

  private add(
    when: Pick<Entry, 'atMs' | 'everyMs' | 'untilMs'>,
    kind: FaultKind,
    faultOptions: FaultOptions,
  ): this {
    const { nodes, from, to, forMs, with: given, ...fault } = faultOptions
    this.entries.push({ ...when, forMs, nodes, from, to, with: given, fault: { kind, ...fault } })
    return this
  }
}

/**
 * Creates a scenario builder. Add faults with `at` and `every`, then call `build`.
 *
 * @example
 * const crash = scenario({ name: 'crash', nodes: 5 }).at(2_000, 'crash', { nodes: [1] }).build()
 * const outcome = run(planOf(crash, 1), 1)
 */
export function scenario(options: ScenarioOptions): ScenarioBuilder {
  return new ScenarioBuilder(options)
}
