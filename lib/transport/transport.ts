import { clearTimeout, setTimeout } from 'node:timers'
import type { Endpoint } from '../base/endpoint.js'
import { BlockList, isIP } from 'node:net'
import { badOption } from '../base/error.js'
import { crc32 } from 'node:zlib'

/** How bytes travel between members. UDP and TCP in production, virtual in the simulator. */
export interface Transport {
  /** The address that it is bound to, with the real port where the system chose it. */
  readonly endpoint: Endpoint
  /** Hands all datagrams and streams that come in to this receiver from now on. */
  start(receiver: Receiver): void
  /** Sends a datagram, best effort. The bytes are copied before the call returns. Never throws. */
  send(to: Endpoint, bytes: Uint8Array, length: number): void
  /**
   * Opens a stream. Rejects if it is not open within `timeoutMs`: with `StreamRefused`
   * if the host answers but nothing listens on the port, with `StreamUnanswered` if
   * the host itself does not answer.
   * @param keyId with keys: the id of the key to encrypt with, by default the one in use.
   */
  connect(to: Endpoint, timeoutMs: number, keyId?: string): Promise<Stream>
  /** Closes all streams, each once what was sent has gone out, and takes no new ones. */
  closeStreams?(): Promise<void>
  /** Ends everything: sockets, streams, pending connects. May be called twice. */
  close(): Promise<void>
  /** Drops what comes from addresses outside these networks, from now on. */
  admitOnly?(networks: Networks): void
  /** Registers a listener that stops the member when another process has taken this transport's address. */
  onSuperseded?(listener: (reason: string) => void): void
  /** Ids of the keys, that of the one in use first; only with keys. */
  readonly keyIds?: readonly string[]
  /** Encrypts with this key from now on; only with keys. */
  useKey?(id: string): void
  /** Counts of dropped datagrams, refused streams, and errors that the system reported. */
  readonly failures: TransportFailures
}

/** The host answers, but nothing listens on the port: a live member would. */
export class StreamRefused extends Error {}

/**
 * Error of a stream to a host that does not answer at all. If only the process was blocked, its host
 * would still accept streams.
 */
export class StreamUnanswered extends Error {}

export interface TransportFailures {
  /** Datagrams not sent because too many were waiting for the system. */
  sendsDropped: number
  /** Datagrams that the system refused. */
  sendsFailed: number
  /** Errors on the sockets themselves. */
  socketErrors: number
  /** Streams refused because too many were open, in either direction, or because we had closed. */
  streamsRefused: number
  /** Streams that could not be opened because no file descriptor was left (EMFILE, ENFILE). */
  streamsUnopened: number
  /** Unencrypted datagrams and streams, dropped where there are keys. */
  droppedUnsealed: number
  /** Datagrams and streams that none of our keys opens, or that were changed on the way. */
  droppedKey: number
  /**
   * Datagrams that had come before, came 1,024 or more datagrams late, or whose time is
   * more than half a day from ours.
   */
  droppedReplay: number
  /** Without keys: datagrams that were changed on the way, or have no checksum. */
  droppedDamaged: number
  /** Datagrams and streams from addresses outside the option `networks`. */
  droppedNetwork: number
}

/** Counts that are all 0. */
export function noFailures(): TransportFailures {
  return {
    sendsDropped: 0,
    sendsFailed: 0,
    socketErrors: 0,
    streamsRefused: 0,
    streamsUnopened: 0,
    droppedUnsealed: 0,
    droppedKey: 0,
    droppedReplay: 0,
    droppedDamaged: 0,
    droppedNetwork: 0,
  }
}

export interface Receiver {
  /** A datagram has come. The bytes are valid only during the call. */
  datagram(from: Endpoint, bytes: Uint8Array): void
  /** Takes a stream that another process has opened to us. The receiver has to close it. */
  stream(stream: Stream): void
}

/** An ordered, reliable exchange of messages of at most 16 MiB. */
export interface Stream {
  /** The bytes must not change afterwards: they may be written later. */
  send(message: Uint8Array): void
  /**
   * The next message; undefined if the stream ended or broke, or none came within
   * `timeoutMs`. Infinity: no limit.
   */
  receive(timeoutMs: number): Promise<Uint8Array | undefined>
  /**
   * Resolves once the peer has taken all but the last megabyte of what was sent, or the stream has ended.
   * Undefined: that is so already. Left out where nothing piles up.
   */
  taken?(): Promise<void> | undefined
  /** IP address of the other side, where the transport knows it. */
  readonly peerIp?: string | undefined
  /**
   * Whether the peer's system has ended it in order (a FIN), as it does unasked when it kills the process.
   * False or left out: it is open, or broken, as by the reset (RST) of a firewall.
   */
  readonly isFinished?: boolean
  /** Whether work waits for it: set by who serves it. If there are too many streams, others end first. */
  inUse?: boolean
  /** Whether it is unencrypted though we have keys, so that nothing proves who is at the other end. */
  readonly isClear?: boolean
  /** Closes once what was sent has gone out. May be called twice. */
  close(): void
}

/** The received messages of a stream. At most one reader at a time waits for the next one. */
export class Arrivals {
  private readonly messages: Uint8Array[] = []
  private waiting: ((message: Uint8Array | undefined) => void) | undefined
  private ended = false

  /** Messages that were not taken yet. */
  get size(): number {
    return this.messages.length
  }

  /** Hands a message to the waiting reader, or keeps it for the next one. */
  put(message: Uint8Array): void {
    if (this.waiting !== undefined) this.waiting(message)
    else this.messages.push(message)
  }

  /**
   * The next message; undefined if none comes within `timeoutMs` or the stream
   * ends. Infinity: no limit.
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
      const late = (): void => give(undefined)
      const timer = timeoutMs === Infinity ? undefined : setTimeout(late, timeoutMs)
      this.waiting = give
    })
  }

  /** Discards the messages that were not taken. */
  clear(): void {
    this.messages.length = 0
  }

  /** The stream has ended: a waiting reader gets undefined. */
  end(): void {
    this.ended = true
    this.waiting?.(undefined)
  }
}

/** Addresses whose answer is remembered. */
const MAX_CACHED_ADDRESSES = 65_536

/** A list of networks, and whether addresses are in one of them. */
export class Networks {
  private readonly list = new BlockList()
  private readonly known = new Map<string, boolean>()

  /** @param networks such as `10.0.0.0/8`, `fd00::/8` or `192.0.2.7`. @throws GyreError `BAD_OPTION` */
  constructor(networks: readonly string[]) {
    const list: readonly unknown[] = Array.isArray(networks) ? networks : [networks]
    for (const network of list) this.add(network)
  }

  /** Whether an address, as sockets give it, is in one of the networks. */
  has(address: string): boolean {
    const known = this.known.get(address)
    if (known !== undefined) return known
    const isIn = this.list.check(address, address.includes(':') ? 'ipv6' : 'ipv4')
    if (this.known.size === MAX_CACHED_ADDRESSES) this.known.clear()
    this.known.set(address, isIn)
    return isIn
  }

  private add(network: unknown): void {
    const [, ip = '', bits] = /^([^/]+)(?:\/([0-9]{1,3}))?$/.exec(String(network)) ?? []
    const version = isIP(ip)
    const most = version === 6 ? 128 : 32
    const prefix = bits === undefined ? most : Number(bits)
    if (version === 0 || prefix > most) {
      const sentence = `networks: expected addresses such as 10.0.0.0/8, got ${String(network)}`
      throw badOption(sentence)
    }
    this.list.addSubnet(ip, prefix, version === 6 ? 'ipv6' : 'ipv4')
  }
}

const CHECKSUM_BYTES = 4

/**
 * Adds a checksum (CRC-32, as in Ethernet and gzip) to the datagrams of another transport, and drops
 * those that were damaged. UDP's own sum misses what is changed behind it, by a bad network card or a
 * tunnel, and a single wrong bit in a member's address would end that member. For datagrams that are not
 * encrypted: the others have a tag that says more.
 */
export class CheckedTransport implements Transport {
  readonly failures: TransportFailures
  private readonly inner: Transport

  constructor({ inner }: { readonly inner: Transport }) {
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

/** A copy of a datagram, with its checksum behind it. */
export function withChecksum(bytes: Uint8Array): Buffer {
  const all = Buffer.allocUnsafe(bytes.length + CHECKSUM_BYTES)
  all.set(bytes)
  all.writeUInt32BE(crc32(bytes), bytes.length)
  return all
}

/** A datagram without its checksum; undefined: it was damaged, or has none. */
export function withoutChecksum(bytes: Uint8Array): Uint8Array | undefined {
  const end = bytes.length - CHECKSUM_BYTES
  if (end < 0) return undefined
  const sum = (bytes[end] << 24) | (bytes[end + 1] << 16) | (bytes[end + 2] << 8) | bytes[end + 3]
  const rest = bytes.subarray(0, end)
  return crc32(rest) === sum >>> 0 ? rest : undefined
}
