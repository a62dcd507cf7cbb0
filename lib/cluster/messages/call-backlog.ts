import { LATE_MS } from '../../base/load/overload-detector.js'
import { ReplyReserve } from '../../base/load/reply-reserve.js'
import type { Runtime } from '../../runtime/index.js'

/** The time for which calls may start before the sockets are read again. It is below that of `TcpStream`. */
const SLICE_MS = 4
/** A slice grows with the time that other work has taken since the previous turn, as in `TcpStream`. */
const SHARE_OF_OTHER_WORK = 0.25
/** Each waiting lane adds a slice to a turn, up to this time, so that a busy event loop starves no caller. */
const MAX_TURN_MS = 100
/** The number of starts that a turn plans in addition to twice the expected number. */
const SPARE_STEPS = 16
/** The interval at which all waiting calls are tested, so that a refusal arrives before the deadline. */
const SWEEP_MS = 50
/** The time for which no call starts after a stall, or while no caller reads its replies. */
const HOLD_MS = 20
/**
 * A lane of this length refuses further calls if its first call is late. Only HTTP reaches the limit, and
 * each of its calls occupies a socket.
 */
const MAX_LANE_CALLS = 2_048

/** The reason of the `BUSY` reply to a call that has waited until it was late. */
export const WAITED_TOO_LONG = 'the request has waited too long for the CPU'

/** Identifies the calls that must start in order, such as those of one connection. */
export type Lane = string | { taken?(): Promise<void> | undefined }

/** The caller of a waiting call. */
export interface Caller {
  readonly endsAt: number
  readonly isAborted: boolean
}

interface WaitingCall {
  readonly caller: Caller
  readonly arrivedAt: number
  readonly resolve: (mayStart: boolean) => void
}

/**
 * Holds the inbound calls of the application for which the event loop has no time yet. A call that waited
 * in its socket instead would start with its whole timeout, and ahead of its own cancellation, so an
 * overloaded member would work only for callers that have given up.
 *
 *     read the sockets ─► start calls for one turn ─► read the sockets ─► …
 *
 * The lanes take turns, so that one caller cannot starve the others. Each start has a `soon` callback of
 * its own, so the time that a handler spends in its promises counts too.
 */
export class CallBacklog {
  private readonly runtime: Pick<Runtime, 'now' | 'soon' | 'after'>
  private readonly isStalled: () => boolean
  /** Contains no empty lane. */
  private readonly lanes = new Map<Lane, Set<WaitingCall>>()
  private readonly reserve = new ReplyReserve()
  private sliceEndsAt = -Infinity
  private turnEndedAt = 0
  private sweepAt = -Infinity
  /** Whether the end of a turn is pending. If it still is after a slice, the sockets have not been read. */
  private isTurnPending = false
  /** Whether the latest turn has used up its slice, so that a stream may have kept further calls back. */
  private isSaturated = false
  private startedInTurn = 0

  /** `isStalled` returns whether the event loop has just been blocked or paused for a long time. */
  constructor(runtime: Pick<Runtime, 'now' | 'soon' | 'after'>, isStalled: () => boolean) {
    this.runtime = runtime
    this.isStalled = isStalled
  }

  /** Returns false if a call that has arrived at `now` may start immediately. */
  mustWait(lane: Lane, now: number): boolean {
    if (now >= this.sliceEndsAt) {
      if (this.isTurnPending || this.isSaturated || this.isStalled()) return true
      this.sliceEndsAt = now + SLICE_MS
      this.isTurnPending = true
      this.runtime.soon(this.endDirectTurn)
    }
    return this.lanes.size > 0 && this.lanes.has(lane)
  }

  /** Resolves with true when the call may start, or with false if the call is abandoned or too late. */
  wait(lane: Lane, caller: Caller, arrivedAt: number): Promise<boolean> {
    return new Promise((resolve) => {
      const calls = this.lanes.get(lane) ?? new Set()
      const [first] = calls.size >= MAX_LANE_CALLS ? calls : []
      if (first !== undefined && arrivedAt - first.arrivedAt >= LATE_MS) return resolve(false)
      this.lanes.set(lane, calls.add({ caller, arrivedAt, resolve }))
      if (!this.isTurnPending) this.continue(Infinity)
    })
  }

  /** Ends a turn whose calls have started without waiting. */
  private readonly endDirectTurn = (): void => {
    const now = this.runtime.now()
    this.isSaturated = now >= this.sliceEndsAt
    // Turns that take no measurable time share a slice, which saves this callback.
    if (now > this.sliceEndsAt - SLICE_MS) this.sliceEndsAt = now
    this.continue(Infinity)
  }

  private readonly endTurn = (): void => {
    const { startedInTurn } = this
    this.isSaturated = this.runtime.now() >= this.sliceEndsAt
    this.continue(this.isSaturated || startedInTurn === 0 ? startedInTurn : Infinity)
  }

  /** Plans the next turn, in which about `pace` calls can start. */
  private continue(pace: number): void {
    this.isTurnPending = this.lanes.size > 0
    if (!this.isTurnPending) return
    this.turnEndedAt = this.runtime.now()
    // The calls that have arrived during a stall are followed by their cancellations.
    if (pace === 0 || this.isStalled()) this.runtime.after(HOLD_MS, () => this.planTurn(pace))
    else this.planTurn(pace)
  }

  private planTurn(pace: number): void {
    const { runtime } = this
    let waiting = 0
    for (const { size } of this.lanes.values()) waiting += size
    runtime.soon(this.startTurn)
    const steps = 2 * Math.min(waiting, pace) + SPARE_STEPS
    for (let step = 0; step < steps; step++) runtime.soon(this.startNext)
    runtime.soon(this.endTurn)
  }

  private readonly startTurn = (): void => {
    const now = this.runtime.now()
    const sliceMs = Math.max(SLICE_MS, SHARE_OF_OTHER_WORK * (now - this.turnEndedAt))
    this.sliceEndsAt = now + Math.min(this.lanes.size * sliceMs, MAX_TURN_MS)
    this.startedInTurn = 0
    if (now < this.sweepAt) return
    this.sweepAt = now + SWEEP_MS
    for (const [lane, calls] of this.lanes) {
      for (const call of calls) this.refuseIfLate(calls, call, now)
      if (calls.size === 0) this.lanes.delete(lane)
    }
  }

  private readonly startNext = (): void => {
    const now = this.runtime.now()
    if (now >= this.sliceEndsAt && this.startedInTurn > 0) return
    for (const [lane, calls] of this.lanes) {
      // Further replies would pile up in the memory while the caller is not reading.
      if (typeof lane === 'object' && lane.taken?.() !== undefined) continue
      const call = this.takeFirst(calls, now)
      this.lanes.delete(lane)
      if (calls.size > 0) this.lanes.set(lane, calls)
      if (call === undefined) continue
      this.startedInTurn++
      return call.resolve(true)
    }
  }

  private takeFirst(calls: Set<WaitingCall>, now: number): WaitingCall | undefined {
    for (const call of calls) {
      if (this.refuseIfLate(calls, call, now)) continue
      calls.delete(call)
      return call
    }
    return undefined
  }

  private refuseIfLate(calls: Set<WaitingCall>, call: WaitingCall, now: number): boolean {
    const { endsAt, isAborted } = call.caller
    if (!this.reserve.isLate(now, endsAt - now, endsAt - call.arrivedAt) && !isAborted) return false
    calls.delete(call)
    call.resolve(false)
    return true
  }
}
