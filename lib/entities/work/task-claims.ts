import { SlotSet } from '../../base/slot-set.js'
import type { ClusterRing } from '../../index.js'
import { CallSequence, randomId } from '../calls/call-sequence.js'
import { stubFactory } from '../client/stub-factory.js'
import { type StoredTask, type StoredTasks, mapTasks } from '../records/stored-tasks.js'
import { CallbackWorker } from './callback-worker.js'
import { type FunctionServices, FunctionWorker } from './function-worker.js'
import { type Place, Pool } from './pool.js'
import type { TaskWorker } from './task-worker.js'
import type { WorkEdit } from './work-host.js'
import type { Pending, WorkerContext } from './worker.js'

/** Decides which tasks this member may run, and issues and withdraws its claims on them. */
export class TaskClaims implements FunctionServices {
  readonly pool: Pool
  readonly sequence: CallSequence = new CallSequence()
  readonly createStub: FunctionServices['createStub']
  /** The claims whose commit is in flight, by their id. The claim on a function has a place. */
  readonly uncommitted: Map<unknown, { readonly key: string; readonly place?: Place }> = new Map()
  readonly failedRuns: Map<string, number> = new Map()
  private readonly suspects = { functions: new Pool(1), callbacks: new Pool(1) }
  private readonly ring: ClusterRing
  private readonly context: WorkerContext
  /** The prefix of the run ids of each slot. It changes whenever this member releases the slot. */
  private readonly prefixes = new Map<number, string>()
  /** The slots that this member still owns, but is handing off. */
  private readonly moving = new SlotSet()
  private runs = 0

  constructor(ring: ClusterRing, context: WorkerContext) {
    this.ring = ring
    this.context = context
    this.pool = new Pool(context.host.definition.maxTasks)
    this.createStub = stubFactory(context.host.definition.methods)
    ring.on('acquire', ({ slots }) => slots.forEach((slot) => this.moving.delete(slot)))
  }

  pending(key: string, tasks: StoredTasks): Pending[] {
    return Object.entries(tasks).flatMap(([name, list]) => {
      return list.filter(isNext).map((item): Pending => {
        const id = `${name} ${item.id} ${item.outcome ? 'callback' : 'function'}`
        return {
          id,
          item,
          create: (previous) => this.create(key, name, item, previous as TaskWorker),
        }
      })
    })
  }

  /**
   * Claims what a turn has started or stopped, so that no second commit delays it. `settle` must be
   * called after the commit, whatever its result.
   */
  claimNew(
    key: string,
    before: StoredTasks = {},
    after?: StoredTasks,
  ): [StoredTasks | undefined, settle: () => void] {
    const known = Object.values(before).flat()
    const runs: string[] = []
    const tasks = mapTasks(after, (task, at) => {
      const mayRun =
        !known.includes(task) && (task.outcome ? at === 0 : !task.retryAt && this.pool.hasRoom)
      const run = mayRun ? this.newRun(key) : undefined
      if (run === undefined) return task
      runs.push(run)
      this.uncommitted.set(run, task.outcome ? { key } : { key, place: this.pool.request() })
      return task.outcome
        ? { ...task, run }
        : { ...task, run, attempt: 1, claimedAt: task.startedAt }
    })
    return [tasks, () => runs.forEach((run) => this.takePlace(run)?.release())]
  }

  /** Issues no more claims for these slots. A handoff waits for the commits that withdraw the claims. */
  release(slots: readonly number[], withdrawnKeys: readonly string[]): void {
    for (const key of withdrawnKeys) this.withdraw(key)
    for (const slot of slots) {
      this.prefixes.delete(slot)
      this.moving.add(slot)
    }
  }

  private withdraw(key: string): void {
    const prefix = this.prefixOf(key) as string
    const edit: WorkEdit = (work) => {
      const tasks = mapTasks(work.tasks, (task) => {
        return task.run?.startsWith(prefix) ? { ...task, run: undefined } : task
      })
      return tasks === work.tasks ? undefined : { tasks }
    }
    void this.context.host.request(key, { kind: 'edit', edit })
  }

  private create(
    key: string,
    name: string,
    task: StoredTask,
    previous?: TaskWorker,
  ): TaskWorker | undefined {
    const prefix = this.prefixOf(key)
    if (prefix === undefined) return undefined
    const isClaimed = task.run?.startsWith(prefix) === true
    const suspects = this.suspects[task.outcome ? 'callbacks' : 'functions']
    const assignment = {
      key,
      name,
      task,
      isClaimed,
      previous,
      suspects,
      newRun: () => this.newRun(key),
    }
    if (task.outcome !== undefined) return new CallbackWorker(this.context, assignment)
    if (this.pool.isCrowded) return undefined
    return new FunctionWorker(this.context, assignment, this, this.takePlace(task.run))
  }

  private takePlace(run: string | undefined): Place | undefined {
    const place = this.uncommitted.get(run)?.place
    this.uncommitted.delete(run)
    return place
  }

  private newRun(key: string): string | undefined {
    const prefix = this.prefixOf(key)
    return prefix && `${prefix}${(++this.runs).toString(36)}`
  }

  /** Returns undefined if the key is moving, or has moved. */
  private prefixOf(key: string): string | undefined {
    const slot = this.ring.slotOf(key)
    if (!this.moving.has(slot) && !this.prefixes.has(slot)) this.prefixes.set(slot, randomId())
    return this.prefixes.get(slot)
  }
}

/** The callbacks of a name run in order, but a new function does not wait for them. */
function isNext({ outcome }: StoredTask, at: number): boolean {
  return at === 0 || outcome === undefined
}
