import { GyreError } from '../base/error.js'
import { HiddenQueue, QueueTooLongError } from '../base/load/hidden-queue.js'
import {
  type OptionSpecs,
  checkOptionNames,
  resolveOptions,
  checkRingArgument,
} from '../base/option-validation.js'
import { registerAll } from '../base/register-all.js'
import { CopyInvalidator } from './copy-invalidator.js'
import { type LoadTimeout, LoadingCache } from './loading-cache.js'
import type { ClusterRing, Codec, RouteHandler, RoutedRequest } from '../index.js'
import { IncomingRoutedRequest, exactResults } from '../internal.js'

export interface CacheOptions<T> {
  /**
   * Loads the value of a key from the backing store. Only the member that owns the key calls this
   * function, and concurrent reads share one call. If it throws, every waiting caller receives the
   * error, and the error is not cached. A numeric key arrives as its string.
   */
  readonly load: (key: string) => Promise<T>
  /**
   * Time after which the owner stops waiting for `load`, in milliseconds. It then emits a `fault`, and the
   * next `get` calls `load` again. A value that arrives late is still cached. Range 1…3,600,000.
   * @default 30,000
   */
  readonly loadTimeoutMs?: number | undefined
  /**
   * How long the owner of a key caches its value, in milliseconds. Range 1…86,400,000.
   * @default 60,000
   */
  readonly ttlMs?: number | undefined
  /**
   * How long other members cache a copy of the owner's value, in milliseconds. Copies prevent a hot
   * key from overloading its owner. A `delete` waits for up to this time if the holder of a copy does
   * not respond. Use 0 to disable copies. Range 0…60,000.
   * @default 1,000
   */
  readonly copyMs?: number | undefined
  /**
   * Maximum number of values that a member caches for its own keys. The same limit applies
   * separately to its copies of other members' values. The cache also shrinks if the process is short
   * of memory. Range 1…10,000,000.
   * @default 10,000
   */
  readonly max?: number | undefined
  /**
   * Name that distinguishes this cache from other caches on the same ring.
   * @default 'cache'
   */
  readonly name?: string | undefined
  /**
   * Serialises the values. Without a codec, a read fails if JSON would change the loaded value.
   * @default JSON
   */
  readonly codec?: Codec<T> | undefined
}

type Limit = 'loadTimeoutMs' | 'ttlMs' | 'copyMs' | 'max'

const LIMIT_SPECS: OptionSpecs<Limit> = {
  loadTimeoutMs: { range: [1, 3_600_000], whole: true, default: 30_000 },
  ttlMs: { range: [1, 86_400_000], whole: true, default: 60_000 },
  copyMs: { range: [0, 60_000], whole: true, default: 1_000 },
  max: { range: [1, 10_000_000], whole: true, default: 10_000 },
}

/** A distributed read-through cache in which each key is loaded by the member that owns it. */
export interface RingCache<T> {
  /**
   * Returns the value of a key, loading it on a cache miss. While the key has no owner, the call
   * waits in the same way as `ring.forward`. A number and its string name the same entry.
   * @throws GyreError `HANDLER_FAILED` if `load` throws, or any error of `ClusterRing.forward`
   */
  get(key: string | number): Promise<T>
  /**
   * Invalidates a key. Call this after you change the value in the backing store. Once the call has
   * resolved, no member returns the old value. In
   * `available` mode, the other side of a partition can keep the old value for `ttlMs`.
   */
  delete(key: string | number): Promise<void>
}

/**
 * Creates a read-through cache that is shared by all members of a ring. Each value is loaded once,
 * by the owner of its key, no matter how many members request it concurrently. Every member must
 * call this function with the same options.
 *
 * @example
 * const users = cacheOnRing(cluster.ring('users'), { load: (id) => db.query('select …', [id]) })
 * const user = await users.get('42')
 *
 * @throws GyreError `BAD_OPTION`
 */
export function cacheOnRing<T>(ring: ClusterRing, options: CacheOptions<T>): RingCache<T> {
  checkRingArgument('cacheOnRing', ring)
  checkOptionNames({ load: true, ...LIMIT_SPECS, name: true, codec: true }, options)
  const { load, name = 'cache', codec = exactResults<T>(`the load of cache "${name}"`) } = options
  const limits = resolveOptions(LIMIT_SPECS, options) as Record<Limit, number>
  const { loadTimeoutMs, ttlMs, copyMs, max } = limits
  const [get, drop] = [`${name}-get`, `${name}-drop`]
  // Timeouts and expiry use the ring's clock, so that simulations can control them.
  const timeout: LoadTimeout = {
    ms: loadTimeoutMs,
    report(key) {
      const what = `loading "${key}" into cache "${name}" of ring "${ring.name}"`
      const message = `${what} took longer than ${loadTimeoutMs} ms (loadTimeoutMs); the next get() will retry`
      const error = new GyreError('DEADLINE', message, {
        ring: ring.name,
        slots: [ring.slotOf(key)],
      })
      ring.peers.fault(error)
      return error
    },
  }
  const { clock, memory } = ring.peers
  // Values are stored as bytes, so that each caller decodes its own object and can safely modify it.
  const own = new LoadingCache(clock, { max, ttlMs, timeout, memory })
  const copies = new LoadingCache(clock, { max, ttlMs: copyMs, holdsCopies: true, memory })
  const invalidator = new CopyInvalidator(ring.peers, name, copyMs)
  // A load outlives the requests that wait for it, so the route alone would underestimate its queue.
  const loads = new HiddenQueue()
  const loadIfInTime = async (key: string, endsAt: number): Promise<Uint8Array> => {
    const now = clock.now()
    if (!loads.admit(now, endsAt)) throw new QueueTooLongError()
    const run = loads.begin(now)
    try {
      return unshared(codec.encode(await load(key)))
    } finally {
      loads.end(clock.now(), run)
    }
  }
  const handleGet: RouteHandler = async (request) => {
    const key = String(request.key)
    invalidator.recordRead(request.from, key)
    const loadOwn = (): Promise<Uint8Array> =>
      loadIfInTime(key, IncomingRoutedRequest.deadlineOf(request))
    return own.peek(key) ?? untilAborted(request, own.get(key, loadOwn))
  }
  const handleDrop: RouteHandler = (request) => {
    const key = String(request.key)
    own.delete(key)
    copies.delete(key)
    return invalidator.holdersOf(key)
  }
  const close = (): void => [own, copies].forEach((cache) => cache.close())
  registerAll(
    // The caches have already registered with the memory account.
    () => close,
    () => ring.handle(get, handleGet, { idempotent: true }),
    () => ring.handle(drop, handleDrop, { idempotent: true }),
    () => invalidator.serve((key) => copies.delete(key)),
  )
  ring.once('closed', close)
  // When a slot changes owner, drop its cached values, because the new owner may update them. Also
  // drop them when a slot is acquired, because a load may have filled the cache during an earlier
  // release of that slot.
  const clear = ({ slots }: { readonly slots: readonly number[] }): void => {
    const changed = new Set(slots)
    for (const key of own.keys) {
      if (changed.has(ring.slotOf(key))) own.delete(key)
    }
    invalidator.recordAcquisition()
  }
  ring.on('release', clear)
  ring.on('acquire', clear)
  // During a partition, an owner on the other side may have received invalidations that this member
  // missed.
  ring.on('invalidate', clear)
  return {
    async get(given) {
      const key = nameOf(given)
      return codec.decode(await copies.get(key, () => ring.forward(get, key, EMPTY_BODY)))
    },
    async delete(given) {
      const key = nameOf(given)
      copies.delete(key)
      await invalidator.invalidate(key, await ring.forward(drop, key, EMPTY_BODY))
      // A concurrent read may have copied the old value in the meantime.
      copies.delete(key)
    },
  }
}

const EMPTY_BODY = new Uint8Array(0)

/** Returns the name of a key's entry. Other values are returned unchanged, so that the ring rejects them. */
function nameOf(key: unknown): string {
  if (key instanceof Uint8Array) return Buffer.from(key).toString()
  return (Number.isSafeInteger(key) ? String(key) : key) as string
}

/** Copies bytes, because a codec may reuse its buffer, and a pooled buffer would retain its whole pool. */
function unshared(bytes: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(bytes)
}

/**
 * Waits for a load, but stops waiting when the caller aborts the request. Otherwise, abandoned
 * requests for a key whose load hangs would use up the route's `inFlightMax` limit and block all
 * other keys.
 */
function untilAborted<T>({ signal, own }: RoutedRequest, loading: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    // A handoff also aborts the signal. That case is ignored, because the caller still wants the
    // value.
    signal.addEventListener('abort', () => own.moving.aborted || reject(signal.reason))
    loading.then(resolve, reject)
  })
}
