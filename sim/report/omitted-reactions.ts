import type { Plan } from '../plans/plan.js'
import { type AppliedFault, PAUSES, sidesOf } from '../simulate/faults/fault-descriptions.js'

// A scenario runs the membership and ownership protocols, but not the layer above them, in which a
// member with a local problem withdraws from its rings. docs/operations/member-failures.md lists the
// reasons. The conditions here are looser than the library's, because they only select a sentence.

/** The library does not withdraw a member because of a single shorter fault. */
const LASTING_MS = 10_000

interface Reaction {
  /** Completes the clause "a member withdraws from the ring …". */
  readonly condition: string
  /** Receives the faults that affect one node, but not all nodes. */
  readonly isPossible: (faults: readonly AppliedFault[], plan: Plan) => boolean
}

const REACTIONS: readonly Reaction[] = [
  {
    condition: 'about 10 s after it alone has lost the lease store',
    isPossible: (faults, { ring }) => ring?.mode === 'lease' && hasLasting(faults, ['store']),
  },
  {
    condition: 'if it cannot use TCP',
    isPossible: (faults) => hasLasting(faults, ['notcp', 'refuse']),
  },
  {
    condition: 'if its link keeps losing packets',
    isPossible: (faults) => hasLasting(faults, ['loss', 'bursts', 'limit']),
  },
  {
    condition: 'if it repeatedly pauses or loses its link',
    isPossible: (faults) => faults.filter(isInterruption).length > 1,
  },
]

/** Names the reactions of the library that the faults of a scenario could have caused. */
export function describeOmittedReactions(plan: Plan, played: readonly AppliedFault[]): string[] {
  if (plan.ring === undefined) return []
  const faultsByNode = new Map<number, AppliedFault[]>()
  for (const one of played) {
    for (const node of singledOut(one, plan.nodes)) {
      if (!faultsByNode.has(node)) faultsByNode.set(node, [])
      faultsByNode.get(node)?.push(one)
    }
  }
  const conditions = REACTIONS.filter(({ isPossible }) => {
    return [...faultsByNode.values()].some((faults) => isPossible(faults, plan))
  }).map(({ condition }) => condition)
  if (conditions.length === 0) return []
  return [
    `Unlike in a scenario, a real member can withdraw from the ring ${conditions.join(', or ')}.`,
    'To measure the effect of that withdrawal, use simulate() from gyre/sim.',
  ]
}

/** Returns the nodes that a fault affects more than it affects the other nodes. */
function singledOut({ fault }: AppliedFault, total: number): Set<number> {
  const { nodes = [], from = [], to = [] } = fault
  const loneSides = sidesOf(fault, total).filter(({ length }) => length === 1)
  return new Set([nodes, from, to, ...loneSides].filter(({ length }) => length < total).flat())
}

function hasLasting(faults: readonly AppliedFault[], kinds: readonly string[]): boolean {
  return faults.some(({ fault: { kind }, faultSpan: { fromMs, untilMs } }) => {
    return kinds.includes(kind) && untilMs - fromMs >= LASTING_MS
  })
}

function isInterruption({ fault: { kind } }: AppliedFault): boolean {
  return PAUSES.has(kind) || ['isolate', 'partition', 'swizzle', 'cut', 'reject'].includes(kind)
}
