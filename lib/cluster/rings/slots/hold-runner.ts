import { type Runtime, sleep } from '../../../runtime/index.js'
import type { RingSettings } from '../options/ring-settings.js'
import type { HandlerTimes } from './handler-times.js'
import {
  type HoldMoment,
  MIN_HOLD_MS,
  hasLongRuns,
  holdMsOf,
  isAwaited,
  nextStep,
} from './run-holds.js'
import type { SlotAdmissionGate } from './slot-admission-gate.js'

/** A longer hold does not occupy one of the turns in which slots send their state. */
const MAX_HOLD_IN_TURN_MS = 250
/** The time that quick runs get after the others have been given up. */
const LAST_HOLD_MS = 100
/** The time within which a handoff starts again with another receiver. */
export const REDIRECT_MS = 1_000

interface HoldRunnerDeps extends Pick<RingSettings, 'drainMs' | 'isDrainMsSet'> {
  readonly leaveMs: () => number
  readonly runtime: Runtime
  readonly times: HandlerTimes
}

/** Performs the steps of `nextStep` for one ring's slots. In each method, `since` is the time at which the drain began. */
export class HoldRunner {
  /** The time at which a leave gives up all runs, so that their slots can still move with their state. */
  leaveEndsAt: number = Infinity
  /** The latest value of `leaveEndsAt`, which is earlier only if the hooks need more time. */
  latestLeaveEndsAt: number = Infinity
  /** The time at which a withdrawal gives up all runs. It advances while slots keep moving. */
  withdrawalEndsAt: number = Infinity
  /** The number of slots that are waiting for their runs. */
  waitingCount = 0
  private readonly deps: HoldRunnerDeps

  constructor(deps: HoldRunnerDeps) {
    this.deps = deps
  }

  /** The time at which all runs are given up. */
  get endsAt(): number {
    return Math.min(this.leaveEndsAt, this.withdrawalEndsAt)
  }

  /** How long a slot with hooks is held in its turn to send its state. */
  get turnMs(): number {
    const holdMs = holdMsOf(this.deps.times)
    return holdMs > MAX_HOLD_IN_TURN_MS ? MIN_HOLD_MS : holdMs
  }

  /** Whether a slot whose state cannot be sent may stay on this member. */
  get mayKeepSlots(): boolean {
    return this.leaveEndsAt === Infinity && this.deps.runtime.now() < this.withdrawalEndsAt
  }

  /** Whether a `release` hook that has exceeded `drainMs` is still awaited. A leave treats it like a run. */
  get awaitsSlowHooks(): boolean {
    const { isDrainMsSet, runtime } = this.deps
    const endsAt = Math.min(this.latestLeaveEndsAt, this.withdrawalEndsAt)
    return this.mayKeepSlots || (!isDrainMsSet && runtime.now() < endsAt)
  }

  private get moment(): HoldMoment {
    const { drainMs, isDrainMsSet, leaveMs, runtime, times } = this.deps
    const [{ leaveEndsAt, endsAt }, { longestMs }, now] = [this, times, runtime.now()]
    return { now, drainMs, isDrainMsSet, leaveMs: leaveMs(), longestMs, leaveEndsAt, endsAt }
  }

  /** Performs the step `serve`. Resolves with false if the earlier runs continue. */
  async serve(
    gate: SlotAdmissionGate,
    since: number,
    isCancelled: () => boolean,
  ): Promise<boolean> {
    // The requests that wait for the slot to open would be the next earlier runs.
    if (!gate.isOpen && holdMsOf(this.deps.times) > MAX_HOLD_IN_TURN_MS) return false
    const drain = { since, runs: () => gate.runs(), earlierBy: this.deps.runtime.now() }
    return this.waitForEarlierRuns(
      gate,
      () => isCancelled() || nextStep(drain, this.moment).name !== 'serve',
    )
  }

  /** Performs the step `hold`. The slot then stays held, and any run that continues has been given up. */
  async hold(gate: SlotAdmissionGate, since: number, isCancelled: () => boolean): Promise<void> {
    const drain = { since, runs: () => gate.runs() }
    this.waitingCount++
    await gate.hold(() => {
      const step = nextStep(drain, this.moment)
      gate.setPassMs(step.name === 'hold' ? step.passMs : 0)
      return isCancelled() || step.name !== 'hold'
    })
    this.waitingCount--
    if (!isCancelled()) await gate.quiesce(this.deps.runtime.now() + LAST_HOLD_MS)
  }

  /**
   * Awaits a slot's turn to send its state. Long runs cause all busy slots to be held concurrently, so the
   * wait can be long too, and quick work keeps passing until the turn has come.
   */
  async awaitTurn<T>(gate: SlotAdmissionGate, turn: Promise<T>): Promise<T> {
    const { runtime } = this.deps
    const since = runtime.now()
    if (!gate.isParked || since >= this.endsAt || !hasLongRuns(gate, this.moment)) return turn
    gate.setPassMs(MAX_HOLD_IN_TURN_MS)
    await turn
    gate.setPassMs(0)
    await gate.waitForRunsSince(since, runtime.now() + 2 * MAX_HOLD_IN_TURN_MS)
    return turn
  }

  /** Prolongs the opening of a slot that must move on, or the next handoff would wait for its held requests. */
  holdUntilRedirected(opening: Promise<unknown> | undefined): Promise<unknown> | undefined {
    if (this.deps.times.longestMs < REDIRECT_MS) return opening
    return Promise.all([opening, sleep(this.deps.runtime, REDIRECT_MS)])
  }

  /** Waits for the runs in progress, until a drain that starts now would give them up. */
  waitWithoutHold(gate: SlotAdmissionGate): Promise<boolean> {
    const since = this.deps.runtime.now()
    return this.waitForEarlierRuns(gate, () => !this.isAwaited(gate, since, since))
  }

  /** See the function `isAwaited`. */
  isAwaited(gate: SlotAdmissionGate, since: number, startedBy?: number): boolean {
    return isAwaited({ since, runs: () => gate.runs() }, this.moment, startedBy)
  }

  private async waitForEarlierRuns(
    gate: SlotAdmissionGate,
    isOver: () => boolean,
  ): Promise<boolean> {
    const { runtime, times } = this.deps
    const startedAt = runtime.now()
    this.waitingCount++
    const haveFinished = await gate.waitForEarlierRuns(isOver)
    this.waitingCount--
    // This is the only measurement of `ring.run`.
    if (haveFinished) times.record(runtime.now() - startedAt)
    return haveFinished
  }
}
