import { badOption, errorMessage } from '../../base/error.js'
import { checkFunction } from '../../base/option-validation.js'
import type { HistogramView } from '../../membership/core/index.js'
import type { EventNotifier } from '../../runtime/index.js'

/**
 * A problem that an adapter reports. It is listed in the `troubles` of the member's status. The texts
 * are joined into sentences, so write them without an initial capital or a full stop.
 */
export interface AdapterProblem {
  /** Identifies the kind of problem, such as `BACKUPS_MISSING`. */
  readonly code: string
  /** A description of the problem. */
  readonly message: string
  /** The impact of the problem on the cluster's work. */
  readonly effect: string
  /** The recommended action. */
  readonly help: string
  /** Whether an operator needs to act. */
  readonly urgent: boolean
  /** The name of the alert that fires if the problem persists. */
  readonly alert?: string | undefined
  /**
   * How long the problem has existed, in milliseconds.
   * @default the time since a status first included the problem
   */
  readonly sinceMs?: number | undefined
  /** @internal The ids of the members that the problem concerns. */
  readonly members?: readonly string[] | undefined
  /** @internal Whether the status appends `members` to the message, once it has merged all members' reports. */
  readonly namesMembers?: boolean | undefined
  /**
   * @internal A clause that names users' keys, which no other field may contain. A status appends it
   * to `message`, and the admin server shows it only to readers with the admin token.
   */
  readonly keys?: string | undefined
  /** @internal The message as it was before `keys` was appended. */
  readonly publicMessage?: string | undefined
}

/**
 * An adapter's contribution to a member's status and metrics. `adapter` and the names of the
 * measurements consist of ASCII letters and digits, in camel case.
 */
export interface AdapterStatus {
  /** The kind of adapter, such as `entities`. */
  readonly adapter: string
  /** The name of this instance of the adapter, such as an entity type. */
  readonly name: string
  /** Values that can rise and fall. */
  readonly gauges?: Readonly<Record<string, number>> | undefined
  /** Totals since the process started. */
  readonly counters?: Readonly<Record<string, number>> | undefined
  /** Distributions since the process started. A `Histogram` collects them. */
  readonly histograms?: Readonly<Record<string, HistogramView>> | undefined
  /**
   * Measurements of parts of this instance, such as its methods. Each entry becomes a time series of
   * its own, so use only labels that have few values. The names of labels are in camel case, and must
   * not be `adapter`, `cluster`, `id`, `le`, `measurement` or `name`.
   */
  readonly labelled?:
    | readonly (Pick<AdapterStatus, 'gauges' | 'counters' | 'histograms'> & {
        readonly labels: Readonly<Record<string, string>>
      })[]
    | undefined
  /** The current problems. */
  readonly problems?: readonly AdapterProblem[] | undefined
  /** @internal The rules for the tasks of an entity type. */
  readonly rules?: readonly RuleStatus[] | undefined
}

/** A rule with the tasks of one owner. Its texts are those of a problem, so that its keys are hidden too. */
interface RuleStatus extends Pick<AdapterProblem, 'message' | 'publicMessage' | 'sinceMs'> {
  readonly runningTasks: number
  readonly waitingTasks: number
}

/** The measurements of an adapter that have the same labels. */
type LabelledFigures = NonNullable<AdapterStatus['labelled']>[number]

/** The result of `Cluster.readiness`. */
export interface Readiness {
  /** Whether the member should receive traffic. */
  readonly ready: boolean
  /** Why the member is not ready. The list is empty if the member is ready. */
  readonly reasons: readonly string[]
}

/** Returns why the member is not ready yet, or undefined if the check has passed. */
export type ReadinessCheck = () => string | undefined

const IDENTIFIER = /^[a-z][a-zA-Z0-9]{0,63}$/
/** The labels that the metrics add to every measurement. */
const RESERVED_LABELS = new Set(['adapter', 'cluster', 'id', 'le', 'measurement', 'name'])

/** Collects the status reports and the readiness checks that adapters have added. */
export class AdapterReports {
  private readonly notifier: Pick<EventNotifier, 'fault'>
  private readonly reports = new Set<() => AdapterStatus>()
  private readonly checks = new Set<ReadinessCheck>()
  /** The reports whose last call failed. A failure is reported once, not on every scrape. */
  private readonly failing = new WeakSet<object>()
  private hasBeenReady = false

  constructor(notifier: Pick<EventNotifier, 'fault'>) {
    this.notifier = notifier
  }

  addStatus(report: () => AdapterStatus): () => void {
    return register(this.reports, 'addStatus', report)
  }

  addReadinessCheck(check: ReadinessCheck): () => void {
    return register(this.checks, 'addReadinessCheck', check)
  }

  /** Runs the readiness checks, unless they have all passed before. */
  readiness(): Readiness {
    const reasons = this.hasBeenReady ? [] : [...this.checks].flatMap(reasonsOf)
    this.hasBeenReady = reasons.length === 0
    return { ready: this.hasBeenReady, reasons }
  }

  /** Calls every report, and merges the results that have the same adapter and name. */
  statuses(): AdapterStatus[] {
    const merged = new Map<string, AdapterStatus>()
    for (const status of [...this.reports].flatMap((report) => this.call(report))) {
      const { adapter, name } = status
      const before = merged.get(`${adapter} ${name}`)
      const labelled = mergeLabelled([...(before?.labelled ?? []), ...(status.labelled ?? [])])
      const rules = status.rules ?? before?.rules
      merged.set(`${adapter} ${name}`, {
        adapter,
        name,
        ...mergeFigures(before, status),
        ...(labelled.length > 0 && { labelled }),
        ...(rules && { rules }),
        problems: [...(before?.problems ?? []), ...(status.problems ?? []).map(appendKeys)],
      })
    }
    return [...merged.values()]
  }

  private call(report: () => AdapterStatus): AdapterStatus[] {
    try {
      // The copy contains only plain data, so the member's status can always be serialised.
      const status: unknown = JSON.parse(JSON.stringify(callSafely(report) ?? null))
      if (!isAdapterStatus(status)) {
        throw badOption(
          'addStatus: expected the report to return an AdapterStatus with camel-case names, finite numbers and no reserved labels',
        )
      }
      this.failing.delete(report)
      return [status]
    } catch (error) {
      const isNew = !this.failing.has(report)
      this.failing.add(report)
      if (isNew) this.notifier.fault(error, 'a status report')
      return []
    }
  }
}

/**
 * Gives a problem the form in which a status lists it. The keys leave their field, because an older
 * admin server would publish a field that it does not know.
 */
export function appendKeys({ keys, ...problem }: AdapterProblem): AdapterProblem {
  if (keys === undefined) return problem
  return { ...problem, message: `${problem.message}; ${keys}`, publicMessage: problem.message }
}

type Figures = Omit<LabelledFigures, 'labels'>

function mergeFigures(before: Figures | undefined, after: Figures): Figures {
  return {
    gauges: { ...before?.gauges, ...after.gauges },
    counters: { ...before?.counters, ...after.counters },
    histograms: { ...before?.histograms, ...after.histograms },
  }
}

/** Merges the entries that have the same labels, because Prometheus rejects a duplicate series. */
function mergeLabelled(all: readonly LabelledFigures[]): LabelledFigures[] {
  const merged = new Map<string, LabelledFigures>()
  for (const figures of all) {
    const { labels } = figures
    const key = JSON.stringify(labels, Object.keys(labels).toSorted())
    merged.set(key, { labels, ...mergeFigures(merged.get(key), figures) })
  }
  return [...merged.values()]
}

function register<T>(all: Set<() => T>, method: string, callback: () => T): () => void {
  checkFunction(method, callback)
  const own = (): T => callback()
  all.add(own)
  return () => void all.delete(own)
}

/** Calls a synchronous callback. If it is asynchronous by mistake, a rejection is ignored. */
function callSafely(callback: () => unknown): unknown {
  const result = callback()
  Promise.resolve(result).catch(() => {})
  return result
}

function reasonsOf(check: ReadinessCheck): string[] {
  try {
    const reason = callSafely(check)
    if (reason === undefined) return []
    if (typeof reason === 'string') return [reason]
    return [`a readiness check returned a value of type ${typeof reason} instead of a string`]
  } catch (error) {
    return [`a readiness check threw: ${errorMessage(error)}`]
  }
}

/** Validates a status that an adapter has returned or that another member has sent. */
export function isAdapterStatus(value: unknown): value is AdapterStatus {
  const { adapter, name, labelled = [], problems = [], rules = [] } = Object(value)
  return (
    typeof adapter === 'string' &&
    IDENTIFIER.test(adapter) &&
    typeof name === 'string' &&
    areFigures(value) &&
    Array.isArray(labelled) &&
    labelled.every((figures) => areLabels(Object(figures).labels) && areFigures(figures)) &&
    Array.isArray(problems) &&
    problems.every(isProblem) &&
    Array.isArray(rules) &&
    rules.every((rule) => typeof rule?.message === 'string')
  )
}

function areFigures(value: unknown): boolean {
  const { gauges, counters, histograms } = Object(value)
  return (
    areMeasurements(gauges, Number.isFinite) &&
    areMeasurements(counters, Number.isFinite) &&
    areMeasurements(histograms, isHistogram)
  )
}

function areLabels(labels: unknown): boolean {
  const names = Object.keys(Object(labels))
  return (
    names.length > 0 &&
    !names.some((name) => RESERVED_LABELS.has(name)) &&
    areMeasurements(labels, (value) => typeof value === 'string')
  )
}

function areMeasurements(values: unknown, isValid: (value: unknown) => boolean): boolean {
  return Object.entries(Object(values)).every(([name, value]) => {
    return IDENTIFIER.test(name) && isValid(value)
  })
}

function isHistogram(value: unknown): boolean {
  const { count, sum, max, atMost } = Object(value)
  return (
    Array.isArray(atMost) &&
    atMost.every((bucket) => Array.isArray(bucket) && bucket.length === 2) &&
    [count, sum, max, ...atMost.flat()].every(Number.isFinite)
  )
}

function isProblem(value: unknown): boolean {
  const {
    code,
    message,
    effect,
    help,
    urgent,
    alert = '',
    sinceMs = 0,
    members = [],
    keys = '',
    publicMessage = '',
  } = Object(value)
  const texts = [code, message, effect, help, alert, keys, publicMessage]
  return (
    typeof urgent === 'boolean' &&
    Number.isFinite(sinceMs) &&
    Array.isArray(members) &&
    [...texts, ...members].every((text) => typeof text === 'string')
  )
}
