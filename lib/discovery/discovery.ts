import { performance } from 'node:perf_hooks'
import { clearTimeout, setTimeout } from 'node:timers'
import type { Endpoint } from '../base/endpoint.js'
import { GyreError, errorMessage } from '../base/error.js'

/**
 * Finds addresses of members to join over. Asked at every attempt to join, and at intervals afterwards,
 * so that parts of a cluster that lost each other meet again.
 */
export interface Discovery {
  /**
   * The endpoints to try now. Put what cannot be found out into `failures` instead of rejecting: the
   * other endpoints are used all the same.
   */
  find(): Promise<Found>
  /**
   * Calls `changed` whenever the endpoints may have changed; returns a function that stops this.
   * Optional, since `find` is called at intervals anyway.
   */
  watch?(changed: () => void): () => void
  /**
   * Called before the first `find`, with the address at which others reach this member: for sources where
   * members enter themselves. Returns a function that takes that back. Optional.
   */
  announce?(self: Endpoint): () => void
}

/** Endpoints that a `Discovery` has found, and the failures of sources. */
export interface Found {
  readonly endpoints: readonly Endpoint[]
  readonly failures: readonly GyreError[]
}

/** Time-out of a source; then it counts as a failure, until it does answer. */
const LOOKUP_TIMEOUT_MS = 10_000
/** Time-out of further sources once one has found something. */
const STRAGGLER_WAIT_MS = 300
/** Turns in which sources without a look-up answer. */
const MAX_MICROTASK_TURNS = 20

/**
 * Several sources as one. None holds up the others: once one has found something, those that take longer
 * count at the next `find`. `names`: what each is called in failures.
 */
export function combineSources(
  sources: readonly Discovery[],
  names: readonly string[] = [],
): Discovery {
  const wrapped = sources.map(
    (source, i) => new DiscoverySource({ source }, { name: names[i] ?? 'a source of seeds' }),
  )
  return {
    async find(): Promise<Found> {
      const lookups = wrapped.map((one) => one.refresh())
      for (
        let turn = 0;
        turn < MAX_MICROTASK_TURNS && wrapped.some(({ isPending: waits }) => waits);
        turn++
      )
        await undefined
      if (wrapped.some(({ isPending: waits }) => waits)) await waitForLookups(wrapped, lookups)
      const found = wrapped.map((one) => one.takeResult())
      return {
        endpoints: [...new Set(found.flatMap(({ endpoints }) => endpoints))],
        failures: found.flatMap(({ failures }) => failures),
      }
    },
    watch(changed): () => void {
      const stops = wrapped.map((one) => one.watch(changed))
      return () => stops.forEach((end) => end())
    },
    announce(self): () => void {
      const stops = wrapped.map((one) => one.announce(self))
      return () => stops.forEach((end) => end())
    },
  }
}

/**
 * Resolves when all have answered, a while after the first endpoints were found, or when it takes too
 * long.
 */
function waitForLookups(
  sources: readonly DiscoverySource[],
  lookups: readonly Promise<void>[],
): Promise<void> {
  return new Promise((resolve) => {
    const timers = [setTimeout(resolve, LOOKUP_TIMEOUT_MS)]
    const check = (): void => {
      if (!sources.some(({ isPending: waits }) => waits)) resolve()
      else if (sources.some(({ hasFound }) => hasFound) && timers.length === 1) {
        timers.push(setTimeout(resolve, STRAGGLER_WAIT_MS))
      }
    }
    for (const answer of lookups) void answer.then(check)
    check()
    void Promise.all(lookups).then(() => timers.forEach(clearTimeout))
  })
}

/** A source that is asked once at a time. */
class DiscoverySource {
  private readonly source: Discovery
  private readonly name: string
  private pending: Promise<void> | undefined
  /** Start of the lookup that is in flight, by `performance.now()`. */
  private startedAt = 0
  private found: Found = EMPTY_RESULT
  /** Failures since the last `take`. */
  private failures: readonly GyreError[] = []

  constructor({ source }: { readonly source: Discovery }, { name }: { readonly name: string }) {
    this.name = name
    this.source = source
  }

  /** Whether it has not answered yet. */
  get isPending(): boolean {
    return this.pending !== undefined
  }

  get hasFound(): boolean {
    return !this.isPending && this.found.endpoints.length > 0
  }

  refresh(): Promise<void> {
    return (this.pending ??= this.lookUp())
  }

  /** The endpoints found the last time, and the failures since the last `take`. */
  takeResult(): Found {
    const { failures } = this
    this.failures = []
    const { endpoints } = this.found
    // Earlier endpoints bridge a slow lookup, but must not hide one that hangs.
    const isBridged = endpoints.length > 0 && performance.now() - this.startedAt < LOOKUP_TIMEOUT_MS
    if (!this.isPending || isBridged) return { endpoints, failures }
    const silent = new GyreError('SEEDS_UNREADABLE', `${this.name} has not answered yet`)
    return { endpoints, failures: [...failures, silent] }
  }

  announce(self: Endpoint): () => void {
    return this.subscribe(() => this.source.announce?.(self))
  }

  watch(changed: () => void): () => void {
    return this.subscribe(() => this.source.watch?.(changed))
  }

  /**
   * Starts something that returns a function to stop it, or a promise of that function. Errors of either
   * become failures of the source, so that they cannot interrupt a join or a shutdown.
   */
  private subscribe(start: () => Stop | PromiseLike<Stop>): () => void {
    const record = (cause: unknown): undefined =>
      void (this.failures = [...this.failures, sourceError(cause)])
    let started: Stop | Promise<Stop>
    try {
      const result = start()
      started = typeof result === 'function' ? result : Promise.resolve(result).catch(record)
    } catch (cause) {
      record(cause)
    }
    const stop = async (): Promise<unknown> => {
      return (typeof started === 'function' ? started : await started)?.()
    }
    return () => void stop().catch(record)
  }

  /** A user's source may reject: the others are used all the same. */
  private async lookUp(): Promise<void> {
    this.startedAt = performance.now()
    try {
      this.found = await this.source.find()
      this.failures = [...this.failures, ...this.found.failures]
    } catch (cause) {
      this.found = EMPTY_RESULT
      this.failures = [...this.failures, sourceError(cause)]
    }
    this.pending = undefined
  }
}

type Stop = (() => unknown) | undefined

function sourceError(cause: unknown): GyreError {
  return new GyreError('SEEDS_UNREADABLE', `a discovery has failed: ${errorMessage(cause)}`, {
    cause,
  })
}

const EMPTY_RESULT: Found = { endpoints: [], failures: [] }
