/** A minimal browser replacement for Node's `Buffer`, with only the methods that lib/wire uses. */
export class Buffer extends Uint8Array {
  static alloc(length) {
    return new Buffer(length)
  }

  static from(source) {
    const bytes = typeof source === 'string' ? new TextEncoder().encode(source) : source
    const buffer = new Buffer(bytes.length)
    buffer.set(bytes)
    return buffer
  }

  static byteLength(text) {
    return new TextEncoder().encode(text).length
  }

  static concat(parts) {
    return Buffer.from(parts.flatMap((part) => [...part]))
  }

  toString() {
    return new TextDecoder().decode(this)
  }
}
