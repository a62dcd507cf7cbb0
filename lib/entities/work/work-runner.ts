import type { ClusterRing } from '../../index.js'
import { entityName } from '../calls/call.js'
import type { MessageDraft, OutboxMessage } from '../records/entity-record.js'
import type { Connection } from '../sockets/socket-registry.js'
import { alarmPools, pendingAlarm } from './alarm-worker.js'
import { FunctionWorker } from './function-worker.js'
import { type MessageTickets, MessageWorker, pendingMessages } from './message-worker.js'
import { pendingPages } from './page-worker.js'
import type { Pool } from './pool.js'
import { TaskClaims } from './task-claims.js'
import { POLL_MS } from './wake-scheduler.js'
import type { Work, WorkHost } from './work-host.js'
import type { Pending, Worker, WorkerContext } from './worker.js'

/** The number of entities with workers from which distant alarms are left to the polls. */
const MAX_ENTITIES = 200_000

/**
 * Keeps one worker for each piece of work that the confirmed records of this member's entities call for.
 * Workers are created and dismissed only here, so whatever changes a record, be it a turn, a repair or
 * another owner, has the same effect on them.
 *
 *     lane ── confirmed record ──► pending work ──► workers ── edits and turns ──► lane
 */
export class WorkRunner implements WorkerContext {
  readonly host: WorkHost
  readonly claims: TaskClaims
  readonly alarmPools: readonly Pool[]
  readonly tickets: MessageTickets = new Map()
  private readonly ring: ClusterRing
  /** The workers of each entity, by the id of their work. */
  private readonly entities = new Map<string, Map<string, Worker>>()

  constructor(ring: ClusterRing, host: WorkHost) {
    this.ring = ring
    this.host = host
    this.claims = new TaskClaims(ring, this)
    this.alarmPools = alarmPools(host.definition.maxAlarms)
    ring.on('release', ({ slots, reason }) => this.releaseTasks(slots, reason))
    ring.on('change', ({ lost }) => lost.length > 0 && this.stop(this.keysIn(lost)))
    // A second owner may have changed the work.
    ring.on('invalidate', ({ slots }) => {
      for (const key of this.keysIn(slots)) void host.request(key, { kind: 'wake' })
    })
  }

  /** Reports the work in a record that the store has just confirmed. */
  confirmed(key: string, work: Work): void {
    const before = this.entities.get(key)
    if (!(before ?? work.alarm ?? work.tasks ?? work.logs ?? work.outbox?.length)) return
    const { ring } = this
    const isOwned = !ring.closed && (ring.owns(key) || ring.owned.includes(ring.slotOf(key)))
    const workers = new Map<string, Worker>()
    for (const { id, item, create } of isOwned ? this.pendingIn(key, work) : []) {
      const previous = before?.get(id)
      const worker = previous?.accepts(item) ? previous : create(previous)
      worker?.update(item)
      if (worker !== undefined) workers.set(id, worker)
    }
    if (workers.size > 0) this.entities.set(key, workers)
    else this.entities.delete(key)
    for (const [id, worker] of before ?? []) if (workers.get(id) !== worker) worker.dismiss(work)
    for (const [id, worker] of workers) if (before?.get(id) !== worker) void worker.start()
  }

  /** Reports that the working copy of an entity is gone, which leaves its messages to the next copy. */
  discarded(key: string): void {
    this.dismiss(key, ({ holdsLane }) => holdsLane)
    this.tickets.get(key)?.forEach((ticket) => this.host.sequence.abandon(ticket))
    this.tickets.delete(key)
  }

  /** Gives a new message of an entity its identity. */
  number(key: string, draft: MessageDraft): OutboxMessage {
    const ticket = this.host.sequence.take(entityName(draft.type, draft.key))
    const message = { ...draft, caller: ticket.caller, seq: ticket.seq, sentAt: this.host.wallMs() }
    this.tickets.set(key, (this.tickets.get(key) ?? new Map()).set(message, ticket))
    return message
  }

  has(key: string): boolean {
    return this.entities.has(key)
  }

  holdsLane(key: string): boolean {
    return this.has(key) && this.workersOf(key).some(({ holdsLane }) => holdsLane)
  }

  workersOf(key: string): Worker[] {
    return [...(this.entities.get(key)?.values() ?? [])]
  }

  after(ms: number, callback: () => void): () => void {
    return this.ring.peers.clock.after(ms, callback)
  }

  /** Sends the retained broadcasts of a running task. */
  replay(key: string, name: string, connection: Connection): void {
    for (const worker of this.workersOf(key)) {
      if (worker instanceof FunctionWorker && worker.name === name)
        worker.output?.replay(connection)
    }
  }

  gauges(): Record<string, number> {
    const { running, queue } = this.claims.pool
    const now = this.host.wallMs()
    let [outboxMessages, oldest] = [0, now]
    for (const workers of this.entities.values()) {
      for (const worker of workers.values()) {
        if (!(worker instanceof MessageWorker)) continue
        outboxMessages += worker.item.length
        oldest = Math.min(oldest, worker.item[0].sentAt ?? now)
      }
    }
    const oldestMessageSeconds = Math.floor((now - oldest) / 1_000)
    return {
      runningTasks: running,
      waitingTasks: queue.length,
      outboxMessages,
      oldestMessageSeconds,
    }
  }

  /** Dismisses all workers of these entities, and by default of every entity. */
  stop(keys: Iterable<string> = this.entities.keys()): void {
    for (const key of keys) {
      this.dismiss(key, () => true)
      this.host.laneOf(key)?.resume()
    }
  }

  protected pendingIn(key: string, { alarm, outbox, tasks, logs }: Work): Pending[] {
    const pending = [
      ...(tasks ? this.claims.pending(key, tasks) : []),
      ...(outbox?.length ? pendingMessages(this, key, outbox) : []),
      ...(logs ? pendingPages(this, key, logs) : []),
    ]
    if (alarm === undefined) return pending
    // The polls announce an alarm in time only if the row has the alarm's time as its wake time.
    const isHidden = pending.length > 0 || (alarm.attempts ?? alarm.failures) !== undefined
    const isNear = alarm.at - this.host.wallMs() <= 2 * POLL_MS
    if (isNear || (isHidden && this.entities.size < MAX_ENTITIES))
      pending.push(pendingAlarm(this, key, alarm))
    return pending
  }

  /** A handoff does not wait for tasks, whereas all other work continues until the slot has moved. */
  private releaseTasks(slots: readonly number[], reason: string): void {
    const isTask = ({ kind }: Worker): boolean => kind === 'task'
    const claiming = Array.from(this.claims.uncommitted.values(), ({ key }) => key)
    const working = this.keysIn(slots).filter((key) => this.workersOf(key).some(isTask))
    const isPlanned = reason === 'moved' || reason === 'leave'
    this.claims.release(slots, isPlanned ? [...working, ...this.keysIn(slots, claiming)] : [])
    for (const key of working) this.dismiss(key, isTask)
  }

  private dismiss(key: string, isAffected: (worker: Worker) => boolean): void {
    const workers = this.entities.get(key)
    if (workers === undefined) return
    for (const [id, worker] of workers)
      if (isAffected(worker) && workers.delete(id)) worker.dismiss()
    if (workers.size === 0) this.entities.delete(key)
  }

  private keysIn(
    slots: readonly number[],
    keys: Iterable<string> = this.entities.keys(),
  ): string[] {
    const included = new Set(slots)
    return [...keys].filter((key) => included.has(this.ring.slotOf(key)))
  }
}
