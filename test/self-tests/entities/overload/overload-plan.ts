/** What limits the throughput, how many hosts share it, and what the status must blame. */
const RESOURCES: readonly Pick<OverloadPlan, 'resource' | 'hosts' | 'bottleneck'>[] = [
  { resource: 'pool', hosts: 3, bottleneck: 'limit' },
  { resource: 'key', hosts: 3, bottleneck: 'key' },
  { resource: 'commits', hosts: 3, bottleneck: 'store' },
  { resource: 'commits', hosts: 9, bottleneck: 'store' },
  { resource: 'loads', hosts: 3, bottleneck: 'store' },
]
const WAIT_LIMITS = [1_000, undefined] as const
const LOADS = [2, 5] as const
const EVENTS = ['none', 'kill', 'join', 'leave'] as const

/** The number of seeds that cover every combination. */
export const OVERLOAD_CASES: number =
  RESOURCES.length * WAIT_LIMITS.length * LOADS.length * EVENTS.length

/** One peak of open-loop load, and the event that happens during the peak. */
export interface OverloadPlan {
  readonly resource: 'pool' | 'key' | 'commits' | 'loads'
  readonly hosts: number
  readonly bottleneck: 'limit' | 'key' | 'store'
  readonly maxWaitMs: number | undefined
  /** The offered load as a multiple of the capacity. */
  readonly load: number
  readonly event: (typeof EVENTS)[number]
}

export function overloadPlan(seed: number): OverloadPlan {
  let rest = (seed - 1) % OVERLOAD_CASES
  const pick = <T>(choices: readonly T[]): T => {
    const choice = choices.at(rest % choices.length) as T
    rest = Math.floor(rest / choices.length)
    return choice
  }
  return {
    ...pick(RESOURCES),
    maxWaitMs: pick(WAIT_LIMITS),
    load: pick(LOADS),
    event: pick(EVENTS),
  }
}
