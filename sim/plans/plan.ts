import type { ProfileName, ProtocolOptions } from '../../lib/core/index.js'
import type { Prelude } from './prelude.js'
import type { RingPlan } from './ring-plan.js'
import type { NetworkOptions } from '../network/network.js'

/** The kinds of faults of a process. */
export type ProcessFault =
  | 'crash'
  | 'kill'
  | 'refuse'
  | 'address'
  | 'restart'
  | 'power'
  | 'port'
  | 'join'
  | 'takeover'
  | 'leave'
  | 'withdraw'
  | 'meta'
  | 'voters'
  | 'stall'
  | 'suspend'
  | 'freeze'
  | 'slow'
  | 'cpu'
  | 'jitter'
  | 'drift'
  | 'step'

/** The kinds of faults of the network. */
export type NetworkFault =
  | 'partition'
  | 'bridge'
  | 'majorities'
  | 'isolate'
  | 'nat'
  | 'swizzle'
  | 'cut'
  | 'noudp'
  | 'notcp'
  | 'reject'
  | 'loss'
  | 'bursts'
  | 'delay'
  | 'duplicate'
  | 'reorder'
  | 'replay'
  | 'corrupt'
  | 'truncate'
  | 'limit'
  | 'store'
  | 'packet'

/** The kinds of faults that act on a user's program in `simulate`. */
export type ProgramFault = 'misbehave' | 'weight'

/** All kinds of faults; `FAULTS` describes each one and its arguments. */
export type FaultKind = ProcessFault | NetworkFault | ProgramFault

/** Faults after which members may have to find each other again. */
export const PARTITIONING_FAULTS: ReadonlySet<string> = new Set<FaultKind>([
  'partition',
  'bridge',
  'majorities',
  'isolate',
  'nat',
  'swizzle',
  'cut',
  'noudp',
  'notcp',
  'reject',
  'address',
])

/** One fault of a plan. Which of the fields it uses depends on its kind; see `FAULTS`. */
export interface Fault {
  readonly kind: FaultKind
  /** When it begins, in virtual milliseconds. */
  readonly atMs: number
  /** How long it lasts, in milliseconds; if left out, until all faults end. */
  readonly forMs?: number | undefined
  /** It lasts until no view has changed for three times the longest suspicion. */
  readonly untilSettled?: boolean | undefined
  /** The nodes that it concerns. */
  readonly nodes?: readonly number[] | undefined
  /** For a fault of the network: only packets from these nodes, and to those, are concerned. */
  readonly from?: readonly number[] | undefined
  readonly to?: readonly number[] | undefined
  /** The sides of a partition. */
  readonly groups?: readonly (readonly number[])[] | undefined
  /** The arguments of its kind, by name; those left out have their defaults. */
  readonly with?: Readonly<Record<string, number | string>> | undefined
}

/** The nodes that a fault concerns. */
export function nodesOf(fault: Pick<Fault, 'nodes'>): readonly number[] {
  return fault.nodes ?? []
}

/**
 * The complete description of a run: with a seed it always gives the same run. Plain data, so that it
 * can be stored, shrunk and sent to other people.
 */
export interface Plan {
  readonly name: string
  /** 2…100,000 */
  readonly nodes: number
  readonly profile: ProfileName
  readonly protocol: Partial<ProtocolOptions>
  readonly network: NetworkOptions
  /** Whether all nodes run and know each other at the start, or none runs yet. */
  readonly start: 'together' | 'empty'
  /** The number of clusters: node i is in cluster i mod `clusters`. They share only the network. */
  readonly clusters: number
  /** Whether processes look for members that they miss, as clusters do with their seeds. */
  readonly seeds: boolean
  /** The number of hosts: node i runs on host i mod `hosts`. 0: each node has a host of its own. */
  readonly hosts: number
  /**
   * How long the phase of faults lasts, in milliseconds. Then all faults end, and the nodes must come to
   * rest.
   */
  readonly durationMs: number
  /**
   * How long coming to rest may take, in milliseconds. 0: the bound that follows from the protocol's
   * options.
   */
  readonly settleMs: number
  readonly faults: readonly Fault[]
  /** Situations that a sweep must have met at least once; names of `SITUATIONS`. */
  readonly sometimes: readonly string[]
  /** The ring that the nodes share; if left out, they have none. */
  readonly ring?: RingPlan | undefined
  /** The history before the first fault. The times of the plan count from its end. */
  readonly prelude?: Prelude | undefined
  /** The file of a user's simulation; the other fields say how it runs. */
  readonly module?: string | undefined
  /** The name of a bug that is planted in the engine, to see whether the checks find it. */
  readonly plant?: string | undefined
}

export const EMPTY_PLAN: Plan = {
  name: 'unnamed',
  nodes: 8,
  profile: 'lan',
  protocol: {},
  network: {},
  start: 'together',
  clusters: 1,
  seeds: true,
  hosts: 0,
  durationMs: 60_000,
  settleMs: 0,
  faults: [],
  sometimes: [],
}

/** All nodes but these. */
export function others(nodes: number, except: readonly number[]): number[] {
  const out = new Set(except)
  return Array.from({ length: nodes }, (_, i) => i).filter((i) => !out.has(i))
}
