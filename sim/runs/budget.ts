import { formatFigure, isWithinLimit, NEVER_MS } from '../plans/figures.js'
import type { Budget } from '../scenarios/scenario.js'

type Statistic = 'mean' | 'p50' | 'p99'

/** Functions that compute each statistic from values in ascending order. */
const STATISTICS: Readonly<Record<Statistic, (sorted: readonly number[]) => number>> = {
  mean: (sorted) => sorted.reduce((sum, one) => sum + one, 0) / sorted.length,
  p50: (sorted) => quantile(sorted, 0.5),
  p99: (sorted) => quantile(sorted, 0.99),
}

/** The result of comparing one statistic of a sweep with its limit, `most`. */
export interface BudgetResult {
  readonly figure: string
  readonly part: Statistic
  readonly most: number
  /** The measured value, or undefined if no run measured this metric. */
  readonly got: number | undefined
  readonly ok: boolean
}

/**
 * Computes statistics of each metric across many runs, and compares them with the limits in the
 * scenario's `budget`.
 */
export function spentOf(
  budget: Budget,
  runs: readonly Readonly<Record<string, number>>[],
): BudgetResult[] {
  return Object.entries(budget).flatMap(([figure, bounds]) => {
    const sorted = runs
      .flatMap((run) => run[figure] ?? [])
      .map((value) => (value === NEVER_MS ? Infinity : value))
      .toSorted((a, b) => a - b)
    return (Object.keys(bounds) as Statistic[]).map((part) => {
      const most = bounds[part] as number
      const value = sorted.length === 0 ? undefined : STATISTICS[part](sorted)
      const got = value === Infinity ? NEVER_MS : value
      return { figure, part, most, got, ok: isWithinLimit(got, most) }
    })
  })
}

/** Returns the nearest-rank quantile. `part` is a fraction between 0 and 1. */
function quantile(sorted: readonly number[], part: number): number {
  return sorted[Math.max(0, Math.ceil(part * sorted.length) - 1)]
}

/** Formats a measured statistic and its limit as one line of text. */
export function formatBudgetResult({ figure, part, most, got, ok }: BudgetResult): string {
  const measured = got === undefined ? 'not measured' : formatFigure(figure, got)
  const said = `${figure} ${part}: ${measured}, limit ${formatFigure(figure, most)}`
  return ok ? said : `${said}  OVER BUDGET`
}
