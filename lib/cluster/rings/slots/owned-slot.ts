import type { OwnershipProtocol, Reason, Term } from '../../../ownership/index.js'
import {
  CombinedAbortSignal,
  LazyAbortSignal,
  type Abortable,
  type Runtime,
} from '../../../runtime/index.js'
import type { SlotRunGate } from './slot-run-gate.js'

/** A slot that this member owns: what `run`, `each` and the handlers of routes are given. */
export interface SlotContext {
  readonly slot: number
  /**
   * The fencing number of this acquisition: 63 bits, higher than that of each owner before that this
   * member has heard of. In modes `majority` and `lease` it can rise during the work.
   */
  readonly term: Term
  /**
   * `term` as decimal digits, for stores and formats without 63-bit numbers. Read and write data under one
   * token: the guards of `gyre/guards` refuse a lower token than they have seen. What was read under another
   * token may have changed since: see "Stale data" in docs/guides/ownership.md.
   */
  readonly token: string
  /**
   * Aborted when the slot is no longer this member's, its work must finish before it moves, or another member
   * has owned it, too (`superseded`): then new work gets a higher token.
   */
  readonly signal: AbortSignal
  /**
   * Aborted as soon as the slot is to move, or `signal` is aborted for another reason: end what would
   * otherwise last, such as a stream of events. New work for the slot still begins here until it has moved.
   */
  readonly moving: AbortSignal
  /** Whether this work may act for the slot at this moment. Call it right before each effect. */
  check(): boolean
}

/** @deprecated Use `SlotContext`. */
export type Own = SlotContext

interface OwnedSlotDeps {
  readonly ownership: Pick<OwnershipProtocol, 'check'>
  readonly runtime: Pick<Runtime, 'now'>
  readonly slot: number
  readonly term: Term
  readonly runs: SlotRunGate
  readonly before: OwnedSlot | undefined
}

/**
 * Slot that we own, and the work that runs for it. Work is given the slot under its `present` term; carriers
 * and listeners get the slot itself, for as long as it is ours.
 */
export class OwnedSlot implements SlotContext {
  readonly slot: number
  /** Rises while the slot stays ours. */
  term: Term
  readonly runs: SlotRunGate
  /** Whether `release` listeners know that the slot is to go. */
  isReleaseAnnounced = false
  /** Whether the slot is no longer ours. */
  isGone = false
  /** Same slot before a hand-off that was called off: work that runs since then must hear of the end, too. */
  private readonly before: OwnedSlot | undefined
  private readonly ending = new LazyAbortSignal()
  private readonly leaving = new LazyAbortSignal()
  private current: TermScopedSlotContext | undefined
  private readonly ownership: OwnedSlotDeps['ownership']
  private readonly runtime: OwnedSlotDeps['runtime']

  constructor(deps: OwnedSlotDeps) {
    this.ownership = deps.ownership
    this.runtime = deps.runtime
    this.slot = deps.slot
    this.term = deps.term
    this.runs = deps.runs
    this.before = deps.before
    this.before?.raise(deps.term)
  }

  get token(): string {
    return this.term.toString()
  }

  get signal(): AbortSignal {
    return this.ending.signal
  }

  get moving(): AbortSignal {
    return this.leaving.signal
  }

  /** Slot under its present term, for work that begins now. */
  get currentContext(): TermScopedSlotContext {
    return (this.current ??= new TermScopedSlotContext(this, this.leaving))
  }

  // An arrow function, so that `const { check } = own` works.
  check = (): boolean => {
    const { ownership, runtime } = this
    return !this.isGone && ownership.check(runtime.now(), this.slot, this.term)
  }

  /** Keeps logs short: slot and token tell an acquisition from all others. */
  toJSON(): Pick<SlotContext, 'slot' | 'token'> {
    return { slot: this.slot, token: this.token }
  }

  /** Keeps the slot under a higher term, which work that runs gets, too. */
  raise(term: Term): void {
    this.term = term
    this.before?.raise(term)
  }

  /** Keeps the slot under a term above another owner's: work that runs keeps the old one, and is to end. */
  outbid(term: Term): void {
    const { current } = this
    this.current = undefined
    current?.end()
    this.term = term
    this.before?.outbid(term)
  }

  /** Ends our ownership: aborts all work for the slot. */
  end(reason: Reason | 'closed'): void {
    this.isGone = true
    this.abort(reason)
    this.runs.end()
    this.before?.end(reason)
  }

  /** Aborts the signals of the work for the slot. */
  abort(reason: Reason | 'closed'): void {
    this.leaving.abort(reason)
    this.ending.abort(reason)
    this.before?.abort(reason)
  }

  /** Announces a hand-off: work that would otherwise last, such as a stream of events, ends. */
  leave(reason: Reason): void {
    this.leaving.abort(reason)
  }
}

/** Slot that we own, until another owner's term has been outbid: what runs and loops are given. */
export class TermScopedSlotContext implements SlotContext {
  readonly slot: number
  private readonly own: OwnedSlot
  private readonly leaving: Abortable
  private readonly outbid = new LazyAbortSignal()
  // Made when they are first read: a ring can have 65,536 slots.
  private combinedSignal: CombinedAbortSignal | undefined
  private combinedMoving: CombinedAbortSignal | undefined
  /** Term that it had when another owner was outbid; undefined: none was. */
  private frozenTerm: Term | undefined

  constructor(own: OwnedSlot, leaving: Abortable) {
    this.slot = own.slot
    this.own = own
    this.leaving = leaving
  }

  get term(): Term {
    return this.frozenTerm ?? this.own.term
  }

  get token(): string {
    return this.term.toString()
  }

  get signal(): AbortSignal {
    return (this.combinedSignal ??= new CombinedAbortSignal(this.own, this.outbid)).signal
  }

  get moving(): AbortSignal {
    return (this.combinedMoving ??= new CombinedAbortSignal(this.leaving, this.outbid)).signal
  }

  readonly check = (): boolean => this.frozenTerm === undefined && this.own.check()

  toJSON(): Pick<SlotContext, 'slot' | 'token'> {
    return { slot: this.slot, token: this.token }
  }

  /**
   * Returns this slot for work that must end sooner: once the signal of `given` is aborted. Call `stop` when
   * the work has ended.
   */
  until(caller: Abortable): SlotContext & { stop(): void } {
    return new CancellableSlotContext(this, caller)
  }

  /** Keeps the term as it is, and aborts the work: another owner may have changed the slot's data. */
  end(): void {
    this.frozenTerm = this.own.term
    this.outbid.abort('superseded' satisfies Reason)
    this.combinedSignal?.stop()
    this.combinedMoving?.stop()
  }
}

/** Slot of ours, for work that must end before the slot is lost. */
class CancellableSlotContext implements SlotContext {
  private readonly own: TermScopedSlotContext
  private readonly combinedSignal: CombinedAbortSignal

  constructor(own: TermScopedSlotContext, caller: Abortable) {
    this.own = own
    this.combinedSignal = new CombinedAbortSignal(own, caller)
  }

  stop(): void {
    this.combinedSignal.stop()
  }

  get slot(): number {
    return this.own.slot
  }

  // Read anew each time: it may rise meanwhile.
  get term(): Term {
    return this.own.term
  }

  get token(): string {
    return this.own.token
  }

  get signal(): AbortSignal {
    return this.combinedSignal.signal
  }

  get moving(): AbortSignal {
    return this.own.moving
  }

  get check(): () => boolean {
    return this.own.check
  }

  toJSON(): Pick<SlotContext, 'slot' | 'token'> {
    return this.own.toJSON()
  }
}
