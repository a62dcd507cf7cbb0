import { AsyncLocalStorage } from 'node:async_hooks'
import type { Cluster, ClusterOptions } from '../../../lib/cluster/index.js'
import type { Globals } from '../../exec/global-view.js'
import type { Omission } from './omissions.js'
import type { TcpStack } from '../../sockets/tcp-network.js'

/** Real work that a process has requested. */
export interface Job<T> {
  /** Starts the work, or returns the work if it has already started. */
  start(): Promise<T>
  /** Whether the work depends on another program, so that waiting would be futile. */
  readonly mayBlock?: boolean
  /** The stack of the request, for a warning. */
  readonly frames?: () => string[]
}

/** The work that a process passes to the thread pool. */
export interface ProcessJobs {
  /** Stops virtual time until the task has finished. Tasks run one at a time, in order. */
  holdTime(task: () => Promise<unknown>): void
  /** Calls a function after a delay, in the current async context. The process waits for the call. */
  later(callback: () => void): void
  /** Starts a job after a delay, and passes its result to the process after another delay. */
  run<T>(job: Job<T>, succeed: (result: T) => void, fail: (error: unknown) => void): void
  /** Like `run`, but without the first delay, for work that cannot be postponed. */
  adopt<T>(job: Job<T>, succeed: (result: T) => void, fail: (error: unknown) => void): void
}

/** The additional state of a process that runs an entry file. */
export interface EntryContext {
  readonly process: NodeJS.Process
  readonly globals: Globals
  /** The referenced timers and sockets, which keep the process from exiting. */
  readonly handles: Set<object>
  /** The referenced broadcast channels, which keep the process from exiting unless it is stopped. */
  readonly channels: Set<object>
  readonly jobs: ProcessJobs
  readonly output: readonly string[]
  /** Undefined if the process is running, or if a fault has killed it. */
  readonly exitCode: number | undefined
  /** Whether the process has ever started work that virtual time does not wait for. */
  hasRealWork: boolean
  print(text: string): void
  /** Emits a process warning, and counts it under `kind`. */
  warn(warning: Error, kind: string): void
  /** Replaces positions in compiled code with positions in the sources. */
  locate(text: string): string
  /** Passes an error to the program's listeners. Without any, the process exits. */
  uncaught(error: unknown, isRejection: boolean, failsTest: boolean): void
}

/** The simulation to which a process belongs. */
export interface RunningSimulation {
  allows(omission: Omission): boolean
  fail(error: unknown): void
}

/**
 * The virtual clock, timers, random numbers and network that replace the real ones for simulated
 * code.
 */
export interface ProcessContext {
  /** The name used in error messages, such as `node-2` or `the test`. */
  readonly name: string
  /** The same object for a test and all its processes. */
  readonly simulation: RunningSimulation
  readonly tcp: TcpStack
  readonly entry?: EntryContext | undefined
  /** The functions to call when the process ends. The test function has no process. */
  readonly onEnd?: Set<() => void>
  /** Returns the wall-clock time, in milliseconds since the Unix epoch. */
  wallMs(): number
  /** Returns the time on a monotonic clock, in milliseconds. */
  now(): number
  /** Returns the time since the process started. */
  uptimeSeconds(): number
  after(ms: number, callback: () => void): () => void
  /** Returns 32 pseudorandom bits that are derived from the simulation's seed. */
  random(): number
  /**
   * Like `random`, but from a separate stream, so that a library that generates a key or a token
   * does not change the rest of a seed's run.
   */
  cryptoRandom(): number
  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response>
  /** Joins a cluster on the simulated network, like `joinCluster`. */
  join(options: ClusterOptions): Promise<Cluster>
  /** Ends the process because of an uncaught error. The test function itself has no process. */
  exitWith?(error: unknown): void
}

const storage = new AsyncLocalStorage<ProcessContext | undefined>()

/** Runs a function with the real clock and network. */
export function runOutside<T>(code: () => T): T {
  return storage.run(undefined, code)
}

/**
 * Runs a function in the context of a simulated process. The context propagates to all asynchronous
 * work that the function starts.
 */
export function runIn<T>(context: ProcessContext, code: () => T): T {
  return storage.run(context, code)
}

/** Like `runIn`, but for the rest of the callback that Node.js is running. */
export function enterContext(context: ProcessContext): void {
  storage.enterWith(context)
}

/**
 * Returns the context of the simulated process that is executing, or undefined outside a
 * simulation.
 */
export function currentContext(): ProcessContext | undefined {
  return storage.getStore()
}
