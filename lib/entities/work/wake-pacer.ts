import type { PeerClock } from '../../index.js'
import type { EntityTable } from '../stores/entity-store.js'

/** The number of wakes from one source that may wait for the store before the source pauses. */
const MAX_WAKES = 1_024
/** The number of wakes of a backlog that may wait even if the store has no room, so that it progresses. */
const MIN_BACKLOG_WAKES = 32
const PAUSE_MS = 5

/** The sources are limited separately, so that wakes which hang in the store delay no other source. */
export type WakeSource = 'poll' | 'backlog' | 'sweep' | 'delayed'

export interface WakePacerDeps {
  readonly table: EntityTable
  /** Returns the number of loads and commits that are in flight. */
  readonly storeOperations: () => number
  /** Returns the number of entities that wait for admission. */
  readonly queuedLanes: () => number
}

/** Keeps the wakes of a type from flooding its store. */
export class WakePacer {
  readonly inFlight: Record<WakeSource, number> = { poll: 0, backlog: 0, sweep: 0, delayed: 0 }
  private readonly clock: PeerClock
  private readonly deps: WakePacerDeps
  /** The functions that cancel the timers that are set. */
  private readonly timers = new Set<() => void>()
  private isClosed = false

  constructor(clock: PeerClock, deps: WakePacerDeps) {
    this.clock = clock
    this.deps = deps
  }

  /** Wakes that wait for users' code instead of the store do not count. */
  isFull(source: WakeSource): boolean {
    return Math.min(this.inFlight[source], this.deps.storeOperations()) >= MAX_WAKES
  }

  /** Turns start only while the store has room, so a backlog may use only about half of that room. */
  mustYield(source: WakeSource): boolean {
    if (source !== 'backlog') return false
    const { table, storeOperations, queuedLanes } = this.deps
    const waiting = Math.min(this.inFlight[source], storeOperations() + queuedLanes())
    if (waiting < MIN_BACKLOG_WAKES) return false
    return waiting >= Math.min(MAX_WAKES, table.spareRequests?.() ?? Infinity)
  }

  /** Pauses at least once, because a store may respond immediately. Never resolves after `close`. */
  async pause(continues: () => boolean): Promise<void> {
    do await new Promise<void>((resolve) => this.after(PAUSE_MS, resolve))
    while (continues())
  }

  after(ms: number, callback: () => void): void {
    if (this.isClosed) return
    const cancel = this.clock.after(ms, () => {
      this.timers.delete(cancel)
      callback()
    })
    this.timers.add(cancel)
  }

  close(): void {
    this.isClosed = true
    for (const cancel of this.timers) cancel()
  }
}
