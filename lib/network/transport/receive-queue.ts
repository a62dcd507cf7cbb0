import { clearTimeout, setImmediate, setTimeout } from 'node:timers'

/**
 * A queue of the messages received on a connection, for implementing `Stream.receive`. Only one
 * reader may wait at a time.
 */
export class ReceiveQueue {
  private readonly messages: Uint8Array[] = []
  private waiting: ((message: Uint8Array | undefined) => void) | undefined
  private ended = false

  /** Number of queued messages. */
  get size(): number {
    return this.messages.length
  }

  /** Delivers a message to the waiting reader, or queues it if no reader is waiting. */
  put(message: Uint8Array): void {
    if (this.waiting !== undefined) this.waiting(message)
    else this.messages.push(message)
  }

  /**
   * Resolves to the next message, or to undefined if the connection closes or `timeoutMs` passes
   * first. Pass Infinity to wait without a timeout.
   */
  take(timeoutMs: number): Promise<Uint8Array | undefined> {
    const ready = this.messages.shift()
    if (ready !== undefined || this.ended) return Promise.resolve(ready)
    return new Promise((resolve) => {
      const give = (message: Uint8Array | undefined): void => {
        clearTimeout(timer)
        this.waiting = undefined
        resolve(message)
      }
      // If this process was blocked, the message may be waiting in the socket, so let one poll pass.
      const late = (): void => void setImmediate(() => this.waiting === give && give(undefined))
      const timer = timeoutMs === Infinity ? undefined : setTimeout(late, timeoutMs)
      this.waiting = give
    })
  }

  /** Removes and returns the next message, or returns undefined if the queue is empty. */
  shift(): Uint8Array | undefined {
    return this.messages.shift()
  }

  /** Discards all queued messages. */
  clear(): void {
    this.messages.length = 0
  }

  /** Marks the connection as closed. A waiting reader receives undefined. */
  end(): void {
    this.ended = true
    this.waiting?.(undefined)
  }
}
