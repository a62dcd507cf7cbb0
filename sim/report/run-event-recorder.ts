import * as core from '../../lib/membership/core/index.js'
import { FaultRecorder } from '../simulate/faults/fault-recorder.js'
import type { Observer } from '../world/observer.js'
import { isGone, type MeasuredWorld } from '../runs/run-measurements.js'

/** Records that `observer` changed its view of member `subject` from state `from` to state `to`. */
export interface StateChange {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  readonly from: core.Standing
  readonly to: core.Standing
}

interface ProcessEvent {
  readonly atMs: number
  readonly node: number
  readonly up: boolean
  /** The number of earlier state changes, which orders the events within one millisecond. */
  readonly changes: number
}

/**
 * A false positive, in which `observer` declared `subject` faulty while `subject` was still
 * running.
 */
export interface FalseDeath {
  readonly atMs: number
  readonly observer: number
  readonly subject: number
  /** When the observer corrected its view, or when either process exited. */
  untilMs: number
}

/**
 * Records the events of a run for its summary: faults, process starts and exits, and changes in the
 * members' views.
 */
export class RunEventRecorder extends FaultRecorder<MeasuredWorld> implements Observer {
  readonly stateChanges: StateChange[] = []
  /** The times at which processes started or exited. */
  readonly processEvents: ProcessEvent[] = []
  readonly falseDeaths: FalseDeath[] = []
  /**
   * The cases in which an observer currently considers a running member faulty, keyed by `observer
   * × nodes + subject`. The value is undefined if the member really died and has since restarted.
   */
  readonly heldFaulty: Map<number, FalseDeath | undefined> = new Map<
    number,
    FalseDeath | undefined
  >()
  /** The most recent time at which an entry was removed from `heldFaulty`. */
  lastCorrectedMs = 0

  changed(observer: number, subject: number, from: core.Standing, to: core.Standing): void {
    const { world, heldFaulty } = this
    if (from === to) return
    const atMs = world.now
    this.stateChanges.push({ atMs, observer, subject, from, to })
    if (observer === subject || subject >= world.nodes) return
    const pair = observer * world.nodes + subject
    if (to !== core.FAULTY) this.markCorrected([pair])
    else if (!isGone(world, observer, subject)) {
      const falseDeath = { atMs, observer, subject, untilMs: Infinity }
      this.falseDeaths.push(falseDeath)
      heldFaulty.set(pair, falseDeath)
    }
  }

  booted(node: number): void {
    const { world, heldFaulty } = this
    this.processEvents.push({ atMs: world.now, node, up: true, changes: this.stateChanges.length })
    for (const other of world.running()) {
      if (world.standing(other, node) === core.FAULTY)
        heldFaulty.set(other * world.nodes + node, undefined)
    }
  }

  ended(node: number): void {
    const { nodes, now } = this.world
    this.processEvents.push({ atMs: now, node, up: false, changes: this.stateChanges.length })
    const fault = this.faultSpans.at(-1)
    if (fault?.fromMs === now) fault.ended.push(node)
    const isAbout = (pair: number): boolean => {
      return Math.floor(pair / nodes) === node || pair % nodes === node
    }
    this.markCorrected([...this.heldFaulty.keys()].filter(isAbout))
  }

  private markCorrected(pairs: readonly number[]): void {
    const { heldFaulty, world } = this
    for (const pair of pairs.filter((one) => heldFaulty.has(one))) {
      const falseDeath = heldFaulty.get(pair)
      if (falseDeath !== undefined) falseDeath.untilMs = world.now
      heldFaulty.delete(pair)
      this.lastCorrectedMs = world.now
    }
  }
}
