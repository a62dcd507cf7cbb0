import { printable } from '../../base/printable.js'
import type { AdapterStatus } from '../../cluster/index.js'
import { table } from '../../terminal/index.js'

/** One type in the response of `GET /entities`. */
export interface TypeFigures {
  readonly type: string
  readonly members: readonly Pick<AdapterStatus, 'labelled'>[]
  readonly silent: readonly string[]
}

/** The part of `GET /entities/notable` about slow keys. */
export interface SlowKeys {
  readonly slowest: readonly (readonly [key: string, ms: number])[]
  readonly slowestMethods?: readonly (readonly [key: string, method: string])[]
}

/** The totals of one method or task over all members. */
interface CodeStats {
  readonly kind: string
  readonly name: string
  runs: number
  failures: number
  totalMs: number
  maxMs: number
}

/** The result of `gyre entities stats`. */
export interface TypeStats {
  readonly type: string
  /** The code that has taken the most time comes first. */
  readonly code: readonly CodeStats[]
  readonly slowest: readonly { key: string; ms: number; method: string | undefined }[]
  readonly silent: readonly string[]
}

export function statsOf({ type, members, silent }: TypeFigures, keys: SlowKeys): TypeStats {
  const totals = new Map<string, CodeStats>()
  for (const { labels, counters, histograms } of members.flatMap((one) => one.labelled ?? [])) {
    const [[kind, name]] = Object.entries(labels)
    const durations = histograms?.[`${kind}Ms`]
    if (durations === undefined) continue
    const id = `${kind} ${name}`
    const total = totals.get(id) ?? { kind, name, runs: 0, failures: 0, totalMs: 0, maxMs: 0 }
    total.runs += durations.count
    total.failures += counters?.[`${kind}Failures`] ?? 0
    total.totalMs += durations.sum
    total.maxMs = Math.max(total.maxMs, durations.max)
    totals.set(id, total)
  }
  const code = [...totals.values()].toSorted((a, b) => b.totalMs - a.totalMs || b.runs - a.runs)
  const methods = new Map(keys.slowestMethods)
  const slowest = keys.slowest.map(([key, ms]) => ({ key, ms, method: methods.get(key) }))
  return { type, code, slowest, silent }
}

export function statsLines({ type, code, slowest, silent }: TypeStats): string[] {
  const section = (head: string[], rows: string[][]): string[] => {
    return rows.length === 0 ? [] : ['', ...table([head, ...rows.map((row) => row.map(printable))])]
  }
  const rowsOf = (kind: string): string[][] => {
    return code
      .filter((one) => one.kind === kind)
      .map(({ name, runs, failures, totalMs, maxMs }) => {
        return [name, `${runs}`, `${failures}`, `${(totalMs / runs).toFixed(1)} ms`, `${maxMs} ms`]
      })
  }
  const keys = slowest.map(({ key, ms, method = '-' }) => [key, `${ms} ms`, method])
  const ran = code.length > 0 ? 'totals' : 'no method or task has run'
  return [
    `entities "${type}": ${ran} since each member started`,
    ...section(['METHOD', 'CALLS', 'FAILED', 'MEAN', 'LONGEST'], rowsOf('method')),
    ...section(['TASK', 'RUNS', 'FAILED', 'MEAN', 'LONGEST'], rowsOf('task')),
    ...section(['SLOWEST KEY, LAST MINUTE', 'LATENCY', 'METHOD'], keys),
    ...(silent.length > 0
      ? ['', `not included, for lack of a response: ${silent.join(', ')}`]
      : []),
  ]
}
