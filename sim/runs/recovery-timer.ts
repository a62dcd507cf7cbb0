import * as core from '../../lib/core/index.js'
import type { CheckedWorld } from '../checks/index.js'
import { PARTITIONING_FAULTS } from '../plans/plan.js'

/** Measures how long members need to see each other alive once the last fault that parted them has ended. */
export class RecoveryTimer {
  private readonly world: CheckedWorld
  /** How many such faults there are now. */
  private activeFaults = 0
  /** When the last one ended, and when all saw each other after it; in virtual milliseconds. */
  private endedMs: number | undefined
  private healedMs: number | undefined

  constructor(world: CheckedWorld) {
    this.world = world
  }

  fault(name: string, begins: boolean): void {
    if (!PARTITIONING_FAULTS.has(name)) return
    this.activeFaults += begins ? 1 : -1
    this.endedMs = this.activeFaults === 0 ? this.world.now : undefined
    this.healedMs = undefined
  }

  second(): void {
    if (this.endedMs === undefined || this.healedMs !== undefined) return
    if (areAlive(this.world)) this.healedMs = this.world.now
  }

  /** Whether they do not all see each other, though no fault parts them any more. */
  get isOpen(): boolean {
    return this.endedMs !== undefined && this.healedMs === undefined
  }

  /** The time so far, if they do not all see each other yet; undefined: no fault has parted them. */
  get ms(): number | undefined {
    if (this.endedMs === undefined) return undefined
    return (this.healedMs ?? this.world.now) - this.endedMs
  }
}

/** Whether all members that run and are not leaving hold each other alive. */
function areAlive(world: CheckedWorld): boolean {
  const up = world.running().filter((index) => world.truth.leaving[index] === 0)
  const counts = new Map<string, number>()
  for (const index of up) {
    const name = world.clusterOf(index)
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return up.every((index) => {
    const { started, liveCount } = world.engine(index)
    const count = counts.get(world.clusterOf(index)) as number
    if (!started || liveCount < count) return false
    // It may hold others alive that are not.
    return liveCount === count || up.every((other) => isAlive(world, index, other))
  })
}

function isAlive(world: CheckedWorld, observer: number, subject: number): boolean {
  const isOurs = world.clusterOf(observer) === world.clusterOf(subject)
  return !isOurs || world.standing(observer, subject) === core.ALIVE
}
