import { EMPTY_PLAN, type Fault, type Plan } from '../../../sim/plans/plan.js'
import type { Outcome } from '../../../sim/runs/outcome.js'
import { run } from '../../../sim/runs/run.js'

/** The search may drop, duplicate or delay only this many datagrams at the start of a run. */
const DATAGRAMS = 16
/** The times at which a process fault can be injected, in milliseconds. */
const MOMENTS_MS = [300, 600, 900] as const
const STALL_FOR_MS = 900

/** The result of `explore`: how many runs were executed, and the first one that failed. */
export interface Explored {
  readonly runs: number
  /** The first run that failed, if any. All runs with fewer faults passed. */
  readonly failed?: Outcome
}

/**
 * Runs a three-node cluster with every combination of up to `depth` faults, drawn from a fixed set
 * of packet and process faults. Combinations with fewer faults are tried first, so the first
 * failure is a minimal counterexample. `plant` optionally names a bug to inject.
 */
export function explore(depth: number, plant: string | undefined): Explored {
  const choices = everyFault()
  let runs = 0
  for (let faults = 0; faults <= depth; faults++) {
    for (const chosen of combinations(choices, faults)) {
      const outcome = run(planWith(chosen, plant), 1)
      runs++
      if (outcome.violations.length > 0) return { runs, failed: outcome }
    }
  }
  return { runs }
}

function planWith(faults: readonly Fault[], plant: string | undefined): Plan {
  const small = { name: 'explore', nodes: 3, profile: 'local', durationMs: 4_000 } as const
  return { ...EMPTY_PLAN, ...small, faults, ...(plant !== undefined && { plant }) }
}

function everyFault(): Fault[] {
  const single = Array.from({ length: DATAGRAMS }, (_, i) => i + 1).flatMap((nth) => {
    return ['lost', 'doubled', 'late'].map((how): Fault => ({
      kind: 'packet',
      atMs: 0,
      with: { nth, how },
    }))
  })
  const turns = MOMENTS_MS.flatMap((atMs) => {
    return [0, 1, 2].flatMap((node): Fault[] => [
      { kind: 'stall', atMs, forMs: STALL_FOR_MS, nodes: [node] },
      { kind: 'crash', atMs, nodes: [node] },
      { kind: 'leave', atMs, nodes: [node] },
      { kind: 'restart', atMs, nodes: [node] },
      { kind: 'join', atMs: atMs + 1_000, nodes: [node] },
    ])
  })
  return [...single, ...turns]
}

function* combinations<T>(items: readonly T[], count: number, from = 0): Generator<T[]> {
  if (count === 0) {
    yield []
    return
  }
  for (let i = from; i < items.length; i++) {
    for (const rest of combinations(items, count - 1, i + 1)) yield [items[i], ...rest]
  }
}
