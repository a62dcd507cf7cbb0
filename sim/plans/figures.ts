/** Describes a metric that every simulation run measures. */
export interface Figure {
  /** The definition of the metric, as shown in the reference documentation. */
  readonly says: string
  /** The text that precedes the value in a report, such as "healed within". */
  readonly label: string
  /**
   * The text that follows the value in a report. The unit `ms` marks a duration, which is formatted
   * by `formatTime`.
   */
  readonly unit: string
}

/**
 * The metrics that a run measures, keyed by the names used in a scenario's `expect` and `budget`.
 */
export const FIGURES: Readonly<Record<string, Figure>> = {
  detectionMs: {
    says: 'from a crash until all survivors had declared the member dead, at most',
    label: 'crashes known to all within',
    unit: 'ms',
  },
  hangMs: {
    says: 'from the start of a pause until all others had declared the member dead, at most',
    label: 'pauses known to all within',
    unit: 'ms',
  },
  falseSuspects: {
    says: 'suspicions of running members',
    label: 'running members suspected',
    unit: 'times',
  },
  falseDeaths: {
    says: 'verdicts that a running member was dead',
    label: 'running members declared dead',
    unit: 'times',
  },
  falselyDead: {
    says: 'running members that were declared dead',
    label: 'declared dead, but running',
    unit: 'members',
  },
  healthyDeaths: {
    says: 'false deaths at a moment when packets could pass both ways',
    label: 'of these while packets could pass',
    unit: 'times',
  },
  healMs: {
    says: 'from the end of the last fault that parted members until all saw each other alive',
    label: 'healed within',
    unit: 'ms',
  },
  restMs: {
    says: 'from the end of the faults until nothing was left to do',
    label: 'at rest within',
    unit: 'ms',
  },
  bytes: {
    says: 'bytes a second that a node sent',
    label: 'bytes sent',
    unit: 'a second and node',
  },
  datagrams: {
    says: 'datagrams a second that a node sent',
    label: 'datagrams sent',
    unit: 'a second and node',
  },
  syncs: {
    says: 'syncs over streams, per node and minute',
    label: 'syncs over streams',
    unit: 'a minute and node',
  },
  moves: {
    says: 'changes of slots’ owners, after the first',
    label: 'owners of slots changed',
    unit: 'times',
  },
  unownedMs: {
    says: 'time without an owner, summed over all slots, from the ring’s opening if that takes over 10 s',
    label: 'without an owner, all slots together',
    unit: 'ms',
  },
  unownedMaxMs: {
    says: 'the longest time that a slot had no owner',
    label: 'a slot without an owner for at most',
    unit: 'ms',
  },
  dualMs: {
    says: 'time with two owners, summed over all slots',
    label: 'with two owners, all slots together',
    unit: 'ms',
  },
  dualMaxMs: {
    says: 'the longest time that a slot had two owners',
    label: 'a slot with two owners for at most',
    unit: 'ms',
  },
  inFlightMaxMs: {
    says: 'the longest time that a slot was on its way to its next owner',
    label: 'a slot on its way for at most',
    unit: 'ms',
  },
  votersMs: {
    says: 'from a request for new voters until all members knew them, at most',
    label: 'new voters known to all within',
    unit: 'ms',
  },
  conflicts: {
    says: 'how often two claims on a slot have met',
    label: 'two claims on a slot met',
    unit: 'times',
  },
}

/**
 * Formats the value of a metric for display, for example "3.4 s", "188 per node per second" or
 * "never".
 */
export function formatFigure(name: string, value: number): string {
  const { unit } = FIGURES[name] ?? { unit: '' }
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
