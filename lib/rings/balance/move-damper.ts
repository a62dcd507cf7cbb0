import type { Reading } from './imbalance-detector.js'
import { GOAL } from './offer-planner.js'

/** For each level of damping, how long an excess of load must last before slots move. */
const PATIENCE_MS = [0, 20_000, 60_000, 150_000, 300_000]
/** A move restarts the tasks that run on a slot's owner, so such a slot waits this much longer. */
const TASK_PATIENCE_MS = 60_000
/** Moves have paid if their gain lasts this much longer than the wait for them. */
const LASTING_MS = 90_000
/** A member that falls below this part of its fair share has given away slots for a burst. */
const UNDERLOADED = 0.85
/** A member that was within the first multiple of its floor and exceeds the second has lost its gain. */
const [RELIEVED, OVERLOADED_AGAIN] = [1.14, 1.3]
/** The time without a futile move or a passing excess after which this member's level returns to 0. */
const QUIET_MS = 300_000

/** The moves with which this member has answered one excess of load. */
interface Correction {
  /** The level at the first offer. Corrections that fail together therefore raise the level only once. */
  readonly level: number
  readonly paysAt: number
  hasRelieved: boolean
}

/**
 * Makes moves rarer while they do not pay. Load that comes in bursts has gone by the time that slots
 * have moved for it, so each such correction raises the time for which the next excess must last. Members
 * publish their levels and obey the highest, because the next burst may hit another member.
 */
export class MoveDamper {
  /** The level that this member publishes. */
  level = 0
  private ringLevel = 0
  private quietAt = 0
  private excessSince = Infinity
  private isHoldingBack = false
  private correction: Correction | undefined

  /** After a change of the members, moves are needed whatever the earlier moves have achieved. */
  membersChanged(): void {
    this.level = 0
    this.isHoldingBack = false
    this.correction = undefined
  }

  update(now: number, reading: Reading, levelOfOthers: number): void {
    if (now >= this.quietAt) this.level = 0
    this.judgeCorrection(now, reading)
    this.ringLevel = Math.min(Math.max(this.level, levelOfOthers), PATIENCE_MS.length - 1)
    this.excessSince = Math.min(this.excessSince, now)
    if (reading.load > GOAL * reading.floor) return
    // An excess that has passed without a move shows that the bursts continue.
    if (this.isHoldingBack) this.raise(now, this.ringLevel)
    this.isHoldingBack = false
    this.excessSince = Infinity
  }

  /** Returns whether the excess has lasted long enough. Call it only if the member wants to offer slots. */
  permitsOffer(now: number): boolean {
    this.isHoldingBack = this.spareMs(now) < 0
    return !this.isHoldingBack
  }

  permitsTaskRestart(now: number): boolean {
    return this.spareMs(now) >= TASK_PATIENCE_MS
  }

  offered(now: number): void {
    const level = this.ringLevel
    this.correction ??= { level, paysAt: now + PATIENCE_MS[level] + LASTING_MS, hasRelieved: false }
  }

  private spareMs(now: number): number {
    return now - this.excessSince - PATIENCE_MS[this.ringLevel]
  }

  private judgeCorrection(now: number, { load, fairShare, floor }: Reading): void {
    const { correction } = this
    if (correction === undefined) return
    correction.hasRelieved ||= load <= RELIEVED * floor
    const isBack = correction.hasRelieved && load > OVERLOADED_AGAIN * floor
    const isFutile = isBack || load < UNDERLOADED * fairShare
    if (isFutile) this.raise(now, correction.level + 1)
    if (isFutile || now >= correction.paysAt) this.correction = undefined
  }

  private raise(now: number, level: number): void {
    this.level = Math.max(this.level, level)
    this.quietAt = now + QUIET_MS
  }
}
