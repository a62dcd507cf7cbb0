import type { Endpoint } from '../../base/endpoint.js'
import { crc32 } from 'node:zlib'
import type { Transport, TransportFailures, Receiver, Stream } from './transport.js'

const CHECKSUM_BYTES = 4

/**
 * Wraps a transport, appends a CRC-32 checksum to each datagram, and drops corrupted datagrams. The
 * UDP checksum does not catch corruption caused by a faulty network card or a tunnel, and a single
 * flipped bit in a member's address could make that member shut down. Encrypted datagrams do not
 * need this checksum, because their authentication tag is stronger.
 */
export class CheckedTransport implements Transport {
  readonly failures: TransportFailures
  private readonly inner: Transport

  constructor(inner: Transport) {
    this.inner = inner
    this.failures = inner.failures
  }

  get endpoint(): Endpoint {
    return this.inner.endpoint
  }

  start(receiver: Receiver): void {
    this.inner.start({
      datagram: (from, bytes) => {
        const whole = withoutChecksum(bytes)
        if (whole === undefined) this.failures.droppedDamaged++
        else receiver.datagram(from, whole)
      },
      stream: (stream) => receiver.stream(stream),
    })
  }

  send(to: Endpoint, bytes: Uint8Array, length: number): void {
    const all = withChecksum(bytes.subarray(0, length))
    this.inner.send(to, all, all.length)
  }

  connect(to: Endpoint, timeoutMs: number): Promise<Stream> {
    return this.inner.connect(to, timeoutMs)
  }

  async closeStreams(): Promise<void> {
    await this.inner.closeStreams?.()
  }

  close(): Promise<void> {
    return this.inner.close()
  }
}

/** Returns a copy of a datagram with its checksum appended. */
export function withChecksum(bytes: Uint8Array): Buffer {
  const all = Buffer.allocUnsafe(bytes.length + CHECKSUM_BYTES)
  all.set(bytes)
  all.writeUInt32BE(crc32(bytes), bytes.length)
  return all
}

/**
 * Verifies and strips the checksum of a datagram. Returns undefined if the checksum is wrong or
 * missing.
 */
export function withoutChecksum(bytes: Uint8Array): Uint8Array | undefined {
  const end = bytes.length - CHECKSUM_BYTES
  if (end < 0) return undefined
  const sum = (bytes[end] << 24) | (bytes[end + 1] << 16) | (bytes[end + 2] << 8) | bytes[end + 3]
  const rest = bytes.subarray(0, end)
  return crc32(rest) === sum >>> 0 ? rest : undefined
}
