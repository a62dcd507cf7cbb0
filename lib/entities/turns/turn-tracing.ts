import { AsyncResource } from 'node:async_hooks'
import type { TracedCall, Tracing } from '../../index.js'
import { type Attempt, type Call, FLAG, type Outcome, isRetry } from '../calls/call.js'
import { errorOf, failureOf } from '../calls/failure.js'

/** The longest trace context that a message, a task or an alarm stores in its record. */
const MAX_STORED_CONTEXT_LENGTH = 1_024

/** Connects a turn to the trace of its call, although the turn starts from a queue. */
export interface TurnTrace {
  run<T>(work: () => T): T
  /** Reports the turn's outcome, and starts a span that lasts until that outcome is released. */
  traceCommit(outcome: Outcome): void
}

/** Work that runs later than the turn which has requested it. */
interface StoredWork {
  readonly work: NonNullable<TracedCall['work']>
  readonly name: string
  readonly context: string | undefined
  /** Whether the work starts a trace of its own, because the trace of its request has long ended. */
  readonly isLinked: boolean
}

/** Passes the calls, commits and background work of one type's entities through the `tracing` hooks. */
export class TurnTracing {
  /** Keeps the handlers of sockets out of the trace of the preceding turn. */
  readonly untraced: TurnTrace = traceInCurrentContext(() => {})
  private readonly hooks: Tracing
  private readonly type: string
  private readonly id: string

  /** `id` is the id of this member. */
  constructor(hooks: Tracing, type: string, id: string) {
    this.hooks = hooks
    this.type = type
    this.id = id
  }

  /** Makes a call to the member `peer` within a span. */
  async call<T>(method: string, peer: string, send: (context: string) => Promise<T>): Promise<T> {
    const about = { topic: `${this.type}.${method}`, kind: 'request', peer } as const
    try {
      return await this.hooks.outgoing(about, send)
    } catch (error) {
      addMissingCallers(error)
      throw error
    }
  }

  /** Serves an attempt from the member `peer`, or the turn of an alarm or a callback, within a span. */
  serve(
    call: Call,
    peer: string,
    attempt: Attempt,
    admit: (attempt: Attempt, trace: TurnTrace) => void,
    work?: 'alarm' | 'callback',
  ): void {
    const kind = call.flags & FLAG.message ? 'send' : 'request'
    let isAdmitted = false
    const handle = async (): Promise<void> => {
      // The job of an alarm or a callback succeeds once the failure of its turn has been committed.
      let ofTurn: Outcome | undefined
      const { promise: released, resolve: release } = Promise.withResolvers<Outcome>()
      const commit = async (): Promise<void> => failIfRetried(await released)
      const settle: Attempt['settle'] = (outcome, ...rest) => {
        attempt.settle(outcome, ...rest)
        release(outcome)
      }
      const traceCommit = (outcome: Outcome): void => {
        ofTurn = outcome
        this.span({ topic: `${this.type} commit`, kind: 'request', peer: this.id }, commit)
      }
      isAdmitted = true
      admit({ settle }, traceInCurrentContext(traceCommit))
      for (const outcome of [await released, ofTurn ?? '']) {
        failIfRetried(outcome)
        if (typeof outcome !== 'string' && !isRetry(outcome)) throw errorOf(outcome)
      }
    }
    if (work !== undefined) {
      const stored = { work, name: call.method, context: call.trace, isLinked: work === 'alarm' }
      return void this.resume(stored, handle).catch(() => {})
    }
    const about = { topic: `${this.type}.${call.method}`, kind, peer } as const
    const incoming = async (): Promise<void> => this.hooks.incoming(about, call.trace ?? '', handle)
    incoming().catch((error: unknown) => isAdmitted || attempt.settle(failureOf(error)))
  }

  /** Runs stored work within a span. It runs exactly once even if a hook fails, because no caller retries it. */
  async resume<T>(stored: StoredWork, run: () => Promise<T>): Promise<T> {
    const { hooks } = this
    const { work, name, context = '', isLinked } = stored
    const about = { topic: `${this.type}.${name}`, kind: 'send', peer: this.id, work } as const
    let running: Promise<T> | undefined
    const handle = (): Promise<T> => (running ??= run())
    try {
      if (isLinked && hooks.linked) await hooks.linked(about, context, handle)
      else await hooks.incoming(about, isLinked ? '' : context, handle)
    } catch {
      // An error of the work is thrown again below.
    }
    return handle()
  }

  /** Returns the context under which a message, a task, a callback or an alarm runs later, if there is one. */
  contextOf(type: string, name: string): string | undefined {
    let stored: string | undefined
    const maxContextLength = MAX_STORED_CONTEXT_LENGTH
    const about = {
      topic: `${type}.${name}`,
      kind: 'send',
      peer: this.id,
      maxContextLength,
    } as const
    this.span(about, async (context) => {
      if (context !== '' && context.length <= maxContextLength) stored = context
    })
    return stored
  }

  /** A hook that fails must not affect the turn. */
  private span(about: TracedCall, work: (context: string) => Promise<void>): void {
    const outgoing = async (): Promise<void> => this.hooks.outgoing(about, work)
    outgoing().catch(() => {})
  }
}

function traceInCurrentContext(traceCommit: TurnTrace['traceCommit']): TurnTrace {
  const scope = new AsyncResource('gyre')
  return {
    run: (work) => scope.runInAsyncScope(work),
    traceCommit: (outcome) => scope.runInAsyncScope(traceCommit, undefined, outcome),
  }
}

function failIfRetried(outcome: Outcome): void {
  if (isRetry(outcome)) throw new Error(`the attempt is retried: ${outcome.retry}`)
}

/** V8 finds no callers beyond a promise with two reactions, which a hook can easily create. */
function addMissingCallers(error: unknown): void {
  const { stack } = Object(error)
  if (typeof stack !== 'string') return
  const frames = String(new Error().stack).split('\n')
  const missing = frames.filter((line) => line.includes(' at async ') && !stack.includes(line))
  Reflect.set(error as Error, 'stack', [stack, ...missing].join('\n'))
}
