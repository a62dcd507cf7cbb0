import { GyreError } from '../../base/error.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { Broadcast } from '../../network/wire/index.js'
import type { HandlerRegistry } from '../messages/handler-registry.js'
import { type BroadcastThrottle, PAUSE_MS, laneOf } from './broadcast-throttle.js'

/** Maximum number of handlers that run concurrently in one lane. */
const MAX_RUNNING = 256
/** The memory that a waiting broadcast is assumed to need in addition to its body. */
const OVERHEAD_BYTES = 256
/** The senders are paused above the high-water mark, and resumed below the low-water mark. */
const HIGH_WATER_BYTES = 4 * 1_024 * 1_024
const LOW_WATER_BYTES = HIGH_WATER_BYTES / 2
/** Broadcasts are dropped while this many bytes are waiting in their lane. */
const MAX_WAITING_BYTES = 64 * 1_024 * 1_024
/**
 * A lane in which no handler has finished for this long stops pausing its senders, so that one
 * member with hanging handlers cannot block the broadcasts of the whole cluster.
 */
const STUCK_MS = 30_000
/** Minimum interval between two reports of dropped broadcasts in one lane. */
const REPORT_INTERVAL_MS = 10_000

/** The broadcasts that share a concurrency limit. See `laneOf`. */
interface Lane {
  readonly name: string
  running: number
  /** A queue of two stacks, because removing the first element of a large array is slow. */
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
  /** The lanes in which handlers are running. */
  private readonly lanes = new Map<string, Lane>()

  constructor(deps: BroadcastDispatcherDeps) {
    this.deps = deps
  }

  dispatch(broadcast: Broadcast): void {
    const name = laneOf(broadcast)
    const lane = this.lanes.get(name)
    if (lane !== undefined && lane.running >= MAX_RUNNING) return this.enqueue(lane, broadcast)
    const running = this.run(broadcast)
    if (running !== undefined) void this.work(this.lanes.get(name) ?? this.open(name), running)
  }

  stop(): void {
    for (const lane of this.lanes.values()) {
      lane.cancelRenewal?.()
      lane.paused.clear()
      lane.older = []
      lane.newer = []
    }
  }

  private run({ topic, body, origin }: Broadcast): Promise<void> | undefined {
    return this.deps.handlers.deliver(topic, Buffer.from(body), origin, 'broadcast')
  }

  private open(name: string): Lane {
    const lane: Lane = {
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
    this.lanes.set(name, lane)
    return lane
  }

  /** Occupies one place in a lane until a handler has finished and no broadcast is waiting. */
  private async work(lane: Lane, first: Promise<void>): Promise<void> {
    lane.running++
    await first
    for (let next = this.dequeue(lane); next !== undefined; next = this.dequeue(lane)) {
      await this.run(next)
    }
    if (--lane.running === 0) this.lanes.delete(lane.name)
  }

  private enqueue(lane: Lane, broadcast: Broadcast): void {
    if (lane.bytes >= MAX_WAITING_BYTES) return this.reportDrop(lane, broadcast)
    // Copy the body, which may be a view that keeps a much larger buffer alive.
    lane.newer.push({ ...broadcast, body: new Uint8Array(broadcast.body) })
    lane.bytes += OVERHEAD_BYTES + broadcast.body.length
    const { origin } = broadcast
    if (lane.bytes < HIGH_WATER_BYTES || lane.paused.has(origin) || this.isStuck(lane)) return
    lane.paused.add(origin)
    this.deps.throttle.request(origin, lane.name, true)
    lane.cancelRenewal ??= this.scheduleRenewal(lane)
  }

  private dequeue(lane: Lane): Broadcast | undefined {
    lane.progressAt = this.deps.runtime.now()
    if (lane.older.length === 0) [lane.older, lane.newer] = [lane.newer.toReversed(), []]
    const next = lane.older.pop()
    if (next !== undefined) lane.bytes -= OVERHEAD_BYTES + next.body.length
    if (lane.bytes < LOW_WATER_BYTES) this.resume(lane)
    return next
  }

  private isStuck({ progressAt }: Lane): boolean {
    return this.deps.runtime.now() - progressAt >= STUCK_MS
  }

  private scheduleRenewal(lane: Lane): () => void {
    return this.deps.runtime.after(PAUSE_MS / 4, () => {
      if (this.isStuck(lane)) return this.resume(lane)
      for (const origin of lane.paused) this.deps.throttle.request(origin, lane.name, true)
      lane.cancelRenewal = this.scheduleRenewal(lane)
    })
  }

  private resume(lane: Lane): void {
    lane.cancelRenewal?.()
    lane.cancelRenewal = undefined
    for (const origin of lane.paused) this.deps.throttle.request(origin, lane.name, false)
    lane.paused.clear()
  }

  private reportDrop(lane: Lane, { topic }: Broadcast): void {
    if (!lane.dropReports.admit(this.deps.runtime.now())) return
    const what = `broadcasts on "${topic}" are being dropped, because ${MAX_WAITING_BYTES} bytes are already waiting for a handler`
    const help = 'make sure that broadcast handlers finish, and that senders await broadcast()'
    this.deps.notifier.fault(new GyreError('BROADCASTS_LOST', `${what}; ${help}`))
  }
}
