import { DEFAULT_RING } from '../../../sim/plans/ring-plan.js'
import type { Fault, Plan } from '../../../sim/plans/plan.js'

// The plans that expose the injected bugs in rings.

export const AVAILABLE: Partial<Plan> = { ring: { ...DEFAULT_RING, slots: 64 } }
export const MAJORITY: Partial<Plan> = { ring: { ...DEFAULT_RING, mode: 'majority', slots: 16 } }

/** A plan in which the voters are replaced while one member is isolated. */
export const NEW_VOTERS: Partial<Plan> = {
  ...MAJORITY,
  nodes: 3,
  durationMs: 20_000,
  faults: [
    { kind: 'isolate', atMs: 10_000, forMs: 6_000, nodes: [0] },
    { kind: 'voters', atMs: 15_500, nodes: [0] },
  ],
}
/**
 * A plan in which the voters are replaced after one member has stalled, and while packets are being
 * dropped.
 */
export const SILENT_VOTERS: Partial<Plan> = {
  ...MAJORITY,
  nodes: 3,
  durationMs: 30_000,
  faults: [
    { kind: 'partition', atMs: 11_070, forMs: 1_875, groups: [[1], [0, 2]] },
    { kind: 'stall', atMs: 12_425, forMs: 3_026, nodes: [2] },
    { kind: 'loss', atMs: 13_267, forMs: 2_037, to: [0] },
    { kind: 'voters', atMs: 17_545, nodes: [0] },
    { kind: 'cut', atMs: 18_139, forMs: 2_261, from: [0, 2] },
  ],
}
/**
 * A plan that kills the only two voters that know the latest term, and then restarts just one of
 * them.
 */
export const OLD_VOTERS: Partial<Plan> = {
  ...MAJORITY,
  nodes: 3,
  durationMs: 40_000,
  faults: [
    // Nodes 1 and 2 take over the slots of node 0, and are killed before node 0 learns the new
    // ownership terms. Only the voter that restarts can still know those terms.
    { kind: 'isolate', atMs: 12_000, forMs: 15_000, nodes: [0] },
    { kind: 'kill', atMs: 26_900, nodes: [1, 2] },
    { kind: 'restart', atMs: 30_000, nodes: [1] },
  ],
}

export const PLANNED_CHANGES: Fault[] = [
  { kind: 'withdraw', atMs: 3_000, nodes: [1] },
  { kind: 'withdraw', atMs: 8_000, nodes: [2, 3] },
  { kind: 'join', atMs: 15_000, nodes: [1] },
]
/** A plan without failures, in which members gracefully leave and rejoin the ring. */
export const CALM: Partial<Plan> = { ...AVAILABLE, durationMs: 25_000, faults: PLANNED_CHANGES }

/** A plan in which a ring balances its load after a short partition. */
export const BALANCED: Partial<Plan> = {
  ring: { ...DEFAULT_RING, slots: 32, balance: true },
  nodes: 6,
  durationMs: 35_000,
  faults: [{ kind: 'isolate', atMs: 2_000, forMs: 500, nodes: [0] }],
}
