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
 * Delivers events to the user's listeners and writes log entries. If a listener throws or rejects,
 * the other listeners still run and the cluster is unaffected. The error is emitted as a `fault`
 * event, or logged if `fault` has no listener.
 */
export class EventNotifier {
  private readonly emitter: Emitter
  private readonly logger: Logger
  /** The fields that are added to every log entry. */
  private readonly baseFields: LogFields
  private readonly runtime: Pick<Runtime, 'captureContext'>
  /**
   * The async context in which the member joined the cluster. The logger always runs in this
   * context, so that log entries are never attributed to an unrelated request.
   */
  private readonly inJoinContext: RunInContext
  /** For each emitter, the async context in which each of its listeners was last added. */
  private readonly contexts = new WeakMap<Emitter, WeakMap<object, RunInContext>>()
  private readonly queue: (() => void)[] = []
  /** Whether `flush` is currently delivering notifications. */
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

  /**
   * Tracks the async context in which each new listener is added to the emitter, so that the
   * listener can later be called in that context.
   */
  trackContexts(emitter: Emitter): void {
    const contexts = new WeakMap<object, RunInContext>()
    this.contexts.set(emitter, contexts)
    EventEmitter.prototype.on.call(emitter, 'newListener', (_event: string, listener: object) => {
      contexts.set(listener, captureContext(this.runtime))
    })
  }

  /**
   * Queues a notification for the next `flush`, which runs after the protocol engine has finished
   * handling its current input.
   */
  enqueue(emit: () => void): void {
    this.queue.push(emit)
  }

  /**
   * Delivers the queued notifications, calling `beforeEach` before each one. Notifications caused
   * by a listener are appended to the queue, so that all listeners see events in the same order.
   * Returns false if a flush is already in progress.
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

  /** Like `emit`, but calls the listeners of another emitter. */
  emitOn(emitter: Emitter, event: string, ...args: readonly unknown[]): void {
    this.deliver(emitter, event, args, (error) => this.fault(error, describeListener(event)))
  }

  /** Like `emitOn`, but resolves only after all promises returned by the listeners have settled. */
  async emitAndWait(emitter: Emitter, event: string, ...args: readonly unknown[]): Promise<void> {
    const fault = (error: unknown): void => this.fault(error, describeListener(event))
    await Promise.all(this.deliver(emitter, event, args, fault))
  }

  /** Writes a log entry, with unprintable characters in the message escaped. */
  log(level: LogLevel, fields: LogFields, message: string): void {
    this.write(level, fields, printable(message))
  }

  /** Whether the `fault` event has a listener. Faults are logged if it has none. */
  get hasFaultListener(): boolean {
    return this.emitter.listenerCount('fault') > 0
  }

  /**
   * Emits an error as a `fault` event, or logs it if that event has no listener. An error thrown by
   * user code is wrapped in a `HANDLER_FAILED` error, whose message names the `source`.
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

  /**
   * Calls the listeners of an event. Returns one promise for each asynchronous listener, and these
   * promises never reject.
   */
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

  /** Passes an entry to the logger. If the logger throws, the error becomes a process warning. */
  private write(level: LogLevel, fields: LogFields, text: string): void {
    const failed = (error: unknown): void => {
      process.emitWarning(`gyre: the logger threw: ${errorMessage(error)}`, 'GyreWarning')
    }
    const message = `gyre: ${text}`
    const allFields = { ...this.baseFields, ...fields }
    // Some loggers expect the message as the first argument. Defining `toString` makes them print
    // the message instead of "[object Object]".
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
  return `a listener of "${event}"`
}

/** Returns the stack frames of an error without its message. */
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
