import * as core from '../../lib/core/index.js'
import type { Observer } from '../world/observer.js'
import type { WorldOptions } from '../world/world-options.js'
import { World } from '../world/world.js'

/** A world that records when each member was held suspect, and faulty. */
export class DetectionRecorder implements Observer {
  readonly world: World
  /** Of each subject: the times in ms at which observers came to hold it suspect, and faulty. */
  private readonly suspects = new Map<number, number[]>()
  private readonly faulty = new Map<number, number[]>()
  /**
   * How often a member that was up and not `anomalous` was held faulty; and how often by such an
   * observer.
   */
  falseDeaths = 0
  falseDeathsSeenByHealthy = 0
  /** Members that the experiment stalls or cuts off: their deaths are not false. */
  readonly anomalous: Set<number> = new Set<number>()

  constructor(options: WorldOptions) {
    this.world = new World({ ...options, observers: [this, ...(options.observers ?? [])] })
  }

  changed(observer: number, subject: number, from: core.Standing, to: core.Standing): void {
    if (observer === subject || from === to) return
    if (to === core.SUSPECT) recordTime(this.suspects, subject, this.world.time)
    if (to !== core.FAULTY) return
    recordTime(this.faulty, subject, this.world.time)
    const gone = this.world.truth.up[subject] === 0 || this.anomalous.has(subject)
    if (gone) return
    this.falseDeaths++
    if (!this.anomalous.has(observer)) this.falseDeathsSeenByHealthy++
  }

  /** Forgets what was seen of a member, since it starts again. */
  forget(subject: number): void {
    this.suspects.delete(subject)
    this.faulty.delete(subject)
  }

  /** Seconds from a time in ms to the first suspicion; NaN: there was none. */
  firstSuspect(subject: number, sinceMs: number): number {
    return (Number(this.suspects.get(subject)?.[0]) - sinceMs) / 1_000
  }

  firstFaulty(subject: number, sinceMs: number): number {
    return (Number(this.faulty.get(subject)?.[0]) - sinceMs) / 1_000
  }

  /** Seconds until the last of `observers` members held it faulty; NaN: not all do. */
  fullyFaulty(subject: number, sinceMs: number, observers: number): number {
    const times = this.faulty.get(subject) ?? []
    return times.length < observers ? NaN : (Math.max(...times) - sinceMs) / 1_000
  }

  /** The sum of a counter over all nodes that are up. */
  total(counter: keyof core.Counters): number {
    const { world } = this
    return world.running().reduce((sum, index) => sum + world.engine(index).counters[counter], 0)
  }
}

function recordTime(map: Map<number, number[]>, key: number, timeUs: number): void {
  const times = map.get(key)
  if (times === undefined) map.set(key, [timeUs / 1_000])
  else times.push(timeUs / 1_000)
}
