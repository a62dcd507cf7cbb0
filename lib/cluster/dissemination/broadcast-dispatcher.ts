import { GyreError } from '../../base/error.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { Broadcast } from '../../wire/index.js'
import type { HandlerRegistry } from '../messages/handler-registry.js'
import { type BroadcastThrottle, PAUSE_MS, queueNameOf } from './broadcast-throttle.js'

/** Maximum number of handlers that run concurrently for one queue. */
const MAX_RUNNING = 256
/** The memory that a waiting broadcast is assumed to need in addition to its body. */
const OVERHEAD_BYTES = 256
/** The senders are paused above the high-water mark, and resumed below the low-water mark. */
const HIGH_WATER_BYTES = 4 * 1_024 * 1_024
const LOW_WATER_BYTES = HIGH_WATER_BYTES / 2
/** Broadcasts are dropped while this many bytes are waiting in their queue. */
const MAX_WAITING_BYTES = 64 * 1_024 * 1_024
/**
 * A queue for which no handler has finished for this long stops pausing its senders, so that one
 * member with hanging handlers cannot block the broadcasts of the whole cluster.
 */
const STUCK_MS = 30_000
/** Minimum interval between two reports of dropped broadcasts in one queue. */
const REPORT_INTERVAL_MS = 10_000

/** The broadcasts that share a concurrency limit. See `queueNameOf`. */
interface HandlerQueue {
  readonly name: string
  running: number
  /** The waiting broadcasts form two stacks, because removing the first element of a large array is slow. */
  older: Broadcast[]
  newer: Broadcast[]
  bytes: number
  progressAt: number
  readonly dropReports: ReportThrottle
  /** The members that have been asked to pause. */
  readonly paused: Set<string>
  cancelRenewal: (() => void) | undefined
}

interface BroadcastDispatcherDeps {
  readonly runtime: Runtime
  readonly handlers: Pick<HandlerRegistry, 'deliver'>
  readonly notifier: Pick<EventNotifier, 'fault'>
  readonly throttle: Pick<BroadcastThrottle, 'request'>
}

/**
 * Passes broadcasts to their handlers, and limits how many handlers run concurrently. Further
 * broadcasts wait, and their senders are asked to pause if the backlog grows.
 */
export class BroadcastDispatcher {
  private readonly deps: BroadcastDispatcherDeps
  /** The queues for which handlers are running. */
  private readonly queues = new Map<string, HandlerQueue>()

  constructor(deps: BroadcastDispatcherDeps) {
    this.deps = deps
  }

  dispatch(broadcast: Broadcast): void {
    const name = queueNameOf(broadcast)
    const queue = this.queues.get(name)
    if (queue !== undefined && queue.running >= MAX_RUNNING) return this.enqueue(queue, broadcast)
    const running = this.run(broadcast)
    if (running !== undefined) void this.work(this.queues.get(name) ?? this.open(name), running)
  }

  stop(): void {
    for (const queue of this.queues.values()) {
      queue.cancelRenewal?.()
      queue.paused.clear()
      queue.older = []
      queue.newer = []
    }
  }

  private run({ topic, body, origin }: Broadcast): Promise<void> | undefined {
    return this.deps.handlers.deliver(topic, Buffer.from(body), origin, 'broadcast')
  }

  private open(name: string): HandlerQueue {
    const queue: HandlerQueue = {
      name,
      running: 0,
      older: [],
      newer: [],
      bytes: 0,
      progressAt: this.deps.runtime.now(),
      dropReports: new ReportThrottle(REPORT_INTERVAL_MS),
      paused: new Set(),
      cancelRenewal: undefined,
    }
    this.queues.set(name, queue)
    return queue
  }

  /** Occupies one of the places of a queue until a handler has finished and no broadcast is waiting. */
  private async work(queue: HandlerQueue, first: Promise<void>): Promise<void> {
    queue.running++
    await first
    for (let next = this.dequeue(queue); next !== undefined; next = this.dequeue(queue)) {
      await this.run(next)
    }
    if (--queue.running === 0) this.queues.delete(queue.name)
  }

  private enqueue(queue: HandlerQueue, broadcast: Broadcast): void {
    if (queue.bytes >= MAX_WAITING_BYTES) return this.reportDrop(queue, broadcast)
    // Copy the body, which may be a view that keeps a much larger buffer alive.
    queue.newer.push({ ...broadcast, body: new Uint8Array(broadcast.body) })
    queue.bytes += OVERHEAD_BYTES + broadcast.body.length
    const { origin } = broadcast
    if (queue.bytes < HIGH_WATER_BYTES || queue.paused.has(origin) || this.isStuck(queue)) return
    queue.paused.add(origin)
    this.deps.throttle.request(origin, queue.name, true)
    queue.cancelRenewal ??= this.scheduleRenewal(queue)
  }

  private dequeue(queue: HandlerQueue): Broadcast | undefined {
    queue.progressAt = this.deps.runtime.now()
    if (queue.older.length === 0) [queue.older, queue.newer] = [queue.newer.toReversed(), []]
    const next = queue.older.pop()
    if (next !== undefined) queue.bytes -= OVERHEAD_BYTES + next.body.length
    if (queue.bytes < LOW_WATER_BYTES) this.resume(queue)
    return next
  }

  private isStuck({ progressAt }: HandlerQueue): boolean {
    return this.deps.runtime.now() - progressAt >= STUCK_MS
  }

  private scheduleRenewal(queue: HandlerQueue): () => void {
    return this.deps.runtime.after(PAUSE_MS / 4, () => {
      if (this.isStuck(queue)) return this.resume(queue)
      for (const origin of queue.paused) this.deps.throttle.request(origin, queue.name, true)
      queue.cancelRenewal = this.scheduleRenewal(queue)
    })
  }

  private resume(queue: HandlerQueue): void {
    queue.cancelRenewal?.()
    queue.cancelRenewal = undefined
    for (const origin of queue.paused) this.deps.throttle.request(origin, queue.name, false)
    queue.paused.clear()
  }

  private reportDrop(queue: HandlerQueue, { topic }: Broadcast): void {
    if (!queue.dropReports.admit(this.deps.runtime.now())) return
    const what = `broadcasts on "${topic}" are being dropped, because ${MAX_WAITING_BYTES} bytes are already waiting for a handler`
    const help = 'make sure that broadcast handlers finish, and that senders await broadcast()'
    this.deps.notifier.fault(new GyreError('BROADCASTS_LOST', `${what}; ${help}`))
  }
}
