import { LIVENESS } from './liveness.js'
import { SAFETY } from './safety.js'

/**
 * Descriptions of the checks that are not in `SAFETY` or `LIVENESS`. These include the ring checks
 * and the checks that compare whole runs.
 */
const OTHER_CHECKS = {
  S21: 'another scheduler or layout of tables gives the same run (--twins)',
  S23: 'setting a wall clock does not change the views (--twins)',
  S24: 'other ids of the members do not change the views (--twins)',
  S27: 'two clusters without a common seed never merge; only with a prelude',
  L15: 'after a prelude the cluster comes to rest, and no member of a ring is in a minority',
  R1: 'the placement depends only on the members that take part, not on earlier ones',
  R2: 'every slot has an owner in the placement',
  R3: 'a member that is held to be gone does not take part',
  R4: 'if one member joins or leaves, slots move between the others only if the load bound forces it',
  R5: 'no member exceeds the load bound',
  R6: 'nodes that count the same members have the same placement',
  R7: 'each new owner of a slot has a higher term; in mode available only without failures',
  R8: 'never two members may act for a slot, in the modes majority and lease',
  R9: 'the slots of a dead owner go to its first replica, if that one takes them in time',
  R10: 'slots are taken without a hand-off only from members that are held to be gone',
  R12: 'a planned hand-off leaves a slot without an owner only while it is under way, and never with two',
  R13: 'a member that knows of a higher claim on a slot has let go of it',
  R14: 'no slot is taken by force from a member that nothing has ever parted from the taker',
  R15: 'two members that nothing has ever parted do not both own a slot, in mode available',
  R16: 'where two members have owned a slot, the one that gives way is told of the conflict',
  R17: 'a member knows whether it sees too few voters, in mode majority',
  R18: 'where every two members reach each other, directly or over a third, each slot soon has one owner',
  R19: 'where they do, a request finds the owner of its slot; only in simulate()',
  R20: 'the state of a slot arrives exactly once, or STATE_LOST names the slot; only with slotChecks',
  R21: 'planned changes lose no state if the hooks succeed in time; only with slotChecks',
  R22: 'an owned slot runs its worker, or a fault names the ring and the slot; only with slotChecks',
  R23: 'a settled cluster retains no transferred state, queued run or connection; only with slotChecks',
  R24: 'a state transfer hook is not called again for a slot while it runs; only with slotChecks',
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
