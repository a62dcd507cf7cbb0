import type { ClusterRing } from '../../index.js'
import type { Outcome } from '../calls/call.js'
import { backgroundDelayMs } from '../calls/retry-delays.js'
import type { TurnReporter } from '../reports/turn-reporter.js'
import type { WakePacer, WakeSource } from './wake-pacer.js'
import { isRefusal } from './worker.js'

/** The most entities whose wakes are delayed. */
export const MAX_DELAYS = 100_000
/** The number of wakes that start without a pause. */
const BURST_WAKES = 512

export interface DelayedWakesDeps {
  readonly ring: ClusterRing
  /** Activates an entity. The promise never rejects. */
  readonly wake: (key: string) => Promise<Outcome>
  readonly reporter: TurnReporter
}

/** A slot counts even while this member may not act on it, because no later poll may list its keys. */
export function ownershipIn(ring: ClusterRing): (key: string) => boolean {
  let owned: Set<number> | undefined
  return (key) => (owned ??= new Set(ring.owned)).has(ring.slotOf(key))
}

/**
 * Wakes entities, immediately or after a delay. A wake that fails backs off in memory, because the
 * record may be impossible to write.
 */
export class DelayedWakes {
  private readonly deps: DelayedWakesDeps
  private readonly pacer: WakePacer
  private readonly overflowed: () => void
  private readonly waking = new Set<string>()
  /** The entities that are woken at a certain time, and that the listings skip until then. */
  private readonly delays = new Map<string, { until: number; readonly failures: number }>()

  /** `overflowed` is called if a delay is dropped, so that a listing must find the entity again. */
  constructor(deps: DelayedWakesDeps, pacer: WakePacer, overflowed: () => void) {
    this.deps = deps
    this.pacer = pacer
    this.overflowed = overflowed
  }

  get size(): number {
    return this.delays.size
  }

  delay(key: string, ms: number, failures: number = 0): void {
    this.delays.delete(key)
    if (this.delays.size >= MAX_DELAYS) this.overflowed()
    else this.delays.set(key, { until: this.now() + ms, failures })
  }

  forget(key: string): void {
    this.delays.delete(key)
    this.waking.delete(key)
  }

  /** Makes the delays in these slots expire. */
  hurry(slots: readonly number[]): void {
    const included = new Set(slots)
    for (const [key, delay] of this.delays)
      if (included.has(this.deps.ring.slotOf(key))) delay.until = 0
  }

  /** A listed entity that has not failed need not wait for its turn among the delayed wakes. */
  isBackingOff(key: string): boolean {
    const delay = this.delays.get(key)
    return delay !== undefined && (delay.failures > 0 || delay.until > this.now())
  }

  /** Starts the wakes whose delay has expired. It waits for the store only while `mayWait` returns true. */
  async runOnce(mayWait: () => boolean): Promise<void> {
    const { pacer, delays } = this
    const isOwned = ownershipIn(this.deps.ring)
    const due = [...delays].filter(([, delay]) => delay.until <= this.now())
    for (const [at, [key]] of due.entries()) {
      if (pacer.isFull('delayed') || (at > 0 && at % BURST_WAKES === 0)) {
        await pacer.pause(() => pacer.isFull('delayed') && mayWait())
        if (pacer.isFull('delayed')) return
      }
      if (!isOwned(key)) delays.delete(key)
      else if (delays.has(key)) void this.wake(key, 'delayed')
    }
  }

  /** Never rejects. */
  async wake(key: string, source: WakeSource): Promise<void> {
    const { waking, delays, deps, pacer } = this
    if (waking.has(key)) return
    const failures = delays.get(key)?.failures ?? 0
    delays.delete(key)
    waking.add(key)
    pacer.inFlight[source]++
    const outcome = await deps.wake(key)
    pacer.inFlight[source]--
    if (!waking.delete(key) || typeof outcome === 'string') return
    if (isRefusal(outcome)) return this.delay(key, 0, failures)
    // After one failure, which is often only a stale cache, the next poll is late enough.
    this.delay(key, failures && backgroundDelayMs(failures), failures + 1)
    deps.reporter.blocked(key, failures + 1, outcome)
  }

  private now(): number {
    return this.deps.ring.peers.clock.now()
  }
}
