import { EventEmitter } from 'node:events'
import { GyreError, errorMessage } from '../base/error.js'
import { printable } from '../base/printable.js'
import type { LogFields, Logger, LogLevel } from './logger.js'
import { type RunInContext, type Runtime, captureContext, isThenable } from './runtime.js'

/** The part of an event emitter that is needed to call its listeners. */
export type Emitter = Pick<EventEmitter, 'rawListeners' | 'listenerCount'>

/** A listener, or the wrapper that `once` creates for one. */
type Listener = ReturnType<Emitter['rawListeners']>[number] & { readonly listener?: object }

/**
 * Calls event listeners. If one throws, or returns a promise that rejects, the other listeners and the
 * cluster go on: the error is emitted as `fault`, or logged if `fault` has no listener.
 */
export class EventNotifier {
  private readonly emitter: Emitter
  private readonly logger: Logger
  /** Fields of every line of the log. */
  private readonly baseFields: LogFields
  private readonly runtime: Pick<Runtime, 'captureContext'>
  /** The async context in which the member joined. The logger runs in it, never in that of a request. */
  private readonly inJoinContext: RunInContext
  /** For each emitter, the async context in which each of its listeners was last added. */
  private readonly contexts = new WeakMap<Emitter, WeakMap<object, RunInContext>>()
  private readonly queue: (() => void)[] = []
  /** Whether listeners are being told. */
  private isFlushing = false

  constructor(
    emitter: Emitter,
    logger: Logger,
    runtime: Pick<Runtime, 'captureContext'> = {},
    baseFields: LogFields = {},
  ) {
    this.emitter = emitter
    this.logger = logger
    this.baseFields = baseFields
    this.runtime = runtime
    this.inJoinContext = captureContext(this.runtime)
    this.trackContexts(emitter)
  }

  /** Makes the listeners that are added to an emitter from now on run in the async context that adds them. */
  trackContexts(emitter: Emitter): void {
    const contexts = new WeakMap<object, RunInContext>()
    this.contexts.set(emitter, contexts)
    EventEmitter.prototype.on.call(emitter, 'newListener', (_event: string, listener: object) => {
      contexts.set(listener, captureContext(this.runtime))
    })
  }

  /** Queues a notification until the engine has finished its current input; `flush` delivers it. */
  enqueue(emit: () => void): void {
    this.queue.push(emit)
  }

  /**
   * Delivers the queued notifications, calling `first` before each. What a listener causes is queued
   * behind them, so that all listeners see the same order. Returns false if a delivery is running
   * already.
   */
  flush(beforeEach: () => void): boolean {
    if (this.isFlushing) return false
    this.isFlushing = true
    try {
      for (let next = this.queue.shift(); next; next = this.queue.shift()) {
        beforeEach()
        next()
      }
    } finally {
      this.isFlushing = false
    }
    return true
  }

  /** Calls the cluster's listeners for an event. */
  emit(event: string, ...args: readonly unknown[]): void {
    this.emitOn(this.emitter, event, ...args)
  }

  /** Calls the listeners of another emitter, as `tell` does. */
  emitOn(emitter: Emitter, event: string, ...args: readonly unknown[]): void {
    this.deliver(emitter, event, args, (error) => this.fault(error, describeListener(event)))
  }

  /**
   * Calls listeners as `tellOf` does; resolves once all promises that the listeners returned have
   * settled.
   */
  async emitAndWait(emitter: Emitter, event: string, ...args: readonly unknown[]): Promise<void> {
    const fault = (error: unknown): void => this.fault(error, describeListener(event))
    await Promise.all(this.deliver(emitter, event, args, fault))
  }

  /** Logs what operators may want to know. */
  log(level: LogLevel, fields: LogFields, message: string): void {
    this.write(level, fields, printable(message))
  }

  /** Whether `fault` has a listener: without one, faults are logged. */
  get hasFaultListener(): boolean {
    return this.emitter.listenerCount('fault') > 0
  }

  /**
   * Emits an error as `fault`, or logs it if `fault` has no listener. An error of the user's code is the
   * `cause` there; `thrower` says what threw it.
   */
  fault(reason: unknown, source: string = 'a handler'): void {
    const error =
      reason instanceof GyreError
        ? reason
        : new GyreError('HANDLER_FAILED', `${source} threw: ${errorMessage(reason)}`, {
            cause: reason,
          })
    if (this.hasFaultListener) this.deliver(this.emitter, 'fault', [error], () => {})
    else {
      const fields = { event: 'fault', code: error.code }
      this.write('error', fields, `${error.message}${stackFrames(error.cause)}`)
    }
  }

  /** Calls the listeners of an event. Returns a promise, which never rejects, for each asynchronous one. */
  private deliver(
    emitter: Emitter,
    event: string,
    args: readonly unknown[],
    fault: (error: unknown) => void,
  ): Promise<void>[] {
    const waiting: Promise<void>[] = []
    const contexts = this.contexts.get(emitter)
    for (const raw of emitter.rawListeners(event) as Listener[]) {
      const inContext = contexts?.get(raw.listener ?? raw) ?? this.inJoinContext
      try {
        inContext(() => {
          const result: unknown = Reflect.apply(raw, emitter, args)
          if (isThenable(result)) waiting.push(awaitAndReport(result, fault))
        })
      } catch (error) {
        fault(error)
      }
    }
    return waiting
  }

  /** A logger that throws ends nothing. */
  private write(level: LogLevel, fields: LogFields, text: string): void {
    const failed = (error: unknown): void => {
      process.emitWarning(`gyre: the logger threw: ${errorMessage(error)}`, 'GyreWarning')
    }
    const message = `gyre: ${text}`
    const allFields = { ...this.baseFields, ...fields }
    // In plain JavaScript some loggers take the text first: they would write "[object Object]" for years.
    Object.defineProperty(allFields, 'toString', { value: () => message })
    try {
      const result: unknown = this.inJoinContext(() => this.logger[level]?.(allFields, message))
      if (isThenable(result)) void awaitAndReport(result, failed)
    } catch (error) {
      failed(error)
    }
  }
}

function describeListener(event: string): string {
  return `a listener of the event ${event}`
}

/** The place where the user's code threw an error: the lines of its stack, without its message. */
function stackFrames(cause: unknown): string {
  const lines = cause instanceof Error ? String(cause.stack).split('\n') : []
  return lines
    .filter((line) => /^ +at /.test(line))
    .map((line) => `\n${printable(line)}`)
    .join('')
}

async function awaitAndReport(
  work: PromiseLike<unknown>,
  fault: (error: unknown) => void,
): Promise<void> {
  try {
    await work
  } catch (error) {
    fault(error)
  }
}
