import {
  type Entities,
  type EntityTable,
  entities,
  memoryStore,
} from '../../../lib/entities/index.js'
import type { Cluster, ClusterRingOptions } from '../../../lib/cluster/index.js'
import { others } from '../../../sim/plans/plan.js'
import { intercept } from '../../../sim/simulate/faults/interception.js'
import { sharedDatabaseOf } from '../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { BillingWorkload } from './billing-workload.js'
import { EditWorkload } from './edit-workload.js'
import { EditedJournal } from './edited-journal.js'
import type { JournalEnv } from './journal.js'
import { LogWorkload } from './log-workload.js'
import { LossAudit } from './loss-audit.js'
import { RepetitionAudit } from './repetition-audit.js'
import type { SweepPlan } from './sweep-plan.js'
import { MAX_TASKS, TaskWorkload } from './task-workload.js'
import { type ReplicaHost, ViewMonitor } from './view-monitor.js'
import { Workload } from './workload.js'

export const SLOTS = 8
/** The timeout of a call outside the guarantee. It is short, so that some calls time out. */
const SHORT_TIMEOUT_MS = 3_000

/** How the processes of a run are configured. */
type ServicePlan = Pick<SweepPlan, 'store' | 'members' | 'backups' | 'isGuaranteed' | 'hasFreshIds'>

/** The options that a deploy can change. */
export interface Revision extends Pick<SweepPlan, 'store'> {
  readonly ring: Pick<ClusterRingOptions, 'slots' | 'replicas' | 'generation' | 'balance'>
}

/** The time in which members find each other after a disturbance. */
const DISCOVERY_MS = 6_000

interface Disturbance {
  readonly fromMs: number
  untilMs: number
  /** Whether packets can be lost. A paused process receives them when it resumes. */
  readonly losesPackets: boolean
}

/** The periods in which members may have been unable to communicate. */
export class Disturbances {
  private readonly all: Disturbance[] = []

  get isEmpty(): boolean {
    return this.all.length === 0
  }

  /** Records the start of a disturbance, and returns a function that records its end. */
  begin(fromMs: number, losesPackets: boolean): (untilMs: number) => void {
    const disturbance = { fromMs, untilMs: Infinity, losesPackets }
    this.all.push(disturbance)
    return (untilMs) => void (disturbance.untilMs = untilMs)
  }

  /** Returns whether packets may have been lost at some time in a period. */
  losesPackets(fromMs: number, untilMs: number): boolean {
    return this.all.some(
      (one) => one.losesPackets && one.fromMs <= untilMs && one.untilMs >= fromMs,
    )
  }

  /** Returns how many owners may have seemed to hang in a period. A network fault can hide all. */
  countHangs(fromMs: number, untilMs: number): number {
    if (this.losesPackets(fromMs - DISCOVERY_MS, untilMs)) return Infinity
    return this.all.filter((one) => one.fromMs <= untilMs && one.untilMs >= fromMs).length
  }

  /** Returns whether running members have had the time to find each other. */
  isCalm(nowMs: number): boolean {
    return this.all.every(({ fromMs, untilMs }) => fromMs > nowMs || untilMs + DISCOVERY_MS < nowMs)
  }
}

/** A process that has opened the entity type. */
export interface JournalProcess extends ReplicaHost {
  readonly node: SimulatedNode
  readonly cluster: Cluster
  readonly startedAtMs: number
  readonly revision: Revision
  /** The codes of the faults that the process has emitted. */
  readonly faults: Set<string>
  /** Resolves when the process has ended. */
  ended: Promise<void>
  journals: Entities<EditedJournal>
  table: EntityTable
  endedAtMs?: number
  /** Whether the process ended because its host failed. */
  hasVanished: boolean
  /** Whether the process ended after it had left the cluster. */
  hasLeft?: boolean
}

/** The processes of one run, which host the journals and also call them. */
export class JournalService {
  readonly workload: Workload
  readonly tasks: TaskWorkload
  readonly billing: BillingWorkload = new BillingWorkload()
  readonly edits: EditWorkload = new EditWorkload()
  readonly views: ViewMonitor
  readonly logs: LogWorkload
  /** The indexes of the nodes that should run a member. */
  readonly wanted: Set<number>
  /** The id of each node's member, if the run chooses the ids. */
  readonly ids: Map<number, string> = new Map()
  readonly losses: LossAudit
  readonly disturbances: Disturbances = new Disturbances()
  /** All processes so far, including those that have ended. */
  readonly processes: JournalProcess[] = []
  /** The options of the processes that start from now on. */
  revision: Revision
  private readonly world: SimulatedWorld
  private readonly plan: ServicePlan
  private starts = 0
  private readonly fail = (violation: string): void => this.world.fail(new Error(violation))

  constructor(world: SimulatedWorld, plan: ServicePlan) {
    this.world = world
    this.plan = plan
    this.revision = { store: plan.store, ring: { slots: SLOTS } }
    this.workload = new Workload(world)
    this.tasks = new TaskWorkload(world.seed % 2 === 0)
    this.logs = new LogWorkload(this.workload)
    this.wanted = new Set(others(plan.members, []))
    this.views = new ViewMonitor(this.fail)
    this.losses = new LossAudit(this.views)
  }

  /** The processes that accept requests from users. */
  get serving(): JournalProcess[] {
    return this.processes.filter((one) => one.isRunning() && one.cluster.phase !== 'leaving')
  }

  /** The running processes that have not been asked to leave, even if their ring has closed. */
  get members(): JournalProcess[] {
    return this.processes.filter(
      (one) => one.endedAtMs === undefined && this.wanted.has(one.node.index),
    )
  }

  /** Whether every wanted member runs and passes its readiness check. */
  get isReady(): boolean {
    const ready = this.serving.filter(({ cluster }) => cluster.readiness().ready)
    return ready.length === this.wanted.size
  }

  /** Whether every wanted member is ready, and every slot has all its copies. */
  get isRepaired(): boolean {
    return this.isReady && this.views.isRepaired
  }

  /** Whether every wanted member runs and has discovered the ring's other members. */
  get isWhole(): boolean {
    const { size } = this.wanted
    return (
      this.serving.filter(({ journals }) => journals.ring.peers.members.length + 1 >= size)
        .length === size
    )
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const { world, plan, views, revision } = this
    if (!this.wanted.has(node.index)) return
    const instance = world.processAt(node.index)
    const fresh = (): string => `${crypto.randomUUID().slice(0, 4)}-${++this.starts}`
    const id = this.ids.get(node.index) ?? (plan.hasFreshIds ? fresh() : node.id)
    // Only a member that is among its own seeds may start a ring alone, so both kinds must occur.
    const omitted = node.index % 2 === 1 ? [node.index] : []
    const seeds = others(world.nodes, omitted).map((index) => world.node(index).endpoint)
    const cluster = await node.join({ id, seeds })
    cluster.on('fault', (error) => this.losses.note(error))
    cluster.on('fault', ({ code }) => host.faults.add(code))
    const host = {
      revision,
      faults: new Set(),
      node,
      cluster,
      startedAtMs: world.now,
      hasVanished: false,
      isRunning: () => instance.alive && !journals.ring.closed,
      canFind: (other) => {
        const known = cluster.members.some((one) => one.instance === other.cluster.instance)
        return known || this.disturbances.isCalm(world.now)
      },
    } as JournalProcess
    host.ended = new Promise((resolve) => {
      intercept(instance, 'end', (end, hostIsGone) => {
        const ending = { endedAtMs: world.now, hasVanished: hostIsGone, hasLeft: cluster.closed }
        if (instance.alive) Object.assign(host, ending)
        end(hostIsGone)
        resolve()
      })
    })
    const injector = world.callbackFaults[node.index]
    const env = {
      runs: this.tasks,
      repetitions: new RepetitionAudit(this.fail),
      disturb: (body: () => unknown) => (injector ? injector.call('handlers', body) : body()),
    }
    const store =
      revision.store === 'memory'
        ? views.observe(memoryStore({ backups: plan.backups }), host)
        : sharedDatabaseOf(node)
    const journals: Entities<EditedJournal> = entities(cluster, 'journals', EditedJournal, {
      store: {
        ...store,
        open: (context) => {
          const table = store.open(context)
          if (context.type === 'journals') host.table = table
          return table
        },
      },
      env: env as unknown as JournalEnv,
      timeoutMs: plan.isGuaranteed ? undefined : SHORT_TIMEOUT_MS,
      maxTasks: MAX_TASKS,
      ring: revision.ring,
    })
    Object.assign(env, { journals })
    env.repetitions.watch(journals.ring)
    this.processes.push(Object.assign(host, { journals }))
  }

  /** Makes a random call in each interval, and returns a function that stops the calls. */
  loadEvery(intervalMs: number): () => void {
    let cancel: () => void
    const load = (): void => {
      this.load(1, intervalMs)
      cancel = this.world.after(1_000 * intervalMs, load)
    }
    load()
    return () => cancel()
  }

  /** Makes `count` random calls from random processes, at random times within `withinMs`. */
  load(count: number, withinMs: number): void {
    for (let i = 0; i < count; i++) {
      const choice = Math.random()
      this.world.after(Math.round(1_000 * withinMs * Math.random()), () => {
        const { serving } = this
        // The timer lets a paused process make its call only when it resumes.
        for (const { node, cluster, journals } of serving.splice(choice * serving.length, 1)) {
          node.after(0, () => cluster.phase !== 'leaving' && this.workload.call(journals))
          node.after(0, () => cluster.phase !== 'leaving' && this.logs.call(journals))
          node.after(0, () => cluster.phase !== 'leaving' && this.tasks.call(journals))
          node.after(0, () => cluster.phase !== 'leaving' && this.billing.call(journals))
        }
      })
    }
  }
}
