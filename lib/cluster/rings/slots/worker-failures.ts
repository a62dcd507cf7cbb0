import { GyreError, errorMessage } from '../../../base/error.js'
import { truncate } from '../../../base/truncate.js'
import { formatValue } from '../../../base/option-validation.js'
import { jsonLine } from '../../../base/printable.js'
import { KeyWorkerContext } from './key-workers.js'
import type { SlotContext } from './owned-slot.js'
import type { RingDeps, RingReport } from './ring-deps.js'

/** A worker that has run for longer than this has recovered, and its next failure starts a new series. */
const RECOVERY_MS = 30_000
/** A worker keeps failing once its series has this many failures, and has lasted this long. */
const [MIN_FAILURES, MIN_SERIES_MS] = [3, 10_000]
/** In each period, the log shows a few different errors in full, and one summary of the other failures. */
const [LOG_PERIOD_MS, MAX_LOGGED_ERRORS] = [10_000, 5]
const [MAX_LISTED_WORKERS, MAX_KEY_LENGTH, MAX_ERROR_LENGTH] = [5, 100, 300]

/** The consecutive failures of one worker. */
export interface Series {
  readonly own: SlotContext
  readonly since: number
  count: number
  failedAt: number
  error: string
  /** When the running attempt has started. It is Infinity during the backoff. */
  restartedAt: number
}

interface LogPeriod {
  readonly errors: Set<string>
  readonly cancelTimer: () => void
  omitted: number
  latestOmitted: string
}

interface WorkerFailuresDeps extends Pick<RingDeps, 'runtime' | 'notifier' | 'adapters'> {
  /** The ring's name. */
  readonly name: string
}

/** Reports the workers of one ring that throw: as faults, in the log, and in the member's status. */
export class WorkerFailures {
  private readonly deps: WorkerFailuresDeps
  private failures = 0
  private period: LogPeriod | undefined
  private stopReporting: (() => void) | undefined
  private readonly series = new Set<Series>()

  constructor(deps: WorkerFailuresDeps) {
    this.deps = deps
  }

  /** Returns the series to which a failure belongs. Only the first failure of a series is a fault. */
  add(own: SlotContext, cause: unknown, previous: Series | undefined): Series {
    const now = this.deps.runtime.now()
    const error = errorMessage(cause)
    const latest = {
      failedAt: now,
      error: truncate(error, MAX_ERROR_LENGTH),
      restartedAt: Infinity,
    }
    this.failures++
    this.stopReporting ??= this.deps.adapters.addStatus(() => this.report())
    if (previous !== undefined && !hasRecovered(previous, now))
      return Object.assign(previous, latest, { count: previous.count + 1 })
    const series = { own, since: now, count: 1, ...latest }
    this.end(previous)
    this.series.add(series)
    this.emitFault(own, cause, error)
    return series
  }

  /** Forgets the series of a worker that has returned or has been stopped. */
  end(series: Series | undefined): void {
    if (series !== undefined) this.series.delete(series)
  }

  close(): void {
    this.stopReporting?.()
    this.endPeriod()
  }

  private emitFault(own: SlotContext, cause: unknown, error: string): void {
    const { notifier, name: ring } = this.deps
    const { slot } = own
    const subject = own instanceof KeyWorkerContext ? `key ${formatValue(own.key)}` : `slot ${slot}`
    const message = `the worker for ${subject} of ring "${ring}" threw and will be restarted: ${error}`
    if (notifier.hasFaultListener || this.mayLog(error))
      notifier.fault(new GyreError('HANDLER_FAILED', message, { cause, ring, slots: [slot] }))
  }

  /** An outage of a shared service would otherwise log one stack trace for each key. */
  private mayLog(error: string): boolean {
    const period = (this.period ??= {
      errors: new Set(),
      cancelTimer: this.deps.runtime.after(LOG_PERIOD_MS, () => this.endPeriod()),
      omitted: 0,
      latestOmitted: '',
    })
    const mayLog = period.errors.size < MAX_LOGGED_ERRORS && !period.errors.has(error)
    if (mayLog) period.errors.add(error)
    else Object.assign(period, { omitted: period.omitted + 1, latestOmitted: error })
    return mayLog
  }

  private endPeriod(): void {
    const { period, deps } = this
    this.period = undefined
    period?.cancelTimer()
    if (!period?.omitted) return
    const workers = `${period.omitted} more of the workers of ring "${deps.name}"`
    const message = `${workers} threw and will be restarted; the latest error is: ${period.latestOmitted}`
    deps.notifier.log('error', { event: 'fault', code: 'HANDLER_FAILED' }, message)
  }

  private report(): RingReport {
    const { runtime, name } = this.deps
    const now = runtime.now()
    const failing = [...this.series].filter((series) => {
      const isLasting =
        series.count >= MIN_FAILURES && series.failedAt - series.since >= MIN_SERIES_MS
      return isLasting && !series.own.signal.aborted && !hasRecovered(series, now)
    })
    return {
      adapter: 'workers',
      name,
      gauges: { failingWorkers: failing.length },
      counters: { workerFailures: this.failures },
      problems: failing.length === 0 ? [] : [problemOf(name, failing, now)],
    }
  }
}

function hasRecovered({ restartedAt }: Series, now: number): boolean {
  return now - restartedAt > RECOVERY_MS
}

/** `failing` starts with the oldest series. An error can contain a key, so it is hidden like the keys. */
function problemOf(
  ring: string,
  failing: readonly Series[],
  now: number,
): RingReport['problems'][number] {
  const latest = failing.reduce((one, other) => (other.failedAt > one.failedAt ? other : one))
  const subjects = failing.slice(0, MAX_LISTED_WORKERS).map(({ own }) => {
    if (!(own instanceof KeyWorkerContext)) return `slot ${own.slot}`
    return `key ${jsonLine(String(own.key).slice(0, MAX_KEY_LENGTH))}`
  })
  const others = failing.length > MAX_LISTED_WORKERS ? ' and others' : ''
  const verb = failing.length === 1 ? 'keeps' : 'keep'
  return {
    code: 'WORKERS_FAILING',
    alert: 'GyreWorkersFailing',
    message: `${failing.length} of the workers in ring "${ring}" ${verb} failing`,
    keys: `this affects ${subjects.join(', ')}${others}, and the latest error is ${jsonLine(latest.error)}`,
    effect: 'the workers are restarted with backoff, but their work is not being done',
    help: 'restore the service that the workers need, deploy a fix, or remove the keys from the list; to find the keys, search the log of the member for "threw and will be restarted", or run gyre status --all --token-file FILE',
    urgent: false,
    sinceMs: now - failing[0].since,
  }
}
