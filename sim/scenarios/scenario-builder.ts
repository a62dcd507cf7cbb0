import { EMPTY_PLAN, type FaultKind, type Plan } from '../plans/plan.js'
import type { Span } from '../../lib/terminal/index.js'
import type { Budget, Entry, NodeSet, Scenario } from './scenario.js'
import type { Swarm } from './swarm.js'

/** The options of `scenario`; all but the name have defaults. Times are virtual milliseconds. */
export interface ScenarioOptions {
  readonly name: string
  /** What happens, in one line. */
  readonly says?: string
  /** Where the scenario, or its figures, come from. */
  readonly source?: string
  /** The expected outcome, for people. */
  readonly expected?: string
  /** @default 8 */
  readonly nodes?: number
  readonly profile?: Plan['profile']
  readonly protocol?: Plan['protocol']
  readonly network?: Plan['network']
  /**
   * `together`: all nodes run and know each other at the start. `empty`: none runs yet. @default
   * 'together'
   */
  readonly start?: Plan['start']
  /** The number of clusters that share the network: node i is in cluster i mod `clusters`. @default 1 */
  readonly clusters?: number
  /** How long the phase of faults lasts. @default 60,000 */
  readonly durationMs?: number
  /**
   * How long coming to rest may take after the faults. By default the bound that follows from the
   * protocol's options.
   */
  readonly settleMs?: number
  /** The history that the cluster goes through first, such as `PRELUDES.long`. */
  readonly prelude?: Plan['prelude']
  /** Random faults, on top of those that are added one by one. */
  readonly swarm?: Swarm
  /** Upper bounds of figures of the outcome, as `{ falseDeaths: 0 }`. */
  readonly expect?: Scenario['expect']
  /** Upper bounds of figures over all runs of a sweep, as `{ detectionMs: { p99: 1_000 } }`. */
  readonly budget?: Budget
  /** Situations that a sweep must have met at least once; names of `SITUATIONS`. */
  readonly sometimes?: readonly string[]
}

/** The nodes that a fault concerns, how long it lasts, and its arguments. */
export interface FaultOptions {
  readonly nodes?: NodeSet
  readonly from?: NodeSet
  readonly to?: NodeSet
  readonly groups?: readonly (readonly number[])[]
  /** A time, or the range from which the seed chooses one. */
  readonly forMs?: Span
  readonly untilSettled?: boolean
  readonly with?: Readonly<Record<string, Span | string>>
}

/** Builds a scenario in code: `scenario({ name }).at(2_000, 'crash', { nodes: [1] }).build()`. */
export class ScenarioBuilder {
  private readonly options: ScenarioOptions
  private readonly entries: Entry[] = []

  constructor(options: ScenarioOptions) {
    this.options = options
  }

  /** Adds a fault that begins at `atMs`. */
  at(atMs: number, kind: FaultKind, faultOptions: FaultOptions = {}): this {
    return this.add({ atMs }, kind, faultOptions)
  }

  /**
   * Adds a fault that begins every `everyMs`, for the first time after one interval, until `untilMs`; by
   * default until the phase of faults ends.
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

/** Starts to build a scenario: add faults with `at` and `every`, then call `build`. */
export function scenario(options: ScenarioOptions): ScenarioBuilder {
  return new ScenarioBuilder(options)
}
