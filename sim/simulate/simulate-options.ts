import type { NamesOf } from '../../lib/base/option-validation.js'
import type { ProfileName } from '../../lib/core/index.js'
import type { NetworkOptions } from '../network/network.js'
import type { Fault, FaultKind } from '../plans/plan.js'
import { DISTURBING_KINDS, LINK_KINDS, type Swarm } from '../scenarios/swarm.js'
import type { SimulatedNode } from './simulated-node.js'

export interface SimulateOptions {
  /**
   * The same seed gives the same run.
   *
   * @default 1
   */
  readonly seed?: number | undefined
  /** Processes that may join: 1…1,000. */
  readonly nodes: number
  /** @default 'lan' */
  readonly profile?: ProfileName | undefined
  /** Latency and loss of the network; by default 0.5…1 ms one way, without loss. */
  readonly network?: NetworkOptions | undefined
  /**
   * What each process does when it starts, and again after each restart. Without it, the test itself calls
   * `world.join`. An error that it throws fails the simulation.
   */
  readonly program?: ((node: SimulatedNode) => unknown) | undefined
  /** Faults at certain times; docs/reference/simulator-faults.md has all kinds. */
  readonly faults?: readonly Fault[] | undefined
  /** Random faults, which the seed chooses. By default none. */
  readonly swarm?: Partial<Swarm> | undefined
  /**
   * When all faults of `faults` and `swarm` end, in virtual milliseconds; see `world.healed`.
   *
   * @default 60,000
   */
  readonly durationMs?: number | undefined
  /**
   * Virtual milliseconds after which the simulation is given up.
   * @default 3,600,000 (an hour)
   */
  readonly limitMs?: number | undefined
  /**
   * Whether the safety checks of docs/guides/simulator.md run, as in `gyre sim`. The first violation fails the
   * simulation, with the check's name, the time and the members. The checks identify members by id: they
   * end as soon as two processes share one, or a process comes back under another id or in another
   * cluster.
   *
   * @default true
   */
  readonly checks?: boolean | undefined
  /**
   * Whether the checks R20 to R24 follow the state and the workers of every slot, and whether
   * `world.checkLeaks` is available. These checks add a `fault` listener to each cluster.
   *
   * @default false
   */
  readonly slotChecks?: boolean | undefined
}

/** The default of `durationMs`. */
export const DURATION_MS = 60_000

export const SIMULATE_NAMES: NamesOf<SimulateOptions> = {
  seed: true,
  nodes: true,
  profile: true,
  network: true,
  program: true,
  faults: true,
  swarm: true,
  durationMs: true,
  limitMs: true,
  checks: true,
  slotChecks: true,
}

/** Random faults of a simulation unless its options say otherwise. */
export const DEFAULT_SWARM: Omit<Swarm, 'kinds'> = {
  faults: 4,
  fromMs: 5_000,
  untilMs: 40_000,
  forMs: 15_000,
}

/** Faults of the network and of clocks, which a test need not know about. */
const NON_FATAL_KINDS: readonly FaultKind[] = [...DISTURBING_KINDS, ...LINK_KINDS, 'store']

/** With a `program`, processes can also end, and start again. */
const LIFECYCLE_KINDS: readonly FaultKind[] = ['crash', 'kill', 'restart', 'leave']

/** The kinds of faults that a swarm draws from by default. */
export function defaultFaultKinds({ program }: SimulateOptions): readonly FaultKind[] {
  return program === undefined ? NON_FATAL_KINDS : [...NON_FATAL_KINDS, ...LIFECYCLE_KINDS]
}

/** Faults of an engine alone: a cluster has no call for them. */
export const ENGINE_ONLY_KINDS: readonly FaultKind[] = ['takeover', 'port', 'meta', 'voters']
/** Faults that start processes: they need a `program`. */
export const STARTING_KINDS: readonly FaultKind[] = ['restart', 'join']
