import type { Endpoint } from '../../base/endpoint.js'
import { FrameReader, type Stream, frame } from '../../network/transport/index.js'
import type { NoiseConnection } from './hyperswarm-package.js'
import { MultiplexedStream } from './multiplexed-stream.js'
import { addressOf } from './swarm-address.js'

/**
 * Frame types. In every frame except HELLO, the type is followed by a stream id, which is 0 if the
 * frame concerns the whole connection. Unknown types are ignored.
 */
const HELLO = 0
const OPEN = 1
const DATA = 2
const END = 3
/**
 * Frame types for duplicate key detection. They carry the sender's own instance record, or a record
 * that the sender received earlier. See `DuplicateKeyDetector`.
 */
const INSTANCE = 4
const OTHER_INSTANCE = 5
/** Carries the number of bytes that a stream's reader has read since its previous CREDIT frame. */
const CREDIT = 6
/** Lists the public keys of the sender's other peers, once per connection. */
const PEERS = 7
/** Announces that the sender has left the cluster, and need not be redialled. */
const LEAVE = 8
const LENGTH_BYTES = 4
const HEADER_BYTES = 5
const KEY_BYTES = 32
const MAX_INTRODUCED_PEERS = 256
const MAX_SILENT_CHECKS = 2
/** The messages of one event loop turn are batched up to this size, because each write is encrypted. */
const BATCH_BYTES = 8 * 1_024
/** A connection fails on a write of about 16 MiB, so large frames are written in pieces. */
const MAX_WRITE_BYTES = 1_024 * 1_024
/**
 * Each side's share of the stream limit for one connection. Only the combined total of both sides
 * is enforced.
 */
const MAX_STREAMS_PER_SIDE = 64

/** Callbacks through which a peer connection reports events to its swarm. */
export interface PeerEvents {
  /** Called when the peer advertises the endpoint at which it can be reached. */
  hello(peer: PeerConnection, endpoint: string): void
  datagram(peer: PeerConnection, bytes: Uint8Array): void
  stream(stream: Stream): void
  closed(peer: PeerConnection): void
  malformed?(): void
  /** Called with the public key of each other member to which the peer is connected. */
  introduced?(key: Uint8Array): void
  /** Called when the peer sends its instance record, which states when its process started. */
  instance?(peer: PeerConnection, record: Buffer): void
  /**
   * Called when the peer passes on an instance record for this member's own public key. The peer
   * received that record on an earlier connection.
   */
  otherInstance?(record: Buffer): void
}

/** A hyperswarm connection to another member. It carries datagrams and multiplexes many streams. */
export class PeerConnection {
  readonly address: Endpoint
  hasLeft = false
  /** Whether any data has arrived, which proves that the connection works. */
  isProven = false
  private readonly connection: NoiseConnection
  private readonly events: PeerEvents
  private readonly reader = new FrameReader()
  /**
   * Open streams by id. One side uses odd ids and the other side uses even ids, so they never
   * collide.
   */
  private readonly streams = new Map<number, MultiplexedStream>()
  private next: number
  private silentChecks = 0
  private isIntroduced = false
  private batch: Buffer[] = []
  private batchBytes = 0

  /** The side with the smaller public key uses odd stream ids, and the other side uses even ids. */
  constructor(connection: NoiseConnection, events: PeerEvents, ownKey: Uint8Array) {
    this.connection = connection
    this.events = events
    this.address = addressOf(connection.remotePublicKey)
    this.next = Buffer.compare(ownKey, connection.remotePublicKey) < 0 ? 1 : 2
    connection.on('data', (piece) => this.onData(piece))
    connection.on('message', (bytes) => events.datagram(this, bytes))
    connection.on('error', () => {})
    connection.on('close', () => this.end())
  }

  get key(): Uint8Array {
    return this.connection.remotePublicKey
  }

  hello(endpoint: Endpoint): void {
    this.connection.write(frame(Buffer.concat([Buffer.of(HELLO), Buffer.from(endpoint)])))
  }

  introduce(keys: readonly Uint8Array[]): void {
    this.write(PEERS, 0, Buffer.concat(keys.slice(-MAX_INTRODUCED_PEERS)))
  }

  sendInstance(record: Uint8Array): void {
    this.write(INSTANCE, 0, record)
  }

  sendOtherInstance(record: Uint8Array): void {
    this.write(OTHER_INSTANCE, 0, record)
  }

  datagram(bytes: Uint8Array): void {
    this.connection.trySend(bytes)
  }

  /** Opens a stream. Returns undefined if too many streams are already open. */
  open(): Stream | undefined {
    if (this.streams.size >= 2 * MAX_STREAMS_PER_SIDE) return undefined
    const id = this.next
    this.next += 2
    this.write(OPEN, id)
    return this.addStream(id)
  }

  /** Closes all streams, and resolves when the peer has received their remaining data. */
  async leave(): Promise<void> {
    for (const stream of this.streams.values()) stream.close()
    this.write(LEAVE, 0)
    await this.connection.flush()
  }

  /**
   * Closes a new connection on which nothing has arrived by the second check. If a peer behind NAT
   * has not yet registered with the DHT after an outage, hyperdht reports a dial as connected without
   * punching a hole. That dead connection would block the peer's own dials for 13 s.
   */
  closeIfSilent(): void {
    if (!this.isProven && ++this.silentChecks === MAX_SILENT_CHECKS) this.connection.destroy()
  }

  /** Closes the connection because the peer has violated the protocol. */
  reject(): void {
    this.events.malformed?.()
    this.connection.destroy()
  }

  private write(kind: number, id: number, bytes: Uint8Array = new Uint8Array(0)): void {
    const framed = Buffer.allocUnsafe(LENGTH_BYTES + HEADER_BYTES + bytes.length)
    framed.writeUInt32BE(HEADER_BYTES + bytes.length)
    framed[LENGTH_BYTES] = kind
    framed.writeUInt32BE(id, LENGTH_BYTES + 1)
    framed.set(bytes, LENGTH_BYTES + HEADER_BYTES)
    this.batch.push(framed)
    this.batchBytes += framed.length
    if (kind !== DATA || this.batchBytes > BATCH_BYTES) this.flush()
    else if (this.batch.length === 1) setImmediate(this.flush)
  }

  private readonly flush = (): void => {
    const bytes = this.batch.length === 1 ? this.batch[0] : Buffer.concat(this.batch)
    this.batch = []
    this.batchBytes = 0
    for (let at = 0; at < bytes.length; at += MAX_WRITE_BYTES) {
      this.connection.write(bytes.subarray(at, at + MAX_WRITE_BYTES))
    }
  }

  private addStream(id: number): MultiplexedStream {
    const stream = new MultiplexedStream({
      write: (bytes) => this.write(DATA, id, bytes),
      flush: this.flush,
      credit: (bytes) => {
        const body = Buffer.alloc(LENGTH_BYTES)
        body.writeUInt32BE(bytes)
        this.write(CREDIT, id, body)
      },
      finish: () => void (this.streams.delete(id) && this.write(END, id)),
    })
    this.streams.set(id, stream)
    return stream
  }

  private onData(piece: Buffer): void {
    this.isProven = true
    this.reader.push(piece)
    for (let next = this.reader.next(); next !== undefined; next = this.reader.next()) {
      if (next === null || next.length === 0) return this.reject()
      this.handle(Buffer.from(next.buffer, next.byteOffset, next.length))
    }
  }

  private handle(message: Buffer): void {
    const kind = message[0]
    if (kind === HELLO) return this.events.hello(this, message.toString('utf8', 1))
    if (message.length < HEADER_BYTES) return this.reject()
    const id = message.readUInt32BE(1)
    const body = message.subarray(HEADER_BYTES)
    if (kind === DATA) this.streams.get(id)?.arrive(body)
    else if (kind === END) {
      this.streams.get(id)?.end()
      this.streams.delete(id)
    } else if (kind === OPEN) this.accept(id)
    else if (kind === INSTANCE) this.events.instance?.(this, body)
    else if (kind === OTHER_INSTANCE) this.events.otherInstance?.(body)
    else if (kind === CREDIT) this.onCredit(id, body)
    else if (kind === PEERS) this.onPeers(body)
    else if (kind === LEAVE) this.hasLeft = true
  }

  private onCredit(id: number, body: Buffer): void {
    if (body.length !== LENGTH_BYTES) return this.reject()
    this.streams.get(id)?.addCredit(body.readUInt32BE())
  }

  private onPeers(keys: Buffer): void {
    const count = keys.length / KEY_BYTES
    if (this.isIntroduced || !Number.isInteger(count) || count > MAX_INTRODUCED_PEERS)
      return this.reject()
    this.isIntroduced = true
    for (let at = 0; at < keys.length; at += KEY_BYTES) {
      this.events.introduced?.(keys.subarray(at, at + KEY_BYTES))
    }
  }

  private accept(id: number): void {
    const ours = (id & 1) === (this.next & 1)
    if (ours || this.streams.has(id) || this.streams.size >= 2 * MAX_STREAMS_PER_SIDE)
      this.write(END, id)
    else this.events.stream(this.addStream(id))
  }

  private end(): void {
    for (const stream of this.streams.values()) stream.end()
    this.streams.clear()
    this.events.closed(this)
  }
}
