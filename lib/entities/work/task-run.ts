import { GyreError, errorMessage } from '../../base/error.js'
import type { Expiring } from '../calls/deadlines.js'
import { failureOf } from '../calls/failure.js'
import {
  type JudgedError,
  type StrayVerdict,
  type TurnScope,
  isJudged,
  outsideTurn,
  turns,
} from '../turns/turn-context.js'
import type { StoredOutcome } from '../records/stored-tasks.js'
import type { WorkHost } from './work-host.js'

/** How long after an abort an exception is blamed on the run, because streams fail asynchronously. */
const ABORT_ERRORS_MS = 1_000

/** The longest delay that a timer supports. */
const MAX_TIMER_MS = 2 ** 31 - 1

interface RunSubject {
  readonly key: string
  readonly name: string
  readonly title: string
  /** Whether an uncaught exception only aborts the run, because it may stem from a shared connection. */
  readonly toleratesException: boolean
  readonly strayed: () => void
}

/** Calls a task's function, contains its stray errors, and limits the wait for it after an abort. */
export class TaskRun implements TurnScope {
  /** A task is not a turn, so its calls to other entities are ordinary calls. */
  readonly hasReturned = true
  /** Resolves once the function has settled, or has ignored its signal for too long. */
  readonly finished: Promise<void>
  /** Whether an uncaught exception has aborted the run without failing it. */
  hasTolerated = false
  private readonly host: WorkHost
  private readonly subject: RunSubject
  private readonly timers: Expiring[] = []
  private readonly control = new AbortController()
  private settle!: (outcome: StoredOutcome) => void
  private finish!: () => void
  /** The limit on the wait for the function after an abort. */
  private patience: Expiring | undefined
  private hasSettled = false
  private abortedAt = -Infinity
  private lastStray: JudgedError | undefined

  constructor(host: WorkHost, subject: RunSubject) {
    this.host = host
    this.subject = subject
    this.finished = new Promise((resolve) => (this.finish = resolve))
  }

  get signal(): AbortSignal {
    return this.control.signal
  }

  /** Whether the function is running, and its outcome is still wanted. */
  get isActive(): boolean {
    return !this.hasSettled && !this.signal.aborted
  }

  /** Resolves with the outcome. A stray error or an abort determines it before the function does. */
  start(work: () => unknown): Promise<StoredOutcome> {
    const { definition, deadlines } = this.host
    const call = async (): Promise<StoredOutcome> => {
      try {
        const result = definition.codec.encode(await work(), this.subject.name, 'result')
        return { status: 'completed', result }
      } catch (error) {
        return { status: 'failed', error: failureOf(error) }
      }
    }
    return new Promise((resolve) => {
      this.settle = resolve
      void turns.run(this, call).then((outcome) => {
        this.hasSettled = true
        if (this.patience !== undefined) deadlines.delete(this.patience)
        this.finish()
        return resolve(outcome)
      })
    })
  }

  /** Calls `callback` after `ms`, if the run is still active then. */
  after(ms: number, callback: () => void): void {
    const endsAt = this.host.now() + Math.min(ms, MAX_TIMER_MS)
    const timer = { endsAt, position: 0, expire: () => this.isActive && callback() }
    this.timers.push(timer)
    this.host.deadlines.add(timer)
  }

  /** Ends the run as if its function had thrown `cause`. */
  fail(reason: GyreError, cause: unknown): void {
    this.settle({ status: 'failed', error: failureOf(cause) })
    this.abort(reason)
  }

  abort(reason: GyreError): void {
    const { host } = this
    if (this.signal.aborted) return
    for (const timer of this.timers) host.deadlines.delete(timer)
    this.abortedAt = host.now()
    this.settle({ status: 'stopped' })
    if (!this.hasSettled) {
      const endsAt = this.abortedAt + host.definition.timeoutMs
      host.deadlines.add((this.patience = { endsAt, position: 0, expire: () => this.giveUp() }))
    }
    // The error of a listener is then a stray error of this run.
    turns.run(this, () => this.control.abort(reason))
  }

  /** Connections inherit the context of a run, so a later exception may not be the run's fault. */
  judgeStrayError(error: unknown, isRejection: boolean, isObserved: boolean): StrayVerdict {
    const { host } = this
    if (this.lastStray && isJudged(this.lastStray, error, isObserved)) return this.lastStray.verdict
    const isRecent = !this.hasSettled || host.now() - this.abortedAt < ABORT_ERRORS_MS
    const isContained = host.definition.containErrors && (isRejection || isRecent)
    this.lastStray = { error, isObserved, verdict: isContained ? 'contained' : 'fatal' }
    // After an abort, every call through `self` that nobody awaits is rejected with the reason.
    const isExpected = this.signal.aborted && error === this.signal.reason
    if (!isExpected) this.subject.strayed()
    if (isContained && !isExpected) outsideTurn(() => this.contain(error, isRejection, isObserved))
    return this.lastStray.verdict
  }

  private contain(cause: unknown, isRejection: boolean, isObserved: boolean): void {
    const advice = 'await every promise that the function starts, or handle its error'
    const problem = `${this.subject.title} left an error unhandled: ${errorMessage(cause)}; ${advice}`
    const error = new GyreError('HANDLER_FAILED', problem, { cause })
    this.host.counters.strayErrors++
    this.report(error)
    if (!this.isActive || (isObserved && !this.host.definition.failsOnObserved)) return
    this.hasTolerated = !isRejection && this.subject.toleratesException
    if (this.hasTolerated) this.abort(error)
    else this.fail(error, cause)
  }

  private giveUp(): void {
    const problem = `${this.subject.title} is still running, although it was aborted ${this.host.definition.timeoutMs} ms ago`
    this.report(new GyreError('DEADLINE', `${problem}; make the function observe its signal`))
    this.finish()
  }

  private report(error: GyreError): void {
    this.host.failures.add(this.subject.key, 'call', error.message)
    this.host.fault(error)
  }
}
