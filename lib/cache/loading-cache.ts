import { LRU } from 'tiny-lru'
import type { GyreError } from '../base/error.js'
import type { MemoryAccount, Reclaimable } from '../base/load/memory-account.js'
import type { RingClock } from '../index.js'

/** The memory of an entry beside its key and its value. */
const ENTRY_BYTES = 200
/**
 * The time after its arrival at which a read stops waiting for a second load, so that the owner
 * responds within the 5 s that `ring.forward` allows.
 */
const MAX_RELOAD_WAIT_MS = 4_000

interface CacheEntry {
  readonly value: Uint8Array
  readonly untilMs: number
  readonly bytes: number
}

export interface LoadTimeout {
  readonly ms: number
  /**
   * Reports that a load has timed out. Returns the error to throw to the callers that are waiting
   * for the load.
   */
  report(key: string): GyreError
}

interface LoadingOptions {
  readonly memory: MemoryAccount
  readonly max: number
  readonly ttlMs: number
  /** The timeout for each load. It may be omitted if the load function enforces its own timeout. */
  readonly timeout?: LoadTimeout
  /**
   * Whether the values are copies, whose deletions this cache may not see. A copy's age is counted
   * from the start of its load, because the key may have been deleted at any later time.
   */
  readonly holdsCopies?: boolean
}

/** The loading state of one key. Loading a key may take several attempts. */
interface Load {
  /** The result of the latest attempt. It is undefined if that attempt has timed out. */
  value: Promise<Uint8Array> | undefined
  /** Whether the key was deleted during the load. */
  isOutdated: boolean
  /** The time at which a copy expires. It is Infinity until the load of the copy has started. */
  expiresAt: number
}

/**
 * An LRU cache that loads encoded values on demand and retains up to `max` of them for `ttlMs`. Concurrent
 * reads of a key share one load. Errors are not cached.
 */
export class LoadingCache implements Reclaimable {
  bytes = 0
  private readonly memory: MemoryAccount
  private readonly clock: RingClock
  private readonly timeout: LoadTimeout | undefined
  private readonly ttlMs: number
  private readonly holdsCopies: boolean
  private readonly entry: LRU<CacheEntry>
  private readonly loads = new Map<string, Load>()

  constructor(clock: RingClock, options: LoadingOptions) {
    const { max, ttlMs, timeout, memory, holdsCopies = false } = options
    this.holdsCopies = holdsCopies
    this.memory = memory
    this.timeout = timeout
    this.clock = clock
    this.ttlMs = ttlMs
    // The LRU package's own TTL is not used, because it follows the wall clock, which can jump.
    this.entry = new LRU(max)
    memory.caches.add(this)
  }

  /** The keys of all cached values and of all loads in flight. */
  get keys(): string[] {
    return [...this.entry.keys(), ...this.loads.keys()]
  }

  /**
   * Returns the cached value, or undefined if it is missing or has expired. Does not start a load.
   */
  peek(key: string): Uint8Array | undefined {
    const entry = this.entry.get(key)
    return entry !== undefined && this.clock.now() < entry.untilMs ? entry.value : undefined
  }

  /**
   * Waits for at most two loads, however often the key is deleted meanwhile. The result reflects
   * every deletion that had finished before the call, apart from the age of a copy.
   */
  async get(key: string, load: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const cached = this.peek(key)
    if (cached !== undefined) return cached
    const first = this.join(key, load)
    const startedAt = this.clock.now()
    const hasExpired = startedAt >= first.expiresAt
    const value = await (first.value as Promise<Uint8Array>)
    // A copy ignores deletions during its load, because the owner handles them.
    if (this.holdsCopies ? !hasExpired : !first.isOutdated) return value
    const second = this.peek(key) ?? (this.join(key, load).value as Promise<Uint8Array>)
    if (this.holdsCopies) return second
    // The deletion came after this call, so the first value is still a correct result.
    const waitMs = Math.max(0, startedAt + MAX_RELOAD_WAIT_MS - this.clock.now())
    return new Promise((resolve, reject) => {
      const cancelTimer = this.clock.after(waitMs, () => resolve(value))
      void Promise.resolve(second).then(resolve, reject).finally(cancelTimer)
    })
  }

  /** Returns the load of a key, with an attempt in flight. */
  private join(key: string, load: () => Promise<Uint8Array>): Load {
    const pending = this.loads.get(key) ?? {
      value: undefined,
      isOutdated: false,
      expiresAt: Infinity,
    }
    this.loads.set(key, pending)
    pending.value ??= this.attempt(key, pending, load)
    return pending
  }

  delete(key: string): void {
    this.remove(key)
    const pending = this.loads.get(key)
    if (pending !== undefined) pending.isOutdated = true
    this.loads.delete(key)
  }

  shrink(): void {
    this.remove(this.entry.first?.key)
  }

  close(): void {
    this.memory.caches.delete(this)
    for (const key of this.entry.keys()) this.remove(key)
  }

  private store(key: string, value: Uint8Array, expiresAt: number): void {
    const { entry, memory } = this
    if (!memory.caches.has(this)) return
    const bytes = ENTRY_BYTES + key.length + value.length
    this.remove(key)
    if (entry.size >= entry.max) this.shrink()
    entry.set(key, { value, untilMs: Math.min(expiresAt, this.clock.now() + this.ttlMs), bytes })
    this.charge(bytes)
    memory.reclaim()
  }

  private remove(key: string): void {
    this.charge(-(this.entry.peek(key)?.bytes ?? 0))
    this.entry.delete(key)
  }

  private charge(bytes: number): void {
    this.bytes += bytes
    this.memory.chargeCache(bytes)
  }

  /**
   * Makes one attempt to load a key. Whichever attempt settles first determines what is cached,
   * even if that attempt has already timed out.
   */
  private attempt(
    key: string,
    pending: Load,
    load: () => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { clock, timeout } = this
    return new Promise((resolve, reject) => {
      const cancelTimer =
        timeout &&
        clock.after(timeout.ms, () => {
          pending.value = undefined
          reject(timeout.report(key))
        })
      const isCurrent = (): boolean => this.loads.get(key) === pending
      const run = async (): Promise<Uint8Array> => {
        try {
          if (this.holdsCopies) {
            // The reads of one turn of the event loop share a request, even without any copies.
            await undefined
            pending.expiresAt = clock.now() + this.ttlMs
          }
          const value = await load()
          if (isCurrent()) this.store(key, value, pending.expiresAt)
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
