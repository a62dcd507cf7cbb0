import type { Row } from '../replication/index.js'
import { isName } from './replica-name.js'

/** The first byte of every frame. A frame with another version is malformed. */
const VERSION = 1
/** The version and the length of the JSON header. */
const PREFIX_BYTES = 5
/** These limits keep every batch and every page of keys within the 8 MiB of a request. */
export const MAX_KEY_LENGTH = 1_024
export const MAX_ETAG_LENGTH = 128
export const MAX_DATA_BYTES: number = 7 * 1_024 * 1_024

/**
 * Builds a frame, which consists of a version, a JSON header and the data of rows. The data follows
 * the header as UTF-8, because escaping it as JSON would be slow and would double its size.
 */
export class FrameWriter {
  private readonly data: string[] = []
  private dataBytes = 0

  /** Appends a row's data to the frame, and returns the value that represents the row. */
  row({ etag, data, wakeAt }: Row): unknown[] {
    const bytes = Buffer.byteLength(data)
    this.data.push(data)
    this.dataBytes += bytes
    return wakeAt === undefined ? [etag, bytes] : [etag, bytes, wakeAt]
  }

  finish(header: object): Uint8Array {
    const json = JSON.stringify(header)
    const headerBytes = Buffer.byteLength(json)
    const frame = Buffer.allocUnsafe(PREFIX_BYTES + headerBytes + this.dataBytes)
    frame[0] = VERSION
    frame.writeUInt32BE(headerBytes, 1)
    let offset = PREFIX_BYTES + frame.write(json, PREFIX_BYTES)
    for (const data of this.data) offset += frame.write(data, offset)
    return frame
  }
}

/** Reads a frame. Every method throws if the frame is malformed. */
export class FrameReader {
  private readonly json: string
  private readonly frame: Buffer
  private readonly slots: number
  private offset: number

  constructor(bytes: Uint8Array, slots: number) {
    this.frame = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    this.slots = slots
    this.offset = PREFIX_BYTES + this.frame.readUInt32BE(1)
    expect(bytes[0] === VERSION && this.offset <= bytes.length)
    this.json = this.frame.toString('utf8', PREFIX_BYTES, this.offset)
  }

  /** Parses the header on every access. */
  get header(): Record<string, unknown> {
    return record(JSON.parse(this.json))
  }

  /** Reads the next row. Each row gets a string of its own, so that it does not retain the frame. */
  row(value: unknown): Row {
    const [etag, bytes, wakeAt] = list(value)
    const start = this.offset
    this.offset += integer(bytes, Math.min(MAX_DATA_BYTES, this.frame.length - start))
    const data = this.frame.toString('utf8', start, this.offset)
    if (wakeAt === undefined) return { etag: text(etag, MAX_ETAG_LENGTH), data }
    return { etag: text(etag, MAX_ETAG_LENGTH), data, wakeAt: finite(wakeAt) }
  }

  slot(value: unknown): number {
    return integer(value, this.slots - 1)
  }

  /** Reads a list that has exactly one item for each slot. */
  perSlot(value: unknown): unknown[] {
    expect(list(value).length === this.slots)
    return value as unknown[]
  }
}

export function expect(isValid: boolean): asserts isValid {
  if (!isValid) throw new TypeError('the frame is malformed')
}

export function integer(value: unknown, max: number = Number.MAX_SAFE_INTEGER): number {
  expect(Number.isInteger(value) && (value as number) >= 0 && (value as number) <= max)
  return value as number
}

export function finite(value: unknown): number {
  expect(Number.isFinite(value))
  return value as number
}

export function text(value: unknown, maxLength: number = MAX_KEY_LENGTH): string {
  expect(typeof value === 'string' && value.length <= maxLength)
  return value
}

/** Reads the name of a replica. */
export function name(value: unknown): string {
  expect(isName(text(value)))
  return value as string
}

export function list(value: unknown, maxLength: number = 65_536): unknown[] {
  expect(Array.isArray(value) && value.length <= maxLength)
  return value
}

export function record(value: unknown): Record<string, unknown> {
  expect(typeof value === 'object' && value !== null)
  return value as Record<string, unknown>
}

/** Reads a value that may be missing. JSON represents a missing item of a list as null. */
export function optional<T>(value: unknown, read: (value: unknown) => T): T | undefined {
  return value === undefined || value === null ? undefined : read(value)
}
