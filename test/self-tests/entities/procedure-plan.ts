import { draw } from '../../../sim/network/draw.js'
import { EVENT_KINDS } from './sequence-plan.js'
import type { SweepPlan } from './sweep-plan.js'

/** The procedures that change single entities. `overwrite` is an import with that option. */
export const EDIT_KINDS = ['retry', 'cancel', 'replace', 'delete', 'import', 'overwrite'] as const
/** The procedures that start and stop processes. */
const DEPLOY_KINDS = ['rollout', 'new replicas', 'new slots', 'other store'] as const

export type EditKind = (typeof EDIT_KINDS)[number]
export type DeployKind = (typeof DEPLOY_KINDS)[number]
export type Disruption = (typeof EVENT_KINDS)[number] | 'late delivery' | 'isolated start'

/** One procedure of an operator, and the fault that overlaps it. */
export interface ProcedurePlan extends Pick<SweepPlan, 'store' | 'members'> {
  readonly procedure: EditKind | DeployKind
  readonly fault: Disruption
  readonly isFaultFirst: boolean
  /** Whether a rollout starts each new process before it stops an old one. */
  readonly hasSurge: boolean
  /** Whether a compatible change of ring options is rolled back after its first new process. */
  readonly isAborted: boolean
}

const PROCEDURES = [...DEPLOY_KINDS, ...EDIT_KINDS]
const FAULTS: readonly Disruption[] = [...EVENT_KINDS, 'late delivery', 'isolated start']
const SIZES = [2, 3, 3, 5]
const PURPOSE = 0x70726f63

const PAIRS = PROCEDURES.length * FAULTS.length
/** The seeds from 1 to this number enumerate every pair, in both orders and on both stores. */
export const PROCEDURE_CASES: number = 4 * PAIRS

/** Returns the case that a seed stands for. Higher seeds repeat the cases with other details. */
export function procedurePlan(seed: number): ProcedurePlan {
  const index = (seed + PROCEDURE_CASES - 1) % PROCEDURE_CASES
  const round = Math.floor(index / PAIRS)
  const [row, column] = [index % PROCEDURES.length, Math.floor((index % PAIRS) / PROCEDURES.length)]
  const procedure = PROCEDURES[row]
  const members = SIZES[Math.floor(SIZES.length * draw(seed, PURPOSE, 0, 0, 0))]
  // Otherwise, the fault could end the last old member, and no conflict would remain to be tested.
  const needsSurge = members === 2 && (procedure === 'new slots' || procedure === 'other store')
  return {
    procedure,
    // The offset makes any range of seeds a varied sample.
    fault: FAULTS[(row + column) % FAULTS.length],
    isFaultFirst: round % 2 === 0,
    store: round < 2 ? 'memory' : 'database',
    members,
    hasSurge: needsSurge || draw(seed, PURPOSE, 1, 0, 0) < 0.5,
    isAborted: draw(seed, PURPOSE, 2, 0, 0) < 0.3,
  }
}

/** Returns whether a rollout can stop one of two members while the fault affects the other. */
export function mayLoseData({ procedure, fault, members, hasSurge }: ProcedurePlan): boolean {
  const stopsFirst = !hasSurge && DEPLOY_KINDS.includes(procedure as DeployKind)
  return members === 2 && stopsFirst && fault !== 'scale up' && fault !== 'isolated start'
}

/** Describes a case, for the message of a violation. */
export function describeProcedure(plan: ProcedurePlan): string {
  const { procedure, fault, isFaultFirst, store, members } = plan
  const order = isFaultFirst ? [fault, procedure] : [procedure, fault]
  return `${members} members with the ${store} store; ${order.join(', then ')}`
}
