import { draw } from '../../../sim/network/draw.js'
import { type Fault, type FaultKind, others } from '../../../sim/plans/plan.js'
import { FAULTS } from '../../../sim/scenarios/faults.js'
import { MESSAGE_KINDS } from '../../../sim/scenarios/program-faults.js'
import { swarmFaults } from '../../../sim/scenarios/swarm.js'
import { ENGINE_ONLY_KINDS } from '../../../sim/simulate/world/simulate-options.js'

export const MAX_MEMBERS = 5
/** The time in which the first members start. */
const START_MS = 1_000
/** The time in which the members of an aged cluster are replaced, one after the other. */
const AGEING_MS = 12_000
/** The age of the `aged` sweep's cluster, which exceeds the ten minutes after which receipts expire. */
const LONG_AGEING_MS = 660_000
/** The pause after each replacement in that sweep. It leaves time for about 60 replacements. */
const LONG_AGEING_PAUSE_MS = 10_000
/** The time in which faults start, and the longest duration of a fault. */
const FAULTS_MS = 5_000
const MAX_FAULT_MS = 6_000
const PURPOSE = 0x656e7469

const EXIT_KINDS: readonly FaultKind[] = ['crash', 'kill', 'restart', 'power', 'leave', 'withdraw']
const OTHER_KINDS = (Object.keys(FAULTS) as FaultKind[]).filter((kind) => {
  return ![
    ...ENGINE_ONLY_KINDS,
    ...EXIT_KINDS,
    ...MESSAGE_KINDS,
    'deploy',
    'join',
    'misbehave',
  ].includes(kind)
})

/** What one seed of an entity sweep does. */
export interface SweepPlan {
  readonly store: 'memory' | 'database'
  /**
   * Whether the run stays within the guarantee that no call fails. Processes are then killed,
   * restarted, added and removed one step at a time, and the only other faults are mild.
   */
  readonly isGuaranteed: boolean
  readonly members: number
  readonly backups: number
  /** Whether a restarted process has a new member id. */
  readonly hasFreshIds: boolean
  /** The time until which the cluster starts and ages. */
  readonly agedAtMs: number
  /** The pause after each replacement while the cluster ages. */
  readonly ageingPauseMs: number
  /** The number of calls that are spread over the faults of a run outside the guarantee. */
  readonly calls: number
  readonly faults: readonly Fault[]
}

export type SweepKind = 'restarts' | 'faults' | 'database' | 'aged'

/** Returns the time by which all faults of all seeds of a sweep have ended. */
export function durationOf(kind: SweepKind): number {
  return START_MS + (kind === 'aged' ? LONG_AGEING_MS : AGEING_MS) + FAULTS_MS + MAX_FAULT_MS
}

export function sweepPlan(kind: SweepKind, seed: number): SweepPlan {
  let drawn = 0
  const below = (bound: number): number => Math.floor(bound * draw(seed, PURPOSE, ++drawn, 0, 0))
  const oneOf = <T>(values: readonly T[]): T => values[below(values.length)]
  const members = 2 + below(MAX_MEMBERS - 1)
  const all = others(members, [])
  const isAged = kind === 'aged'
  const isGuaranteed = kind === 'database' || isAged ? below(3) === 0 : kind === 'restarts'
  const ageingMs = below(25) === 0 ? AGEING_MS : 0
  const agedAtMs = START_MS + (isAged ? LONG_AGEING_MS : ageingMs)
  const lasting = (maxMs: number): Pick<Fault, 'atMs' | 'forMs'> => {
    return { atMs: agedAtMs + below(FAULTS_MS), forMs: 1 + below(maxMs) }
  }
  const swarm = (faults: number, kinds: readonly FaultKind[], salt: number): Fault[] => {
    const window = { fromMs: agedAtMs, untilMs: agedAtMs + FAULTS_MS, forMs: MAX_FAULT_MS - 500 }
    return swarmFaults({ faults, kinds, ...window }, members, 4 * seed + salt)
  }
  const faults: Fault[] = []
  for (let left = below(3); left > 0; left--) {
    const how = oneOf(['mixed', 'slow', 'throw', 'hang'])
    const given = { how, callbacks: 'handlers', ms: oneOf([20, 300]), rate: oneOf([0.2, 0.6]) }
    const nodes = oneOf([all, [oneOf(all)]])
    faults.push({
      kind: 'misbehave',
      ...lasting(isGuaranteed ? 2_000 : MAX_FAULT_MS),
      nodes,
      with: given,
    })
  }
  if (below(2) === 0) {
    const given = { ms: 1 + below(20), shape: 'uniform' }
    faults.push({ kind: 'delay', atMs: agedAtMs, forMs: FAULTS_MS, with: given })
  }
  if (!isGuaranteed) {
    const half = all.filter((node) => (node + seed) % members < members / 2)
    const rest = others(members, half)
    // A split matters most if it lasts until the sides have declared each other faulty.
    const long = {
      atMs: agedAtMs + below(2_000),
      forMs: MAX_FAULT_MS - below(oneOf([2_000, 6_000])),
    }
    const splits: Fault[] = [
      { kind: 'partition', ...long, groups: [half, rest] },
      { kind: 'reject', ...long, from: half, to: rest, with: { ways: 'both' } },
      ...swarm(1, kind === 'database' ? ['store'] : ['stall'], 0),
    ]
    faults.push(
      oneOf(splits),
      ...swarm(below(4), OTHER_KINDS, 1),
      ...swarm(below(3), EXIT_KINDS, 2),
    )
  }
  return {
    store: kind === 'database' ? 'database' : 'memory',
    isGuaranteed,
    members,
    backups: oneOf([1, 1, 1, 2]),
    hasFreshIds: below(2) === 0,
    agedAtMs,
    ageingPauseMs: isAged ? LONG_AGEING_PAUSE_MS : 0,
    calls: 40,
    faults: faults.toSorted((a, b) => a.atMs - b.atMs),
  }
}
