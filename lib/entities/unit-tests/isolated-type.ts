import { type GyreError, badOption } from '../../base/error.js'
import { MemoryAccount } from '../../base/load/memory-account.js'
import type { ClusterRing } from '../../index.js'
import { TASK_VERBS } from '../backups/index.js'
import {
  type Attempt,
  type Call,
  FLAG,
  type Outcome,
  type Retry,
  checkKey,
  entityName,
  isRetry,
  unfinishedCallError,
} from '../calls/call.js'
import { callIdOf } from '../calls/call-id.js'
import { CallSequence } from '../calls/call-sequence.js'
import { Deadlines } from '../calls/deadlines.js'
import { type Failure, errorOf, errorOfCall, failureOf } from '../calls/failure.js'
import type { CallOrigin } from '../client/entity-client.js'
import {
  type Invoke,
  type Receiver,
  receivers,
  stubFactory,
  withCallId,
} from '../client/stub-factory.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { EntityWatchOptions } from '../definition/entity.js'
import { EntityHost } from '../host/entity-host.js'
import type { SocketEvent } from '../sockets/connection.js'
import { SocketTurns } from '../sockets/socket-turns.js'
import { Watchers } from '../watchers/watchers.js'
import type { JobRequest } from '../host/lane-host.js'
import { currentTurn } from '../turns/turn.js'
import type { EntityRecord } from '../records/entity-record.js'
import { wakeTimeOfLogs } from '../records/stored-logs.js'
import type { EntityTable } from '../stores/entity-store.js'
import { HeldWork } from './held-work.js'
import { LateChangeGuard } from './late-change-guard.js'
import { LocalTable } from './local-table.js'
import { MEMBER_ID, SolitaryRing, ignore } from './solitary-ring.js'

/** Lets a test observe the turns of background work. */
class IsolatedHost extends EntityHost {
  /** The last error of an alarm or a callback. It is retained because the faults about retries are throttled. */
  workError: Error | undefined
  alarmRequested: (outcome: Promise<Outcome>) => void = ignore

  override async request(key: string, request: JobRequest, call?: Partial<Call>): Promise<Outcome> {
    const { name } = this.definition
    if (request.kind === 'callback' || request.kind === 'alarm') {
      const end = request.turn.end.bind(request.turn)
      request.turn.end = (work, turn, outcome) => {
        if (typeof outcome !== 'string') this.workError = toError(name, turn.call, outcome)
        return end(work, turn, outcome)
      }
    }
    const pending = super.request(key, request, call)
    if (request.kind === 'alarm') this.alarmRequested(pending)
    const outcome = await pending
    const isRetried = request.kind === 'self' && isRetry(outcome)
    return isRetried ? failureOf(toError(name, { ...(call as Call), key }, outcome)) : outcome
  }
}

/**
 * Runs the real `EntityHost` of one type without a cluster. Each call has exactly one attempt, because
 * no owner can fail. Messages are treated as delivered without running their receivers.
 */
export class IsolatedType implements Receiver {
  readonly definition: EntityDefinition
  readonly createStub: Receiver['createStub']
  readonly ring: ClusterRing
  readonly table: LocalTable
  readonly host: IsolatedHost
  readonly work: HeldWork
  readonly guard: LateChangeGuard
  readonly solitary: SolitaryRing
  readonly faults: GyreError[] = []
  /** Replaces the result of `entities()`. */
  readonly handle: object
  /** The entities whose messages must still be removed, or whose logs must be written to pages. */
  private readonly busyKeys = new Set<string>()
  private readonly sequence = new CallSequence()

  /** `written` is called after the record of a key has changed. */
  constructor(definition: EntityDefinition, written: (key: string, record: EntityRecord) => void) {
    const { name } = definition
    this.solitary = new SolitaryRing(name, (error) => void this.faults.push(error))
    const { ring } = this.solitary
    this.ring = ring
    this.definition = definition
    this.createStub = stubFactory(definition.methods)
    this.table = new LocalTable((key) => {
      const record = this.table.recordOf(key)
      const isBusy = record.outbox.length > 0 || wakeTimeOfLogs(record.logs ?? {}) === 0
      if (isBusy) this.busyKeys.add(key)
      else this.busyKeys.delete(key)
      written(key, record)
    })
    const pages = new LocalTable(ignore)
    this.host = new IsolatedHost({
      definition,
      ring,
      table: this.table as LocalTable & EntityTable,
      pageTable: () => pages,
      openWork: (host) => new HeldWork(ring, host),
      deadlines: new Deadlines(ring.peers.clock),
      deliver: async () => {},
      memory: new MemoryAccount(),
      storeResponded: ignore,
      isStoreSilent: () => false,
      tick: ignore,
    })
    this.work = this.host.work as HeldWork
    this.guard = new LateChangeGuard(this.host.lateChanges)
    const unsupported = (): never => {
      throw badOption(
        `${name}: testEntity supports only get, watch and send; use simulate from gyre/sim`,
      )
    }
    this.handle = {
      name,
      get: (key: string, options?: unknown) => this.get(key, options),
      watch: (key: string, options?: EntityWatchOptions) => watchers.watch(key, options),
      keys: unsupported,
      inspect: unsupported,
      repair: unsupported,
      tasks: Object.fromEntries([...TASK_VERBS, 'rules'].map((verb) => [verb, unsupported])),
      close: unsupported,
    }
    receivers.set(this.handle, this)
    const watchers: Watchers = new Watchers(definition, ring, new SocketTurns(this.handle))
  }

  /** @throws GyreError `BAD_KEY`, `BAD_OPTION` */
  get(key: string, options?: unknown): object {
    const { name } = this.definition
    checkKey(name, key)
    return this.createStub(key, withCallId(this.invoke, callIdOf(name, options)))
  }

  /** Runs the handler of a socket's event. */
  runEvent(key: string, event: SocketEvent): Promise<unknown> {
    const fields = { key, method: event.method, args: [], flags: FLAG.message }
    const serve = (call: Call): Promise<Outcome> =>
      this.host.serveEvent(call, event, this.solitary.own)
    return this.guard.during(() => this.attempt(fields, serve))
  }

  /** Sets the host's wall clock to `at`, and runs the alarm of an entity once. */
  async wake(key: string, at: number): Promise<void> {
    this.solitary.wallMs = at
    this.work.releasedAlarm = key
    await new Promise((resolve) => {
      this.host.alarmRequested = (outcome) => {
        this.work.releasedAlarm = undefined
        resolve(outcome)
      }
      // An earlier call may have cancelled the alarm.
      void this.host.request(key, { kind: 'wake' }).then((outcome) => {
        const isDue = (this.table.recordOf(key).alarm?.at ?? Infinity) <= at
        return isDue || this.host.alarmRequested(Promise.resolve(outcome))
      })
    })
    await this.settled()
  }

  /** Resolves once the host has finished its own background work, which needs only microtasks. */
  async settled(): Promise<void> {
    do await Promise.resolve()
    while (this.host.storeOperations > 0 || this.busyKeys.size > 0)
  }

  private readonly invoke: Invoke = async (key, method, values, callId) => {
    const { name, codec } = this.definition
    const args = codec.encodeArguments(values, method)
    const send = (origin?: CallOrigin): Promise<unknown> => {
      // A unit test repeats no turn, so a nested call need not wait until it is listed.
      const flags = (origin?.flags ?? 0) & ~FLAG.unlisted
      return this.attempt({ key, method, args, callId, ...origin, flags }, (call) => {
        return new Promise((resolve) => {
          const settle: Attempt['settle'] = (outcome, ...rest) => {
            origin?.onOutcome?.(outcome, ...rest)
            resolve(outcome)
          }
          this.host.serve(call, { settle }, MEMBER_ID)
        })
      })
    }
    return (
      currentTurn()?.nest(entityName(name, key), method, send, callId) ?? this.guard.during(send)
    )
  }

  private async attempt(
    fields: Pick<Call, 'key' | 'method' | 'args' | 'flags' | 'callId'>,
    serve: (call: Call) => Promise<Outcome>,
  ): Promise<unknown> {
    const { name, codec, timeoutMs: leftMs } = this.definition
    const ticket = this.sequence.take(fields.key)
    const { caller, seq, floor, rootFloor } = ticket
    const identity = { caller, seq, floor, rootFloor, step: '', chain: [], startedAt: 0 }
    const outcome = await serve({ ...identity, leftMs, ...fields })
    ticket.finish()
    await this.settled()
    if (typeof outcome === 'string') return codec.decode(outcome)
    throw isRetry(outcome) ? toError(name, fields, outcome) : errorOfCall(outcome, codec)
  }
}

function toError(
  type: string,
  call: Pick<Call, 'key' | 'method'>,
  outcome: Failure | Retry,
): Error {
  if (!isRetry(outcome)) return errorOf(outcome)
  const name = `${entityName(type, call.key)}.${call.method}()`
  return unfinishedCallError('BUSY', `${name} would be retried in a cluster: ${outcome.retry}`)
}
