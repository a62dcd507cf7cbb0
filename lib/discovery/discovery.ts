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
const ANSWER_MS = 10_000
/** Time-out of further sources once one has found something. */
const OTHERS_MS = 300
/** Turns in which sources without a look-up answer. */
const TURNS = 20

/**
 * Several sources as one. None holds up the others: once one has found something, those that take longer
 * count at the next `find`. `names`: what each is called in failures.
 */
export function together(sources: readonly Discovery[], names: readonly string[] = []): Discovery {
  const asked = sources.map(
    (source, i) => new DiscoverySource({ source }, { name: names[i] ?? 'a source of seeds' }),
  )
  return {
    async find(): Promise<Found> {
      const answers = asked.map((one) => one.ask())
      for (let turn = 0; turn < TURNS && asked.some(({ waits }) => waits); turn++) await undefined
      if (asked.some(({ waits }) => waits)) await enough(asked, answers)
      const found = asked.map((one) => one.take())
      return {
        endpoints: [...new Set(found.flatMap(({ endpoints }) => endpoints))],
        failures: found.flatMap(({ failures }) => failures),
      }
    },
    watch(changed): () => void {
      const ends = asked.map((one) => one.watch(changed))
      return () => ends.forEach((end) => end())
    },
    announce(self): () => void {
      const ends = asked.map((one) => one.announce(self))
      return () => ends.forEach((end) => end())
    },
  }
}

/**
 * Resolves when all have answered, a while after the first endpoints were found, or when it takes too
 * long.
 */
function enough(
  asked: readonly DiscoverySource[],
  answers: readonly Promise<void>[],
): Promise<void> {
  return new Promise((resolve) => {
    const timers = [setTimeout(resolve, ANSWER_MS)]
    const look = (): void => {
      if (!asked.some(({ waits }) => waits)) resolve()
      else if (asked.some(({ hasFound }) => hasFound) && timers.length === 1) {
        timers.push(setTimeout(resolve, OTHERS_MS))
      }
    }
    for (const answer of answers) void answer.then(look)
    look()
    void Promise.all(answers).then(() => timers.forEach(clearTimeout))
  })
}

/** A source that is asked once at a time. */
class DiscoverySource {
  private readonly source: Discovery
  private readonly name: string
  private asking: Promise<void> | undefined
  /** Start of the lookup that is in flight, by `performance.now()`. */
  private askedAt = 0
  private found: Found = NOTHING
  /** Failures since the last `take`. */
  private failures: readonly GyreError[] = []

  constructor({ source }: { readonly source: Discovery }, { name }: { readonly name: string }) {
    this.name = name
    this.source = source
  }

  /** Whether it has not answered yet. */
  get waits(): boolean {
    return this.asking !== undefined
  }

  get hasFound(): boolean {
    return !this.waits && this.found.endpoints.length > 0
  }

  ask(): Promise<void> {
    return (this.asking ??= this.hear())
  }

  /** The endpoints found the last time, and the failures since the last `take`. */
  take(): Found {
    const { failures } = this
    this.failures = []
    const { endpoints } = this.found
    // Earlier endpoints bridge a slow lookup, but must not hide one that hangs.
    const isBridged = endpoints.length > 0 && performance.now() - this.askedAt < ANSWER_MS
    if (!this.waits || isBridged) return { endpoints, failures }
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
      void (this.failures = [...this.failures, failed(cause)])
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
  private async hear(): Promise<void> {
    this.askedAt = performance.now()
    try {
      this.found = await this.source.find()
      this.failures = [...this.failures, ...this.found.failures]
    } catch (cause) {
      this.found = NOTHING
      this.failures = [...this.failures, failed(cause)]
    }
    this.asking = undefined
  }
}

type Stop = (() => unknown) | undefined

function failed(cause: unknown): GyreError {
  return new GyreError('SEEDS_UNREADABLE', `a discovery has failed: ${errorMessage(cause)}`, {
    cause,
  })
}

const NOTHING: Found = { endpoints: [], failures: [] }
