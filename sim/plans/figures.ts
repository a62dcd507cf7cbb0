/** Describes a metric of a simulation run. */
export interface Figure {
  /** The events that a run must contain for the metric to be measured. By default, every run measures it. */
  readonly needs?: string
  /** The definition of the metric, as shown in the reference documentation. */
  readonly says: string
  /** The text that precedes the value in a report, such as "healed within". */
  readonly label: string
  /**
   * The text that follows the value in a report. The unit `ms` marks a duration, which is formatted
   * by `formatTime`.
   */
  readonly unit: string
  /** True for a duration that is added up over all slots, and can therefore exceed the whole run. */
  readonly isSummedOverSlots?: boolean
}

/** The value of a duration whose end never came, such as the detection of a death that was missed. */
export const NEVER_MS = -1

/** Returns the longest of some durations, any of which may be `NEVER_MS`. */
export function longestOf(durations: readonly number[]): number {
  return durations.includes(NEVER_MS) ? NEVER_MS : Math.max(...durations)
}

/** Returns true if a metric was measured and is at most `most`. `NEVER_MS` exceeds every limit. */
export function isWithinLimit(value: number | undefined, most: number): boolean {
  return value !== undefined && value !== NEVER_MS && value <= most
}

/**
 * The metrics that a run measures, keyed by the names used in a scenario's `expect` and `budget`.
 */
export const FIGURES: Readonly<Record<string, Figure>> = {
  detectionMs: {
    needs: 'a death that the survivors detect before the process restarts',
    says: 'the longest time from a crash until all surviving members had declared the crashed member faulty',
    label: 'longest time until all members detected a crash',
    unit: 'ms',
  },
  hangMs: {
    needs: 'a pause that lasts until all other members have detected it',
    says: 'the longest time from the start of a pause until all other members had declared the paused member faulty',
    label: 'longest time until all members detected a pause',
    unit: 'ms',
  },
  falseSuspects: {
    says: 'the number of times that a running member was suspected',
    label: 'running members suspected',
    unit: 'times',
  },
  falseDeaths: {
    says: 'the number of times that a running member was declared faulty',
    label: 'running members declared faulty',
    unit: 'times',
  },
  falselyDead: {
    says: 'the number of distinct running members that were declared faulty, not counting members that a partition had cut off',
    label: 'distinct members wrongly declared faulty',
    unit: 'members',
  },
  healthyDeaths: {
    says: 'the number of times that a running member was declared faulty while it was reachable in both directions',
    label: 'reachable members declared faulty',
    unit: 'times',
  },
  healMs: {
    says: 'the time from the end of the last partition, or of the fault phase if there was no partition, until all members considered each other alive',
    label: 'healed within',
    unit: 'ms',
  },
  restMs: {
    says: 'the time from the end of the faults until the cluster had settled',
    label: 'settled within',
    unit: 'ms',
  },
  bytes: {
    says: 'the number of bytes sent per node per second',
    label: 'bytes sent',
    unit: 'per node per second',
  },
  datagrams: {
    says: 'the number of datagrams sent per node per second',
    label: 'datagrams sent',
    unit: 'per node per second',
  },
  syncs: {
    says: 'the number of full syncs over TCP per node per minute',
    label: 'full syncs over TCP',
    unit: 'per node per minute',
  },
  moves: {
    needs: 'a ring',
    says: 'the number of times that a slot changed owner, not counting its first assignment',
    label: 'slots changed owner',
    unit: 'times',
  },
  failoverMs: {
    needs: 'a ring and a death',
    says: 'the longest time from the death of a member until all its slots had an owner again, which is 0 if it had no slots',
    label: 'failed over within',
    unit: 'ms',
  },
  unownedMs: {
    needs: 'a ring',
    says: 'the time that slots had no owner, summed over all slots; a delay of up to 10 s after the ring is opened is ignored',
    label: 'total time that slots had no owner',
    unit: 'ms',
    isSummedOverSlots: true,
  },
  unownedMaxMs: {
    needs: 'a ring',
    says: 'the longest time that a slot had no owner',
    label: 'longest time without an owner',
    unit: 'ms',
  },
  unreachableMaxMs: {
    needs: 'a ring',
    says: 'the longest time from when a partition cut its largest side off from all owners of a slot, until that side had an owner or the partition healed; it is sampled every 100 ms',
    label: 'longest time without a reachable owner',
    unit: 'ms',
  },
  dualMs: {
    needs: 'a ring',
    says: 'the total time that slots had two owners, summed over all slots',
    label: 'total time that slots had two owners',
    unit: 'ms',
    isSummedOverSlots: true,
  },
  dualMaxMs: {
    needs: 'a ring',
    says: 'the longest time that a slot had two owners',
    label: 'longest time with two owners',
    unit: 'ms',
  },
  inFlightMaxMs: {
    needs: 'a ring and a handoff',
    says: 'the longest gap in any handoff, from when the old owner releases the slot until the new owner acquires it',
    label: 'longest gap in a handoff',
    unit: 'ms',
  },
  votersMs: {
    needs: 'a ring and a change of voters',
    says: 'the longest time for a requested voter change to reach all members',
    label: 'longest time to change the voters',
    unit: 'ms',
  },
  conflicts: {
    needs: 'a ring',
    says: 'the number of times that an owner detected a competing claim on one of its slots',
    label: 'ownership conflicts detected',
    unit: 'times',
  },
}

/**
 * Formats the value of a metric for display, for example "3.4 s", "188 per node per second" or
 * "never".
 */
export function formatFigure(name: string, value: number): string {
  const { unit, isSummedOverSlots } = FIGURES[name] ?? { unit: '' }
  if (isSummedOverSlots && value > 0) return `${formatTime(value)} summed over slots`
  if (unit === 'ms') return value < 0 ? 'never' : formatTime(value)
  return `${formatNumber(value)} ${value === 1 ? unit.replace(/^(time|member)s$/, '$1') : unit}`.trimEnd()
}

/** Formats a duration for display, for example "0 s", "340 ms", "3.4 s" or "1,200 s". */
export function formatTime(ms: number): string {
  if (ms > 0 && ms < 1_000) return `${formatNumber(ms)} ms`
  return `${formatNumber(ms / 1_000)} s`
}

function formatNumber(value: number): string {
  return value.toLocaleString('en', { maximumFractionDigits: 2 })
}
