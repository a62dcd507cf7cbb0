import { draw } from '../../../sim/network/draw.js'
import type { Fault } from '../../../sim/plans/plan.js'
import { MISBEHAVIOURS } from '../../../sim/scenarios/program-faults.js'

export type Mode = 'available' | 'majority' | 'lease'

export const NODES = 4
export const DRAIN_MS = 500
export const DURATION_MS = 15_000
/**
 * Earliest time of a membership change. By then, the voters of a new ring have started to grant
 * leases.
 */
const FIRST_CHANGE_MS = 4_500
const PURPOSE = 0x636f6465
/**
 * Callback groups to inject faults into. `acquire` and `release` appear twice to make them more
 * likely, because most state losses involve them.
 */
const TARGETS = 'all all acquire acquire release release finalize listeners handlers workers runs'

/**
 * Generates the faults for one seed. The changes come in a burst, so that handoffs overlap. Two
 * thirds of the seeds produce only planned changes, and those runs must not lose any state.
 */
export function sweepFaults(mode: Mode, seed: number): Fault[] {
  let drawn = 0
  const below = (bound: number): number => Math.floor(bound * draw(seed, PURPOSE, ++drawn, 0, 0))
  const oneOf = <T>(values: readonly T[]): T => values[below(values.length)]
  const all = Array.from({ length: NODES }, (_, index) => index)
  const burstMs = oneOf([100, 1_000, 3_000])
  const soon = (): number => FIRST_CHANGE_MS + below(burstMs)
  const faults: Fault[] = []

  // Choose the nodes that may leave or crash. A node that stops is restarted 5 s later. Node 0
  // always keeps running, and in `majority` mode a quorum of voters does too.
  const mayStop = all.slice(mode === 'majority' ? 2 : 1)
  const crashing = below(3) === 0 ? oneOf(mayStop) : -1
  for (const node of mayStop) {
    const kind = node === crashing ? oneOf(['crash', 'kill'] as const) : 'withdraw'
    if (node === crashing || below(2) === 0) faults.push({ kind, atMs: soon(), nodes: [node] })
  }
  for (const node of all) {
    if (below(2) === 0) continue
    // A brief period at weight 0 simulates a drain that is cancelled.
    const weight = node === 0 ? 3 : oneOf([0, 0, 3])
    const forMs = 1 + below(oneOf([300, 1_000, 4_000]))
    faults.push({ kind: 'weight', atMs: soon(), forMs, nodes: [node], with: { weight } })
  }
  if (below(2) === 0) {
    faults.push({ kind: 'delay', atMs: 4_000, with: { ms: 1 + below(40), shape: 'uniform' } })
  }
  for (let left = below(4); left > 0; left--) {
    faults.push({
      kind: 'misbehave',
      // The offset of 4,800 ms makes the fault hit members just as they restart.
      atMs: soon() + oneOf([-200, -200, 4_800]),
      forMs: 1 + below(oneOf([200, 2_000, 9_000])),
      nodes: oneOf([all, [oneOf(all)]]),
      with: {
        how: oneOf(['mixed', 'slow', ...MISBEHAVIOURS]),
        callbacks: oneOf(TARGETS.split(' ')),
        ms: oneOf([50, 200, 400, 900]),
        rate: oneOf([0.3, 1]),
      },
    })
  }
  return faults.toSorted((a, b) => a.atMs - b.atMs)
}
