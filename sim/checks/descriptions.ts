import { LIVENESS } from './liveness.js'
import { SAFETY } from './safety.js'

/**
 * Descriptions of the checks that are not in `SAFETY` or `LIVENESS`. These include the ring checks
 * and the checks that compare whole runs.
 */
const OTHER_CHECKS = {
  S21: 'a different scheduler or table layout produces an identical run (with --twins)',
  S23: 'changing a wall clock does not affect the membership views (with --twins)',
  S24: 'changing the member ids does not affect the membership views (with --twins)',
  S27: 'two clusters without a common seed never merge (only with a prelude)',
  L15: 'after a prelude, the cluster settles and no ring member considers itself in a minority',
  R1: 'the placement depends only on the current participants, and not on earlier ones',
  R2: 'the placement assigns every slot to a member',
  R3: 'a member that is considered faulty or departed is excluded from the placement',
  R4: 'when one member joins or leaves, slots move between the other members only if the load bound requires it',
  R5: 'no member exceeds the load bound',
  R6: 'nodes that see the same participants compute the same placement',
  R7: 'each new owner of a slot has a higher term (in mode available, only in runs without failures)',
  R8: 'in modes majority and lease, at most one member at a time may act as the owner of a slot',
  R9: 'each slot of a dead owner goes to its first replica, if that replica takes it in time',
  R10: 'a slot is taken without a handoff only from a member that is considered faulty or departed',
  R12: 'in a planned handoff, a slot never has two owners, and has no owner only while the handoff message is in flight',
  R13: 'a member releases a slot as soon as it knows of a claim with a higher term',
  R14: 'a member never takes over slots from a healthy member that it could reach the whole time',
  R15: 'in mode available, two members that were never partitioned do not both own a slot',
  R16: 'if two members have owned the same slot, the member that gives it up is notified of the conflict',
  R17: 'in mode majority, a member knows whether it sees a quorum of the voters',
  R18: 'if all members can reach each other, directly or through a relay, every slot soon has exactly one owner',
  R19: 'if all members can reach each other, every request finds the owner of its slot (only in simulate())',
  R20: 'the state of a slot is transferred exactly once, or STATE_LOST is reported for the slot (only with slotChecks)',
  R21: 'planned changes lose no state if the state transfer hooks succeed in time (only with slotChecks)',
  R22: 'every owned slot runs its worker, or a fault is reported for that ring and slot (only with slotChecks)',
  R23: 'a settled cluster retains no transferred state, queued run or connection (only with slotChecks)',
  R24: 'a state transfer hook is never called for a slot while its previous call is still running (only with slotChecks)',
}

/**
 * The description of every check, keyed by its name. Used in errors, in reports and by `gyre sim
 * list`.
 */
export const CHECK_DESCRIPTIONS: ReadonlyMap<string, string> = new Map(
  [
    ...[...SAFETY, ...LIVENESS].map(({ name, says }) => [name, says] as const),
    ...Object.entries(OTHER_CHECKS),
  ].toSorted(([one], [other]) => orderOf(one) - orderOf(other)),
)

/**
 * Returns a sort key that lists the safety checks first, then the ring checks, then the liveness
 * checks, each in numerical order.
 */
function orderOf(name: string): number {
  return 100 * 'SRL'.indexOf(name[0]) + Number(name.slice(1))
}
