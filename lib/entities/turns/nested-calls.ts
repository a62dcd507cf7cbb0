import { createHash } from 'node:crypto'
import { CrashLimit, type Process } from '../../base/crash-limit.js'
import { GyreError, type GyreErrorCode } from '../../base/error.js'
import { hash32String } from '../../base/hash.js'
import { invariant } from '../../base/invariant.js'
import {
  type Call,
  EarlyStartError,
  FLAG,
  NoRoomError,
  OwnerLostError,
  isRepetitionError,
  isUnfinishedCallError,
} from '../calls/call.js'
import { digestOf } from '../calls/call-id.js'
import type { Deadlines } from '../calls/deadlines.js'
import { failureOf } from '../calls/failure.js'
import { isBulky } from '../calls/floor-sampler.js'
import type { CallOrigin } from '../client/entity-client.js'
import type { Shortage } from '../stores/row-access.js'
import { outsideTurn } from './turn-context.js'
import type { TurnEnd } from './turn-end.js'

const MAX_CALL_DEPTH = 32
/** The flags that a call passes on to its nested calls. */
const INHERITED_FLAGS =
  FLAG.durable |
  FLAG.inDoubt |
  FLAG.cleanUp |
  FLAG.readOnly |
  FLAG.scheduled |
  FLAG.retried |
  FLAG.late

/** The part of a call's identity that its nested calls inherit. */
export type Identity = Pick<Call, 'caller' | 'seq' | 'rootFloor' | 'flags' | 'finished'> & {
  /** See `Attempts.changed`. Only an alarm or a callback has this property. */
  readonly changed?: ReadonlySet<string>
}

export type Send = (origin: CallOrigin) => Promise<unknown>

/** What is known about a nested call before the turn has its identity. */
interface NestedOrigin extends Pick<CallOrigin, 'step' | 'startedAt'> {
  /** Names the call in the record of the turn. */
  readonly id: string
  callId: string | undefined
  inheritedTtlMs?: number
}

/** What the nested calls need from their `Turn`. */
interface CallingTurn {
  readonly call: Call
  readonly endsAt: number
  readonly host: {
    readonly definition: { readonly callIdTtlMs: number }
    readonly deadlines: Deadlines
  }
  readonly hasReturned: boolean
  readonly hasEnded: boolean
  readonly mayFail: boolean
  readonly isCleanUp: boolean
  /** Whether background work has requested the turn. */
  readonly hasHooks: boolean
  readonly cancellation: GyreError | undefined
  conclude(end: TurnEnd): void
  interrupt(reason: string, lost?: Process): void
  giveWay(shortage: Shortage): GyreError
  endIfDone(): void
}

/** What the nested calls need from the lane in which their turn runs. */
export interface NestingOwner {
  /**
   * Resolves once the state on which the turn is based is committed and known to be current. With
   * `hasCrashed`, an alarm or a callback also commits that it may have caused a crash.
   */
  beforeNestedCall(hasCrashed: boolean): Promise<Identity>
  /** Reports that the turn has started or stopped waiting for nested calls. */
  nesting(isWaiting: boolean): void
}

/**
 * Sends the nested calls of one turn, and remembers what has become of them. A repeated turn gives
 * its calls the same identities, so that their receivers respond from receipts.
 */
export class NestedCalls {
  /** The number of calls that have not finished. */
  pending = 0
  /** The ids of the calls that have changed an entity. */
  readonly changed: string[] = []
  /** The error of a call that would have repeated a change. All further calls receive it too. */
  repetition: Error | undefined = undefined
  /** The error codes of the calls that had no outcome. */
  private readonly unfinished: GyreErrorCode[] = []
  /** The number of calls by their target and method. */
  private readonly counts = new Map<string, number>()
  /** The total length of the encoded results. */
  private resultLength = 0
  private hasBulkyCallee = false
  private readonly turn: CallingTurn
  private readonly owner: NestingOwner
  /** The entities whose turns wait for these calls. The last is the turn's own entity. */
  private readonly chain: readonly string[]

  constructor(turn: CallingTurn, owner: NestingOwner, chain: readonly string[]) {
    this.turn = turn
    this.owner = owner
    this.chain = chain
  }

  /** Whether a call had no outcome. */
  get isHindered(): boolean {
    return this.unfinished.length > 0
  }

  /** Whether a call had no outcome because its type has closed on this member. */
  get hasMetClosedType(): boolean {
    return this.unfinished.includes('CLOSED')
  }

  /** Whether a call has failed because its owners died. */
  get hasCrashedOthers(): boolean {
    return this.unfinished.includes('CALL_LOST')
  }

  /** See `FloorSampler`. */
  get isBulky(): boolean {
    const calls = this.counts.values().reduce((sum, count) => sum + count, 0)
    return this.hasBulkyCallee || isBulky(calls, this.resultLength)
  }

  async make(target: string, method: string, send: Send, callId?: string): Promise<unknown> {
    const origin = this.originOf(target, method, callId)
    if (this.pending++ === 0) this.owner.nesting(true)
    let hasFailed = true
    try {
      const result = await outsideTurn(() => this.send(send, origin))
      hasFailed = false
      return result
    } finally {
      if (hasFailed && this.turn.hasReturned) this.awaitStrayErrors()
      this.callEnded()
    }
  }

  /** The identity of a call does not depend on its position, because concurrent calls change their order. */
  private originOf(target: string, method: string, callId: string | undefined): NestedOrigin {
    const { call, host } = this.turn
    const self = this.chain[this.chain.length - 1]
    const count = (this.counts.get(`${target}.${method}`) ?? 0) + 1
    this.counts.set(`${target}.${method}`, count)
    const path = JSON.stringify([call.step, self, method, count])
    const step = createHash('sha256').update(path).digest('base64url').slice(0, 16)
    const id = (hash32String(target + step, 0) >>> 0).toString(36)
    const origin: NestedOrigin = { id, step, startedAt: call.startedAt, callId }
    if (callId === undefined && call.callId !== undefined) {
      // A client's repetition has another `caller` and `seq`, and so would not find the receipts.
      origin.callId = digestOf([call.callId, self, method, count])
      origin.inheritedTtlMs = call.inheritedTtlMs ?? host.definition.callIdTtlMs
    }
    return origin
  }

  /** Prolongs the turn until Node.js has reported the rejections that nothing handles. */
  private awaitStrayErrors(): void {
    this.pending++
    this.turn.host.deadlines.add({ endsAt: 0, position: 0, expire: () => this.callEnded() })
  }

  private callEnded(): void {
    DEV: invariant(this.pending > 0, 'a nested call to end once')
    if (--this.pending === 0 && !this.turn.hasEnded) this.owner.nesting(false)
    this.turn.endIfDone()
  }

  private async send(send: Send, origin: NestedOrigin, hasCrashed = false): Promise<unknown> {
    const { turn } = this
    const identity = await this.owner.beforeNestedCall(hasCrashed)
    try {
      return await send(this.withIdentity(origin, identity))
    } catch (error) {
      // If this member was paused, another member may have finished the turn, and the check then fails.
      if (error instanceof EarlyStartError && !turn.hasEnded)
        return this.send(send, { ...origin, startedAt: error.startedAt })
      // An alarm or a callback has its identity and its count in the record, and can continue.
      if (error instanceof OwnerLostError && identity !== turn.call && !turn.hasEnded)
        return this.send(send, origin, true)
      throw this.failed(error)
    }
  }

  private withIdentity(origin: NestedOrigin, identity: Identity): CallOrigin {
    const { turn } = this
    const { caller, seq, rootFloor, flags, finished, changed } = identity
    // Nothing repeats the event of a socket or a task's call to `self` once this member has died.
    const isRepeatable = (flags & FLAG.durable) !== 0 || !(flags & FLAG.message || turn.hasHooks)
    return {
      step: origin.step,
      chain: this.chain,
      startedAt: origin.startedAt,
      callId: origin.callId,
      inheritedTtlMs: origin.inheritedTtlMs,
      caller: turn.call.step === '' ? `${caller}>` : caller,
      seq,
      floor: rootFloor,
      rootFloor,
      finished,
      crashes: flags & FLAG.crashed ? new CrashLimit(1) : undefined,
      reportsCrash: isRepeatable && !(flags & FLAG.crashed),
      flags:
        FLAG.repeated |
        (flags & INHERITED_FLAGS) |
        (changed?.has(origin.id) ? FLAG.readOnly : 0) |
        (turn.isCleanUp ? FLAG.cleanUp : 0) |
        (turn.mayFail ? FLAG.mayFail : 0),
      endsAt: turn.endsAt,
      onOutcome: (outcome, isCalleeBulky = false, hasChanged = false) => {
        if (hasChanged) this.changed.push(origin.id)
        if (typeof outcome === 'string') this.resultLength += outcome.length
        this.hasBulkyCallee ||= isCalleeBulky
      },
    }
  }

  /** Notes what the error of a call means for the turn, and returns the error that the method receives. */
  private failed(error: unknown): unknown {
    const { turn } = this
    if (error instanceof NoRoomError) return turn.giveWay({ reason: error.message, isFull: true })
    if (error instanceof OwnerLostError) {
      turn.interrupt(error.message, error.lost)
      return turn.cancellation
    }
    if (isRepetitionError(error) && !turn.hasEnded)
      turn.conclude({ kind: 'repeatedChange', failure: failureOf((this.repetition ??= error)) })
    if (isUnfinishedCallError(error) && !this.unfinished.includes(error.code))
      this.unfinished.push(error.code)
    return error
  }
}

/** Returns the error of a call that the last entity of `chain` must not make. */
export function cycleError(chain: readonly string[], target: string): GyreError | undefined {
  if (!chain.includes(target) && chain.length <= MAX_CALL_DEPTH) return undefined
  const problem = chain.includes(target)
    ? 'would deadlock, because each entity waits for the next'
    : `are nested more than ${MAX_CALL_DEPTH} levels deep`
  const path = [...chain, target].join(' → ')
  return new GyreError('CALL_CYCLE', `the calls ${path} ${problem}; use this.send() for one call`)
}
