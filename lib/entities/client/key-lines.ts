import { invariant } from '../../base/invariant.js'
import type { PeerClock } from '../../index.js'

/** The range of the number of calls that a line releases together. A lane has room for the upper limit. */
const [MIN_BATCH, MAX_BATCH] = [32, 1_024]

/** A call, as its line sees it. */
export interface OrderedCall {
  readonly key: string
  /** Increases with each call of the member. */
  readonly order: number
  /** Whether the call has left its line for good. */
  isUnordered: boolean
}

interface Line<T> {
  /** The calls that were refused or released, and have not ended. No held call is sent before they have. */
  readonly ahead: Set<T>
  /** The earliest refused call among those. It alone backs off and is retried. */
  leader: T | undefined
  /** The held calls, each with the function that cancels its timer. */
  readonly held: Map<T, () => void>
  /** The held calls, latest first if `isSorted`. It can still contain calls that are no longer held. */
  readonly stack: T[]
  isSorted: boolean
  /** The number of calls that have ended since the latest release. */
  ended: number
}

interface KeyLinesDeps<T> {
  readonly clock: PeerClock
  /** Returns the time at which a call stops waiting for its predecessors, so that it can still succeed. */
  readonly patienceOf: (call: T) => number
  /** Sends calls before all others, in the given order. */
  readonly send: (calls: T[]) => void
}

/**
 * Keeps the calls of a burst in order once their entity has refused some of them. Calls that back off
 * independently return in a random order, so only the first refused call is retried. The later calls
 * of its key wait here, and follow in batches. The next batch is sent when the previous batch has ended,
 * because it could otherwise overtake a refusal that is still in flight.
 */
export class KeyLines<T extends OrderedCall> {
  private readonly deps: KeyLinesDeps<T>
  private readonly lines = new Map<string, Line<T>>()

  constructor(deps: KeyLinesDeps<T>) {
    this.deps = deps
  }

  get isEmpty(): boolean {
    return this.lines.size === 0
  }

  /** Reports that the entity was busy with other calls. Returns true if the call is now held. */
  refused(call: T): boolean {
    if (call.isUnordered) return false
    const line = this.lines.get(call.key) ?? this.open(call.key)
    if (call.order > (line.leader?.order ?? Infinity)) return this.hold(line, call)
    line.leader = call
    line.ahead.add(call)
    return false
  }

  /** Holds a call that is about to be sent, and returns true, if the call would overtake another. */
  holds(call: T): boolean {
    const line = this.lines.get(call.key)
    if (line === undefined || call.isUnordered) return false
    const isBehindLeader = call.order > (line.leader?.order ?? Infinity)
    const isBehindHeld = line.held.size > 0 && !line.ahead.has(call)
    return (isBehindLeader || isBehindHeld) && this.hold(line, call)
  }

  /** Must be called when a call has ended, or is retried for a reason that need not delay other calls. */
  remove(call: T): void {
    const line = this.lines.get(call.key)
    if (line === undefined) return
    this.unhold(line, call)
    if (!line.ahead.delete(call)) return
    if (line.leader === call) line.leader = undefined
    line.ended++
    if (line.ahead.size === 0) this.release(call.key, line)
  }

  private open(key: string): Line<T> {
    const calls = { ahead: new Set<T>(), leader: undefined, held: new Map(), stack: [] }
    const line = { ...calls, isSorted: true, ended: 0 }
    this.lines.set(key, line)
    return line
  }

  private hold(line: Line<T>, call: T): boolean {
    const { clock, patienceOf, send } = this.deps
    const leftMs = patienceOf(call) - clock.now()
    line.ahead.delete(call)
    if (leftMs <= 0) return !(call.isUnordered = true)
    const giveUp = (): void => {
      call.isUnordered = true
      line.held.delete(call)
      send([call])
    }
    line.held.set(call, clock.after(leftMs, giveUp))
    line.stack.push(call)
    line.isSorted = false
    return true
  }

  private unhold({ held }: Line<T>, call: T): boolean {
    held.get(call)?.()
    return held.delete(call)
  }

  /** A batch is at most twice as large as what the entity has just served, which bounds the refusals. */
  private release(key: string, line: Line<T>): void {
    const { stack, ahead } = line
    if (line.held.size === 0) return void this.lines.delete(key)
    if (!line.isSorted) stack.sort((one, other) => other.order - one.order)
    const size = Math.min(Math.max(MIN_BATCH, 2 * line.ended), MAX_BATCH)
    line.isSorted = true
    line.ended = 0
    while (ahead.size < size && stack.length > 0) {
      const call = stack.pop() as T
      if (this.unhold(line, call)) ahead.add(call)
    }
    DEV: invariant(ahead.size > 0, 'each held call to be on the stack')
    this.deps.send([...ahead])
  }
}
