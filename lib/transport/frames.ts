/** The longest message on a stream. */
export const MAX_MESSAGE_BYTES: number = 16 * 1_024 * 1_024

/** The longest first message on a stream that was opened to us: its sender is still unknown. */
export const MAX_FIRST_MESSAGE_BYTES: number = 64 * 1_024

/** Bytes in front of each message: its length, 32 bits big-endian. */
export const LENGTH_PREFIX_BYTES = 4

/** A message with its length in front. */
export function frame(message: Uint8Array): Buffer {
  return frameAll([message], LENGTH_PREFIX_BYTES + message.length)
}

/** The length of a message, as it stands in front of it. */
export function lengthPrefix(message: Uint8Array): Buffer {
  const head = Buffer.allocUnsafe(LENGTH_PREFIX_BYTES)
  head.writeUInt32BE(message.length)
  return head
}

/** Puts messages behind each other, each with its length in front. `bytes`: how many that makes. */
export function frameAll(messages: readonly Uint8Array[], bytes: number): Buffer {
  const all = Buffer.allocUnsafe(bytes)
  let at = 0
  for (const message of messages) {
    all.writeUInt32BE(message.length, at)
    all.set(message, at + LENGTH_PREFIX_BYTES)
    at += LENGTH_PREFIX_BYTES + message.length
  }
  return all
}

/**
 * Cuts a stream of bytes into messages. Pieces are joined only once a message is complete, so a peer
 * that merely announces a large one makes us allocate nothing.
 */
export class FrameReader {
  private pieces: Buffer[] = []
  /** Offset of the next message in the first piece. */
  private at = 0
  /** Bytes from there on. */
  private bufferedBytes = 0
  /** The longest message that is accepted next. */
  private maxBytes: number

  constructor(firstMessageBytesMax: number = MAX_MESSAGE_BYTES) {
    this.maxBytes = firstMessageBytesMax
  }

  /** Adds received bytes. */
  push(piece: Buffer): void {
    this.pieces.push(piece)
    this.bufferedBytes += piece.length
  }

  /** The next complete message; undefined if it has not all come yet, null if it is too long. */
  next(): Uint8Array | undefined | null {
    if (this.bufferedBytes < LENGTH_PREFIX_BYTES) return undefined
    if (this.pieces[0].length - this.at < LENGTH_PREFIX_BYTES) this.join()
    const length = this.pieces[0].readUInt32BE(this.at)
    if (length > this.maxBytes) return null
    if (this.bufferedBytes < LENGTH_PREFIX_BYTES + length) return undefined
    if (this.pieces[0].length - this.at < LENGTH_PREFIX_BYTES + length) this.join()
    const [first] = this.pieces
    const begin = this.at + LENGTH_PREFIX_BYTES
    this.at = begin + length
    this.bufferedBytes -= LENGTH_PREFIX_BYTES + length
    this.maxBytes = MAX_MESSAGE_BYTES
    if (this.at === first.length) {
      this.pieces.shift()
      this.at = 0
    }
    return first.subarray(begin, begin + length)
  }

  private join(): void {
    const [first, ...others] = this.pieces
    this.pieces = [Buffer.concat([first.subarray(this.at), ...others])]
    this.at = 0
  }
}
