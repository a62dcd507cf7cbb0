import type { AsyncResource } from 'node:async_hooks'
import type { Bottleneck } from '../../base/load/overload-detector.js'
import type { PeerClock, RingPeers } from '../../index.js'
import { type Arrival, ArrivalQueue } from './arrival-queue.js'
import { type Reserver, StoreAllowance } from './store-allowance.js'

/** How long turns may run before the event loop gets a break. */
const MAX_SLICE_MS = 20
/** How often a queue that does not advance is checked for calls that have waited for too long. */
const POLL_MS = 50
/** How often the queue is searched for entities that must move, while a handoff is in progress. */
const SWEEP_MS = 200

/**
 * The kinds of work, which take turns so that none can starve another. Each is first-in, first-out.
 * `upkeep` runs none of the user's code, and waits only for the event loop.
 */
export const WORK_KIND = { call: 0, background: 1, nested: 2, upkeep: 3 } as const
export type WorkKind = (typeof WORK_KIND)[keyof typeof WORK_KIND]

/** The place of a lane in the queue. */
export interface QueueEntry extends Arrival, Candidate {
  readonly lane: Lane
  readonly kind: WorkKind
  readonly since: number
}

/** A lane, as its scheduler sees it. */
export interface Lane extends Reserver {
  /** Only the scheduler changes this property. */
  entry: QueueEntry | undefined
  readonly kind: WorkKind
  readonly waits: { queued(bottleneck: Bottleneck, since: number, until: number): void }
  resume(): void
  /** Refuses the waiting jobs if the entity is moving to another member. */
  refuseIfMoving(): void
  commit(): void
  stopLingering(): void
}

/** The first job of a lane. */
interface Candidate {
  readonly order: number
  /** When the lane must be resumed even without room, so that it can refuse the job. */
  refuseAt: number
}

interface LaneSchedulerDeps {
  readonly peers: RingPeers
  readonly maxTurns: number
  /** Returns how many more requests the store can finish soon. Some stores do not know. */
  readonly spareRequests: (() => number) | undefined
  /** Without a scope, commits start in the async context that all types of the member share. */
  readonly scope: AsyncResource | undefined
}

/**
 * Admits the turns of a type in the order of their arrival, and starts the commits. A turn needs time
 * on the event loop, one of `maxTurns` places, and room in the store.
 *
 * A turn that awaits a nested call lends its place to nested calls, and to the jobs ahead of them in
 * their lanes. Nested calls therefore never wait for a turn that is waiting for them.
 */
export class LaneScheduler {
  /** The number of lanes in the queue. */
  size = 0
  /** The number of turns that are awaiting something. */
  turns = 0
  /** The number of those turns that are awaiting a nested call. */
  lenders = 0
  /** What the queue has most recently waited for. */
  bottleneck: Bottleneck = 'cpu'
  readonly store: StoreAllowance | undefined
  private readonly clock: PeerClock
  private readonly maxTurns: number
  private readonly scheduleCommits: () => void
  private readonly scheduleSlice: () => void
  /** The queue of each kind of work. Most types never need them. */
  private queues: readonly ArrivalQueue<QueueEntry>[] = []
  private lastKind: WorkKind = WORK_KIND.call
  /** The lane that has reached the front of the queue, while it is being resumed. */
  private chosen: Lane | undefined
  /** When the turns of the current iteration of the event loop must stop. */
  private sliceEndsAt: number | undefined
  private uncommitted: Lane[] = []
  private readonly lingering: Lane[] = []
  private readonly scheduleIdling: () => void
  private cancelPoll: (() => void) | undefined
  private nextSweepAt = Infinity
  private sweepsEndAt = 0

  constructor({ peers, maxTurns, spareRequests, scope }: LaneSchedulerDeps) {
    const commitAll = (): void => this.commitAll()
    const job = scope ? (): void => scope.runInAsyncScope(commitAll) : commitAll
    this.clock = peers.clock
    this.maxTurns = maxTurns
    this.store = spareRequests && new StoreAllowance(spareRequests)
    this.scheduleCommits = peers.flushJob('commit', job)
    this.scheduleSlice = peers.flushJob('dispatch', () => this.runSlice())
    this.scheduleIdling = peers.flushJob('dispatch', () => {
      for (const lane of this.lingering.splice(0)) lane.stopLingering()
    })
  }

  /** Returns false if the lane must wait, in which case `lane.resume` is called later. */
  mayRunTurn(lane: Lane, job: Candidate, now: number): boolean {
    if (this.sliceEndsAt === undefined) {
      this.sliceEndsAt = now + MAX_SLICE_MS
      this.scheduleCommits()
    }
    const hasTime = now < this.sliceEndsAt
    const isIdle = this.size === 0 && this.turns < this.maxTurns && this.store === undefined
    if (hasTime && isIdle) return true
    return this.admit(lane, job, now, hasTime && this.isNext(lane, job, now))
  }

  /** Like `mayRunTurn`, but a load needs only room in the store. */
  mayLoad(lane: Lane, job: Candidate & { readonly endsAt: number }, now: number): boolean {
    if (this.store === undefined || lane.kind === WORK_KIND.upkeep) return true
    // The load would be wasted if the job were refused just after it.
    if (lane === this.chosen) job.refuseAt = Math.max(job.refuseAt, (now + job.endsAt) / 2)
    const isQueueing = lane.entry !== undefined || (this.size > 0 && this.bottleneck === 'store')
    return this.admit(lane, job, now, !isQueueing && this.store.hasRoom(now))
  }

  /** Removes a lane from the queue, because its first job has changed. */
  withdraw(lane: Lane): void {
    if (lane === this.chosen) this.chosen = undefined
    if (lane.entry === undefined) return
    lane.entry.isWithdrawn = true
    lane.entry = undefined
    this.size--
  }

  /** Reports that a turn or an operation of the store has ended, or that a place has been lent. */
  roomFreed(): void {
    if (this.size > 0) this.scheduleSlice()
  }

  /** Keeps the queue from delaying the handoffs of the next `forMs`, which wait for all accepted jobs. */
  expectMoves(forMs: number): void {
    const now = this.clock.now()
    this.nextSweepAt = Math.min(this.nextSweepAt, now + POLL_MS)
    this.sweepsEndAt = Math.max(this.sweepsEndAt, now + forMs)
  }

  /** Calls `lane.commit` in the flush, so that calls that have arrived together share a commit. */
  commitSoon(lane: Lane): void {
    if (this.uncommitted.length > 0) return void this.uncommitted.push(lane)
    this.uncommitted = [lane]
    this.scheduleCommits()
  }

  /** Calls `lane.stopLingering` in the next flush. */
  linger(lane: Lane): void {
    this.lingering.push(lane)
    this.scheduleIdling()
  }

  close(): void {
    this.sweep(Infinity)
    this.cancelPoll?.()
  }

  private admit(lane: Lane, job: Candidate, now: number, isFree: boolean): boolean {
    if (lane !== this.chosen && !isFree) {
      if (lane.entry === undefined) this.enqueue(lane, job, now)
      return false
    }
    this.chosen = undefined
    this.lastKind = lane.kind
    this.store?.reserve(lane, now)
    return true
  }

  private enqueue(lane: Lane, { order, refuseAt }: Candidate, since: number): void {
    const { kind } = lane
    if (this.queues.length === 0)
      this.queues = Object.values(WORK_KIND).map(() => new ArrivalQueue())
    lane.entry = { lane, kind, order, refuseAt, since, isWithdrawn: false }
    this.queues[kind].add(lane.entry)
    this.size++
    this.scheduleCommits()
  }

  /** Returns whether a lane has room, and would overtake no lane that has room too. */
  private isNext(lane: Lane, job: Candidate, now: number): boolean {
    if (lane.entry !== undefined || lane === this.chosen) return false
    const { kind } = lane
    if (this.obstacleOf(kind, now, lane.reservedIn !== undefined) !== undefined) return false
    return this.queues.every(({ first }) => {
      if (first === undefined || (first.kind === kind && first.order > job.order)) return true
      return this.obstacleOf(first.kind, now) !== undefined
    })
  }

  private obstacleOf(kind: WorkKind, now: number, isReserved = false): Bottleneck | undefined {
    if (kind === WORK_KIND.upkeep) return undefined
    const lent = kind === WORK_KIND.nested ? this.lenders : 0
    if (this.turns - lent >= this.maxTurns) return 'limit'
    return isReserved || this.store?.hasRoom(now) !== false ? undefined : 'store'
  }

  /** Returns the entry that is resumed next, either because it has room or to refuse its first job. */
  private next(now: number): QueueEntry | undefined {
    const { queues } = this
    for (let step = 1; step <= queues.length; step++) {
      const { first } = queues[(this.lastKind + step) % queues.length]
      if (first === undefined) continue
      const obstacle = this.obstacleOf(first.kind, now)
      this.bottleneck = obstacle ?? this.bottleneck
      if (obstacle === undefined || first.refuseAt <= now) return first
    }
    return undefined
  }

  private runSlice(): void {
    let now = this.clock.now()
    if (now >= this.nextSweepAt) this.sweep(now)
    const endsAt = (this.sliceEndsAt = now + MAX_SLICE_MS)
    this.scheduleCommits()
    for (let entry = this.next(now); entry !== undefined; entry = this.next(now)) {
      if (now >= endsAt) return void (this.bottleneck = 'cpu')
      const { lane, kind, since } = entry
      this.withdraw(lane)
      this.chosen = this.obstacleOf(kind, now) === undefined ? lane : undefined
      lane.waits.queued(this.bottleneck, since, now)
      lane.resume()
      this.chosen = undefined
      now = this.clock.now()
    }
  }

  private sweep(now: number): void {
    this.nextSweepAt = now < this.sweepsEndAt ? now + SWEEP_MS : Infinity
    for (const { lane } of this.queues.flatMap((queue) => queue.values())) lane.refuseIfMoving()
  }

  private commitAll(): void {
    const { uncommitted } = this
    this.uncommitted = []
    this.sliceEndsAt = undefined
    for (const lane of uncommitted) {
      this.store?.release(lane)
      lane.commit()
    }
    if (this.size > 0 && this.next(this.clock.now()) !== undefined) this.scheduleSlice()
    else if (this.size > 0) this.cancelPoll ??= this.clock.after(POLL_MS, this.poll)
  }

  private readonly poll = (): void => {
    this.cancelPoll = undefined
    this.roomFreed()
  }
}
