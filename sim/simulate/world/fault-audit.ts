import { EMPTY_PLAN, type Fault } from '../../plans/plan.js'
import {
  type AppliedFault,
  appliedFaults,
  describeNodes,
  hadEffect,
} from '../faults/fault-descriptions.js'
import { FaultRecorder } from '../faults/fault-recorder.js'
import { orAllow } from '../context/omissions.js'
import type { RollingDeployer } from './rolling-deployer.js'
import type { UserProcessManager } from './user-process-manager.js'
import { labelOf } from './written-plan.js'

/** A plan is copied and shortened on its way to a run, so its faults lose their identity. */
function keyOf({ kind, atMs, nodes, trigger }: Fault): string {
  return JSON.stringify([kind, atMs, nodes, trigger?.on, trigger?.text, trigger?.withinMs])
}

/** Compares the faults that a run has applied with its plan. */
export class FaultAudit {
  private readonly world: UserProcessManager
  private readonly deployer: RollingDeployer
  private readonly planned: readonly Fault[]
  private readonly durationMs: number
  private readonly recorder: FaultRecorder<UserProcessManager>

  constructor(
    world: UserProcessManager,
    deployer: RollingDeployer,
    planned: readonly Fault[],
    durationMs: number,
  ) {
    this.world = world
    this.deployer = deployer
    this.planned = planned
    this.durationMs = durationMs
    this.recorder = new FaultRecorder(world)
    world.observe(this.recorder)
  }

  /** Describes the part of the plan that was not due yet when the test finished, if there is one. */
  findEarlyEnd(): string | undefined {
    const { now, nodes } = this.world
    const missed = this.planned.find(({ atMs }) => this.isPending(atMs) && atMs <= this.durationMs)
    const { unreplaced } = this.deployer
    if (missed === undefined && unreplaced.length === 0) return undefined
    const next = missed
      ? labelOf(missed)
      : `a deploy had replaced ${describeNodes(unreplaced, nodes)}`
    return `the test ended at ${now} ms, before ${next}; send requests until the last fault, and then await world.healed()${orAllow('early-end')}`
  }

  /**
   * Describes the first written fault that has not happened as written, if there is one. Random faults
   * often miss, so only a sweep checks them.
   */
  findMissedFault(written: readonly Fault[]): string | undefined {
    if (written.length === 0) return undefined
    const originals = new Map(written.map((fault) => [keyOf(fault), fault]))
    const plan = { ...EMPTY_PLAN, faults: this.planned }
    const applied = new Map<object, AppliedFault>(
      appliedFaults(this.recorder.faultSpans, { plan }).map((one) => [
        one.fault.planned ?? one.fault,
        one,
      ]),
    )
    const hasRandomFaults = this.planned.some((fault) => !originals.has(keyOf(fault)))
    for (const fault of this.planned) {
      const original = originals.get(keyOf(fault))
      if (original === undefined || this.isPending(fault.atMs)) continue
      const problem = this.problemOf(original, applied.get(fault), hasRandomFaults)
      if (problem !== undefined) return `${labelOf(fault)} ${problem}${orAllow('missed-faults')}`
    }
    return undefined
  }

  /** The events of the plan precede the test's timers, but a test can finish before the first event. */
  private isPending(atMs: number): boolean {
    return this.world.events === 0 || this.world.time < Math.round(1_000 * atMs)
  }

  private problemOf(
    fault: Fault,
    begun: AppliedFault | undefined,
    hasRandomFaults: boolean,
  ): string | undefined {
    const { kind, forMs = Infinity, trigger } = fault
    if (begun === undefined) {
      // A trigger with a time limit is meant to be skipped if no write matches.
      if (trigger?.withinMs !== undefined) return undefined
      return 'never began, because no write matched its trigger; check the trigger, set its withinMs to make the fault optional'
    }
    if (!hadEffect(begun)) {
      if (kind === 'majorities') return 'had no effect; list more nodes'
      // A random fault may have stopped or started the process first, which only a sweep can judge.
      return hasRandomFaults ? undefined : 'had no effect; check which processes run then'
    }
    const { fromMs } = begun.faultSpan
    if (forMs === Infinity || fromMs + Number(forMs) <= this.durationMs) return undefined
    return `was triggered at ${fromMs} ms to last ${forMs} ms, but all faults end at ${this.durationMs} ms; increase durationMs`
  }
}
