import { EMPTY_PLAN, type Fault } from '../../plans/plan.js'
import {
  type AppliedFault,
  appliedFaults,
  describeNodes,
  hadEffect,
} from '../faults/fault-descriptions.js'
import { FaultRecorder } from '../faults/fault-recorder.js'
import { cutOff, exceeds, labelOf } from './plan-gaps.js'
import type { RollingDeployer } from './rolling-deployer.js'
import type { Gap } from './usage-warnings.js'
import type { UserProcessManager } from './user-process-manager.js'

const skipped = (message: string): Gap => ({ code: 'GYRE_FAULT_SKIPPED', message })
/** A plan is copied and shortened on its way to a run, so its faults lose their identity. */
const keyOf = ({ kind, atMs }: Fault): string => `${kind} ${atMs}`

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

  /** Finds the faults that were not due yet when the test finished. */
  *earlyEndGaps(): Generator<Gap> {
    const { now } = this.world
    const missed = this.planned.find(({ atMs }) => now < atMs && atMs <= this.durationMs)
    if (missed === undefined) return
    yield skipped(
      `the test ended at ${now} ms, before ${labelOf(missed)}; send requests until world.now reaches durationMs, and then await world.healed()`,
    )
  }

  /** Checks only the faults that a user has written, because random faults often miss. */
  *gapsOf(written: readonly Fault[]): Generator<Gap> {
    const keys = new Set(written.map(keyOf))
    const plan = { ...EMPTY_PLAN, faults: this.planned }
    const applied = new Map<object, AppliedFault>(
      appliedFaults(this.recorder.faultSpans, { plan }).map((one) => [
        one.fault.planned ?? one.fault,
        one,
      ]),
    )
    const dueMs = Math.min(this.world.now, this.durationMs)
    for (const fault of this.planned) {
      if (!keys.has(keyOf(fault)) || fault.atMs > dueMs) continue
      const begun = applied.get(fault)
      if (begun !== undefined) yield* this.shortfalls(fault, begun)
      // A trigger with a time limit is meant to be skipped if no write matches.
      else if (fault.atMs < this.world.now && fault.trigger?.withinMs === undefined)
        yield skipped(
          `${labelOf(fault)} never began, because no write matched its trigger; check the trigger, or set its withinMs if the fault is optional`,
        )
    }
  }

  private *shortfalls(fault: Fault, begun: AppliedFault): Generator<Gap> {
    const { durationMs } = this
    const { kind, atMs, forMs } = fault
    const { fromMs } = begun.faultSpan
    const label = labelOf(fault)
    const left = kind === 'deploy' && forMs === undefined && this.deployer.cancelled.get(fromMs)
    if (left) {
      const nodes = describeNodes(left, this.world.nodes)
      yield cutOff(`${label} has yet to replace ${nodes}`, durationMs)
    } else if (!hadEffect(begun)) {
      const remedy = kind === 'majorities' ? 'list more nodes' : 'check which processes run then'
      yield skipped(`${label} had no effect; ${remedy}`)
    } else if (begun.fault.planned && Number(forMs) < durationMs - atMs) {
      // `planGaps` cannot know how long a trigger waits.
      if (exceeds(forMs, durationMs - fromMs))
        yield cutOff(`${label} was triggered at ${fromMs} ms to last ${forMs} ms`, durationMs)
    }
  }
}
