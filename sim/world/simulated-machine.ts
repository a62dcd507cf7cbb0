import { draw } from '../network/draw.js'
import { MachineClock } from '../time/machine-clock.js'

/** Linux's default receive buffer, and the least that it charges for a datagram; in bytes. */
const RECEIVE_BUFFER_BYTES = 212_992
const DATAGRAM_CHARGE = 768
const LATENESS = 0x6c617465

/** An input that waits until the machine gets to it. */
interface QueuedInput {
  readonly bytes: number
  readonly run: () => void
}

/**
 * What a process runs on: its clock, and whether it gets processor time. While it stands still, inputs
 * wait in a buffer of the size that a socket has; those that do not fit are lost.
 */
export class SimulatedMachine {
  readonly clock: MachineClock = new MachineClock()
  /** It does nothing before this virtual time, in microseconds. */
  frozenUntil = 0
  /** Time that it takes for each input, in microseconds. */
  slowUs = 0
  /** The time that each input takes under a CPU budget, in microseconds, in addition to `slowUs`. */
  inputUs = 0
  /** Timers fire up to this many microseconds late. */
  jitterUs = 0
  /** Inputs that were lost because the buffer was full. */
  overflowed = 0
  private queue: QueuedInput[] = []
  private bytes = 0

  /** Whether inputs must wait. */
  isBusy(time: number): boolean {
    return this.frozenUntil > time || this.queue.length > 0
  }

  /** Whether an input that arrives now must wait, or takes time. */
  takesTime(time: number): boolean {
    return this.slowUs + this.inputUs > 0 || this.isBusy(time)
  }

  /**
   * Keeps an input for later. `length` is that of a datagram: false if its buffer is full. 0: a timer or
   * something from a stream, which are never lost.
   */
  defer(length: number, run: () => void): boolean {
    const bytes = length === 0 ? 0 : Math.max(DATAGRAM_CHARGE, length)
    if (bytes > 0 && this.bytes + bytes > RECEIVE_BUFFER_BYTES) {
      this.overflowed++
      return false
    }
    this.bytes += bytes
    this.queue.push({ bytes, run })
    return true
  }

  /** Handles the inputs that wait, until the machine stands still again; true if none is left. */
  catchUp(time: number): boolean {
    while (this.frozenUntil <= time) {
      const waiting = this.queue.shift()
      if (waiting === undefined) return true
      this.bytes -= waiting.bytes
      this.spend(time)
      waiting.run()
    }
    return false
  }

  /** Accounts for an input that is being handled: a slow or CPU-limited machine is then busy. */
  spend(time: number): void {
    const us = this.slowUs + this.inputUs
    if (us > 0) this.frozenUntil = time + us
  }

  /** How many microseconds late the timer for `deadline` fires, as on a busy event loop. */
  lateUs(seed: number, index: number, deadline: number): number {
    if (this.jitterUs === 0) return 0
    return Math.floor(draw(seed, LATENESS, index, 0, deadline | 0) * this.jitterUs)
  }

  /** The process has ended: nothing waits for it any more. */
  clear(): void {
    this.queue = []
    this.bytes = 0
    this.frozenUntil = 0
  }
}
