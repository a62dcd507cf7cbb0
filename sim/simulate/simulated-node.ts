import type { Cluster, ClusterOptions } from '../../lib/cluster/index.js'
import type { Endpoint } from '../../lib/core/index.js'
import type { UserProcess } from './user-process.js'
import type { Disk, UserProcessWorld } from './user-process-world.js'
import { NEVER, type Store } from './store.js'
import { runIn, currentContext } from './process-context.js'
import type { WebHandler } from './simulated-http.js'

/**
 * One process of a simulation, over all of its lives. Its clock, timers and `fetch` stay in the world: they
 * stand still while the process does, and end with it. Code that runs in the process (its `program`, the
 * handlers of its cluster, `run`) gets the same from the globals `setTimeout`, `Date.now` and so on.
 */
export class SimulatedNode {
  readonly index: number
  private readonly world: UserProcessWorld

  /** @internal Use `world.node`. */
  constructor(index: number, world: UserProcessWorld) {
    this.index = index
    this.world = world
  }

  /** `node-0`, `node-1`, …: the id with which it joins, and its host name for `fetch`. */
  get id(): string {
    return this.instance.name
  }

  get endpoint(): Endpoint {
    return this.instance.endpoint
  }

  /** Whether the process runs. */
  get up(): boolean {
    return this.instance.alive
  }

  /** The cluster that it has joined in this life; undefined: none yet. */
  get cluster(): Cluster | undefined {
    return this.instance.cluster
  }

  /** What the process has on its disk. It survives restarts, as the fault `restart` says. */
  get disk(): Disk {
    return this.world.diskOf(this.index)
  }

  /** A database beside the cluster. All processes share what it keeps. */
  get store(): Store {
    return this.world.storeOf(this.instance)
  }

  /** As `joinCluster`, with some of the other nodes as seeds unless `options` has its own. */
  join(options: ClusterOptions = {}): Promise<Cluster> {
    if (this.instance !== this.world.guest(this.index) || this.isCallerExited) return NEVER
    return this.world.join(this.index, options)
  }

  /** Runs code in this process, with all that it awaits and starts. */
  run<T>(code: () => T): T {
    return runIn(this.instance, code)
  }

  /** Resolves after `ms` milliseconds of its own clock; never, if the process ends before. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.instance.after(ms, resolve))
  }

  /** Milliseconds since 1970 by its wall clock, as `Date.now()`. */
  now(): number {
    return this.instance.wallMs()
  }

  /** As the global `setTimeout`; returns a function that cancels it. */
  after(ms: number, callback: () => void): () => void {
    return this.instance.after(ms, callback)
  }

  /** Answers the HTTP requests that other processes send to `http://node-0/…`; ends with the process. */
  serve(handler: WebHandler): void {
    this.instance.http.handler = handler
  }

  /** As the global `fetch`, but it reaches only processes of this simulation. */
  fetch(input: string | URL | Request, init?: RequestInit): Promise<Response> {
    return this.instance.fetch(input, init)
  }

  /** Whether the code that is running is that of a process which has ended. */
  private get isCallerExited(): boolean {
    return currentContext() === this.instance && !this.instance.alive
  }

  /** The life whose code is running, which may have ended already; otherwise the present one. */
  private get instance(): UserProcess {
    const present = this.world.guest(this.index)
    const own = currentContext()
    return own !== present && own?.name === present.name ? (own as UserProcess) : present
  }
}
