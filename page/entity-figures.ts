// Turns the responses of `GET /entities` into the totals, rates and problems of the whole cluster.
import { type AdapterStatus, type HistogramView, type Trouble } from './data.ts'

/** The period over which rates and latencies are computed. */
export const WINDOW_MS = 30_000

/** The gauge that counts the affected entities, and what is wrong with them, by the code of a problem. */
export const FAILURES: Readonly<Record<string, readonly [gauge: string, fault: string]>> = {
  RECORDS_DAMAGED: ['damagedRecords', 'a damaged record'],
  COMMITS_REJECTED: ['rejectedRecords', 'rejected commits'],
  STATE_TOO_NEW: ['newerRecords', 'too new a state'],
  MIGRATIONS_FAILING: ['failingMigrations', 'a failing migration'],
  ALARMS_FAILING: ['failingAlarms', 'a failing alarm'],
  MESSAGES_STUCK: ['stuckOutboxes', 'stuck messages'],
  MESSAGES_DROPPED: ['droppingReceivers', 'dropped messages'],
  TASKS_STUCK: ['stuckTasks', 'stuck tasks'],
  TASKS_FAILING: ['failingTasks', 'tasks that keep failing'],
  TASKS_FAILED: ['entitiesWithFailedTasks', 'unhandled failed tasks'],
  LOGS_STUCK: ['stuckLogs', 'a stuck log'],
}

interface MemberFigures extends Omit<AdapterStatus, 'adapter' | 'name'> {
  readonly member: string
  /** The time of the measurements on the member's own clock. */
  readonly at: number
  readonly troubles: readonly Trouble[]
  /** Set while slots are moving, or their work is being loaded. */
  readonly lacksKeys?: boolean
}

/** The figures of one entity type, as each of its members has reported them. */
export interface TypeFigures {
  readonly type: string
  readonly members: readonly MemberFigures[]
  readonly silent: readonly string[]
  readonly error?: string
}

/** One response of `GET /entities`, and the time at which it arrived. */
export interface Sample {
  readonly types: readonly TypeFigures[]
  readonly at: number
}

/** The recent samples, and the error if the latest request has failed. */
export interface FigureHistory {
  readonly samples: readonly Sample[]
  readonly error?: string
}

/** Returns the types in which a rule pauses all tasks. */
export function pausedTypes({ samples }: FigureHistory): string[] {
  return (samples.at(-1)?.types ?? [])
    .filter(({ members }) => members.some(({ gauges }) => gauges?.allTasksPaused))
    .map(({ type }) => type)
}

/** Appends a sample, and drops those that have left the window. The previous sample always stays. */
export function addSample(samples: readonly Sample[], sample: Sample): Sample[] {
  const isNeeded = ({ at }: Sample, index: number): boolean => {
    return sample.at - at <= WINDOW_MS || index === samples.length - 1
  }
  return [...samples.filter(isNeeded), sample]
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/** The distribution of a duration within the window. `p99` is the upper bound of a bucket. */
export interface Latency {
  readonly mean: number
  readonly p99: number
}

/** The cluster-wide figures of one entity type. */
export class TypeSummary {
  readonly figures: TypeFigures
  /** The earliest and the latest figures of each process within the window. */
  private readonly spans: (readonly [first: MemberFigures, last: MemberFigures])[]
  private readonly samples: readonly Sample[]

  constructor(figures: TypeFigures, samples: readonly Sample[]) {
    const history = Map.groupBy(
      samples.flatMap(
        ({ types }) => types.find(({ type }) => type === figures.type)?.members ?? [],
      ),
      ({ member }) => member,
    )
    this.figures = figures
    this.samples = samples
    this.spans = figures.members.flatMap((last) => {
      const own = history.get(last.member) ?? []
      const restart = own.findLastIndex((one, at) => at > 0 && hasRestarted(own[at - 1], one))
      const first = own[Math.max(0, restart)]
      return first.at < last.at ? [[first, last] as const] : []
    })
  }

  /** Returns a summary of the labelled figures for each value of a label. */
  byLabel(label: string): (readonly [value: string, summary: TypeSummary])[] {
    const { figures, samples } = this
    const all = figures.members.flatMap(({ labelled = [] }) => labelled)
    return [...new Set(all.flatMap(({ labels }) => labels[label] ?? []))].map((value) => {
      const narrow = (of: TypeFigures): TypeFigures => ({
        ...of,
        members: of.members.map(({ member, at, labelled }) => {
          const own = labelled?.find(({ labels }) => labels[label] === value)
          return Object.assign({ member, at, troubles: [] }, own)
        }),
      })
      const history = samples.map(({ at, types }) => {
        return { at, types: types.filter(({ type }) => type === figures.type).map(narrow) }
      })
      return [value, new TypeSummary(narrow(figures), history)]
    })
  }

  /** Returns the sum of a gauge or a counter over all members. */
  total(name: string): number {
    return sum(this.figures.members.map((one) => one.gauges?.[name] ?? one.counters?.[name] ?? 0))
  }

  /** Formats the total of a gauge, and marks it if it lacks some keys. */
  count(name: string, isLowerBound: boolean = false): string {
    const { members, silent } = this.figures
    const isPartial = isLowerBound || silent.length > 0 || members.some((one) => one.lacksKeys)
    return `${isPartial ? '≥ ' : ''}${this.total(name).toLocaleString()}`
  }

  /** Returns the highest value of a gauge. */
  max(name: string): number {
    return Math.max(0, ...this.figures.members.map(({ gauges }) => gauges?.[name] ?? 0))
  }

  /** Returns the increase of a counter per second, or undefined until there are two samples. */
  rate(name: string): number | undefined {
    const rates = this.spans.map(([first, last]) => {
      const increase = (last.counters?.[name] ?? 0) - (first.counters?.[name] ?? 0)
      return (1_000 * increase) / (last.at - first.at)
    })
    return rates.length === 0 ? undefined : sum(rates)
  }

  /** Returns undefined if nothing was measured within the window. */
  latency(name: string): Latency | undefined {
    const increase = (read: (view: HistogramView) => number): number => {
      const of = ({ histograms }: MemberFigures): number => {
        return histograms?.[name] === undefined ? 0 : read(histograms[name])
      }
      return sum(this.spans.map(([first, last]) => of(last) - of(first)))
    }
    const count = increase((view) => view.count)
    if (count === 0) return undefined
    const countUpTo = (ms: number): number => {
      return increase(({ atMost }) => atMost.findLast(([bound]) => bound <= ms)?.[1] ?? 0)
    }
    const bounds = Array.from({ length: 23 }, (_, power) => 2 ** power)
    const p99 = bounds.find((ms) => countUpTo(ms) >= 0.99 * count) ?? Infinity
    return { mean: increase((view) => view.sum) / count, p99 }
  }
}

/** A restarted process starts its clock and its counters again. */
function hasRestarted(before: MemberFigures, after: MemberFigures): boolean {
  const hasFallen = ([name, value]: [string, number]): boolean => {
    return (after.counters?.[name] ?? 0) < value
  }
  return after.at < before.at || Object.entries({ ...before.counters }).some(hasFallen)
}
