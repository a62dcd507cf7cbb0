import { LIVENESS } from './liveness.js'
import { SAFETY } from './safety.js'

/**
 * Descriptions of the checks that are not in `SAFETY` or `LIVENESS`. These include the ring checks
 * and the checks that compare whole runs.
 */
const OTHER_CHECKS = {
  S21: 'changing the event scheduler or the member table layout does not affect the trace (with --twins)',
  S23: 'changing a wall clock does not affect the membership views (with --twins)',
  S24: 'changing the member ids does not affect the membership views (with --twins)',
  S27: 'two clusters without a common seed never merge (checked only in runs with a warm-up phase)',
  L15: 'after the warm-up phase, the cluster reaches a steady state and no member believes that it has lost quorum',
  L16: 'every member detects a killed process within the guaranteed time (only with a random shape)',
  L17: 'every member detects a lost host within the guaranteed time (only with a random shape)',
  L18: 'the slots of a dead member have a new owner within the guaranteed time (only with a random shape)',
  R1: 'slot placement depends only on the current ring members, not on the membership history',
  R2: 'every slot is assigned to a member',
  R3: 'no slots are assigned to a member that has left or is considered faulty',
  R4: 'when one member joins or leaves, slots move between the other members only if the load bound requires it',
  R5: 'no member is assigned more slots than the load bound allows',
  R6: 'nodes that see the same ring members compute the same slot placement',
  R7: 'each new owner of a slot has a higher ownership term than the previous owner (in "available" mode, this is checked only in runs without failures)',
  R8: 'in "majority" and "lease" modes, at most one member at a time may act as the owner of a slot',
  R9: 'when an owner fails, each of its slots moves to the first replica, provided that the replica claims the slot in time',
  R10: 'a slot is taken over without a handoff only if its owner is considered faulty or has left',
  R12: 'in a planned handoff, a slot never has two owners and is unowned only while the handoff message is in flight',
  R13: 'a member releases a slot as soon as it learns of a competing claim with a higher ownership term',
  R14: 'a member never takes over slots from a healthy member that has been continuously reachable, unless that member has withdrawn',
  R15: 'in "available" mode, two members never own the same slot unless they have been partitioned from each other, or one of them has withdrawn and awaits its next periodic exchange',
  R16: 'if two members have owned a slot at the same time, the member that gives up the slot is notified of the conflict',
  R17: 'in "majority" mode, each member correctly reports whether it can see a quorum of the voters',
  R18: 'if all members can reach each other, directly or through a relay, every slot soon has exactly one owner, apart from a withdrawn member that awaits its next periodic exchange',
  R19: 'if all members can reach each other, every request reaches the owner of its slot (only in simulate())',
  R20: 'the state of a slot is transferred exactly once, or STATE_LOST is reported for the slot (only with slotChecks)',
  R21: 'no slot state is lost during planned membership changes if the state transfer hooks succeed in time (only with slotChecks)',
  R22: 'a worker is running for every owned slot, unless a problem has been reported for that slot (only with slotChecks)',
  R23: 'once the cluster has settled, no transferred state, queued task or connection is leaked (only with slotChecks)',
  R24: 'a state transfer hook is never called for a slot while the previous call for that slot is still running (only with slotChecks)',
  R25: 'a healthy owner keeps its slots while it can reach a quorum (only with a random shape)',
  R26: 'after a fault such as a partition has ended, no slot is handed off more than ten times (only with balance)',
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
