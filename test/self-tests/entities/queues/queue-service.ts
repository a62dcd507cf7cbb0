import {
  type Entities,
  Entity,
  EntityTask,
  type EntityStore,
  type JobContext,
  type Queue,
  type QueueOptions,
  type RegisteredEntities,
  entities,
  memoryStore,
  queue,
} from '../../../../lib/entities/index.js'
import { forbid } from '../../../../sim/histories/forbid.js'
import { others } from '../../../../sim/plans/plan.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { type BillTypes, Bills } from './bills.js'
import { type Job, JobLedger } from './job-ledger.js'

export const QUEUE_NODES = 3
export const QUEUE_KEYS: readonly string[] = others(4, []).map((at) => `key-${at}`)
const MAX_JOB_MS = 300
/** The share of the attempts that fail, and are retried. */
const FAILURE_RATE = 0.02
/** Commits are slow, so that faults hit the time between the end of a job and its confirmation. */
const MAX_COMMIT_MS = 80

export const CULPRIT_KINDS = ['call', 'alarm', 'message', 'task'] as const
type CulpritKind = (typeof CULPRIT_KINDS)[number]
type StoreKind = 'database' | 'memory'
export type QueueLimits = Pick<QueueOptions, 'maxJobs' | 'maxTasks' | 'taskLimits'>

export interface QueueProcess extends BillTypes {
  readonly cluster: SimulatedNode['cluster']
  readonly jobs: RegisteredEntities<Queue<Job>>
  readonly senders: Entities<Sender>
  readonly culprits: Entities<Culprit>
}

/** Returns whether a job is set aside until the service has been repaired. */
export const isBad = (place: number): boolean => place % 17 === 11

class Sender extends Entity<Entities<Queue<Job>>> {
  state = {}

  emit(job: Job): void {
    this.send(this.env, this.key).add(job)
    if (job.place < 0)
      throw Object.assign(new Error('the turn is rolled back'), { code: 'REFUSED' })
  }
}

/** Runs the code in its `env` as each kind of work that gyre repeats after a crash. */
class Culprit extends Entity<{ readonly crash: () => void; culprits?: Entities<Culprit> }> {
  state = {}
  private readonly task: EntityTask<Culprit, [], void> = new EntityTask(
    this,
    'task',
    ({ env }) => env.crash(),
    undefined,
    {
      runOn: 'any',
    },
  )

  start(kind: CulpritKind): void {
    if (kind === 'call') this.alarm()
    else if (kind === 'alarm') this.setAlarm(Date.now())
    else if (kind === 'task') this.task.start()
    else this.send(this.env.culprits as Entities<Culprit>, 'receiver').start('call')
  }

  alarm(): void {
    this.env.crash()
  }
}

/** Hosts a queue in each process, and reports its attempts to the ledgers. */
export class QueueService {
  /** The newest process of each node that has joined. */
  readonly processes: QueueProcess[] = []
  readonly ledgers: ReadonlyMap<string, JobLedger> = new Map(
    QUEUE_KEYS.map((key) => [key, new JobLedger(key)]),
  )
  readonly bills: Bills = new Bills()
  /** The number of processes that a culprit has yet to end. */
  crashes = 0
  /** Whether all members are stopping gracefully, which must abort no job. */
  isStopping = false
  isDisturbed = false
  isRepaired = false
  private readonly world: SimulatedWorld
  private readonly store: StoreKind
  private readonly limits: QueueLimits
  /** The ids of the jobs that the database has confirmed as the current job of their key. */
  private readonly confirmed = new Set<string>()
  /** The ids of the jobs that have thrown on a leaving member. The leave may have caused that, so they restart. */
  private readonly excused = new Set<string>()

  constructor(world: SimulatedWorld, store: StoreKind, limits: QueueLimits) {
    this.world = world
    this.store = store
    this.limits = limits
  }

  async serve(node: SimulatedNode): Promise<void> {
    const seeds = others(QUEUE_NODES, []).map((at) => this.world.node(at).endpoint)
    const cluster = await node.join({ seeds })
    cluster.on('fault', () => {})
    const store = this.store === 'memory' ? memoryStore() : this.observed(node)
    const shared = { store, ring: { slots: 8 } }
    const jobs = queue<Job>(cluster, 'jobs', (job, context) => this.run(node, job, context), {
      ...shared,
      ...this.limits,
      retry: ({ code }) => code !== 'BAD_JOB',
    })
    const senders = entities(cluster, 'senders', Sender, { ...shared, env: jobs })
    const env: Culprit['env'] = { crash: () => this.crash(node) }
    const culprits = (env.culprits = entities(cluster, 'culprits', Culprit, { ...shared, env }))
    const billTypes = this.bills.open(cluster, shared)
    this.processes[node.index] = { cluster, jobs, senders, culprits, ...billTypes }
  }

  private crash({ index }: SimulatedNode): void {
    if (this.crashes === 0) return
    this.crashes--
    this.world.kill(index)
  }

  private async run(node: SimulatedNode, { place }: Job, context: JobContext): Promise<void> {
    const { key, id, attempt } = context
    let ended = (): void => {}
    try {
      const isEarly = this.store === 'database' && !this.confirmed.has(id)
      forbid(isEarly, `job ${place} of ${key} has started before the store confirmed its turn`)
      const mayRepeat = this.isDisturbed || (this.excused.has(id) && !this.isRepaired)
      ended = (this.ledgers.get(key) as JobLedger).started(place, id, attempt, mayRepeat)
    } catch (error) {
      this.world.fail(error)
    }
    const aborted = (): void => {
      if (this.isStopping)
        this.world.fail(new Error(`a graceful stop has aborted job ${place} of ${key}`))
    }
    context.signal.addEventListener('abort', aborted)
    await node.sleep(MAX_JOB_MS * Math.random())
    context.signal.removeEventListener('abort', aborted)
    if (Math.random() < FAILURE_RATE) throw new Error('a dependency has failed')
    ended()
    if (!isBad(place) || this.isRepaired) return
    if (node.cluster?.phase !== 'active') this.excused.add(id)
    throw Object.assign(new Error('the job is bad'), { code: 'BAD_JOB' })
  }

  private observed(node: SimulatedNode): EntityStore {
    const open: EntityStore['open'] = (context) => {
      const table = node.store.entities.open(context)
      const commit: typeof table.commit = async (key, etag, row) => {
        await node.sleep(MAX_COMMIT_MS * Math.random())
        const isCommitted = await table.commit(key, etag, row)
        const id = isCommitted && row && JSON.parse(row.data).tasks?.job?.[0].args[1]
        if (id) this.confirmed.add(JSON.parse(id))
        return isCommitted
      }
      return { ...table, commit }
    }
    return { ...node.store.entities, shared: true, open }
  }
}
