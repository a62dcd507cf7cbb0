import type { RingClock } from '../index.js'

/** The most activations that one timer callback evicts, so that the event loop stays responsive. */
const MAX_EVICTIONS_PER_TICK = 2_000

/** The live object of one key. Extend this class, and leave its mutable fields to the table. */
export class Activation {
  readonly key: string
  readonly slot: number
  /** The number of `pin` calls without a matching `unpin`. */
  pins = 0
  /** When the activation was last unpinned, by the ring's clock. */
  idleSince = 0
  /** The neighbours in the table's list of idle activations. */
  older: Activation | undefined = undefined
  newer: Activation | undefined = undefined

  constructor(key: string, slot: number) {
    this.key = key
    this.slot = slot
  }
}

interface ActivationTableOptions<T> {
  readonly clock: RingClock
  /** How long an activation stays in the table after it was last unpinned, in milliseconds. */
  readonly idleMs: number
  /** The maximum number of activations. */
  readonly max: number
  /** Called before an eviction, which it can prevent by pinning the activation. It must not throw. */
  readonly evicting?: (activation: T) => void
  /** Called after the table has removed an idle activation. It must not throw. */
  readonly evicted?: (activation: T) => void
}

/**
 * Holds the live objects of this member's keys. An activation is pinned while it is in use.
 * Otherwise it is evicted after `idleMs`, or earlier if the table is full, least recently used first.
 */
export class ActivationTable<T extends Activation> {
  /** The number of activations in the table. */
  size = 0
  private readonly options: ActivationTableOptions<T>
  private readonly slots = new Map<number, Map<string, T>>()
  private oldest: Activation | undefined
  private newest: Activation | undefined
  private cancelTimer: (() => void) | undefined

  constructor(options: ActivationTableOptions<T>) {
    this.options = options
  }

  get(slot: number, key: string): T | undefined {
    return this.slots.get(slot)?.get(key)
  }

  /** Returns the activations of one slot. */
  inSlot(slot: number): T[] {
    return [...(this.slots.get(slot)?.values() ?? [])]
  }

  /** Returns all activations. */
  all(): T[] {
    return [...this.slots.keys()].flatMap((slot) => this.inSlot(slot))
  }

  /**
   * Adds the activation of a key that has none, and pins it once. Returns false, and adds nothing,
   * if the table is full and every activation is pinned.
   */
  add(activation: T): boolean {
    if (this.size >= this.options.max && !this.evictOldest()) return false
    const { slot, key } = activation
    const keys = this.slots.get(slot) ?? new Map<string, T>()
    this.slots.set(slot, keys.set(key, activation))
    this.size++
    activation.pins = 1
    return true
  }

  /** Evicts the least recently used activation. Returns false if every activation is pinned. */
  evictOldest(): boolean {
    while (this.oldest !== undefined) if (this.evict(this.oldest as T)) return true
    return false
  }

  /** Protects an activation from eviction until the matching `unpin`. */
  pin(activation: T): void {
    if (activation.pins++ === 0) this.unlink(activation)
  }

  /** Reverts one `pin`. The activation may have been deleted in the meantime. */
  unpin(activation: T): void {
    if (--activation.pins > 0 || !this.has(activation)) return
    activation.idleSince = this.options.clock.now()
    activation.older = this.newest
    if (this.newest === undefined) this.oldest = activation
    else this.newest.newer = activation
    this.newest = activation
    this.cancelTimer ??= this.options.clock.after(this.options.idleMs, this.evictIdle)
  }

  /** Removes an activation if it is in the table, without calling `evicted`. */
  delete(activation: T): void {
    if (!this.has(activation)) return
    this.slots.get(activation.slot)?.delete(activation.key)
    this.size--
    this.unlink(activation)
  }

  /** Removes all activations without calling `evicted`, and stops the timer. */
  clear(): void {
    this.cancelTimer?.()
    for (const activation of this.all()) this.delete(activation)
    this.cancelTimer = undefined
  }

  private has(activation: T): boolean {
    return this.get(activation.slot, activation.key) === activation
  }

  private unlink(activation: Activation): void {
    const { older, newer } = activation
    if (this.oldest === activation) this.oldest = newer
    if (this.newest === activation) this.newest = older
    if (older !== undefined) older.newer = newer
    if (newer !== undefined) newer.older = older
    activation.older = activation.newer = undefined
  }

  private evict(activation: T): boolean {
    this.options.evicting?.(activation)
    if (activation.pins > 0) return false
    this.delete(activation)
    this.options.evicted?.(activation)
    return true
  }

  private readonly evictIdle = (): void => {
    const { clock, idleMs } = this.options
    const now = clock.now()
    for (let count = 0; this.oldest !== undefined; count++) {
      const leftMs = this.oldest.idleSince + idleMs - now
      if (leftMs > 0 || count === MAX_EVICTIONS_PER_TICK) {
        this.cancelTimer = clock.after(Math.max(1, leftMs), this.evictIdle)
        return
      }
      this.evict(this.oldest as T)
    }
    this.cancelTimer = undefined
  }
}
