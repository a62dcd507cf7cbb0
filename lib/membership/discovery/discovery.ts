import { performance } from 'node:perf_hooks'
import { clearTimeout, setTimeout } from 'node:timers'
import { onAbort } from '../../base/abort-listeners.js'
import type { Endpoint } from '../../base/endpoint.js'
import { GyreError, errorMessage } from '../../base/error.js'

/**
 * A source of seed addresses. gyre queries it on every join attempt and periodically afterwards, so
 * that the sides of a partitioned cluster find each other again.
 *
 * @example
 * const registry: Discovery = {
 *   find: async () => ({ endpoints: await listInstances(), failures: [] }),
 * }
 * await joinCluster({ seeds: [registry] })
 */
export interface Discovery {
  /**
   * Returns the endpoints to contact now. If only part of the lookup fails, report the error in
   * `failures` instead of rejecting, so that the remaining endpoints are still used.
   */
  find(): Promise<Found>
  /**
   * Calls `changed` whenever the endpoints may have changed, and returns a function that stops
   * watching. This method is optional, because `find` is also called periodically.
   */
  watch?(changed: () => void): () => void
  /**
   * Registers this member's advertised address with the source, for sources that rely on
   * self-registration, and returns a function that removes the registration. This method is called
   * before the member looks for peers. However, a member that chooses its own address calls `find`
   * first, because the choice depends on the seeds. gyre passes the member's id as `id`.
   */
  announce?(self: Endpoint, id?: string): () => void
  /** @internal Marks a source in which every running member keeps an entry. A user's source may have a `registry` of its own. */
  readonly gyreRegistry?: Registry
  /** @internal Returns the latest lookup of each source that this source combines. */
  lookups?(): readonly Lookup[]
  /** @internal Cancels the lookups of the combined sources, so that the process can exit. */
  readonly lookupControl?: AbortController
}

interface Registry {
  /** Returns the error if this member keeps failing to renew its entry. */
  failure(): GyreError | undefined
  /** Returns the entries that the latest successful lookup has read. */
  entries(): readonly RegistryEntry[]
  /** Returns the id of another member that keeps overwriting this member's entry for `self`. */
  rivalAt(self: Endpoint): string | undefined
}

/** The entry of one member in a registry. */
export interface RegistryEntry {
  readonly endpoint: Endpoint
  readonly id: string
  /** Changes with every renewal. */
  readonly stamp: string
}

/** The latest finished lookup of one source. */
export interface Lookup {
  readonly name: string
  readonly endpoints: readonly Endpoint[]
  /** False if the source may know further endpoints, because it has failed or has not responded. */
  readonly isAnswered: boolean
  /** Whether the source is part of a fixed list, which may name hosts that do not exist. */
  readonly isFixed?: boolean
  readonly registry?: Registry | undefined
}

/** The result of a seed lookup: the endpoints that were found, and any errors that occurred. */
export interface Found {
  readonly endpoints: readonly Endpoint[]
  readonly failures: readonly GyreError[]
  /**
   * The ids of the members that registered each endpoint, if the source knows them. gyre then does
   * not join an unrelated process that has since taken over the endpoint.
   */
  readonly ids?: ReadonlyMap<Endpoint, readonly string[]> | undefined
  /**
   * @internal The IP address at which the source sees this host. A member whose `bind` option matches
   * several addresses chooses this one, unless the seeds decide between them.
   */
  readonly ownIp?: string | undefined
  /** @internal Whether a registry has been available for long enough to list every running member. */
  readonly isComplete?: boolean
}

/**
 * Timeout for a seed lookup. A source that takes longer is reported as failed until it responds.
 */
const LOOKUP_TIMEOUT_MS = 10_000
/** How long to wait for the remaining sources after one source has found an endpoint. */
const STRAGGLER_WAIT_MS = 300
/**
 * Number of microtask turns to wait for sources that need no I/O, before falling back to timers.
 */
const MAX_MICROTASK_TURNS = 20

/**
 * Combines several discovery sources into one. A slow source does not block the others. Shortly
 * after any source has found an endpoint, `find` returns, and later results are saved for the next
 * call. `names` identifies the sources in error messages. Once `stopped` is aborted, `find` no longer
 * waits for any source.
 */
export function combineSources(
  sources: readonly Discovery[],
  names: readonly string[] = [],
  stopped?: AbortSignal,
): Required<Omit<Discovery, 'lookupControl' | 'gyreRegistry'>> {
  const wrapped = sources.map(
    (source, i) => new DiscoverySource(source, names[i] ?? 'a discovery source'),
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
      if (wrapped.some(({ isPending: waits }) => waits))
        await waitForLookups(wrapped, lookups, stopped)
      const found = wrapped.map((one) => one.takeResult())
      const ids = combineIds(found)
      const ownIp = found.find((one) => one.ownIp !== undefined)?.ownIp
      return {
        endpoints: [...new Set(found.flatMap(({ endpoints }) => endpoints))],
        failures: found.flatMap(({ failures }) => failures),
        ...(ids.size > 0 && { ids }),
        ...(ownIp !== undefined && { ownIp }),
      }
    },
    lookups: () => wrapped.map((one) => one.latest),
    watch(changed): () => void {
      const stops = wrapped.map((one) => one.watch(changed))
      return () => stops.forEach((end) => end())
    },
    announce(self, id): () => void {
      const stops = wrapped.map((one) => one.announce(self, id))
      return () => stops.forEach((end) => end())
    },
  }
}

/** Merges the member ids that several sources expect at each endpoint. */
function combineIds(results: readonly Found[]): Map<Endpoint, readonly string[]> {
  const all = new Map<Endpoint, readonly string[]>()
  for (const [endpoint, ids] of results.flatMap((one) => [...(one.ids ?? [])])) {
    all.set(endpoint, [...(all.get(endpoint) ?? []), ...ids])
  }
  return all
}

/**
 * Resolves when all lookups have finished, shortly after the first endpoints are found, when the
 * lookup timeout expires or when `stopped` is aborted, whichever comes first.
 */
function waitForLookups(
  sources: readonly DiscoverySource[],
  lookups: readonly Promise<void>[],
  stopped: AbortSignal | undefined,
): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timers.splice(0).forEach(clearTimeout)
      stopListening?.()
      resolve()
    }
    const timers = [setTimeout(finish, LOOKUP_TIMEOUT_MS)]
    const stopListening = stopped && onAbort(stopped, finish)
    const check = (): void => {
      if (stopped?.aborted || !sources.some(({ isPending: waits }) => waits)) finish()
      else if (sources.some(({ hasFound }) => hasFound) && timers.length === 1) {
        timers.push(setTimeout(finish, STRAGGLER_WAIT_MS))
      }
    }
    for (const answer of lookups) void answer.then(check)
    check()
  })
}

/**
 * Wraps a discovery source so that at most one lookup is in flight, and collects the source's
 * errors.
 */
class DiscoverySource {
  private readonly source: Discovery
  private readonly name: string
  private pending: Promise<void> | undefined
  /** The time at which the current lookup started, as returned by `performance.now()`. */
  private startedAt = 0
  private found: Found = EMPTY_RESULT
  private isAnswered = false
  /** Errors collected since the last call of `takeResult`. */
  private failures: readonly GyreError[] = []

  constructor(source: Discovery, name: string) {
    this.name = name
    this.source = source
  }

  /** Whether a lookup is in flight. */
  get isPending(): boolean {
    return this.pending !== undefined
  }

  get hasFound(): boolean {
    return !this.isPending && this.found.endpoints.length > 0
  }

  get latest(): Lookup {
    const { name, found } = this
    const registry = this.source.gyreRegistry
    const isAnswered = registry === undefined ? this.isAnswered : found.isComplete === true
    return { name, endpoints: found.endpoints, isAnswered, registry }
  }

  refresh(): Promise<void> {
    return (this.pending ??= this.lookUp())
  }

  /**
   * Returns the endpoints of the last finished lookup, and the errors collected since the previous
   * call.
   */
  takeResult(): Found {
    const { failures } = this
    this.failures = []
    const { endpoints, ids, ownIp } = this.found
    // While a lookup is still running, return the endpoints of the previous lookup. Report a
    // failure if there are no previous endpoints or the lookup has timed out.
    const isBridged = endpoints.length > 0 && performance.now() - this.startedAt < LOOKUP_TIMEOUT_MS
    if (!this.isPending || isBridged) return { endpoints, failures, ids, ownIp }
    const silent = new GyreError(
      'SEEDS_UNREADABLE',
      `the seed lookup for ${this.name} has not finished yet`,
    )
    return { endpoints, failures: [...failures, silent], ids }
  }

  announce(self: Endpoint, id: string | undefined): () => void {
    return this.subscribe(() => this.source.announce?.(self, id))
  }

  watch(changed: () => void): () => void {
    return this.subscribe(() => this.source.watch?.(changed))
  }

  /**
   * Calls `start`, which returns a stop function or a promise of one. Errors from starting or
   * stopping are recorded as failures of this source, so that they cannot interrupt a join or a
   * shutdown.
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

  /**
   * Runs one lookup. A rejection is recorded as a failure, so that the other sources remain usable.
   */
  private async lookUp(): Promise<void> {
    this.startedAt = performance.now()
    try {
      this.found = await this.source.find()
      this.failures = [...this.failures, ...this.found.failures]
      this.isAnswered = this.found.failures.every(isNegativeAnswer)
    } catch (cause) {
      this.found = EMPTY_RESULT
      const failure = sourceError(cause)
      this.failures = [...this.failures, failure]
      this.isAnswered = isNegativeAnswer(failure)
    }
    this.pending = undefined
  }
}

type Stop = (() => unknown) | undefined

/**
 * Returns whether a failure shows that there is nothing to find, as a missing name or file does. A
 * source reports an empty result as a failure without a cause.
 */
function isNegativeAnswer({ code, cause }: GyreError): boolean {
  if (cause === undefined) return true
  const reason = (cause as NodeJS.ErrnoException | null)?.code
  if (reason === 'ENOENT') return code === 'SEEDS_UNREADABLE'
  return reason === 'ENOTFOUND' || reason === 'ENODATA'
}

/** Returns the result of a lookup whose source has responded, but lists no endpoint. */
export function emptyAnswer(seed: string, reason: string, options?: ErrorOptions): Found {
  const failure = new GyreError('SEED_UNRESOLVED', `seed ${seed}: ${reason}`, options)
  return { endpoints: [], failures: [failure] }
}

function sourceError(cause: unknown): GyreError {
  return new GyreError('SEEDS_UNREADABLE', `a discovery source failed: ${errorMessage(cause)}`, {
    cause,
  })
}

const EMPTY_RESULT: Found = { endpoints: [], failures: [] }
