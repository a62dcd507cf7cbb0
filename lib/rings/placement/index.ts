/**
 * `gyre/ring` is a standalone consistent-hash ring. It is pure computation and needs no cluster.
 *
 * Three folders deal with rings:
 *
 * - lib/rings/placement (this folder) computes the placement: which member should own each slot.
 * - lib/rings/ownership is the pure protocol that decides which member does own each slot at the moment.
 * - lib/cluster/rings is the user-facing API, and drives that protocol with real timers and messages.
 */
export { diff, type Assignment, type Move } from './ring.js'
export { hashKey, type RingKey } from './key-hash.js'
export { keyOfHash } from './key-hash.js'
export type { Ranking } from './score.js'
export { Ring, type Plan, type PlannedChange } from './ring.js'
export type { RingMember, RingOptions } from './ring-options.js'
