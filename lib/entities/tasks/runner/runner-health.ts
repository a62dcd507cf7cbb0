import type { PeerClock } from '../../../index.js'
import type { StoredOutcome } from '../../records/stored-tasks.js'

/** The range of the number of consecutive failures from which a runner pauses. */
const [MIN_STREAK, MAX_STREAK] = [4, 32]
/** A streak must be this improbable at the runner's usual rate of failures. */
const MAX_CHANCE = 1e-5
/** The rate of failures that is assumed until there are outcomes. */
const INITIAL_RATE = 0.05
/** The number of outcomes at which the older outcomes lose half of their weight. */
const MAX_OUTCOMES = 200
const PAUSES_MS = [250, 1_000, 4_000, 16_000, 60_000]
/** How long a runner counts as failing without a further failure, because some tasks never end. */
const FAILING_MS = 120_000
/** The range of the time without a new task after which a full runner has stalled. */
export const MIN_STALL_MS = 5_000
const MAX_STALL_MS = 60_000

/** A `probing` runner takes one task, and is then `paused` again. */
export type HealthState = 'healthy' | 'probing' | 'paused'

/** The statistics of this runner's attempts at the tasks of one name. */
interface History {
  running: number
  /** The number of failures since the latest success. */
  streak: number
  failedAt: number
  takenAt: number
  /** A moving average of the durations of the successful attempts. */
  usualMs: number | undefined
  /** The number of tasks that have been taken after a pause, during the streak. */
  probes: number
  pausedUntil: number
  /** The weights of the earlier outcomes, and of the failures among them. */
  outcomes: number
  failures: number
}

/**
 * Makes a runner take fewer tasks while its attempts keep failing. A broken runner fails quickly, so it
 * would otherwise always be the member with room. The runner cannot see whether other members succeed.
 * Instead, an owner that finds no other member that takes the tasks makes it `forgive` the streak.
 *
 *     healthy ── an improbable streak ─► paused ◄── one task ── probing
 *        ▲                                  └── a growing pause ──►┘
 *        └── any success, or `forgive`
 */
export class RunnerHealth {
  private readonly clock: PeerClock
  private readonly changed: () => void
  private readonly byName = new Map<string, History>()
  private readonly timers = new Map<History, () => void>()

  /** `changed` is called when a health state may have changed, except by the passing of `FAILING_MS`. */
  constructor(clock: PeerClock, changed: () => void) {
    this.clock = clock
    this.changed = changed
  }

  healthStateOf(name: string): HealthState {
    const history = this.byName.get(name)
    if (history === undefined || !this.isFailing(history)) return 'healthy'
    return this.clock.now() < history.pausedUntil ? 'paused' : 'probing'
  }

  /** Returns whether this runner has started no task of this name for twice as long as such a task usually takes. */
  hasStalled(name: string): boolean {
    const { takenAt = -Infinity, usualMs = 0 } = this.byName.get(name) ?? {}
    return this.clock.now() - takenAt >= Math.min(Math.max(MIN_STALL_MS, 2 * usualMs), MAX_STALL_MS)
  }

  /** Reports that a place has been reserved for a task. */
  reserved(name: string): void {
    if (this.healthStateOf(name) !== 'probing') return
    const history = this.byName.get(name) as History
    history.probes++
    this.pause(history)
  }

  /** Returns the function to call with the attempt's outcome. */
  started(name: string): (status: StoredOutcome['status']) => void {
    const history = this.byName.get(name) ?? this.create(name)
    // If the first probe succeeds, the streak was caused by its inputs.
    const isUsual = history.probes <= 1
    const takenAt = (history.takenAt = this.clock.now())
    history.running++
    return (status) => {
      const wasFailing = this.isFailing(history)
      history.running--
      if (status === 'completed') {
        const ms = this.clock.now() - takenAt
        history.usualMs = (ms + 3 * (history.usualMs ?? ms)) / 4
        this.endStreak(history, isUsual)
      } else if (status === 'failed') {
        history.streak++
        history.failedAt = this.clock.now()
      }
      if (!wasFailing && this.isFailing(history)) this.pause(history)
    }
  }

  /** Attributes the streak to the inputs, because no other member does better. */
  forgive(name: string): void {
    if (this.healthStateOf(name) !== 'healthy')
      this.endStreak(this.byName.get(name) as History, true)
  }

  close(): void {
    for (const cancel of this.timers.values()) cancel()
  }

  /** Quick failures precede slow successes, so the attempts that are still running count as successes. */
  private isFailing({ streak, running, failedAt, outcomes, failures }: History): boolean {
    if (streak < MIN_STREAK || streak <= 2 * running) return false
    const rate = (failures + INITIAL_RATE) / (outcomes + 1)
    const isImprobable = streak >= MAX_STREAK || rate ** streak <= MAX_CHANCE
    return isImprobable && this.clock.now() - failedAt < FAILING_MS
  }

  /** Only a streak that is `usual` raises the rate of failures that this runner expects. */
  private endStreak(history: History, isUsual: boolean): void {
    const failures = isUsual ? Math.min(history.streak, MAX_STREAK) : 0
    const weight = history.outcomes < MAX_OUTCOMES ? 1 : 0.5
    if (history.streak >= MIN_STREAK) this.changed()
    history.outcomes = weight * history.outcomes + failures + 1
    history.failures = weight * history.failures + failures
    history.streak = history.probes = 0
  }

  private pause(history: History): void {
    const ms = PAUSES_MS[Math.min(history.probes, PAUSES_MS.length - 1)]
    history.pausedUntil = this.clock.now() + ms
    this.timers.get(history)?.()
    this.timers.set(history, this.clock.after(ms, this.changed))
    this.changed()
  }

  private create(name: string): History {
    const times = { failedAt: 0, takenAt: 0, usualMs: undefined, pausedUntil: 0 }
    const history = { running: 0, streak: 0, probes: 0, outcomes: 0, failures: 0, ...times }
    this.byName.set(name, history)
    return history
  }
}
