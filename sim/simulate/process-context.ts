import { AsyncLocalStorage } from 'node:async_hooks'
import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'

/** The clock and timers of the process whose code runs. */
export interface ProcessContext {
  /** As errors call it: `node-2`, or `the test`. */
  readonly name: string
  /** Milliseconds since 1970 by its wall clock. */
  wallMs(): number
  /** Milliseconds of a clock that never goes back. */
  now(): number
  after(ms: number, callback: () => void): () => void
  /** 32 random bits: the same for each run with the same seed. */
  random(): number
  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response>
  /** As `joinCluster`, on the network of the simulation. */
  join(options: ClusterOptions): Promise<Cluster>
}

const storage = new AsyncLocalStorage<ProcessContext>()

/** Runs code as that of a simulated process, with all that it awaits and starts. */
export function runIn<T>(context: ProcessContext, code: () => T): T {
  return storage.run(context, code)
}

/** The process whose code is running; undefined outside of simulations. */
export function currentContext(): ProcessContext | undefined {
  return storage.getStore()
}
