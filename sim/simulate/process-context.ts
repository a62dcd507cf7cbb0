import { AsyncLocalStorage } from 'node:async_hooks'
import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'

/**
 * The virtual clock, timers, random numbers and network that replace the real ones for simulated
 * code.
 */
export interface ProcessContext {
  /** The name used in error messages, such as `node-2` or `the test`. */
  readonly name: string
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

const storage = new AsyncLocalStorage<ProcessContext>()

/**
 * Runs a function in the context of a simulated process. The context propagates to all asynchronous
 * work that the function starts.
 */
export function runIn<T>(context: ProcessContext, code: () => T): T {
  return storage.run(context, code)
}

/**
 * Returns the context of the simulated process that is executing, or undefined outside a
 * simulation.
 */
export function currentContext(): ProcessContext | undefined {
  return storage.getStore()
}
