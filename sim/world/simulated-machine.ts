import { draw } from '../network/draw.js'
import { MachineClock } from '../time/machine-clock.js'

/**
 * `RECEIVE_BUFFER_BYTES` is the default size of a socket receive buffer on Linux. Each datagram
 * occupies at least `DATAGRAM_CHARGE` bytes of that buffer.
 */
const RECEIVE_BUFFER_BYTES = 212_992
const DATAGRAM_CHARGE = 768
const LATENESS = 0x6c617465

/** An input that is queued until the machine can process it. */
interface QueuedInput {
  readonly bytes: number
  readonly run: () => void
}

/**
 * Models the clock and the CPU availability of the machine on which a process runs. While the
 * machine is paused or busy, inputs are queued. Datagrams that do not fit in the socket's receive
 * buffer are dropped.
 */
export class SimulatedMachine {
  readonly clock: MachineClock = new MachineClock()
  /** The machine processes no input before this virtual time, in microseconds. */
  frozenUntil = 0
  /** The processing time of each input, in microseconds. */
  slowUs = 0
  /** The additional processing time of each input under a CPU limit, in microseconds. */
  inputUs = 0
  /** Maximum delay with which timers fire, in microseconds. */
  jitterUs = 0
  /** The number of datagrams dropped because the receive buffer was full. */
  overflowed = 0
  private queue: QueuedInput[] = []
  private bytes = 0

  /** Returns true if a new input must be queued. */
  isBusy(time: number): boolean {
    return this.frozenUntil > time || this.queue.length > 0
  }

  /** Returns true if a new input must be queued or needs processing time. */
  takesTime(time: number): boolean {
    return this.slowUs + this.inputUs > 0 || this.isBusy(time)
  }

  /**
   * Queues an input. For a datagram, pass its size as `length`. The method returns false if the
   * datagram does not fit in the receive buffer. For timers and TCP data, which are never dropped,
   * pass 0.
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

  /**
   * Processes queued inputs until the machine is busy again. Returns true if the queue was fully
   * drained.
   */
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

  /** Charges the processing time of one input, which keeps a slow or CPU-limited machine busy. */
  spend(time: number): void {
    const us = this.slowUs + this.inputUs
    if (us > 0) this.frozenUntil = time + us
  }

  /**
   * Returns how late the timer for `deadline` fires, in microseconds. The delay models a busy event
   * loop.
   */
  lateUs(seed: number, index: number, deadline: number): number {
    if (this.jitterUs === 0) return 0
    return Math.floor(draw(seed, LATENESS, index, 0, deadline | 0) * this.jitterUs)
  }

  /** Discards the queued inputs after the process has exited. */
  clear(): void {
    this.queue = []
    this.bytes = 0
    this.frozenUntil = 0
  }
}
