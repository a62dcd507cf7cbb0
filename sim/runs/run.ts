import {
  SafetyCheckRunner,
  isLoaded,
  LIVENESS,
  hasBusyRing,
  settleBoundMs,
  SituationCoverageTracker,
  type RunSummary,
  type SettleCondition,
  type Violation,
} from '../checks/index.js'
import { FaultScheduler } from '../scenarios/fault-scheduler.js'
import { checkEngineFault } from '../scenarios/program-faults.js'
import { SimulatedRing } from '../world/rings/simulated-ring.js'
import { BounceCheck } from '../checks/rings/bounce-check.js'
import { OwnershipHistory } from '../checks/rings/ownership-history.js'
import { RingInvariantCheck } from '../checks/rings/ring-invariant-check.js'
import type { Report } from '../checks/rings/slot-ownership-check.js'
import { longestOf } from '../plans/figures.js'
import type { Plan } from '../plans/plan.js'
import { bugNamed } from './catalogue.js'
import type { Observer } from '../world/observer.js'
import type { WorldOptions } from '../world/world-options.js'
import { World } from '../world/world.js'
import { FailoverTimer } from './failover-timer.js'
import { RunMeasurements, type MeasuredWorld } from './run-measurements.js'
import { gateViolations, type Outcome } from './outcome.js'
import { extrasOf, playPrelude } from './play-prelude.js'
import type { Prelude } from '../plans/prelude.js'
import { separationCheck } from '../checks/separation-check.js'
import { problemsAfterPrelude, steadyStateConditions } from './steady-state.js'
import { TimingCheck } from '../checks/rings/timing-check.js'
import { whyNotConverged } from '../checks/rings/ring-convergence.js'

/** Options for `run`. */
export interface RunOptions {
  /** @internal Creates additional observers for the run's simulated world. */
  readonly observers?: (world: MeasuredWorld) => readonly Observer[]
  /** @internal Whether to record who owns the slots over time, for the report. */
  readonly recordsRings?: boolean
  /** @internal */
  readonly scheduler?: WorldOptions['scheduler']
  /** @internal */
  readonly layout?: WorldOptions['layout']
  /** @internal */
  readonly idOf?: WorldOptions['idOf']
  /**
   * Upper limits on the metrics, keyed by name. A metric that exceeds its limit, or that the run
   * does not measure, is reported as a violation.
   */
  readonly expect?: Readonly<Record<string, number>>
  /**
   * The run stops as soon as one of the checks named here fails. The metrics of a stopped run are
   * incomplete.
   */
  readonly until?: readonly string[]
}

/** Number of probe periods over which the idle traffic is measured. */
const IDLE_PERIODS = 10
/** Maximum number of times to measure the idle traffic while waiting for it to return to normal. */
const MAX_IDLE_MEASUREMENTS = 3

/** Interval between checks of slot ownership, in milliseconds. */
const RING_CHECK_INTERVAL_MS = 100

/**
 * Returns true if the plan lets corrupted datagrams reach the nodes. Such a run uses only the
 * checks that must pass despite corruption.
 */
function corruptsDatagrams(plan: Plan): boolean {
  return plan.faults.some(({ kind, with: w }) => kind === 'truncate' || w?.checksum === 'none')
}

/**
 * Whether the plan contains only graceful joins and leaves. If so, no slot may ever be without an
 * owner.
 */
function hasOnlyPlannedChanges({ faults, start, network }: Plan): boolean {
  const planned = faults.every(({ kind }) => kind === 'withdraw' || kind === 'join')
  return planned && start === 'together' && (network.loss ?? 0) === 0
}

/**
 * Runs a plan in two phases: first its faults, and then a fault-free period in which the cluster
 * must reach a steady state. Safety is checked throughout, and liveness at the end. The same plan
 * and seed always produce the same outcome.
 *
 * @example
 * const { verdict, figures } = run(planOf(scenario({ name: 'calm', nodes: 5 }).build(), 1), 1)
 */
export function run(plan: Plan, seed: number, options: RunOptions = {}): Outcome {
  for (const fault of plan.faults) checkEngineFault(fault)
  const unplant = plan.plant === undefined ? undefined : bugNamed(plan.plant).plant()
  try {
    return new ScenarioRunner(plan, seed, options).perform()
  } finally {
    unplant?.()
  }
}

/** Executes one plan: sets up the world and its checks, injects the faults, and builds the outcome. */
class ScenarioRunner {
  private readonly plan: Plan
  private readonly seed: number
  private readonly world: World
  private readonly checks: SafetyCheckRunner
  private readonly owners: SimulatedRing | undefined
  private readonly ringCheck: RingInvariantCheck | undefined
  private readonly timing: TimingCheck | undefined
  private failover: FailoverTimer | undefined
  private readonly measures: RunMeasurements
  private readonly sometimes: SituationCoverageTracker
  private readonly faults: FaultScheduler
  /** Whether the fault injection phase has ended. */
  private faultsEnded = false
  private readonly liveness: Violation[] = []
  private readonly expect: Readonly<Record<string, number>>
  private readonly until: readonly string[]
  private readonly observers: RunOptions['observers']
  private isInPrelude = false
  /** When the warm-up phase (the prelude) ended, in virtual milliseconds. */
  private startMs = 0

  constructor(plan: Plan, seed: number, options: RunOptions) {
    const { nodes, profile, protocol, network, start, clusters, hosts, seeds } = plan
    this.plan = plan
    this.seed = seed
    const { scheduler, layout, idOf, expect = {}, until = [] } = options
    this.expect = expect
    this.until = until
    this.world = new World({
      nodes,
      seed,
      profile,
      protocol,
      // Packet loss is disabled during the warm-up phase, and is enabled when that phase ends.
      network: plan.prelude ? { ...network, loss: 0, lossUntilMs: undefined } : network,
      extras: plan.prelude && extrasOf(plan.prelude),
      start,
      seeds,
      hosts: hosts > 0 ? hosts : undefined,
      clusterOf: clusters > 1 ? (index) => `cluster-${index % clusters}` : undefined,
      scheduler,
      layout,
      idOf,
    })
    this.faults = new FaultScheduler(this.world, (finish) => this.awaitSettled(finish))
    this.checks = new SafetyCheckRunner(this.world, corruptsDatagrams(plan))
    this.owners = plan.ring && new SimulatedRing(this.world, plan.ring, plan.members)
    if (plan.checksTiming) {
      this.timing = new TimingCheck(this.world, plan, this.owners, this.reportLiveness)
      this.world.observe(this.timing)
      this.owners?.observe(this.timing)
    }
    if (plan.ring?.balance) {
      const bounces = new BounceCheck(this.checks.report)
      this.world.observe(bounces)
      this.owners?.observe(bounces)
    }
    this.measures = new RunMeasurements(this.world, expect)
    if (this.owners) {
      const { mode, slots } = this.owners.plan
      const { limits, rings } = this.measures
      if (options.recordsRings) rings.push(new OwnershipHistory('the ring', mode, slots, 0))
      this.ringCheck = new RingInvariantCheck(
        this.owners,
        this.checks.report,
        hasOnlyPlannedChanges(plan),
        !!plan.prelude,
        this.timing?.keepsSlots,
        { limits, history: rings[0] },
      )
      this.owners.observe(this.ringCheck)
    }
    this.sometimes = new SituationCoverageTracker(this.world)
    this.observers = options.observers
  }

  perform(): Outcome {
    const { plan, world } = this
    if (plan.prelude === undefined) this.startMeasuring()
    if (plan.start === 'empty') for (let i = 0; i < plan.clusters; i++) world.boot(i)
    try {
      if (plan.prelude !== undefined) this.runPrelude(plan.prelude)
      plan.faults.forEach((fault, salt) => {
        this.faults.schedule({ ...fault, atMs: this.startMs + fault.atMs }, salt)
      })
      this.advance(plan.durationMs)
      if (this.hasFound()) return this.outcome()
      this.timing?.end()
      this.heal()
      this.checkLiveness()
    } catch (error) {
      const what = String(error)
      this.checks.report('S17', -1, -1, `the run threw ${what}`)
    }
    return this.outcome()
  }

  private startMeasuring(): void {
    const { world, owners } = this
    world.observe(this.measures)
    if (owners !== undefined) {
      this.failover = new FailoverTimer(owners, this.measures.limits)
      world.observe(this.failover)
      owners.observe(this.failover)
    }
    if (world.nodes <= 256) world.observe(this.sometimes)
    for (const observer of this.observers?.(world) ?? []) world.observe(observer)
  }

  /**
   * Runs the warm-up phase with the safety checks enabled. Metrics and reports exclude this phase.
   */
  private runPrelude(prelude: Prelude): void {
    const { plan, world, owners, checks } = this
    world.observeAll(separationCheck(world, checks.report))
    this.isInPrelude = true
    try {
      playPrelude(world, prelude, (ms) => this.advance(ms))
      const unmet = (): string[] => problemsAfterPrelude(world, owners)
      this.advance(settleBoundMs(world), () => unmet().length === 0)
      for (const what of unmet()) {
        this.liveness.push({ check: 'L15', atMs: world.now, observer: -1, subject: -1, what })
      }
    } finally {
      this.isInPrelude = false
      this.startMs = world.now
      this.startMeasuring()
    }
    this.measures.skipTraffic()
    this.measures.limits.clear()
    this.ringCheck?.endPrelude(hasOnlyPlannedChanges(plan))
    const { loss = 0, lossUntilMs } = plan.network
    world.network.loss = loss
    if (lossUntilMs !== undefined) world.at(this.startMs + lossUntilMs, () => world.network.calm())
  }

  /**
   * Calls `finish` once all views have stayed unchanged for three times the maximum suspicion
   * timeout.
   */
  private awaitSettled(finish: () => void): void {
    const { world, measures } = this
    const { periodMs, suspicionMult, suspicionMaxMult } = world.protocol
    const longest =
      suspicionMult * suspicionMaxMult * Math.max(1, Math.log10(world.nodes)) * periodMs
    const look = (): void => {
      if (this.faultsEnded) return
      if (world.now - measures.changedAtMs < 3 * longest) world.after(1_000_000, look)
      else finish()
    }
    world.after(1_000_000, look)
  }

  /** Whether one of the checks in the `until` option has failed. */
  private hasFound(): boolean {
    return this.checks.violations.some(({ check }) => this.until.includes(check))
  }

  /** Advances virtual time by up to `ms`, and runs the per-second checks and measurements. */
  private advance(ms: number, until: () => boolean = () => false): void {
    const { world } = this
    const end = world.time + ms * 1_000
    while (world.time < end && !until() && !this.hasFound()) {
      this.advanceSecond(Math.min(1_000, (end - world.time) / 1_000))
      this.checks.second()
      this.owners?.second()
      this.ringCheck?.second()
      this.timing?.second()
      if (this.isInPrelude) continue
      this.measures.second()
      if (world.nodes <= 256) this.sometimes.second()
    }
  }

  /**
   * Advances virtual time by up to one second. If there is a ring, slot ownership is checked after
   * each short step.
   */
  private advanceSecond(ms: number): void {
    const { world, ringCheck } = this
    if (ringCheck === undefined) return world.run(ms)
    for (let left = ms; left > 0; left -= RING_CHECK_INTERVAL_MS) {
      world.run(Math.min(left, RING_CHECK_INTERVAL_MS))
      ringCheck.sample()
    }
  }

  private heal(): void {
    this.faultsEnded = true
    this.faults.heal()
    this.owners?.stopLoad()
    this.world.network.heal()
    this.sometimes.healed()
  }

  private checkLiveness(): void {
    const { plan, world } = this
    const healedMs = world.now
    const waitMs = plan.ring?.minorityWaitMs ?? 0
    const boundMs = plan.settleMs > 0 ? plan.settleMs : settleBoundMs(world) + waitMs
    const restedMs: Record<SettleCondition, number> = {
      alive: -1,
      equal: -1,
      quiet: -1,
      well: -1,
      owned: -1,
    }
    // A ring whose leases are too short to be renewed in time never settles.
    const owners = this.timing?.keepsSlots === false ? undefined : this.owners
    const look = (): boolean => {
      const now = steadyStateConditions(world, owners)
      for (const rest of Object.keys(now) as SettleCondition[]) {
        if (!now[rest]) restedMs[rest] = -1
        else if (restedMs[rest] < 0) restedMs[rest] = world.now - healedMs
      }
      return Object.values(now).every(Boolean)
    }
    this.advance(boundMs, look)
    look()
    const crashMs = this.measures.detectionMs()
    let quiet = this.quiet()
    // Measure again if traffic is still high, because members may still be reconciling slot
    // ownership after a recent fault.
    const attempts = hasBusyRing(plan) ? 1 : MAX_IDLE_MEASUREMENTS
    for (let i = 1; i < attempts && isLoaded(quiet); i++) quiet = this.quiet()
    const { falseSuspects, falseDeaths } = this.measures
    const aftermath: RunSummary = {
      plan,
      world,
      restedMs,
      ringUnrest: this.owners && whyNotConverged(this.owners),
      boundMs,
      crashMs,
      falseSuspects,
      falseDeaths,
      burst: this.measures.burst,
      ...quiet,
    }
    this.checks.end()
    this.ringCheck?.end()
    const report = this.reportLiveness
    if (!corruptsDatagrams(plan))
      for (const check of LIVENESS)
        check.evaluate(aftermath, { world, report, decoder: this.checks.decoder })
    Object.assign(this.figures, {
      healMs: restedMs.alive,
      restMs: longestOf(Object.values(restedMs)),
    })
  }

  private readonly figures: Record<string, number> = {}

  private readonly reportLiveness: Report = (check, observer, subject, what) => {
    this.liveness.push({ check, atMs: this.world.now, observer, subject, what })
  }

  /**
   * Runs the idle cluster for a few probe periods, measures its traffic, and finds any nodes that
   * have stopped probing.
   */
  private quiet(): Pick<RunSummary, 'restBytes' | 'quietBytes' | 'asleep'> {
    const { world } = this
    const up = world.running()
    const seconds = (IDLE_PERIODS * world.protocol.periodMs) / 1_000
    const count = (of: 'bytesSent' | 'probes'): number[] =>
      up.map((i) => (world.up(i) ? world.engine(i).counters[of] : 0))
    const [bytes, probes] = [count('bytesSent'), count('probes')]
    this.advance(seconds * 1_000)
    // A leaving node may have exited during the measurement, so it is excluded from the probe
    // check.
    const stays = up.map((index) => world.up(index))
    const sent = count('bytesSent').reduce((sum, now, i) => sum + Math.max(0, now - bytes[i]), 0)
    const probed = count('probes').map((now, i) => now - probes[i])
    // The expected idle traffic is one ping and one ack per period. Each of these packets contains
    // two member ids and no gossip.
    const idBytes = Math.max(...up.map((index) => world.id(index).length), 0)
    const quietBytes = (2 * (40 + 2 * idBytes) * 1_000) / world.protocol.periodMs
    // A member that is alone has no peer to probe, so do not report that it has stopped probing.
    const alone = stays.filter(Boolean).length < 2
    return {
      restBytes: sent / Math.max(1, up.length) / seconds,
      quietBytes,
      asleep: alone ? [] : up.filter((_, i) => stays[i] && probed[i] === 0),
    }
  }

  private outcome(): Outcome {
    const { plan, seed, world, checks, measures } = this
    const figures: Record<string, number> = {
      ...this.figures,
      ...measures.figures,
      ...this.ringCheck?.figures,
      ...this.failover?.figures,
    }
    this.failover?.end()
    measures.dateLimits(figures, this.startMs + plan.durationMs)
    const gates = gateViolations(figures, this.expect, world.now, measures.limits)
    return {
      plan,
      seed,
      verdict: this.verdict(gates.length),
      violations: [...checks.violations, ...this.liveness, ...gates],
      met: [...this.sometimes.met].toSorted(),
      hash: world.trace.hash,
      story: world.story.hash,
      virtualMs: world.now,
      ...(plan.prelude && { preludeMs: this.startMs }),
      events: world.events,
      figures,
      expect: this.expect,
      measures,
    }
  }

  private verdict(gates: number): Outcome['verdict'] {
    if (this.checks.count > 0) return 'safety'
    if (this.liveness.length > 0) return 'liveness'
    return gates > 0 ? 'gate' : 'pass'
  }
}
