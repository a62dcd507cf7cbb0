import {
  type Entities,
  type EntityStore,
  type EntityTable,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import { sharedDatabaseOf } from '../../../../sim/simulate/world/shared-database.js'
import { NEVER } from '../../../../sim/simulate/context/never.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'
import { HOUR_MS, type IsolationPlan } from './isolation-plan.js'
import { INJECTED, type Kind, MISBEHAVIOURS } from './misbehaviours.js'
import { Subject, type SubjectEnv } from './subject.js'

/** One node only calls, so that it survives every crash. The others host the entities. */
export const ISOLATION_NODES = 6
const CALLER = 0
const SLOTS = 32
/** The keys of the misbehaving entities and their helpers start with this prefix, and sort first. */
export const BAD = 'bad'

/** How the store responds to the commit of a misbehaving entity. */
const COMMIT_FAILURES: Partial<Record<Kind, () => Promise<never>>> = {
  'is rejected by the store': () => {
    return Promise.reject(Object.assign(new Error(INJECTED), { isPermanent: true }))
  },
  'cannot commit': () => Promise.reject(new Error(INJECTED)),
  'gets no response from the store': () => NEVER,
}

/** The ground truth of one key, recorded independently of gyre's own reports. */
export interface Usage {
  /** The times at which a misbehaving method has started. */
  readonly runs: number[]
  /** The size of the rows that were sent to the store. */
  bytes: number
  /** The number of loads and commits. */
  operations: number
}

interface SubjectProcess {
  readonly node: SimulatedNode
  readonly subjects: Entities<Subject>
  readonly table: EntityTable
}

/** The processes of one isolation check and their supervisor. It records the ground truth. */
export class SubjectService {
  /** The entities that misbehave at the moment. */
  readonly misbehaving: Set<string> = new Set()
  readonly usage: Map<string, Usage> = new Map()
  /** The times at which a process has exited or has become blocked. */
  readonly exits: number[] = []
  faults = 0
  /** Receives the tickets of healthy alarms and messages. */
  onArrival: ((ticket: number) => void) | undefined
  private readonly world: SimulatedWorld
  private readonly plan: IsolationPlan
  private readonly hosts: number
  private readonly processes: SubjectProcess[] = []

  constructor(world: SimulatedWorld, plan: IsolationPlan) {
    this.world = world
    this.plan = plan
    this.hosts = MISBEHAVIOURS[plan.kind].isFatal ? ISOLATION_NODES - 1 : 3
  }

  /** Whether every process is ready, and every host owns slots. */
  get isReady(): boolean {
    const ready = this.processes.filter(({ node, subjects }) => {
      const hasShare = node.index === CALLER || subjects.ring.owned.length >= SLOTS / this.hosts / 2
      return node.cluster?.readiness().ready && hasShare
    })
    return ready.length > this.hosts
  }

  /** The number of processes that are not running. */
  get missing(): number {
    return this.processes.filter(({ node }) => !node.up).length
  }

  /** The program of each process. */
  async serve(node: SimulatedNode): Promise<void> {
    const { plan } = this
    if (node.index > this.hosts) return
    const cluster = await node.join({ roles: node.index === CALLER ? [] : ['host'] })
    cluster.on('fault', () => void this.faults++)
    const backups = MISBEHAVIOURS[plan.kind].isFatal ? 2 : 1
    const store = plan.store === 'memory' ? memoryStore({ backups }) : sharedDatabaseOf(node)
    let table!: EntityTable
    const open: EntityStore['open'] = (context) => {
      const opened = store.open(context)
      return context.type === 'subjects' ? this.observe((table = opened)) : opened
    }
    const env = this.envOf(node)
    const subjects = entities(cluster, 'subjects', Subject, {
      store: { shared: store.shared, open },
      env: env as SubjectEnv,
      timeoutMs: plan.timeoutMs,
      ring: { slots: SLOTS, role: 'host' },
    })
    Object.assign(env, { subjects })
    this.processes[node.index] = { node, subjects, table }
  }

  /** Makes calls from the member that hosts nothing. */
  call<T>(use: (subjects: Entities<Subject>) => T): T {
    const { node, subjects } = this.processes[CALLER]
    return node.run(() => use(subjects))
  }

  /** Stores a record behind the back of its owner, as another release or an operator would. */
  plant(key: string, data: string, wakeAt: number | undefined): Promise<boolean> {
    const owner = this.processes.find(({ subjects }) => subjects.ring.owns(key)) as SubjectProcess
    return owner.node.run(() => owner.table.commit(key, undefined, { etag: key, data, wakeAt }))
  }

  usageOf(key: string): Usage {
    return this.usage.getOrInsertComputed(key, () => ({ runs: [], bytes: 0, operations: 0 }))
  }

  private envOf(node: SimulatedNode): Omit<SubjectEnv, 'subjects'> {
    const { world, plan } = this
    // A simulated process finishes its current task after it has exited or become blocked.
    let isRunning = true
    const stop = (how: () => void): void => {
      isRunning = false
      this.exits.push(world.now)
      how()
      world.at(world.now + plan.restartMs, () => world.start(node.index))
    }
    return {
      enter: (key) => {
        this.usageOf(key).runs.push(world.now)
        return this.misbehaving.has(key.replace(/\/sink$/, '')) ? plan.kind : undefined
      },
      arrive: (ticket) => void (isRunning && this.onArrival?.(ticket)),
      exit: () => void (isRunning && stop(() => world.kill(node.index))),
      block: () => void (isRunning && stop(() => world.stall(node.index, HOUR_MS))),
    }
  }

  private observe(table: EntityTable): EntityTable {
    const failure = COMMIT_FAILURES[this.plan.kind]
    return {
      load: (key) => {
        this.usageOf(key).operations++
        return table.load(key)
      },
      commit: (key, etag, row) => {
        const usage = this.usageOf(key)
        usage.operations++
        usage.bytes += row?.data.length ?? 0
        const isFailing = failure !== undefined && row !== undefined && this.misbehaving.has(key)
        return isFailing ? failure() : table.commit(key, etag, row)
      },
      due: table.due.bind(table),
      keys: table.keys.bind(table),
    }
  }
}
