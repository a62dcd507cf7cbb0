import { utf8Write } from '../base/utf8.js'

// The generated code takes any message. Most are calls and replies of the same few fields: these are read and
// written here, in a fraction of the time, and byte by byte the same (test/base/wire.test.ts).

/** Tags, that is field number << 3 | wire type, of proto/gyre.proto. */
export const TAG = {
  call: 98,
  reply: 106,
  id: 8,
  kind: 16,
  topic: 26,
  body: 34,
  timeoutMs: 40,
  forwardedText: 10,
  handled: 10,
} as const

/** Bytes of a number below 2³² in groups of 7 bits, the lowest first. */
export function varintBytes(value: number): number {
  return value < 128 ? 1 : Math.ceil((32 - Math.clz32(value)) / 7)
}

/** Bytes of a field with a number; 0: it is left out. */
export function numberField(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value)
}

/** Bytes of a field with `length` bytes; 0: it is left out. */
export function bytesField(length: number): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length
}

/** Writes fields into memory of the right length. */
export class FieldWriter {
  readonly bytes: Uint8Array
  private at = 0

  constructor(length: number) {
    this.bytes = Buffer.allocUnsafe(length)
  }

  /** Leaves 0 out. */
  number(tag: number, value: number): void {
    if (value !== 0) this.head(tag, value)
  }

  /** Writes a tag and a number, also 0: as a rule the length of what follows. */
  head(tag: number, value: number): void {
    const { bytes } = this
    bytes[this.at++] = tag
    let rest = value >>> 0
    for (; rest > 127; rest >>>= 7) bytes[this.at++] = (rest & 127) | 128
    bytes[this.at++] = rest
  }

  text(tag: number, text: string, length: number): void {
    this.head(tag, length)
    this.at = utf8Write(text, this.bytes, this.at)
  }

  raw(tag: number, value: Uint8Array): void {
    this.head(tag, value.length)
    this.bytes.set(value, this.at)
    this.at += value.length
  }
}

const NO_BYTES = new Uint8Array(0)

/**
 * Reads fields in the order in which members write them. One that is not there has its default, as in proto3;
 * what cannot be read so is left over.
 */
export class FieldReader {
  private readonly bytes: Uint8Array
  private at = 0

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  get remaining(): number {
    return this.bytes.length - this.at
  }

  get isDone(): boolean {
    return this.at === this.bytes.length
  }

  number(tag: number): number {
    const { bytes } = this
    if (bytes[this.at] !== tag) return 0
    let value = 0
    let at = this.at + 1
    // Longer numbers are left to the generated code.
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[at++]
      value |= (byte & 127) << shift
      if (byte < 128) {
        this.at = at
        return value
      }
    }
    return 0
  }

  raw(tag: number): Uint8Array {
    const from = this.at
    const length = this.number(tag)
    if (length > this.remaining) this.at = from
    if (length === 0 || this.at === from) return NO_BYTES
    this.at += length
    return this.bytes.subarray(this.at - length, this.at)
  }

  /** Text in ASCII; undefined: there is none, or other text. */
  text(tag: number): string | undefined {
    const from = this.at
    const value = this.raw(tag)
    if (value.length > 0 && value.every((byte) => byte < 128)) {
      return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
    }
    this.at = from
    return undefined
  }
}
