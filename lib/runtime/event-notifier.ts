import { EventEmitter } from 'node:events'
import { GyreError, errorMessage } from '../base/error.js'
import { printable } from '../base/printable.js'
import { Console } from 'node:console'
import { debuglog } from 'node:util'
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
  private readonly about: LogFields
  private readonly runtime: Pick<Runtime, 'captureContext'>
  /** The async context in which the member joined. The logger runs in it, never in that of a request. */
  private readonly inJoinContext: RunInContext
  /** For each emitter, the async context in which each of its listeners was last added. */
  private readonly contexts = new WeakMap<Emitter, WeakMap<object, RunInContext>>()
  private readonly queue: (() => void)[] = []
  /** Whether listeners are being told. */
  private isFlushing = false

  constructor(
    parts: { readonly emitter: Emitter; readonly logger: Logger; readonly runtime?: Runtime },
    about: LogFields = {},
  ) {
    this.emitter = parts.emitter
    this.logger = parts.logger
    this.about = about
    this.runtime = parts.runtime ?? {}
    this.inJoinContext = captureContext(this.runtime)
    this.trackContexts(parts.emitter)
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
  log(level: LogLevel, fields: LogFields, sentence: string): void {
    this.write(level, fields, printable(sentence))
  }

  /** Whether `fault` has a listener: without one, faults are logged. */
  get isHeard(): boolean {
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
    if (this.isHeard) this.deliver(this.emitter, 'fault', [error], () => {})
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
    const sentence = `gyre: ${text}`
    const about = { ...this.about, ...fields }
    // In plain JavaScript some loggers take the text first: they would write "[object Object]" for years.
    Object.defineProperty(about, 'toString', { value: () => sentence })
    try {
      const result: unknown = this.inJoinContext(() => this.logger[level]?.(about, sentence))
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

/** Fields of a line of the log, for programs: plain values by name. */
export type LogFields = Readonly<Record<string, string | number | boolean>>

/**
 * Receives a member's lines for operators: what each is about, and a sentence. pino's loggers and the
 * `console` have this shape. docs/operations/operations.md lists the lines.
 */
export interface Logger {
  /** Logs events that healthy clusters have all the time, such as a suspicion that is refuted. Optional. */
  debug?(fields: LogFields, message: string): void
  info(fields: LogFields, message: string): void
  warn(fields: LogFields, message: string): void
  error(fields: LogFields, message: string): void
}

const debug = debuglog('gyre')
const show = (fields: LogFields, message: string): void => {
  debug('%s', `${message} ${printable(JSON.stringify(fields))}`)
}

/** Shows lines only with `NODE_DEBUG=gyre`, on standard error. */
export const debugLogger: Required<Pick<Logger, 'debug' | 'info'>> = { debug: show, info: show }

/** A console is read by people, and would show the fields on many lines: it gets the sentences only. */
export function adaptConsole(logger: Logger): Logger {
  if (!(logger instanceof Console)) return logger
  const own: Console = logger
  return {
    debug: (_fields, message) => own.debug(message),
    info: (_fields, message) => own.info(message),
    warn: (_fields, message) => own.warn(message),
    error: (_fields, message) => own.error(message),
  }
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** A message between two members, as a trace names it. */
export interface TracedCall {
  readonly topic: string
  readonly kind: 'request' | 'send' | 'query'
  /** The other member's id. */
  readonly peer: string
}

/**
 * Follows messages from member to member: the option `tracing`. `traceMessages` of `gyre/opentelemetry` makes
 * one.
 */
export interface Tracing {
  /** Runs `call`, which sends a message with this text as its context. */
  outgoing<T>(about: TracedCall, call: (context: string) => Promise<T>): Promise<T>
  /** Runs the handler of a message, within the context that came with it; empty: there is none. */
  incoming<T>(about: TracedCall, context: string, handle: () => Promise<T>): Promise<T>
}
