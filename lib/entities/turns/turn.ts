import { createHash } from 'node:crypto'
import { CrashLimit, type Process } from '../../base/crash-limit.js'
import { GyreError, badOption } from '../../base/error.js'
import { hash32String } from '../../base/hash.js'
import { invariant } from '../../base/invariant.js'
import { formatValue } from '../../base/option-validation.js'
import { rejectOtherCopy } from '../../base/package-copies.js'
import {
  type Call,
  DONE,
  EarlyStartError,
  FLAG,
  MAX_TIME_MS,
  NoRoomError,
  OwnerLostError,
  asErrorOfMethod,
  checkKey,
  entityName,
  isCrashError,
  isRepetitionError,
  isUnfinishedCallError,
  repetitionError,
} from '../calls/call.js'
import { digestOf } from '../calls/call-id.js'
import { type Failure, failureOf } from '../calls/failure.js'
import { type Effect, mayFail } from '../calls/retry-decision.js'
import { isBulky } from '../calls/floor-sampler.js'
import type { Deadlines } from '../calls/deadlines.js'
import {
  type Entity,
  type TurnContext,
  construct,
  type EntitySocket,
} from '../definition/entity.js'
import type { CallOrigin } from '../client/entity-client.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { TurnPart, TurnPartClass } from '../definition/turn-part.js'
import type { PageStore } from '../logs/page-store.js'
import { type EntityRecord, type MessageDraft, NO_FIELDS } from '../records/entity-record.js'
import { type ParsedStates, copyOf, encodesAs } from '../records/parsed-states.js'
import { countSurplusReceipts } from '../records/receipts.js'
import { callLogOf } from '../records/stored-calls.js'
import type { SocketEvent } from '../sockets/connection.js'
import { SocketOutput } from '../sockets/socket-output.js'
import type { SocketRegistry } from '../sockets/socket-registry.js'
import type { Shortage } from '../stores/row-access.js'
import { receivers } from '../client/stub-factory.js'
import {
  type JudgedError,
  type StrayVerdict,
  type TurnScope,
  isJudged,
  outsideTurn,
  turns,
} from './turn-context.js'
import type { TurnReporter } from '../reports/turn-reporter.js'
import type { TurnTracing } from './turn-tracing.js'
import type { LateChanges } from './late-changes.js'
import { withMigrationHint } from './migration-hint.js'
import { fieldsOf, removedFields, withMissingFields, withNewFields } from './missing-fields.js'

const MAX_CALL_DEPTH = 32
/** The flags that a call passes on to its nested calls. */
const INHERITED_FLAGS = FLAG.durable | FLAG.inDoubt | FLAG.cleanUp | FLAG.readOnly | FLAG.scheduled
/** What `send` returns to code that has outlived its turn. Its methods do nothing. */
const IGNORING_SENDER = new Proxy(
  {},
  { get: (_, name) => (name === 'then' ? undefined : () => {}) },
)

/** Returns the unfinished turn in which the current code runs, if there is one. */
export function currentTurn(): Turn | undefined {
  const turn = turns.getStore() as Turn | undefined
  return turn?.hasReturned ? undefined : turn
}

/** The part of a call's identity that its nested calls inherit. */
export type Identity = Pick<Call, 'caller' | 'seq' | 'rootFloor' | 'flags' | 'finished'> & {
  /** See `Attempts.changed`. Only an alarm or a callback has this property. */
  readonly changed?: ReadonlySet<string>
}

/** What is known about a nested call before the turn has its identity. */
interface NestedOrigin extends Pick<CallOrigin, 'step' | 'chain' | 'startedAt'> {
  readonly target: string
  callId: string | undefined
  inheritedTtlMs?: number
}

/** Connects a turn to the background work that has requested it. */
export interface TurnHooks {
  /** Runs instead of a method. */
  readonly body?: ((this: Entity) => unknown) | undefined
  readonly started?: ((turn: Turn) => void) | undefined
  /** Called for each stray error of the turn, which may make the application shut down. */
  readonly strayed?: (() => void) | undefined
}

/** The dependencies that all turns of a type share. */
export interface TurnServices {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly sockets: SocketRegistry
  readonly pages: PageStore
  readonly parsedStates: ParsedStates
  readonly lateChanges: LateChanges
  readonly reporter: TurnReporter
  readonly tracing: TurnTracing | undefined
  readonly work: { readonly alarmClock: { set(key: string, at: number | undefined): void } }
  wallMs(): number
}

/** The lane in which a turn runs. */
export interface TurnOwner {
  /**
   * Resolves once the state on which the turn is based is committed and known to be current. With
   * `hasCrashed`, an alarm or a callback also commits that it may have caused a crash.
   */
  beforeNestedCall(hasCrashed: boolean): Promise<Identity>
  /** Returns why the turn must not make its first nested call, if the store is too full for that. */
  shortageForNesting(): Shortage | undefined
  /** Returns whether the nested calls of the turn may use the room that is kept for clean-ups. */
  isCleanUp(turn: Turn): boolean
  /** Reports that the turn has started or stopped waiting for nested calls. */
  nesting(isWaiting: boolean): void
  /** Called once when a turn has ended for which `run` returned false. */
  turnEnded(turn: Turn): void
}

/**
 * Runs one method on a new instance with a private copy of the state, and collects the effects. The
 * turn never changes the record. A rollback therefore only ignores the effects, and code that
 * outlives its turn cannot affect the entity.
 */
export class Turn implements TurnContext, TurnScope {
  readonly call: Call
  readonly endsAt: number
  position = 0
  /** The encoded result or the error. It is undefined until the method has returned or failed. */
  outcome: string | Failure | undefined
  hasReturned = false
  /** The encoded state after a successful method, which is empty if the entity was destroyed. */
  state = ''
  /** See `EntityRecord.removed`. */
  removed: readonly string[] | undefined = undefined
  /** Whether the method has changed the state. */
  isChanged = false
  alarmAt: number | undefined
  /** The trace context in which the turn has set the alarm. */
  alarmTrace: string | undefined = undefined
  messages: MessageDraft[] | undefined
  /** What the method has sent to WebSockets. */
  output: SocketOutput | undefined
  /** The number of nested calls by their target and method. It is undefined if there were none. */
  steps: Map<string, number> | undefined
  /** The ids of the nested calls that have changed an entity. It is undefined if there were none. */
  changed: string[] | undefined
  /** The error of a nested call that would have repeated a change. The method cannot handle it. */
  repetition: Error | undefined
  /** The total length of the encoded results of the nested calls. */
  private resultLength = 0
  private hasBulkyCallee = false
  /** Why the turn was given up before it ended, if it was. */
  abandonment: string | undefined
  /** The owner whose crash the caller must count, if that is why the turn was given up. */
  lost: Process | undefined
  /** Why a full store has refused a nested call. The turn is then rolled back, whatever the method does. */
  shortage: Shortage | undefined
  /** Whether the turn's error is returned without a receipt, for which a full store has no room. */
  lacksReceipt = false
  hasTimedOut = false
  /** Whether the method could not be started, or one of its nested calls had no outcome. */
  isHindered = false
  /** Whether a nested call had no outcome because its type has closed on this member. */
  isInterrupted = false
  /** Whether a nested call has failed because its owners died. */
  hasCrashedOthers = false
  /** Whether the state or a message was too large. */
  hasExceededLimit = false
  /** The working copy on which the turn is based. The turn and its parts only read it. */
  record!: EntityRecord
  isDestroyed = false
  readonly host: TurnServices
  private readonly owner: TurnOwner
  private hooks: TurnHooks | undefined
  /** The parts that the method has used. It is undefined if there were none. */
  private parts: Map<TurnPartClass<TurnPart>, TurnPart> | undefined
  private entity!: Entity
  /** The encoded state that the method received. */
  private before = ''
  private initial: unknown
  /** The encoded initial state, if the method has destroyed a stored state and calls must be remembered. */
  private restored: string | undefined
  private nestedCalls = 0
  private control: AbortController | undefined
  /** The error that the method's further calls receive, once its effects are certain to be discarded. */
  private cancellation: GyreError | undefined
  private hasEnded = false
  private isAsynchronous = false
  private hasReportedLateness = false
  private lastStray: JudgedError | undefined

  constructor(
    host: TurnServices,
    owner: TurnOwner,
    call: Call,
    endsAt: number,
    alarmAt: number | undefined,
  ) {
    this.host = host
    this.owner = owner
    this.call = call
    this.endsAt = endsAt
    this.alarmAt = alarmAt
  }

  get key(): string {
    return this.call.key
  }

  get env(): unknown {
    return this.host.definition.env
  }

  get signal(): AbortSignal {
    return (this.control ??= new AbortController()).signal
  }

  /** Names the call in errors. */
  get name(): string {
    return `${entityName(this.host.definition.name, this.key)}.${this.call.method}()`
  }

  /** Whether a full store fails the call, instead of making it wait. */
  get mayFail(): boolean {
    return this.hooks === undefined && mayFail(this.call)
  }

  /** The effect of the turn after a rollback. A method can start other work beside a refused call. */
  get effect(): Effect {
    if (this.steps !== undefined) return 'unknown'
    return this.isAsynchronous || this.shortage !== undefined ? 'external' : 'undone'
  }

  /** Whether the commit of a successful method would change the entity. */
  private get hasEffects(): boolean {
    if (this.messages !== undefined || this.alarmAt !== this.record.alarm?.at) return true
    if (this.isDestroyed) return this.record.state !== ''
    return this.isChanged || [...(this.parts?.values() ?? [])].some((part) => part.hasChanges)
  }

  /** A nested call without an outcome may have changed an entity too. */
  get mayHaveChangedOthers(): boolean {
    return this.changed !== undefined || (this.isHindered && this.steps !== undefined)
  }

  /** See `EntityRecord.placeholder`. It is valid if the turn leaves the entity without a state. */
  get placeholder(): string {
    return this.restored ?? this.before
  }

  /** See `FloorSampler`. */
  get isBulky(): boolean {
    // Even small receipts add up in an entity that all hosts keep reading.
    const isNestedRead = this.call.step !== '' && !this.isChanged
    if (isNestedRead && isBulky(countSurplusReceipts(this.record, this.call), 0)) return true
    if (this.steps === undefined) return false
    const calls = [...this.steps.values()].reduce((sum, count) => sum + count, 0)
    return this.hasBulkyCallee || isBulky(calls, this.resultLength)
  }

  /** Starts the method. Returns true if the turn has already ended. */
  run(record: EntityRecord, event?: SocketEvent, hooks?: TurnHooks): boolean {
    DEV: invariant(!this.hasReturned && !this.hasEnded, 'a turn to run once')
    hooks?.started?.(this)
    this.hooks = hooks
    this.record = record
    turns.run(this, Turn.start, this, event)
    if (this.hasReturned && this.nestedCalls === 0) return (this.hasEnded = true)
    this.isAsynchronous = true
    this.host.deadlines.add(this)
    return false
  }

  /** Abandons the turn, because its deadline has passed or the type has closed. */
  expire(): void {
    const problem = `${this.name} did not finish in time, and was rolled back`
    this.hasTimedOut = true
    this.abandonment = `${problem}; make the method faster, or increase timeoutMs`
    this.cancel(new GyreError('DEADLINE', problem))
  }

  /** Abandons the turn before its deadline, so that its call is repeated. */
  interrupt(reason: string): void {
    this.abandonment = reason
    this.cancel(new GyreError('NOT_OWNER', `${this.name} was rolled back, because ${reason}`))
  }

  /** Connections inherit the context of a turn, so a later exception may not be the turn's fault. */
  judgeStrayError(error: unknown, isRejection: boolean, isObserved: boolean): StrayVerdict {
    if (this.lastStray && isJudged(this.lastStray, error, isObserved)) return this.lastStray.verdict
    const isRunning = !this.hasEnded
    const isContained = this.host.definition.containErrors && (isRejection || isRunning)
    this.lastStray = { error, isObserved, verdict: isContained ? 'contained' : 'fatal' }
    this.hooks?.strayed?.()
    if (!isContained) return 'fatal'
    outsideTurn(() => {
      const { reporter, definition } = this.host
      if (!isRunning) return reporter.stray(this.call, error, 'after its turn had ended')
      if (isObserved && !definition.failsOnObserved) {
        return reporter.stray(this.call, error, 'and continued')
      }
      reporter.stray(this.call, error, 'and was rolled back')
      this.outcome = failureOf(asErrorOfMethod(error))
      const problem = `${this.name} left an error unhandled, and was rolled back`
      this.cancel(new GyreError('HANDLER_FAILED', problem, { cause: error }))
    })
    return 'contained'
  }

  setAlarm(at: number | Date | undefined): void {
    if (!this.allows('setAlarm')) return
    const { name, Class } = this.host.definition
    const time = at instanceof Date ? at.getTime() : at
    if (time !== undefined && !(typeof time === 'number' && time >= 0 && time <= MAX_TIME_MS)) {
      const expected = 'a date, or milliseconds since the Unix epoch'
      throw badOption(`${name}: setAlarm expected ${expected}, got ${formatValue(at)}`)
    }
    if (time !== undefined && typeof Class.prototype.alarm !== 'function') {
      throw badOption(`${name}: setAlarm requires the class to have a method named "alarm"`)
    }
    const alarmAt = time === undefined ? undefined : Math.ceil(time)
    if (alarmAt === this.alarmAt) return
    this.host.work.alarmClock.set(this.call.key, alarmAt)
    if (alarmAt !== undefined) this.alarmTrace = this.host.tracing?.contextOf(name, 'alarm')
    this.alarmAt = alarmAt
  }

  send(type: object, key: string): object {
    if (!this.allows('send')) return IGNORING_SENDER
    const receiver = receivers.get(type)
    if (receiver === undefined) {
      rejectOtherCopy(type, `${this.name}: send received the entities of`)
      throw badOption(`${this.name}: send expected the result of entities() as its first argument`)
    }
    const { name, codec } = receiver.definition
    checkKey(name, key)
    return receiver.createStub(key, (_, method, args) => {
      if (!this.allows('send')) return
      const encoded = this.limited(() => codec.encodeArguments(args, method))
      const trace = this.host.tracing?.contextOf(name, method)
      const message = { type: name, key, method, args: encoded, trace }
      ;(this.messages ??= []).push(message)
    })
  }

  get sockets(): EntitySocket[] {
    return this.openOutput().sockets()
  }

  broadcast(data: string | Uint8Array): void {
    this.openOutput().broadcast(data)
  }

  destroy(): void {
    if (this.allows('destroy')) this.isDestroyed = true
  }

  part<Part extends TurnPart>(Class: TurnPartClass<Part>): Part {
    const parts = (this.parts ??= new Map())
    if (!parts.has(Class)) parts.set(Class, new (Class as TurnPartClass<Part, Turn>)(this))
    return parts.get(Class)
  }

  /** Returns the reason why one of the parts prevents a commit, if there is one. */
  obstacle(): string | undefined {
    if (this.parts === undefined) return undefined
    return [...this.parts.values()].map((part) => part.obstacle?.()).find(Boolean)
  }

  get hasParts(): boolean {
    return this.parts !== undefined
  }

  growthOfParts(): number {
    if (this.parts === undefined) return 0
    return [...this.parts.values()].reduce((sum, part) => sum + part.growth(), 0)
  }

  /** Writes the effects of all parts to the working copy, and returns whether there were any. */
  applyParts(record: EntityRecord): boolean {
    if (this.parts === undefined) return false
    return [...this.parts.values()].map((part) => part.apply(record)).includes(true)
  }

  /**
   * Makes a call from within the method. The turn lasts until the call has finished, even if the
   * method does not await it.
   * @throws GyreError `CALL_CYCLE`, `DEADLINE`
   */
  async nest(
    target: string,
    method: string,
    send: (origin: CallOrigin) => Promise<unknown>,
    callId?: string,
  ): Promise<unknown> {
    const self = entityName(this.host.definition.name, this.key)
    const chain = [...this.call.chain, self]
    if (this.cancellation !== undefined) throw this.cancellation
    if (this.repetition !== undefined) throw this.repetition
    DEV: invariant(!this.hasEnded, 'a turn that has ended to make no nested call')
    if (chain.includes(target) || chain.length > MAX_CALL_DEPTH) throw cycleError(chain, target)
    if (this.steps === undefined) this.shortage ??= this.owner.shortageForNesting()
    if (this.shortage !== undefined) {
      // The lane may still be starting this turn.
      await Promise.resolve()
      throw this.giveWay(this.shortage)
    }
    // A repeated turn derives the same step, so its nested calls find their receipts.
    const steps = (this.steps ??= new Map())
    const count = (steps.get(`${target}.${method}`) ?? 0) + 1
    steps.set(`${target}.${method}`, count)
    const path = JSON.stringify([this.call.step, self, method, count])
    const step = createHash('sha256').update(path).digest('base64url').slice(0, 16)
    if (this.nestedCalls++ === 0 && !this.hasEnded) this.owner.nesting(true)
    let hasFailed = true
    try {
      const origin: NestedOrigin = { step, chain, startedAt: this.call.startedAt, target, callId }
      if (callId === undefined && this.call.callId !== undefined) {
        // A client's repetition has another `caller` and `seq`, and so would not find the receipts.
        origin.callId = digestOf([this.call.callId, self, method, count])
        origin.inheritedTtlMs = this.call.inheritedTtlMs ?? this.host.definition.callIdTtlMs
      }
      const result = await outsideTurn(() => this.sendNested(send, origin))
      hasFailed = false
      return result
    } finally {
      if (hasFailed && this.hasReturned) this.awaitStrayErrors()
      this.nestedCallEnded()
    }
  }

  /** Ends a turn that would hold its entity and its place until the store has room. */
  private giveWay(shortage: Shortage): GyreError {
    const error = new GyreError('BUSY', `${this.name} was rolled back, because ${shortage.reason}`)
    this.shortage = shortage
    this.cancel(error)
    return error
  }

  /** Prolongs the turn until Node.js has reported the rejections that nothing handles. */
  private awaitStrayErrors(): void {
    this.nestedCalls++
    this.host.deadlines.add({ endsAt: 0, position: 0, expire: () => this.nestedCallEnded() })
  }

  private nestedCallEnded(): void {
    DEV: invariant(this.nestedCalls > 0, 'a nested call to end once')
    if (--this.nestedCalls === 0 && !this.hasEnded) this.owner.nesting(false)
    this.endIfDone()
  }

  private async sendNested(
    send: (origin: CallOrigin) => Promise<unknown>,
    origin: NestedOrigin,
    hasCrashed = false,
  ): Promise<unknown> {
    const identity = await this.owner.beforeNestedCall(hasCrashed)
    const { caller, seq, rootFloor, flags, finished, changed } = identity
    const id = (hash32String(origin.target + origin.step, 0) >>> 0).toString(36)
    // Nothing repeats the event of a socket or a task's call to `self` once this member has died.
    const isRepeatable = (flags & FLAG.durable) !== 0 || !(flags & FLAG.message || this.hooks)
    try {
      return await send({
        step: origin.step,
        chain: origin.chain,
        startedAt: origin.startedAt,
        callId: origin.callId,
        inheritedTtlMs: origin.inheritedTtlMs,
        caller: this.call.step === '' ? `${caller}>` : caller,
        seq,
        floor: rootFloor,
        rootFloor,
        finished,
        crashes: flags & FLAG.crashed ? new CrashLimit(1) : undefined,
        reportsCrash: isRepeatable && !(flags & FLAG.crashed),
        flags:
          FLAG.repeated |
          (flags & INHERITED_FLAGS) |
          (changed?.has(id) ? FLAG.readOnly : 0) |
          (this.owner.isCleanUp(this) ? FLAG.cleanUp : 0) |
          (this.mayFail ? FLAG.mayFail : 0),
        endsAt: this.endsAt,
        onOutcome: (outcome, isCalleeBulky = false, hasChanged = false) => {
          if (hasChanged) (this.changed ??= []).push(id)
          if (typeof outcome === 'string') this.resultLength += outcome.length
          this.hasBulkyCallee ||= isCalleeBulky
        },
      })
    } catch (error) {
      // If this member was paused, another member may have finished the turn, and the check then fails.
      if (error instanceof EarlyStartError && !this.hasEnded) {
        return this.sendNested(send, { ...origin, startedAt: error.startedAt })
      }
      if (isRepetitionError(error) && !this.hasEnded)
        this.outcome = failureOf((this.repetition ??= error))
      if (error instanceof NoRoomError) throw this.giveWay({ reason: error.message, isFull: true })
      if (error instanceof OwnerLostError) {
        // An alarm or a callback has its identity and its count in the record, and can continue.
        if (identity !== this.call && !this.hasEnded) return this.sendNested(send, origin, true)
        this.lost = error.lost
        this.interrupt(error.message)
        throw this.cancellation
      }
      if (!isUnfinishedCallError(error)) throw error
      this.isHindered = true
      this.hasCrashedOthers ||= isCrashError(error)
      this.isInterrupted ||= error.code === 'CLOSED'
      throw error
    }
  }

  private static start(turn: Turn, event: SocketEvent | undefined): void {
    turn.start(event)
  }

  private migrate(state: unknown, version: number): unknown {
    const { definition, reporter } = this.host
    return reporter.migrating(this.call.key, () => definition.migrate?.(state, version))
  }

  /** Replaces the initial state of the new instance with a private copy of the stored state. */
  private loadState(entity: Entity): void {
    const { definition, parsedStates } = this.host
    const { codec } = definition
    const { key, record } = this
    const { state: text, version } = record
    this.initial = entity.state
    if (text !== '') {
      const isCurrent = version === definition.version
      const parsed = isCurrent ? parsedStates.get(key) : undefined
      const stored = parsed?.text === text ? copyOf(parsed.value) : codec.decode(text)
      const unmigrated = isCurrent ? NO_FIELDS : fieldsOf(stored)
      const migrated = isCurrent ? stored : this.migrate(stored, version)
      const state = withNewFields(definition, key, record, migrated, this.initial, unmigrated)
      entity.state = state
      if (isCurrent && state === stored) return void (this.before = text)
    }
    this.before = this.encodeState()
    // The copy keeps the method from changing an initial state that instances share.
    entity.state = codec.decode(this.before)
  }

  private start(event: SocketEvent | undefined): void {
    const { definition } = this.host
    const { codec } = definition
    const { method, args } = this.call
    let hasStarted = false
    try {
      const values = event ? this.openOutput().begin(event) : args.map((text) => codec.decode(text))
      const entity = (this.entity = construct(definition.Class, this))
      this.loadState(entity)
      const body =
        this.hooks?.body ?? (definition.Class.prototype as Record<string, unknown>)[method]
      // The handlers of sockets are optional.
      if (body === undefined && event !== undefined) return this.succeed(undefined)
      if (typeof body !== 'function') throw new TypeError(`the class has no method "${method}"`)
      hasStarted = true
      const result = body.apply(entity, values)
      if (typeof result?.then !== 'function') return this.succeed(result)
      void Promise.resolve(result).then(
        (value) => this.resolved(value),
        (error: unknown) => this.rejected(error),
      )
    } catch (error) {
      this.isHindered = !hasStarted
      this.fail(error)
    }
  }

  private resolved(result: unknown): void {
    try {
      this.succeed(result)
    } catch (error) {
      this.fail(error)
    }
    this.endIfDone()
  }

  private rejected(error: unknown): void {
    this.fail(error)
    this.endIfDone()
  }

  private fail(error: unknown): void {
    this.hasReturned = true
    this.outcome ??= this.describe(error)
  }

  private describe(error: unknown): Failure {
    const failure = failureOf(asErrorOfMethod(error))
    if (this.record.state === '' || this.before === '') return failure
    const { codec, fillMissingFields } = this.host.definition
    return withMigrationHint(failure, this.initial, () => {
      const state = codec.decode(this.before)
      // By default, a top-level field is missing only if the entity has removed it.
      return fillMissingFields === undefined ? withMissingFields(state, this.initial) : state
    })
  }

  openOutput(): SocketOutput {
    const allows = (action: string): boolean => this.allows(action)
    return (this.output ??= new SocketOutput(this.host.sockets, this.key, allows))
  }

  private succeed(result: unknown): void {
    const { method, flags } = this.call
    this.hasReturned = true
    if (this.hasEnded || this.repetition !== undefined) return
    if (this.isDestroyed) this.prepareDestruction()
    else this.state = this.isAsParsed() ? this.before : this.limited(() => this.encodeState())
    this.isChanged = this.state !== this.before
    if (!this.isDestroyed)
      this.removed = removedFields(this.entity.state, this.initial, this.record.removed)
    if (flags & FLAG.readOnly && this.hasEffects) throw repetitionError(this.name)
    this.host.parsedStates.turnEnded(this.key, this.state, this.isChanged)
    if (flags & FLAG.message) this.outcome = DONE
    else this.outcome = this.host.definition.codec.encode(result, method, 'result')
    if (!this.isDestroyed) this.host.lateChanges.returned(this.call, this.entity, this.state)
  }

  private prepareDestruction(): void {
    const { record, call } = this
    this.alarmAt = undefined
    if (record.state !== '' && (call.callId ?? callLogOf(record.logs)) !== undefined)
      this.restored = this.host.definition.codec.encode(this.initial, call.method, 'state')
  }

  private isAsParsed(): boolean {
    const parsed = this.host.parsedStates.get(this.key)
    try {
      return parsed?.text === this.before && encodesAs(this.entity.state, parsed.value)
    } catch {
      // A getter has thrown, which the codec reports.
      return false
    }
  }

  private encodeState(): string {
    const { state } = this.entity
    if (state !== undefined)
      return this.host.definition.codec.encode(state, this.call.method, 'state')
    const advice = 'declare a field such as `state = {}`, and return the new state from migrate'
    throw new GyreError('BAD_VALUE', `${this.name}: state is undefined; ${advice}`)
  }

  /** Runs an encoding, and notes whether it fails because of a size limit. */
  limited<T>(encode: () => T): T {
    try {
      return encode()
    } catch (error) {
      this.hasExceededLimit ||= (error as GyreError).code === 'MESSAGE_TOO_LARGE'
      throw error
    }
  }

  private endIfDone(): void {
    if (this.hasReturned && this.nestedCalls === 0) this.end()
  }

  private end(): void {
    if (this.hasEnded) return
    DEV: invariant(
      this.cancellation !== undefined || (this.hasReturned && this.nestedCalls === 0),
      'a turn to outlive its method and its nested calls, unless it is cancelled',
    )
    this.hasEnded = true
    this.host.deadlines.delete(this)
    if (this.nestedCalls > 0) this.owner.nesting(false)
    outsideTurn(() => this.owner.turnEnded(this))
  }

  /** Ends the turn although its method may still be running. The next turn sees the aborted signal. */
  private cancel(error: GyreError): void {
    this.cancellation = error
    ;(this.control ??= new AbortController()).abort(error)
    this.end()
  }

  /** Returns whether the method may still request effects. gyre never throws at late code. */
  allows(action: string): boolean {
    if (this.cancellation !== undefined) return false
    if (this.hasReturned && !this.hasReportedLateness) {
      this.hasReportedLateness = true
      outsideTurn(() => this.host.reporter.late(this.call, action))
    }
    return !this.hasReturned
  }
}

function cycleError(chain: readonly string[], target: string): GyreError {
  const problem = chain.includes(target)
    ? 'would deadlock, because each entity waits for the next'
    : `are nested more than ${MAX_CALL_DEPTH} levels deep`
  const path = [...chain, target].join(' → ')
  return new GyreError('CALL_CYCLE', `the calls ${path} ${problem}; use this.send() for one call`)
}
