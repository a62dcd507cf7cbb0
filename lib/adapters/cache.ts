import { GyreError } from '../base/error.js'
import { type OptionSpecs, checkOptionNames, resolveOptions } from '../base/option-validation.js'
import {
  type ClusterRing,
  type Codec,
  type RingClock,
  type RingKey,
  type RouteHandler,
  type RoutedRequest,
  json,
} from '../index.js'
import { LRU } from 'tiny-lru'

export interface CacheOptions<T> {
  /**
   * Gets the value of a key from the store. Of all members only the owner of the key calls it, and only once
   * at a time. What it throws goes to all who wait for it, and is not kept.
   */
  readonly load: (key: string) => Promise<T>
  /**
   * Time after which the owner stops waiting for `load`, in milliseconds. It then emits a `fault`, and the
   * next `get` calls `load` again. A value that arrives late is still cached. Range 1…3,600,000.
   * @default 30,000
   */
  readonly loadTimeoutMs?: number | undefined
  /**
   * Time for which the owner keeps a value, in milliseconds. Range 1…86,400,000.
   * @default 60,000
   */
  readonly ttlMs?: number | undefined
  /**
   * Time for which other members keep a copy of the owner's value, in milliseconds: so a key that everybody
   * wants does not make its owner slow. Until then they may have an older value. Range 0…60,000; 0: none.
   * @default 1,000
   */
  readonly copyMs?: number | undefined
  /**
   * Upper bound on the values that a member keeps of its own keys, and again of others'. Range 1…10,000,000.
   * @default 10,000
   */
  readonly max?: number | undefined
  /**
   * Tells several caches on one ring apart.
   * @default 'cache'
   */
  readonly name?: string | undefined
  /** Turns values into bytes, on their way to other members. @default JSON */
  readonly codec?: Codec<T> | undefined
}

type Limit = 'loadTimeoutMs' | 'ttlMs' | 'copyMs' | 'max'

const LIMIT_SPECS: OptionSpecs<Limit> = {
  loadTimeoutMs: { range: [1, 3_600_000], whole: true, default: 30_000 },
  ttlMs: { range: [1, 86_400_000], whole: true, default: 60_000 },
  copyMs: { range: [0, 60_000], whole: true, default: 1_000 },
  max: { range: [1, 10_000_000], whole: true, default: 10_000 },
}

/** Values of a slow store, which all members read through the owners of their keys. */
export interface RingCache<T> {
  /**
   * The value of a key: loaded if no member has it. Waits like `ring.forward` while the key has no owner.
   * @throws what `ClusterRing.forward` does; `HANDLER_FAILED` with what `load` threw
   */
  get(key: string): Promise<T>
  /**
   * Drops a value: call it when the store has changed. The owner loads the value anew; copies live for
   * `copyMs` more.
   */
  delete(key: string): Promise<void>
}

/** Wraps a value, so that `undefined` can be cached, too. */
interface Boxed<T> {
  readonly value: T
}

/**
 * A cache in front of a slow store, for all members of a ring together: each value is loaded once, by the
 * owner of its key, however many members want it at the same time. All members call this with equal options.
 *
 * @example
 * const users = cacheOnRing(cluster.ring('users'), { load: (id) => db.query('select …', [id]) })
 * const user = await users.get('42')
 *
 * @throws GyreError `BAD_OPTION`
 */
export function cacheOnRing<T>(ring: ClusterRing, options: CacheOptions<T>): RingCache<T> {
  checkOptionNames(
    {
      load: true,
      loadTimeoutMs: true,
      ttlMs: true,
      copyMs: true,
      max: true,
      name: true,
      codec: true,
    },
    options,
  )
  const { load, name = 'cache', codec = json<T>() } = options
  const { loadTimeoutMs, ttlMs, copyMs, max } = resolveOptions(LIMIT_SPECS, {
    loadTimeoutMs: options.loadTimeoutMs,
    ttlMs: options.ttlMs,
    copyMs: options.copyMs,
    max: options.max,
  }) as Record<Limit, number>
  const [get, drop] = [`${name}-get`, `${name}-drop`]
  // The ring's clock, so that simulations control when values expire.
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
  const own = new LoadingCache<Boxed<T>>(ring.peers.clock, { max, ttlMs, timeout })
  // As bytes: each caller gets a value of its own, and may change it.
  const copies = new LoadingCache<Uint8Array>(ring.peers.clock, { max, ttlMs: copyMs })
  const handleGet: RouteHandler = async (request) => {
    const key = String(request.key)
    const loadOwn = async (): Promise<Boxed<T>> => ({ value: await load(key) })
    const held = own.peek(key) ?? (await untilAborted(request, own.get(key, loadOwn)))
    return codec.encode(held.value)
  }
  ring.handle(get, handleGet, { idempotent: true })
  const forget = ({ key }: { readonly key: RingKey }): void => own.delete(String(key))
  ring.handle(drop, forget, { idempotent: true })
  // The owner in between may have changed them; and until a slot has gone, values still come to it.
  const clear = ({ slots }: { readonly slots: readonly number[] }): void => {
    const changed = new Set(slots)
    for (const key of own.keys) {
      if (changed.has(ring.slotOf(key))) forget({ key })
    }
  }
  ring.on('release', clear)
  ring.on('acquire', clear)
  // After a partition the other side had an owner, too, which may have heard of a change.
  ring.on('invalidate', clear)
  return {
    async get(key) {
      return codec.decode(await copies.get(key, () => ring.forward(get, key, EMPTY_BODY)))
    },
    async delete(key) {
      copies.delete(key)
      await ring.forward(drop, key, EMPTY_BODY)
    },
  }
}

const EMPTY_BODY = new Uint8Array(0)

/**
 * Waits for a load until the caller gives up. Otherwise, abandoned requests for a key whose load hangs would
 * use up the route's `inFlightMax` and block all other keys.
 */
function untilAborted<T>({ signal, own }: RoutedRequest, loading: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    // A handoff aborts the signal too, but then the caller still wants the value.
    signal.addEventListener('abort', () => own.moving.aborted || reject(signal.reason))
    loading.then(resolve, reject)
  })
}

interface CacheEntry<T> {
  readonly value: T
  readonly untilMs: number
}

interface LoadTimeout {
  readonly ms: number
  /** Reports that a load has timed out. Returns the error with which its waiting callers are rejected. */
  report(key: string): GyreError
}

interface LoadingOptions {
  readonly max: number
  readonly ttlMs: number
  /** May be omitted if loads have a timeout of their own. */
  readonly timeout?: LoadTimeout
}

/** The attempts to load one key. */
interface Load<T> {
  /** The result of the latest attempt. It is undefined if that attempt has timed out. */
  value: Promise<T> | undefined
  /** The key was deleted meanwhile: who waits for the value loads it again. */
  isOutdated: boolean
}

/**
 * Values that are loaded when someone asks for them, and are kept for `ttlMs`: the `max` that were used last.
 * All who ask for a key at the same time wait for one load. What it throws is not kept.
 */
class LoadingCache<T extends object> {
  private readonly clock: RingClock
  private readonly timeout: LoadTimeout | undefined
  private readonly ttlMs: number
  private readonly entry: LRU<CacheEntry<T>>
  private readonly loads = new Map<string, Load<T>>()

  constructor(clock: RingClock, { max, ttlMs, timeout }: LoadingOptions) {
    this.timeout = timeout
    this.clock = clock
    this.ttlMs = ttlMs
    // The package's own time to live follows the wall clock, which jumps.
    this.entry = new LRU(max)
  }

  /** Keys of all values, those included that are being loaded. */
  get keys(): string[] {
    return [...this.entry.keys(), ...this.loads.keys()]
  }

  /** The value, if it is here. */
  peek(key: string): T | undefined {
    const entry = this.entry.get(key)
    return entry !== undefined && this.clock.now() < entry.untilMs ? entry.value : undefined
  }

  async get(key: string, load: () => Promise<T>): Promise<T> {
    for (;;) {
      const value = this.peek(key)
      if (value !== undefined) return value
      const pending = this.loads.get(key) ?? { value: undefined, isOutdated: false }
      this.loads.set(key, pending)
      const loaded = await (pending.value ??= this.attempt(key, pending, load))
      if (!pending.isOutdated) return loaded
    }
  }

  delete(key: string): void {
    this.entry.delete(key)
    const pending = this.loads.get(key)
    if (pending !== undefined) pending.isOutdated = true
    this.loads.delete(key)
  }

  /** Calls `load` once. Whichever attempt settles first decides, even if it has timed out. */
  private attempt(key: string, pending: Load<T>, load: () => Promise<T>): Promise<T> {
    const { clock, timeout } = this
    return new Promise((resolve, reject) => {
      const cancelTimer =
        timeout &&
        clock.after(timeout.ms, () => {
          pending.value = undefined
          reject(timeout.report(key))
        })
      const isCurrent = (): boolean => this.loads.get(key) === pending
      const run = async (): Promise<T> => {
        try {
          const value = await load()
          if (isCurrent()) this.entry.set(key, { value, untilMs: clock.now() + this.ttlMs })
          return value
        } finally {
          cancelTimer?.()
          if (isCurrent()) this.loads.delete(key)
        }
      }
      run().then(resolve, reject)
    })
  }
}
