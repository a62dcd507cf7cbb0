/**
 * One row of an experiment's result table. It holds the expected and measured values, the pass
 * condition (`gate`), and whether that condition was met.
 */
export interface Row {
  readonly what: string
  readonly expected: string
  readonly measured: string
  readonly gate: string
  readonly ok: boolean
}

/** The numeric parameters of an experiment. `--set name=value` overrides them. */
export type Parameters = Readonly<Record<string, number>>

/** A simulated measurement whose results are compared with published or theoretical figures. */
export interface Experiment {
  readonly name: string
  readonly says: string
  readonly source: string
  readonly expected: string
  /** The experiment's parameters, with their default values. */
  readonly takes: Parameters
  /**
   * Reduced parameters for a smoke test that takes a second or two. With so few samples, the
   * results may not always meet the limits.
   */
  readonly tiny: Parameters
  measure(parameters: Parameters, seed: number): Row[] | Promise<Row[]>
}

function formatNumber(value: number): string {
  if (Math.abs(value) >= 100) return value.toFixed(1)
  return Math.abs(value) >= 0.01 || value === 0 ? value.toFixed(3) : value.toExponential(2)
}

/**
 * Returns a row that passes if the relative difference between the measured and expected values is
 * at most `part`.
 */
export function within(what: string, expected: number, measured: number, part: number): Row {
  const ok = Math.abs(measured - expected) <= part * Math.abs(expected)
  const gate = `± ${formatNumber(100 * part)} %`
  return { what, expected: formatNumber(expected), measured: formatNumber(measured), gate, ok }
}

/**
 * Returns a row that passes if the absolute difference between the measured and expected values is
 * at most `by`.
 */
export function near(what: string, expected: number, measured: number, by: number): Row {
  const ok = Math.abs(measured - expected) <= by
  return {
    what,
    expected: formatNumber(expected),
    measured: formatNumber(measured),
    gate: `± ${formatNumber(by)}`,
    ok,
  }
}

export function atMost(what: string, most: number, measured: number, expected = ''): Row {
  // The maximum of no measurements is -Infinity.
  const ok = Number.isFinite(measured) && measured <= most
  return { what, expected, measured: formatNumber(measured), gate: `≤ ${formatNumber(most)}`, ok }
}

export function atLeast(what: string, least: number, measured: number, expected = ''): Row {
  const ok = measured >= least
  return { what, expected, measured: formatNumber(measured), gate: `≥ ${formatNumber(least)}`, ok }
}

/** Returns an informational row, which always passes. */
export function ungated(what: string, measured: number, expected = ''): Row {
  return { what, expected, measured: formatNumber(measured), gate: '', ok: true }
}

/**
 * Returns `value` if the condition holds. Otherwise returns NaN, which makes the result row fail
 * regardless of its limit.
 */
export function onlyIf(holds: boolean, value: number): number {
  return holds ? value : NaN
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

/** NaN stands for an event that never happened, so it ranks above every number. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = Float64Array.from(values).toSorted()
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))]
}

export function median(values: readonly number[]): number {
  return percentile(values, 0.5)
}

export function deviation(values: readonly number[]): number {
  const centre = mean(values)
  return Math.sqrt(mean(values.map((value) => (value - centre) ** 2)))
}
