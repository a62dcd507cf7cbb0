import type { Cluster, Trouble } from '../../../../lib/cluster/index.js'
import {
  type Entities,
  Entity,
  EntityTask,
  type TaskContext,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import { sharedDatabaseOf } from '../../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'

export const FAIRNESS_NODES = 5
export const PLACES_PER_HOST = 2
/** How long an attempt that fails takes. */
const FAILURE_MS = 20

/** The input of a task. A poisoned task fails on every member. */
export interface Order {
  readonly ms: number
  readonly isPoisoned?: boolean
  readonly isRetried?: boolean
}

/** One call of a task's function, as recorded outside gyre. */
interface RenderRun {
  readonly key: string
  readonly node: number
  readonly startedAtMs: number
  readonly isActive: () => boolean
}

interface RenderEnv {
  work(context: TaskContext<Render>, order: Order): Promise<void>
  ended(key: string, status: string): void
}

/** The part of its key before the colon is the entity's tenant. */
class Render extends Entity<RenderEnv> {
  state = {}
  private readonly once: EntityTask<Render, [Order], void> = this.declareTask('once', 0)
  private readonly retried: EntityTask<Render, [Order], void> = this.declareTask('retried', 3)

  start(order: Order): void {
    ;(order.isRetried ? this.retried : this.once).start(order)
  }

  private declareTask(name: string, retries: number): EntityTask<Render, [Order], void> {
    return new EntityTask<Render, [Order], void>(
      this,
      name,
      (context, order) => context.env.work(context, order),
      ({ status }) => this.env.ended(this.key, status),
      { runOn: 'any', retries, timeoutMs: 86_400_000 },
    )
  }
}

interface RenderHost {
  readonly node: SimulatedNode
  readonly cluster: Cluster
  readonly renders: Entities<Render>
}

/** The processes that host the renders, and what their tasks have done. */
export class RenderService {
  readonly runs: RenderRun[] = []
  /** The status and the time of the latest callback of each key. */
  readonly ends: Map<string, { readonly status: string; readonly atMs: number }> = new Map()
  /** The node on which every attempt fails. */
  brokenNode: number | undefined
  private readonly hosts: RenderHost[] = []
  private readonly world: SimulatedWorld
  private readonly isInMemory: boolean
  private readonly hasGroups: boolean

  constructor(world: SimulatedWorld, isInMemory: boolean, hasGroups: boolean) {
    this.world = world
    this.isInMemory = isInMemory
    this.hasGroups = hasGroups
  }

  /** Whether every member owns slots, and all backups are complete. */
  get isSettled(): boolean {
    const settled = this.hosts.filter(({ node, cluster }) => {
      const { rings, adapters } = cluster.status()
      const owners = rings[0]?.shares.filter(({ owned }) => owned > 0).length
      const isRepairing = adapters?.some(({ gauges }) => gauges?.slotsWithoutBackup)
      return node.up && owners === FAIRNESS_NODES && rings[0].settled && !isRepairing
    })
    return settled.length === FAIRNESS_NODES
  }

  get active(): RenderRun[] {
    return this.runs.filter(({ isActive }) => isActive())
  }

  /** The problems of tasks that the running members report. */
  get problems(): Trouble[] {
    return this.hosts
      .filter(({ node }) => node.up)
      .flatMap(({ node, cluster }) => node.run(() => cluster.status().troubles))
      .filter(({ code }) => code.startsWith('TASKS_'))
  }

  async start(keys: readonly string[], orderOf: (at: number) => Order): Promise<void> {
    const { node, renders } = this.hosts[0]
    await node.run(() => Promise.all(keys.map((key, at) => renders.get(key).start(orderOf(at)))))
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const { world } = this
    const process = world.processAt(node.index)
    const cluster = await node.join()
    // Failed attempts are reported as faults.
    cluster.on('fault', () => {})
    const work: RenderEnv['work'] = async ({ key, signal }, { ms, isPoisoned }) => {
      const fails = isPoisoned === true || node.index === this.brokenNode
      const isActive = (): boolean => process.alive && !signal.aborted && !fails
      this.runs.push({ key, node: node.index, startedAtMs: world.now, isActive })
      await new Promise((resolve) => {
        setTimeout(resolve, fails ? FAILURE_MS : ms)
        signal.addEventListener('abort', resolve)
      })
      if (fails) throw new Error(isPoisoned ? 'the input is invalid' : 'the disk is full')
    }
    const ended: RenderEnv['ended'] = (key, status) => {
      this.ends.set(key, { status, atMs: world.now })
    }
    const renders = entities(cluster, 'renders', Render, {
      store: this.isInMemory ? memoryStore() : sharedDatabaseOf(node),
      env: { work, ended },
      maxTasks: PLACES_PER_HOST,
      taskGroup: this.hasGroups ? (key) => key.split(':')[0] : undefined,
      ring: { slots: 32 },
    })
    this.hosts[node.index] = { node, cluster, renders }
  }
}
