import { SlotSet } from '../../base/slot-set.js'
import { GyreError } from '../../base/error.js'
import type { ClusterRing } from '../../index.js'
import { entityName } from '../calls/call.js'
import { CallSequence, randomId } from '../calls/call-sequence.js'
import type { EntityHost } from '../host/entity-host.js'
import type { Connection } from '../sockets/socket-registry.js'
import type { TaskService } from '../turns/task-hooks.js'
import { type StoredTask, type StoredTasks, mapTasks, tasksNamed } from '../records/stored-tasks.js'
import { CallbackWorker } from './callback-worker.js'
import { FunctionWorker } from './function-worker.js'
import { TaskLimiter } from './task-limiter.js'
import type { TaskWorker, WorkerHost } from './task-worker.js'

/** The most tasks that wait in memory. The wakes of their entities find the others again. */
const MAX_WAITING = 100_000

/**
 * Keeps one worker for each task function and each callback that the confirmed records of this
 * member's entities call for. Workers are created and dismissed only here, so whatever changes a
 * record, be it a turn, a repair or another owner, has the same effect on them.
 *
 *     start() ─► FunctionWorker ─► outcome ─► CallbackWorker ─► removed
 *                stop(), start() ─────┘
 */
export class TaskRunner implements TaskService, WorkerHost {
  readonly host: EntityHost
  readonly limiter: TaskLimiter
  readonly sequence: CallSequence = new CallSequence()
  readonly createStub: WorkerHost['createStub']
  private readonly ring: ClusterRing
  private readonly workers = new Map<string, readonly TaskWorker[]>()
  /** The prefix of the run ids of each slot. It changes whenever this member releases the slot. */
  private readonly prefixes = new Map<number, string>()
  /** The slots that this member still owns, but is handing off. */
  private readonly moving = new SlotSet()
  private runs = 0

  constructor(ring: ClusterRing, host: EntityHost, createStub: WorkerHost['createStub']) {
    this.createStub = createStub
    this.ring = ring
    this.host = host
    this.limiter = new TaskLimiter(host.definition.maxTasks)
    ring.on('release', ({ slots, reason }) => {
      this.release(slots, reason === 'moved' || reason === 'leave')
    })
    ring.on('acquire', ({ slots }) => slots.forEach((slot) => this.moving.delete(slot)))
    ring.on('change', ({ lost }) => lost.forEach((slot) => this.moving.delete(slot)))
    // A second owner may have stopped a task.
    ring.on('invalidate', ({ slots }) => {
      for (const key of this.keysIn(slots)) void host.editTasks(key, () => {})
    })
  }

  confirmed(key: string, tasks: StoredTasks | undefined): void {
    if (tasks === undefined && this.workers.size === 0) return
    const before = this.workers.get(key) ?? []
    const workers = before.filter((worker) => {
      const task = tasksNamed(tasks, worker.name).find(({ id }) => id === worker.task.id)
      const isAccepted = task !== undefined && worker.accepts(task)
      if (isAccepted) worker.update(task)
      else worker.dismiss(this.reasonFor(worker, task))
      return isAccepted
    })
    for (const [name, list] of Object.entries(tasks ?? {})) {
      // The callbacks of a name run in order, but a new task does not wait for them.
      for (const task of list.filter(({ outcome }, at) => at === 0 || outcome === undefined)) {
        if (workers.some((one) => one.isFor(task))) continue
        const worker = this.createWorker(key, name, task)
        if (worker === undefined) continue
        workers.push(worker)
        worker.start(before.some((one) => one.isFor(task)))
      }
    }
    if (workers.length > 0) this.workers.set(key, workers)
    else this.workers.delete(key)
  }

  claimFor(key: string, isCallback: boolean): string | undefined {
    const run = isCallback || this.limiter.hasRoom ? this.newRunId(key) : undefined
    // A handoff must also withdraw a claim whose commit is still in flight.
    if (run !== undefined && !this.workers.has(key)) this.workers.set(key, [])
    return run
  }

  replay(key: string, name: string, connection: Connection): void {
    for (const worker of this.workers.get(key) ?? []) {
      if (worker.name === name && worker instanceof FunctionWorker) worker.output.replay(connection)
    }
  }

  gauges(): ReturnType<TaskService['gauges']> {
    return { runningTasks: this.limiter.running, waitingTasks: this.limiter.waiting }
  }

  wallMs(): number {
    return this.host.wallMs()
  }

  after(ms: number, callback: () => void): () => void {
    return this.ring.peers.clock.after(ms, callback)
  }

  close(): void {
    this.release([...this.prefixes.keys()], false)
  }

  private createWorker(key: string, name: string, task: StoredTask): TaskWorker | undefined {
    const isCallback = task.outcome !== undefined
    const newRun = this.newRunId(key)
    if (newRun === undefined || (!isCallback && this.limiter.waiting >= MAX_WAITING)) return
    const isOwn = task.run?.startsWith(this.prefixes.get(this.ring.slotOf(key)) as string)
    const assignment = { key, name, task, run: isOwn ? (task.run as string) : newRun }
    return isCallback ? new CallbackWorker(this, assignment) : new FunctionWorker(this, assignment)
  }

  /** Returns undefined if the key is moving, or has moved. */
  private newRunId(key: string): string | undefined {
    const { ring, prefixes } = this
    const slot = ring.slotOf(key)
    if (this.moving.has(slot) || !ring.owned.includes(slot)) return undefined
    if (!prefixes.has(slot)) prefixes.set(slot, randomId())
    return `${prefixes.get(slot)}${(++this.runs).toString(36)}`
  }

  /** A handoff waits for the commits that withdraw the claims, but not for the functions. */
  private release(slots: readonly number[], isPlanned: boolean): void {
    for (const key of this.keysIn(slots)) {
      if (isPlanned) this.withdrawClaims(key)
      this.dismissAll(key)
    }
    for (const slot of slots) {
      this.prefixes.delete(slot)
      if (isPlanned) this.moving.add(slot)
    }
  }

  private withdrawClaims(key: string): void {
    const prefix = this.prefixes.get(this.ring.slotOf(key)) as string
    void this.host.editTasks(key, (record) => {
      record.tasks = mapTasks(record.tasks, (task) => {
        return task.run?.startsWith(prefix) ? { ...task, run: undefined } : task
      })
    })
  }

  private keysIn(slots: readonly number[]): string[] {
    const included = new Set(slots)
    return [...this.workers.keys()].filter((key) => included.has(this.ring.slotOf(key)))
  }

  private dismissAll(key: string): void {
    const event = 'was aborted, because the entity is moving to another member'
    for (const worker of this.workers.get(key) as readonly TaskWorker[]) {
      worker.dismiss(this.errorFor(worker, 'NOT_OWNER', event))
    }
    this.workers.delete(key)
  }

  private reasonFor(worker: TaskWorker, task: StoredTask | undefined): GyreError {
    if (task !== undefined && worker.isFor(task)) {
      return this.errorFor(worker, 'NOT_OWNER', 'was aborted, because another member runs it')
    }
    return this.errorFor(worker, 'ABORTED', `has ended (${task?.outcome?.status ?? 'removed'})`)
  }

  private errorFor({ key, name }: TaskWorker, code: GyreError['code'], event: string): GyreError {
    const entity = entityName(this.ring.name, key)
    return new GyreError(code, `the task "${name}" of ${entity} ${event}`)
  }
}
