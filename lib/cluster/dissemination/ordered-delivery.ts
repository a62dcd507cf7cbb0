import type { Runtime } from '../../runtime/index.js'
import type { Broadcast } from '../../wire/index.js'

/** How long an ordered broadcast is held back while an earlier one is missing. */
const HELD_MS = 10_000
/** Maximum number of bytes that are held back for one sender. */
const WAITING_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * A position in a member's sequence of ordered broadcasts. `sequence` is 0 if the process instance
 * has sent none.
 */
export type SequencePoint = Pick<Broadcast, 'origin' | 'run' | 'sequence'>

/** The delivery state for the ordered broadcasts of one process instance. */
interface OrderedSender {
  readonly origin: string
  readonly run: number
  /** The highest sequence number that has been delivered or skipped. */
  last: number
  /**
   * The sender's sequence number when this member joined. Broadcasts up to this number are skipped.
   */
  before: number
  /**
   * True from the time the sender joins until the next delivery. During that time, missing
   * broadcasts may never arrive.
   */
  hasMet: boolean
  /** The broadcasts that are held back, keyed by the sequence number of their predecessor. */
  readonly waiting: Map<number, Broadcast>
  bytes: number
  /** Cancels the timeout for the missing broadcasts. */
  stopTimer: () => void
}

interface DeliveryParts {
  readonly runtime: Pick<Runtime, 'after'>
  readonly handOn: (broadcast: Broadcast) => void
  /** Requests the position that a sender had reached when it discovered this member. */
  readonly ask: (origin: string) => void
  /** Reports that delivery continues without some of a member's ordered broadcasts. */
  readonly skipped: (origin: string) => void
}

/**
 * Delivers each member's ordered broadcasts in the order in which they were sent. Unordered
 * broadcasts are delivered immediately.
 */
export class OrderedDelivery {
  private readonly parts: DeliveryParts
  private readonly lines = new Map<string, OrderedSender>()
  /** For each known member, whether we have met it again after a partition or its restart. */
  private readonly hasReturned = new Map<string, boolean>()

  constructor(parts: DeliveryParts) {
    this.parts = parts
  }

  /** Delivers a broadcast, or holds it back until its predecessors have arrived. */
  take(broadcast: Broadcast): void {
    const { after = 0, sequence } = broadcast
    if (after === 0) return this.parts.handOn(broadcast)
    const line = this.lineOf(broadcast)
    if (sequence <= line.before) return
    if (after <= line.last || after === sequence) this.advance(line, broadcast)
    else this.wait(line, after, broadcast)
  }

  /** Records that a member has joined or rejoined. */
  meet(origin: string): void {
    this.hasReturned.set(origin, this.hasReturned.has(origin))
    const line = this.lines.get(origin)
    if (line !== undefined) line.hasMet = true
  }

  /** Returns whether any broadcasts from the sender are being held back. */
  waits(origin: string): boolean {
    return (this.lines.get(origin)?.waiting.size ?? 0) > 0
  }

  /** Whether this member joined after the sender's missing broadcasts, and so is not meant to get them. */
  isNewcomer(origin: string): boolean {
    return this.lines.get(origin)?.last === 0 && this.hasReturned.get(origin) !== true
  }

  /**
   * Stops waiting for the broadcasts that a sender had sent when it met us. A newcomer starts after them. Any
   * other member delivers those that it has received, and reports the rest as lost.
   */
  enter({ origin, run, sequence }: SequencePoint): void {
    const line = this.lines.get(origin)
    if (line?.run !== run || sequence <= line.last) return
    const isNewcomer = this.isNewcomer(origin)
    line.hasMet = false
    line.last = sequence
    if (isNewcomer) line.before = sequence
    else this.parts.skipped(origin)
    for (const broadcast of this.takeOut(line)) {
      if (broadcast.sequence > sequence) this.take(broadcast)
      else if (!isNewcomer) this.parts.handOn(broadcast)
    }
  }

  /** Delivers any held broadcasts of a forgotten member, and discards its state. */
  forget(origin: string): void {
    const line = this.lines.get(origin)
    if (line !== undefined) this.giveUp(line)
    this.lines.delete(origin)
    this.hasReturned.delete(origin)
  }

  stop(): void {
    for (const { stopTimer } of this.lines.values()) stopTimer()
  }

  private lineOf({ origin, run }: SequencePoint): OrderedSender {
    const known = this.lines.get(origin)
    if (known?.run === run) return known
    // Deliver the broadcasts of the sender's previous process instance first.
    if (known !== undefined) this.giveUp(known)
    const line: OrderedSender = {
      origin,
      run,
      last: 0,
      before: 0,
      hasMet: true,
      waiting: new Map(),
      bytes: 0,
      stopTimer: () => {},
    }
    this.lines.set(origin, line)
    return line
  }

  private wait(line: OrderedSender, after: number, broadcast: Broadcast): void {
    const isFirst = line.waiting.size === 0
    if (isFirst) this.hold(line)
    line.waiting.set(after, broadcast)
    if (isFirst && line.hasMet) this.parts.ask(broadcast.origin)
    line.bytes += broadcast.body.length
    if (line.bytes > WAITING_BYTES_MAX) this.giveUp(line)
  }

  /** Delivers a broadcast, followed by any held broadcasts that were waiting for it. */
  private advance(line: OrderedSender, broadcast: Broadcast): void {
    line.hasMet = false
    let next: Broadcast | undefined = broadcast
    while (next !== undefined) {
      line.last = Math.max(line.last, next.sequence)
      this.parts.handOn(next)
      const { sequence } = next
      next = line.waiting.get(sequence)
      line.waiting.delete(sequence)
      line.bytes -= next?.body.length ?? 0
    }
    // Restart the timeout for the next gap.
    line.stopTimer()
    if (line.waiting.size > 0) this.hold(line)
  }

  private hold(line: OrderedSender): void {
    line.stopTimer = this.parts.runtime.after(HELD_MS, () => this.giveUp(line))
  }

  /** Delivers the waiting broadcasts without the missing ones, and reports the gap. */
  private giveUp(line: OrderedSender): void {
    if (line.waiting.size > 0 && !this.isNewcomer(line.origin)) this.parts.skipped(line.origin)
    for (const broadcast of this.takeOut(line)) this.advance(line, broadcast)
  }

  /** Removes all held broadcasts and returns them in sequence order. */
  private takeOut(line: OrderedSender): Broadcast[] {
    line.stopTimer()
    const waiting = [...line.waiting.values()].toSorted((one, next) => one.sequence - next.sequence)
    line.waiting.clear()
    line.bytes = 0
    return waiting
  }
}
