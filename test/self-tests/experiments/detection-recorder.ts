import * as core from '../../../lib/membership/core/index.js'
import type { Observer } from '../../../sim/world/observer.js'
import type { WorldOptions } from '../../../sim/world/world-options.js'
import { World } from '../../../sim/world/world.js'

/** Creates a simulated cluster, and records when each member is declared faulty. */
export class DetectionRecorder implements Observer {
  readonly world: World
  /** For each member, the times in milliseconds at which other members marked it as faulty. */
  private readonly faulty = new Map<number, number[]>()
  /**
   * How often a healthy member was declared faulty. `falseDeathsSeenByHealthy` counts only the
   * cases in which the observer was healthy too.
   */
  falseDeaths = 0
  falseDeathsSeenByHealthy = 0
  /**
   * Members that the experiment pauses or isolates on purpose. Declaring them faulty is not a false
   * positive.
   */
  readonly anomalous: Set<number> = new Set<number>()

  constructor(options: WorldOptions) {
    this.world = new World({ ...options, observers: [this, ...(options.observers ?? [])] })
  }

  changed(observer: number, subject: number, from: core.Standing, to: core.Standing): void {
    if (observer === subject || from === to) return
    if (to !== core.FAULTY) return
    recordTime(this.faulty, subject, this.world.time)
    const gone = this.world.truth.up[subject] === 0 || this.anomalous.has(subject)
    if (gone) return
    this.falseDeaths++
    if (!this.anomalous.has(observer)) this.falseDeathsSeenByHealthy++
  }

  /** Discards the recorded times for a member that is about to restart. */
  forget(subject: number): void {
    this.faulty.delete(subject)
  }

  /** Returns the seconds from `sinceMs` until the member was first declared faulty, or NaN if it never was. */
  firstFaulty(subject: number, sinceMs: number): number {
    return (Number(this.faulty.get(subject)?.[0]) - sinceMs) / 1_000
  }

  /**
   * Returns the time in seconds from `sinceMs` until `observers` nodes had declared the member
   * faulty. Returns NaN if too few nodes have done so.
   */
  fullyFaulty(subject: number, sinceMs: number, observers: number): number {
    const times = this.faulty.get(subject) ?? []
    return times.length < observers ? NaN : (Math.max(...times) - sinceMs) / 1_000
  }
}

function recordTime(map: Map<number, number[]>, key: number, timeUs: number): void {
  const times = map.get(key)
  if (times === undefined) map.set(key, [timeUs / 1_000])
  else times.push(timeUs / 1_000)
}
