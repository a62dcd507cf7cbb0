import {
  type Entities,
  type EntityStore,
  type EntityTable,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import type { Cluster } from '../../../../lib/cluster/index.js'
import { sharedDatabaseOf } from '../../../../sim/simulate/world/shared-database.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { Job, type JobEnv, type JobRun } from './job.js'

export const RUNNER_NODES = 4
export const MAX_TASKS = 2

interface JobHost {
  readonly node: SimulatedNode
  readonly cluster: Cluster
  readonly jobs: Entities<Job>
  readonly table: EntityTable
  readonly process: JobRun['process']
}

/** The processes that host the jobs, and the runs that have started in them. */
export class JobService {
  readonly runs: JobRun[] = []
  /** The latest process of each node. */
  readonly hosts: JobHost[] = []
  private readonly world: SimulatedWorld
  private readonly isInMemory: boolean

  constructor(world: SimulatedWorld, isInMemory: boolean) {
    this.world = world
    this.isInMemory = isInMemory
  }

  /** Whether every member is ready and owns slots, and all backups are complete. */
  get isSettled(): boolean {
    const settled = this.hosts.filter(({ cluster, process }) => {
      const { rings, adapters } = cluster.status()
      const owners = rings[0]?.shares.filter(({ owned }) => owned > 0).length
      const isShared = owners === RUNNER_NODES && rings[0].unowned + rings[0].moving === 0
      const isRepairing = adapters?.some(({ gauges }) => gauges?.slotsWithoutBackup)
      return process.isAlive() && isShared && !isRepairing && cluster.readiness().ready
    })
    return settled.length === RUNNER_NODES
  }

  /** The runs whose functions are still executing. */
  get active(): JobRun[] {
    return this.runs.filter(({ hasReturned, process }) => !hasReturned && process.isAlive())
  }

  runsOf(key: string): JobRun[] {
    return this.runs.filter((run) => run.key === key)
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const instance = this.world.processAt(node.index)
    const process = { isAlive: () => instance.alive, hasLeft: false }
    const cluster = await node.join()
    // Takeovers and repeated crashes are reported as faults.
    cluster.on('fault', () => {})
    const env: JobEnv = {
      begin: ({ key, attempt, signal }) => {
        return this.begin({ key, attempt, signal, node: node.index, process, hasReturned: false })
      },
      latestAttempt: (key) => Math.max(...this.runsOf(key).map(({ attempt }) => attempt)),
    }
    const inner = this.isInMemory ? memoryStore({ backups: 2 }) : sharedDatabaseOf(node)
    const tables: EntityTable[] = []
    const open: EntityStore['open'] = (context) => {
      tables.push(inner.open(context))
      return tables.at(-1) as EntityTable
    }
    const options = { store: { ...inner, open }, env, maxTasks: MAX_TASKS, ring: { slots: 16 } }
    const jobs = entities(cluster, 'jobs', Job, options)
    this.hosts[node.index] = { node, cluster, jobs, table: tables[0], process }
  }

  private begin(run: JobRun): JobRun {
    if (this.active.filter(({ process }) => process === run.process).length >= MAX_TASKS) {
      this.world.fail(new Error(`"${run.key}" has started although maxTasks tasks were running`))
    }
    this.runs.push(run)
    return run
  }
}
