import { GyreError, errorMessage } from '../../base/error.js'
import type { ClusterRing, PeerClock } from '../../index.js'
import type { Deadlines, Expiring } from '../calls/deadlines.js'
import type { EntityTable, KeyPage } from '../stores/entity-store.js'

/** How often the store is asked for the entities that will soon be due. */
const POLL_MS = 1_000
/** How long polls must fail before a fault is reported, because a failover is not a fault. */
const MIN_OUTAGE_MS = 5_000
const PAGE_SIZE = 512
/** How long a poll waits for one page. */
const PAGE_TIMEOUT_MS = 10_000
/** The number of unfinished wakes at which a poll pauses. */
const MAX_WAKES = 1_024
const PAUSE_MS = 5
/** The most timers that are set. Further entities are woken by the next poll instead. */
const MAX_TIMERS = 10_000

interface WakeSchedulerDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  /** Activates an entity. The promise never rejects. */
  readonly wake: (key: string) => Promise<unknown>
  /** Called before each poll. */
  readonly tick: () => void
  readonly failed: (error: GyreError) => void
  readonly storeResponded: () => void
}

/**
 * Activates the entities that have work to do without a call: an alarm, undelivered messages, or a
 * record to delete. Polling the store finds all of them, including those that a former owner has
 * committed. Timers make alarms punctual.
 */
export class WakeScheduler {
  private readonly deps: WakeSchedulerDeps
  private readonly clock: PeerClock
  private readonly timers = new Map<string, { readonly at: number; readonly cancel: () => void }>()
  /** The keys that are being woken, and whether each must be woken again afterwards. */
  private readonly waking = new Map<string, boolean>()
  private cancelPoll: () => void
  private failingSince: number | undefined
  private isClosed = false

  constructor(deps: WakeSchedulerDeps) {
    this.deps = deps
    this.clock = deps.ring.peers.clock
    this.cancelPoll = this.clock.after(POLL_MS, () => void this.poll())
  }

  /** Sets a timer if the next poll would be too late for a committed wake time. */
  expect(key: string, at: number): void {
    const delayMs = at - this.clock.wallMs()
    const timer = this.timers.get(key)
    if (
      delayMs > 2 * POLL_MS ||
      (timer === undefined ? this.timers.size >= MAX_TIMERS : timer.at <= at)
    )
      return
    timer?.cancel()
    const cancel = this.clock.after(Math.max(1, delayMs), () => {
      this.timers.delete(key)
      void this.wake(key, true)
    })
    this.timers.set(key, { at, cancel })
  }

  close(): void {
    this.isClosed = true
    this.cancelPoll()
    for (const { cancel } of this.timers.values()) cancel()
  }

  private async wake(key: string, isTimed: boolean): Promise<void> {
    const { waking } = this
    if (waking.has(key)) return void (isTimed && waking.set(key, true))
    do {
      waking.set(key, false)
      await this.deps.wake(key)
    } while (waking.get(key))
    waking.delete(key)
  }

  private async poll(): Promise<void> {
    const { ring, tick, failed } = this.deps
    tick()
    const startedAt = this.clock.now()
    try {
      if (ring.owned.length > 0) await this.wakeDue(this.clock.wallMs() + POLL_MS)
      this.failingSince = undefined
    } catch (error) {
      this.failingSince ??= startedAt
      const problem = `the store of the entities "${ring.name}" is failing: ${errorMessage(error)}`
      const isOutage = this.clock.now() - this.failingSince >= MIN_OUTAGE_MS
      if (isOutage) failed(new GyreError('UNREACHABLE', problem, { cause: error }))
    }
    if (this.isClosed) return
    const delayMs = Math.max(PAUSE_MS, startedAt + POLL_MS - this.clock.now())
    this.cancelPoll = this.clock.after(delayMs, () => void this.poll())
  }

  private async wakeDue(until: number): Promise<void> {
    let cursor: string | undefined
    do {
      const page = await this.list(until, cursor)
      this.deps.storeResponded()
      for (const key of page.keys) {
        if (this.deps.ring.owns(key) && !this.timers.has(key)) void this.wake(key, false)
      }
      cursor = page.cursor
      if (cursor !== undefined) await this.pause()
    } while (cursor !== undefined)
  }

  /** Waits for capacity. A pause is needed in any case, because a store may respond immediately. */
  private async pause(): Promise<void> {
    do await new Promise<void>((resolve) => (this.cancelPoll = this.clock.after(PAUSE_MS, resolve)))
    while (this.waking.size >= MAX_WAKES)
  }

  private async list(until: number, cursor: string | undefined): Promise<KeyPage> {
    const { table, deadlines } = this.deps
    let wait!: Expiring
    try {
      return await new Promise((resolve, reject) => {
        const expire = (): void => reject(new Error(`no response within ${PAGE_TIMEOUT_MS} ms`))
        wait = { endsAt: this.clock.now() + PAGE_TIMEOUT_MS, position: 0, expire }
        deadlines.add(wait)
        table.due(until, { cursor, limit: PAGE_SIZE }).then(resolve, reject)
      })
    } finally {
      deadlines.delete(wait)
    }
  }
}
