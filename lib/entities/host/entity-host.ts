import { AsyncResource } from 'node:async_hooks'
import type { GyreError } from '../../base/error.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import { Histogram } from '../../membership/core/index.js'
import type { ClusterRing, PeerClock, SlotContext, Term } from '../../index.js'
import { Activation, ActivationTable } from '../../rings/activation/index.js'
import { type Call, FLAG, type Outcome } from '../calls/call.js'
import { DurableSequence, randomId } from '../calls/call-sequence.js'
import type { Attempt } from '../calls/call-session.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import { type CachedEntity, EntityLane, type Job, type LaneHost } from './entity-lane.js'
import type { EntityRecord } from '../records/entity-record.js'
import type { EntityRow, EntityTable } from '../stores/entity-store.js'
import { FailureLog } from './failure-log.js'
import type { Deliver } from './outbox.js'
import { type SocketEvent, SocketRegistry } from './socket-registry.js'
import { WakeScheduler } from './wake-scheduler.js'

/** How long turns may run before the event loop gets a break. */
const MAX_SLICE_MS = 20
/** The shortest interval between two reports of a problem that is retried in the background. */
const REPORT_INTERVAL_MS = 30_000
/** How long, beyond `timeoutMs`, a new owner waits for repeated calls before receipts can expire. */
const RECEIPT_GRACE_MS = 30_000

/** The number of idle entities whose records stay parsed, and the length up to which they do. */
const MAX_PARSED_RECORDS = 2_048
const MAX_PARSED_LENGTH = 4_096

/** The fields of the call that wakes an entity. Nobody reads its result, as with a message. */
const WAKE_CALL: Omit<Call, 'key' | 'leftMs'> = {
  method: 'alarm',
  args: [],
  caller: '',
  seq: 0,
  step: '',
  floor: 0,
  rootFloor: 0,
  flags: FLAG.message,
  chain: [],
  startedAt: 0,
}

/** An idle entity takes little memory, because only its row is retained. */
class EntityActivation extends Activation implements CachedEntity {
  row: EntityRow | null | undefined = undefined
  record: EntityRecord | undefined = undefined
  isConfirmed = false
  /** The term of the slot under which the row was cached. */
  term: Term | undefined = undefined
  lane: EntityLane | undefined = undefined
}

interface EntityHostDeps {
  readonly definition: EntityDefinition
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  readonly deliver: Deliver
  readonly storeResponded: () => void
  /** Called about once per second. */
  readonly tick: () => void
}

/** Runs the entities of one type that this member owns. */
export class EntityHost implements LaneHost {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly table: EntityTable
  readonly deliver: Deliver
  readonly storeResponded: () => void
  readonly sequence: DurableSequence = new DurableSequence()
  readonly sockets: SocketRegistry = new SocketRegistry()
  readonly commitMs: Histogram = new Histogram()
  readonly failures: FailureLog = new FailureLog(() => this.wallMs())
  conflicts = 0
  private readonly ring: ClusterRing
  private readonly clock: PeerClock
  private readonly activations: ActivationTable<EntityActivation>
  private readonly wakes: WakeScheduler
  private readonly etagPrefix = randomId()
  private etags = 0
  private readonly openedAt: number
  private readonly acquiredAt = new Map<number, number>()
  /** When the turns of the current iteration of the event loop must stop. */
  private sliceEndsAt: number | undefined
  private deferred = new Set<EntityLane>()
  private readonly uncommitted: EntityLane[] = []
  /** The entities that may retain a parsed record. The set is emptied when it is full. */
  private readonly parsed = new Set<EntityActivation>()
  private readonly retryReports = new ReportThrottle(REPORT_INTERVAL_MS)
  private isClosed = false

  constructor(deps: EntityHostDeps) {
    const { definition, ring, table, deadlines, tick, storeResponded } = deps
    const clock = ring.peers.clock
    this.definition = definition
    this.deadlines = deadlines
    this.table = table
    this.deliver = deps.deliver
    this.storeResponded = storeResponded
    this.ring = ring
    this.clock = clock
    this.openedAt = clock.now()
    const { idleMs, maxActive: max } = definition
    this.activations = new ActivationTable({ clock, idleMs, max })
    const wake = (key: string): Promise<unknown> => {
      const call = { ...WAKE_CALL, key, leftMs: definition.timeoutMs }
      return new Promise((settle) => this.admit(call, { settle }, true))
    }
    const failed = (error: GyreError): void => this.retrying(error)
    this.wakes = new WakeScheduler({ ring, table, deadlines, wake, tick, failed, storeResponded })
    ring.on('acquire', ({ slots }) => {
      for (const slot of slots) this.acquiredAt.set(slot, clock.now())
    })
  }

  /** The number of active entities. */
  get size(): number {
    return this.activations.size
  }

  /** Runs a call if this member owns its key, and settles the attempt exactly once. */
  serve(call: Call, attempt: Attempt): void {
    const { name, methods } = this.definition
    if (methods.has(call.method)) return this.admit(call, attempt, false)
    const problem = `the class of "${name}" on the key's owner has no method "${call.method}"`
    attempt.settle({ retry: `${problem}; finish the deployment` })
  }

  /** Runs the handler of a socket's event. The socket's own run keeps the slot on this member. */
  serveEvent(call: Call, event: SocketEvent, own: SlotContext): Promise<Outcome> {
    if (!own.check()) return Promise.resolve({ retry: 'the entity has moved' })
    const endsAt = this.now() + call.leftMs
    return new Promise((resolve) => {
      this.enqueue({ call, own, endsAt, isWake: false, event, outcome: '', resolve })
    })
  }

  /** Forgets the cached row of an idle entity. A busy entity notices a change when it commits. */
  evict(key: string): void {
    const activation = this.activations.get(this.ring.slotOf(key), key)
    if (activation !== undefined && activation.lane === undefined)
      this.activations.delete(activation)
  }

  close(): void {
    this.isClosed = true
    this.wakes.close()
    this.activations.clear()
  }

  // The following methods implement `LaneHost`.

  now(): number {
    return this.clock.now()
  }

  wallMs(): number {
    return this.clock.wallMs()
  }

  newEtag(): string {
    return [this.etagPrefix, (++this.etags).toString(36)].join('')
  }

  owns(key: string): boolean {
    return this.ring.owns(key)
  }

  isLeaving(): boolean {
    const { name, peers } = this.ring
    return !peers.self.rings.some((part) => part.name === name && !part.leaving)
  }

  mayExpireReceipts(slot: number): boolean {
    // The previous owner's clock may have been behind, or the whole cluster may have been down.
    const since = this.acquiredAt.get(slot) ?? this.openedAt
    return this.now() - since > this.definition.timeoutMs + RECEIPT_GRACE_MS
  }

  mayRunTurn(lane: EntityLane): boolean {
    if (this.sliceEndsAt === undefined) {
      this.sliceEndsAt = this.now() + MAX_SLICE_MS
      this.clock.soon(this.endSlice)
    }
    if (this.now() < this.sliceEndsAt) return true
    this.deferred.add(lane)
    return false
  }

  commitSoon(lane: EntityLane): void {
    if (this.uncommitted.push(lane) === 1) void Promise.resolve().then(this.commitAll)
  }

  expectAlarm(key: string, at: number): void {
    this.wakes.expect(key, at)
  }

  fault(error: GyreError): void {
    if (!this.isClosed) this.ring.peers.fault(error)
  }

  retrying(error: GyreError): void {
    const isExpected = error.code === 'CLOSED' || error.code === 'NOT_OWNER'
    if (!isExpected && this.retryReports.admit(this.now())) this.fault(error)
  }

  idle(entity: CachedEntity, record: EntityRecord | undefined): void {
    const activation = entity as EntityActivation
    const { parsed } = this
    activation.lane = undefined
    this.activations.unpin(activation)
    if (!entity.row || entity.row.data.length > MAX_PARSED_LENGTH) return
    activation.record = record
    if (parsed.add(activation).size <= MAX_PARSED_RECORDS) return
    for (const other of parsed) other.record = undefined
    parsed.clear()
  }

  // The commit of one entity must not run in the async context of another entity's turn.
  private readonly commitAll = AsyncResource.bind((): void => {
    for (const lane of this.uncommitted.splice(0)) lane.commit()
  })

  private readonly endSlice = (): void => {
    const { deferred } = this
    this.sliceEndsAt = undefined
    if (deferred.size === 0) return
    this.deferred = new Set()
    for (const lane of deferred) lane.resume()
  }

  /** Runs the call as a run of the ring, so that a handoff waits for the call's commit. */
  private admit(call: Call, attempt: Attempt, isWake: boolean): void {
    const endsAt = this.now() + call.leftMs
    const work = (own: SlotContext): Promise<Outcome> => {
      return new Promise((resolve) => {
        this.enqueue({ call, own, endsAt, isWake, event: undefined, outcome: '', resolve })
      })
    }
    this.ring.peers.runLeaf(call.key, work).then(
      (outcome) => attempt.settle(outcome),
      ({ message }: GyreError) => {
        attempt.settle({ retry: message, owner: this.ring.owner(call.key)?.member.id })
      },
    )
  }

  private enqueue(job: Job): void {
    const { activations } = this
    const { slot, term } = job.own
    let activation = activations.get(slot, job.call.key)
    if (activation === undefined) {
      activation = new EntityActivation(job.call.key, slot)
      if (!activations.add(activation)) {
        return job.resolve({
          retry: `all ${activations.size} active entities are busy (maxActive)`,
        })
      }
    } else if (activation.lane === undefined) activations.pin(activation)
    if (activation.lane === undefined) {
      // Another member may have owned the slot under a term in between.
      if (activation.term !== term) activation.row = activation.record = undefined
      activation.term = term
      activation.lane = new EntityLane(this, activation)
    }
    activation.lane.add(job)
  }
}
