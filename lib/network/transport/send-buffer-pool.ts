/**
 * Maximum number of pending sends. This limits the buffer pool to 1.4 MB when datagrams have at
 * most 1,400 bytes.
 */
const MAX_PENDING_SENDS = 1_024

/**
 * A pool of buffers for outgoing datagrams. A buffer must not be reused between `send` and its
 * callback, or the data on the wire could change.
 */
export class SendBufferPool {
  private readonly free: Buffer[] = []
  private out = 0

  /**
   * Returns a pooled buffer that starts with a copy of the bytes, or undefined if too many buffers
   * are in use.
   */
  take(bytes: Uint8Array, length: number): Buffer | undefined {
    if (this.out === MAX_PENDING_SENDS) return undefined
    this.out++
    const pooled = this.free.pop()
    const buffer = pooled !== undefined && pooled.length >= length ? pooled : newBuffer(length)
    buffer.set(length === bytes.length ? bytes : bytes.subarray(0, length))
    return buffer
  }

  release(buffer: Buffer): void {
    this.out--
    this.free.push(buffer)
  }
}

function newBuffer(length: number): Buffer {
  return Buffer.allocUnsafeSlow(Math.max(1_400, length))
}
