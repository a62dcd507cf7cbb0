import { forbid } from '../../../sim/histories/forbid.js'
import { others } from '../../../sim/plans/plan.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { FinalAudit, RECOVERY_MS } from './final-audit.js'
import { JournalService } from './journal-service.js'
import { MAX_MEMBERS, type SweepPlan } from './sweep-plan.js'
import { oneOf } from './workload.js'

/** The number of kills, restarts and changes of size in a run within the guarantee. */
const STEPS = 3
/** The number of calls that are in flight when a fault starts or ends. */
const BURST_CALLS = 8
const BURST_MS = 6
/** The ways in which a process is killed. A crash also takes down the host. */
const ENDINGS = ['crash', 'kill', 'kill', 'kill', 'kill', 'kill'] as const
/** The faults after which the members can still communicate. */
const HARMLESS_KINDS: readonly string[] = ['misbehave', 'kill', 'restart', 'leave', 'withdraw']
/** A time beyond every alarm, even if faults have set its owner's clock forward. */
const LATEST_CLOCK_SECONDS = 40_000

/** One run of an entity sweep: it disturbs a `JournalService`, lets it recover, and audits it. */
export class EntitySweep {
  readonly service: JournalService
  private readonly world: SimulatedWorld
  private readonly plan: SweepPlan

  constructor(world: SimulatedWorld, plan: SweepPlan) {
    this.world = world
    this.plan = plan
    this.service = new JournalService(world, plan)
    if (plan.isGuaranteed) return
    for (const { kind, atMs, forMs } of plan.faults) {
      if (HARMLESS_KINDS.includes(kind)) continue
      this.service.disturbances.begin(atMs, true)(atMs + (forMs as number))
    }
  }

  /** @throws Error if a guarantee is violated */
  async run(): Promise<void> {
    const { world, plan, service } = this
    await world.until(() => service.isWhole, RECOVERY_MS)
    await this.repaired()
    while (world.now < plan.agedAtMs - plan.ageingPauseMs - 2_000) {
      await this.replace(oneOf([...service.wanted]), 1)
      await world.sleep(plan.ageingPauseMs)
    }
    await world.sleep(Math.max(0, plan.agedAtMs - BURST_MS - world.now))
    const endMs = Math.max(world.now, this.faultsEndMs)
    if (plan.isGuaranteed) for (let step = 0; step < STEPS; step++) await this.step()
    else this.loadDuringFaults(endMs)
    await world.sleep(Math.max(0, endMs + 1 - world.now))
    if (plan.faults.some(({ kind }) => kind === 'step')) {
      for (const index of service.wanted) {
        world.processAt(index).machine.clock.wallOffsetSeconds = LATEST_CLOCK_SECONDS
      }
    }
    const { workload, losses, processes } = service
    const hasLostHost = processes.some(({ hasVanished }) => hasVanished)
    await new FinalAudit(world, service).run(plan.isGuaranteed && !hasLostHost)
    forbid(plan.isGuaranteed && losses.hasReportedLoss, 'data was lost within the guarantee')
    const { otherFailure } = workload
    forbid(plan.isGuaranteed && otherFailure !== undefined, `a call failed: ${otherFailure}`)
  }

  private get faultsEndMs(): number {
    return Math.max(0, ...this.plan.faults.map(({ atMs, forMs }) => atMs + (forMs as number)))
  }

  /**
   * Whether a slow replacement has run into faults beyond the guarantee, and those have ended. The
   * cluster may then need the operator, so the audit takes over the wait.
   */
  private get isOvertaken(): boolean {
    return !this.plan.isGuaranteed && this.world.now > this.faultsEndMs
  }

  private loadDuringFaults(endMs: number): void {
    const { world, plan, service } = this
    service.load(plan.calls, endMs - world.now)
    for (const { atMs } of plan.faults) {
      world.at(Math.max(world.now, atMs - BURST_MS), () => service.load(BURST_CALLS, BURST_MS))
    }
  }

  /** Replaces one process, or changes the size of the cluster. */
  private async step(): Promise<void> {
    const { world, service } = this
    const running = [...service.wanted]
    const kind = oneOf(['replace', 'replace', 'replace', 'grow', 'shrink'])
    service.load(BURST_CALLS, 500)
    if (kind === 'replace') return this.replace(oneOf(running), BURST_CALLS)
    await this.burst(BURST_CALLS)
    if (kind === 'shrink') {
      const staying = oneOf(running)
      const leaving = running.filter((index) => index !== staying && Math.random() < 0.6)
      for (const index of leaving) service.wanted.delete(index)
      await Promise.all(leaving.map((index) => this.leave(index)))
      if (service.wanted.size > 1) return
    }
    const idle = others(MAX_MEMBERS, [...service.wanted])
    for (const index of idle.slice(0, oneOf([1, 2]))) {
      service.wanted.add(index)
      world.start(index)
    }
    await this.ready()
  }

  /**
   * A rolling restart waits only for the readiness checks, as an orchestrator does. A kill also
   * waits for the repair after the previous step, because a second failure before it can lose data.
   */
  private async replace(index: number, calls: number): Promise<void> {
    const { world, plan, service } = this
    const isKilled = Math.random() < 0.6
    if (isKilled) await this.repaired()
    await this.burst(calls)
    // Of two members, the survivor of a lost host continues only if the same id returns.
    const mayLoseHost = service.wanted.size > 2 || !plan.hasFreshIds
    if (isKilled) world[mayLoseHost ? oneOf(ENDINGS) : 'kill'](index)
    else await this.leave(index)
    // After a short gap, the port is in use again before the others see a refused connection.
    await world.sleep(oneOf([1, 50, 200, 700]))
    world.start(index)
    await this.ready()
  }

  private async leave(index: number): Promise<void> {
    const [node, process] = [this.world.node(index), this.world.processAt(index)]
    let hasLeft = false
    // If a fault ends the process in the meantime, its promise never settles.
    const ended = this.world.until(() => hasLeft || !process.alive, Infinity)
    await Promise.race([node.run(() => node.cluster?.leave()), ended])
    hasLeft = true
    // The process exits once its unfinished promises have settled.
    await this.world.sleep(1)
    this.world.kill(index)
  }

  private async burst(calls: number): Promise<void> {
    this.service.load(calls, BURST_MS)
    await this.world.sleep(BURST_MS)
  }

  private ready(): Promise<void> {
    return this.world.until(() => this.service.isReady || this.isOvertaken, RECOVERY_MS)
  }

  private repaired(): Promise<void> {
    return this.world.until(() => this.service.isRepaired || this.isOvertaken, RECOVERY_MS)
  }
}
