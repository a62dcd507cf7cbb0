import { forbid } from '../../../sim/histories/forbid.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import type { ClusterEvents } from './cluster-events.js'
import { RECOVERY_MS, retryWithOperator } from './final-audit.js'
import {
  type JournalProcess,
  type JournalService,
  type Revision,
  SLOTS,
} from './journal-service.js'
import type { DeployKind, ProcedurePlan } from './procedure-plan.js'

/** The interval between readiness probes. It is short, so that a premature result is noticed. */
const PROBE_MS = 50
/** The minimum time for which an incompatible member runs before the rollback. */
const OBSERVATION_MS = 2_000
/** The documented time for which a member without copies waits for a fixed list of seeds. */
const SEED_WAIT_MS = 300_000

/** Deploys a revision as an orchestrator does, which sees nothing but the readiness of the members. */
export class Deployment {
  private readonly world: SimulatedWorld
  private readonly service: JournalService
  private readonly events: ClusterEvents
  private readonly plan: ProcedurePlan

  constructor(
    world: SimulatedWorld,
    service: JournalService,
    events: ClusterEvents,
    plan: ProcedurePlan,
  ) {
    this.world = world
    this.service = service
    this.events = events
    this.plan = plan
  }

  /** @throws Error if the deploy neither completes nor stops as documented */
  async run(kind: DeployKind, faultEnded: Promise<void>): Promise<void> {
    const { store, ring } = this.service.revision
    if (kind === 'rollout') return this.roll({ store, ring })
    if (kind === 'other store') {
      return this.expectRejection(
        { store: store === 'memory' ? 'database' : 'memory', ring },
        faultEnded,
      )
    }
    const change = kind === 'new slots' ? { slots: 2 * SLOTS } : { replicas: 2 }
    const next = { store, ring: { ...ring, ...change, generation: 1 } }
    if (kind === 'new slots' && store === 'memory') return this.expectRejection(next, faultEnded)
    await (this.plan.isAborted ? this.replaceNext(next) : this.roll(next))
    await this.roll({ store, ring: { ...ring, generation: 2 } })
  }

  /** Replaces the processes one at a time, and waits until the ring uses the new options. */
  private async roll(revision: Revision): Promise<void> {
    const { service } = this
    while (await this.replaceNext(revision));
    const { generation = 0 } = revision.ring
    await this.require(() => {
      const behind = service.members.find(
        ({ journals }) => journals.ring.status.generation !== generation,
      )
      return behind && `"${behind.cluster.id}" has not switched to the new ring options`
    })
  }

  /** Replaces one process of another revision. Returns false if there is none. */
  private async replaceNext(revision: Revision): Promise<boolean> {
    const { service, events } = this
    service.revision = revision
    await this.waitForReadiness()
    const old = service.members.find((one) => one.revision !== revision)
    if (old === undefined) return false
    const { hasSurge } = this
    await this.startSuccessor(old)
    await this.waitForReadiness()
    if (hasSurge && service.members.includes(old)) await events.stop(old.node.index)
    return true
  }

  /** If the fault has left only one member, its successor must start first. */
  private get hasSurge(): boolean {
    return this.plan.hasSurge || this.service.wanted.size === 1
  }

  private startSuccessor({ node }: JournalProcess): Promise<void> {
    const { events } = this
    return this.hasSurge ? events.grow(1) : events.roll([node.index], Math.random() < 0.5)
  }

  private async waitForReadiness(): Promise<void> {
    const { service } = this
    await this.require(() => {
      const { members, wanted } = service
      const states = members.map(({ cluster }) => cluster.readiness())
      if (states.filter(({ ready }) => ready).length === wanted.size) return undefined
      return `the rollout is stuck: ${JSON.stringify(states)}`
    })
    const empty = service.members.find((one) => service.views.isOutsider(one))
    forbid(empty !== undefined, `"${empty?.cluster.id}" is ready, but has not received its copies`)
  }

  /** Starts a rollout that must stop at its first process, and then rolls it back. */
  private async expectRejection(revision: Revision, faultEnded: Promise<void>): Promise<void> {
    const { world, service, events } = this
    const original = service.revision
    await this.waitForReadiness()
    service.revision = revision
    const newcomers = (): JournalProcess[] =>
      service.members.filter((one) => one.revision === revision)
    let stopWatching!: () => void
    const watch = (): void => {
      for (const one of newcomers()) this.checkWithheld(one)
      stopWatching = world.after(1_000 * PROBE_MS, watch)
    }
    watch()
    await Promise.all([this.startSuccessor(service.members[0]), faultEnded])
    await world.sleep(OBSERVATION_MS)
    await this.require(() => newcomers().map(this.findUnreported).find(Boolean))
    if (!service.losses.isExcused) await this.require(() => this.findOutage(original))
    service.revision = original
    await Promise.all(newcomers().map(({ node }) => events.roll([node.index], Math.random() < 0.5)))
    stopWatching()
  }

  /** Fails the run if an incompatible member is ready or hosts entities, although it could know better. */
  private checkWithheld(newcomer: JournalProcess): void {
    const { world, service } = this
    const { cluster, journals, revision, startedAtMs } = newcomer
    const isReady = cluster.readiness().ready
    if (service.losses.isExcused || (!isReady && journals.ring.owned.length === 0)) return
    if (service.disturbances.countHangs(startedAtMs, world.now) > 0) {
      // Silence is not a mismatch, so a member with a database serves if it finds no other host.
      const isAlone = journals.ring.peers.members.every(({ isSelf }) => isSelf)
      if (isAlone && revision.store === 'database') return void (service.losses.isExcused = true)
      // A memory store that is alone serves nothing, even if the ring assigns slots to it.
      if (!isReady && revision.store === 'memory') return
    }
    const what = isReady ? 'is ready' : 'owns slots'
    world.fail(new Error(`"${cluster.id}" ${what}, although its options are incompatible`))
  }

  private readonly findUnreported = ({ cluster, faults }: JournalProcess): string | undefined => {
    const { losses, processes } = this.service
    const readiness = JSON.stringify(cluster.readiness())
    const isReported = losses.isExcused
      ? processes.some((one) => one.faults.has('RING_MISMATCH'))
      : faults.has('RING_MISMATCH') && /store|slots/.test(readiness)
    return isReported ? undefined : `"${cluster.id}" does not report its mismatch: ${readiness}`
  }

  private async findOutage(original: Revision): Promise<string | undefined> {
    const { members, workload } = this.service
    const { node, journals } = members.find((one) => one.revision === original) as JournalProcess
    if (await node.run(() => workload.writeAll(journals))) return undefined
    return `calls fail beside an incompatible member: ${workload.failures.at(-1)}`
  }

  private async require(
    findProblem: () => Promise<string | undefined> | string | undefined,
  ): Promise<void> {
    const { world, service } = this
    const limitMs = (): number => {
      // If the last holder has vanished, a new member cannot know that nobody is left to wait for.
      const isOrphaned = !service.views.hasView && service.processes.some((one) => one.hasVanished)
      return RECOVERY_MS + SEED_WAIT_MS * Number(isOrphaned && this.plan.store === 'memory')
    }
    const problem = await retryWithOperator(world, service, findProblem, PROBE_MS, limitMs)
    forbid(problem !== undefined, String(problem))
  }
}
