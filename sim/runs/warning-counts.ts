import { countOf } from '../../lib/base/count-of.js'

/** A service can invent kinds without a limit, so a summary lists only the most frequent ones. */
const MAX_KINDS_SHOWN = 12

/** The warnings of one run. */
export interface WarningCounts {
  readonly seed: number
  /** The number of warnings that the processes have logged, by error code or event, if there were any. */
  readonly warnings?: Readonly<Record<string, number>>
}

/** Adds up the warnings of several runs, starting with the most frequent kind. */
export function totalWarnings(runs: readonly WarningCounts[]): Record<string, number> {
  const totals = new Map<string, number>()
  for (const { warnings = {} } of runs)
    for (const [kind, count] of Object.entries(warnings))
      totals.set(kind, (totals.get(kind) ?? 0) + count)
  return Object.fromEntries([...totals].toSorted((a, b) => b[1] - a[1]))
}

/** Returns a line that counts the warnings of a sweep, with a seed for each kind, or no line without any. */
export function describeWarnings(runs: readonly WarningCounts[]): string[] {
  const kinds = Object.entries(totalWarnings(runs))
  if (kinds.length === 0) return []
  const total = kinds.reduce((sum, [, count]) => sum + count, 0)
  const shown = kinds.slice(0, MAX_KINDS_SHOWN).map(([kind, count]) => {
    const example = runs.find(({ warnings = {} }) => Object.hasOwn(warnings, kind))
    return `${count} ${kind} (see seed ${example?.seed})`
  })
  const hidden = kinds.length - shown.length
  const rest = hidden > 0 ? `, and ${countOf(hidden, 'more kind')}` : ''
  return [`${countOf(total, 'warning')}: ${shown.join(', ')}${rest}`]
}
