import { AsyncLocalStorage } from 'node:async_hooks'
import { createHash } from 'node:crypto'
import { GyreError, badOption } from '../../base/error.js'
import { formatValue } from '../../base/option-validation.js'
import {
  type Call,
  EarlyStartError,
  FLAG,
  type Failure,
  MAX_TIME_MS,
  checkKey,
  entityName,
  failureOf,
  isUnfinishedCallError,
} from '../calls/call.js'
import type { Deadlines } from '../calls/deadlines.js'
import {
  type Entity,
  type TurnContext,
  construct,
  type EntitySocket,
} from '../definition/entity.js'
import type { CallOrigin } from '../client/entity-client.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { EntityRecord, OutboxMessage } from '../records/entity-record.js'
import { type SocketEvent, SocketOutput, type SocketRegistry } from './socket-registry.js'
import type { Invoke } from '../client/stub-factory.js'

const MAX_CALL_DEPTH = 32

/** The turn in which the current code runs. Ordinary stubs use it to recognise nested calls. */
const turns = new AsyncLocalStorage<Turn>()

/** Returns the unfinished turn in which the current code runs, if there is one. */
export function currentTurn(): Turn | undefined {
  const turn = turns.getStore()
  return turn?.hasReturned ? undefined : turn
}

/** What a turn needs to know about a type to which it sends messages. */
export interface Receiver {
  readonly definition: EntityDefinition
  readonly createStub: (key: string, invoke: Invoke) => object
}

/** The receivers, by the objects that `entities()` has returned. */
export const receivers: WeakMap<object, Receiver> = new WeakMap()

/** The part of a call's identity that its nested calls inherit. */
export type Identity = Pick<Call, 'caller' | 'seq' | 'rootFloor' | 'flags'>

/** The lane in which a turn runs. */
export interface TurnOwner {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly sockets: SocketRegistry
  /** Resolves once the state on which the turn is based is committed and known to be current. */
  beforeNestedCall(turn: Turn): Promise<Identity>
  /** Called once when a turn has ended for which `run` returned false. */
  turnEnded(turn: Turn): void
}

/**
 * Runs one method on a new instance with a private copy of the state, and collects the effects. The
 * turn never changes the record. A rollback therefore only ignores the effects, and code that
 * outlives its turn cannot affect the entity.
 */
export class Turn implements TurnContext {
  readonly call: Call
  readonly endsAt: number
  position = 0
  /** The encoded result or the error. It is undefined until the method has returned. */
  outcome: string | Failure | undefined
  /** The encoded state after a successful method, which is empty if the entity was destroyed. */
  state = ''
  /** Whether the method has changed the state. */
  isChanged = false
  alarmAt: number | undefined
  messages: Omit<OutboxMessage, 'caller' | 'seq'>[] | undefined
  /** What the method has sent to WebSockets. */
  output: SocketOutput | undefined
  /** The number of nested calls by their target and method. It is undefined if there were none. */
  steps: Map<string, number> | undefined
  /** Whether the turn was given up before it ended. */
  isAbandoned = false
  /** Whether the method could not be started, or one of its nested calls had no outcome. */
  isHindered = false
  /** Whether a nested call had no outcome because its type has closed on this member. */
  isInterrupted = false
  private readonly owner: TurnOwner
  private entity!: Entity
  /** The encoded state that the method received. */
  private before = ''
  private isDestroyed = false
  private nestedCalls = 0
  private control: AbortController | undefined

  constructor(owner: TurnOwner, call: Call, endsAt: number, alarmAt: number | undefined) {
    this.owner = owner
    this.call = call
    this.endsAt = endsAt
    this.alarmAt = alarmAt
  }

  get key(): string {
    return this.call.key
  }

  get env(): unknown {
    return this.owner.definition.env
  }

  get signal(): AbortSignal {
    return (this.control ??= new AbortController()).signal
  }

  get hasReturned(): boolean {
    return this.outcome !== undefined
  }

  /** Names the call in errors. */
  get name(): string {
    return `${entityName(this.owner.definition.name, this.key)}.${this.call.method}()`
  }

  /** Starts the method. Returns true if the turn has already ended. */
  run(record: EntityRecord, event: SocketEvent | undefined): boolean {
    turns.run(this, () => this.start(record, event))
    if (this.hasReturned && this.nestedCalls === 0) return true
    this.owner.deadlines.add(this)
    return false
  }

  /** Abandons the turn, because its deadline has passed or the type has closed. */
  expire(): void {
    this.isAbandoned = true
    this.owner.turnEnded(this)
    ;(this.control ??= new AbortController()).abort(this.abandonedError())
  }

  setAlarm(at: number | Date | undefined): void {
    const { name, Class } = this.owner.definition
    const time = at instanceof Date ? at.getTime() : at
    if (time !== undefined && !(typeof time === 'number' && time >= 0 && time <= MAX_TIME_MS)) {
      const expected = 'a date, or milliseconds since the Unix epoch'
      throw badOption(`${name}: setAlarm expected ${expected}, got ${formatValue(at)}`)
    }
    if (time !== undefined && typeof Class.prototype.alarm !== 'function') {
      throw badOption(`${name}: setAlarm requires the class to have a method named "alarm"`)
    }
    this.checkRunning('setAlarm')
    this.alarmAt = time === undefined ? undefined : Math.ceil(time)
  }

  send(type: object, key: string): object {
    const receiver = receivers.get(type)
    if (receiver === undefined) {
      throw badOption(`${this.name}: send expected the result of entities() as its first argument`)
    }
    const { name, codec } = receiver.definition
    checkKey(name, key)
    return receiver.createStub(key, (_, method, args) => {
      this.checkRunning('send')
      const message = { type: name, key, method, args: codec.encodeArguments(args, method) }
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
    this.checkRunning('destroy')
    this.isDestroyed = true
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
  ): Promise<unknown> {
    const self = entityName(this.owner.definition.name, this.key)
    const chain = [...this.call.chain, self]
    if (this.isAbandoned) throw this.abandonedError()
    if (chain.includes(target) || chain.length > MAX_CALL_DEPTH) throw cycleError(chain, target)
    // A repeated turn derives the same step, so its nested calls find their receipts.
    const steps = (this.steps ??= new Map())
    const count = (steps.get(`${target}.${method}`) ?? 0) + 1
    steps.set(`${target}.${method}`, count)
    const path = JSON.stringify([this.call.step, self, method, count])
    const step = createHash('sha256').update(path).digest('base64url').slice(0, 16)
    this.nestedCalls++
    try {
      return await this.sendNested(send, { step, chain, startedAt: this.call.startedAt })
    } finally {
      this.nestedCalls--
      this.endIfDone()
    }
  }

  private async sendNested(
    send: (origin: CallOrigin) => Promise<unknown>,
    origin: Pick<CallOrigin, 'step' | 'chain' | 'startedAt'>,
  ): Promise<unknown> {
    const { caller, seq, rootFloor, flags } = await this.owner.beforeNestedCall(this)
    try {
      return await send({
        ...origin,
        caller: this.call.step === '' ? `${caller}>` : caller,
        seq,
        floor: rootFloor,
        rootFloor,
        flags: FLAG.repeated | (flags & (FLAG.durable | FLAG.inDoubt)),
        endsAt: this.endsAt,
      })
    } catch (error) {
      // If this member was paused, another member may have finished the turn, and the check then fails.
      if (error instanceof EarlyStartError && !this.isAbandoned) {
        return this.sendNested(send, { ...origin, startedAt: error.startedAt })
      }
      if (!isUnfinishedCallError(error)) throw error
      this.isHindered = true
      this.isInterrupted ||= error.code === 'CLOSED'
      throw error
    }
  }

  private start({ state, version }: EntityRecord, event: SocketEvent | undefined): void {
    const { definition } = this.owner
    const { codec } = definition
    const { method, args } = this.call
    let hasStarted = false
    try {
      const values = event ? this.openOutput().begin(event) : args.map((text) => codec.decode(text))
      const entity = (this.entity = construct(definition.Class, this))
      const isCurrent = state !== '' && version === definition.version
      if (isCurrent) entity.state = codec.decode(state)
      else if (state !== '') entity.state = definition.migrate?.(codec.decode(state), version)
      this.before = isCurrent ? state : this.encodeState()
      // The copy keeps the method from changing an initial state that instances share.
      if (!isCurrent) entity.state = codec.decode(this.before)
      const body = (definition.Class.prototype as Record<string, unknown>)[method]
      // The handlers of sockets are optional.
      if (body === undefined && event !== undefined) return this.succeed(undefined)
      if (typeof body !== 'function') throw new TypeError(`the class has no method "${method}"`)
      hasStarted = true
      const result = body.apply(entity, values)
      if (typeof result?.then !== 'function') return this.succeed(result)
      Promise.resolve(result)
        .then((value) => this.succeed(value))
        .catch((error: unknown) => void (this.outcome = failureOf(error)))
        .finally(() => this.endIfDone())
    } catch (error) {
      this.isHindered = !hasStarted
      this.outcome = failureOf(error)
    }
  }

  private openOutput(): SocketOutput {
    const check = (action: string): void => this.checkRunning(action)
    return (this.output ??= new SocketOutput(this.owner.sockets, this.key, check))
  }

  private succeed(result: unknown): void {
    const { method, flags } = this.call
    if (this.isDestroyed) this.alarmAt = undefined
    else this.state = this.encodeState()
    this.isChanged = this.state !== this.before
    const isRead = !(flags & FLAG.message)
    this.outcome = isRead ? this.owner.definition.codec.encode(result, method, 'result') : ''
  }

  private encodeState(): string {
    const { state } = this.entity
    if (state !== undefined)
      return this.owner.definition.codec.encode(state, this.call.method, 'state')
    const advice = 'declare a field such as `state = {}`, and return the new state from migrate'
    throw new GyreError('BAD_VALUE', `${this.name}: state is undefined; ${advice}`)
  }

  private endIfDone(): void {
    const isDone = this.hasReturned && this.nestedCalls === 0
    if (isDone && this.owner.deadlines.delete(this)) this.owner.turnEnded(this)
  }

  private checkRunning(action: string): void {
    if (!this.hasReturned || this.isAbandoned) return
    const advice = 'await the work inside the method, or use an alarm'
    throw badOption(`${action} was called after ${this.name} had returned; ${advice}`)
  }

  private abandonedError(): GyreError {
    return new GyreError('DEADLINE', `${this.name} did not finish in time, and was rolled back`)
  }
}

function cycleError(chain: readonly string[], target: string): GyreError {
  const problem = chain.includes(target)
    ? 'would deadlock, because each entity waits for the next'
    : `are nested more than ${MAX_CALL_DEPTH} levels deep`
  const path = [...chain, target].join(' → ')
  return new GyreError('CALL_CYCLE', `the calls ${path} ${problem}; use this.send() for one call`)
}
