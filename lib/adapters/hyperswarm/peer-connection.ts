import type { Endpoint } from '../../base/endpoint.js'
import { ReceiveQueue, FrameReader, type Stream, frame } from '../../network/transport/index.js'
import { createRequire } from 'node:module'
import { GyreError } from '../../base/error.js'

/** Frame types. In OPEN, DATA and END frames, the type is followed by a stream id. */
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
const HEADER_BYTES = 5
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
  private readonly connection: NoiseConnection
  private readonly events: PeerEvents
  private readonly reader = new FrameReader()
  /**
   * Open streams by id. One side uses odd ids and the other side uses even ids, so they never
   * collide.
   */
  private readonly streams = new Map<number, MultiplexedStream>()
  private next: number

  /** The side with the smaller public key uses odd stream ids, and the other side uses even ids. */
  constructor(connection: NoiseConnection, events: PeerEvents, ownKey: Uint8Array) {
    this.connection = connection
    this.events = events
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

  destroy(): void {
    this.connection.destroy()
  }

  private write(kind: number, id: number, bytes: Uint8Array = new Uint8Array(0)): void {
    const message = Buffer.alloc(HEADER_BYTES + bytes.length)
    message[0] = kind
    message.writeUInt32BE(id, 1)
    message.set(bytes, HEADER_BYTES)
    this.connection.write(frame(message))
  }

  private addStream(id: number): MultiplexedStream {
    const stream = new MultiplexedStream({
      write: (bytes) => this.write(DATA, id, bytes),
      finish: () => void (this.streams.delete(id) && this.write(END, id)),
    })
    this.streams.set(id, stream)
    return stream
  }

  private onData(piece: Buffer): void {
    this.reader.push(piece)
    for (let next = this.reader.next(); next !== undefined; next = this.reader.next()) {
      if (next === null || next.length === 0) return this.destroy()
      this.handle(Buffer.from(next.buffer, next.byteOffset, next.length))
    }
  }

  private handle(message: Buffer): void {
    const kind = message[0]
    if (kind === HELLO) return this.events.hello(this, message.toString('utf8', 1))
    if (message.length < HEADER_BYTES) return this.destroy()
    const id = message.readUInt32BE(1)
    if (kind === DATA) this.streams.get(id)?.arrive(message.subarray(HEADER_BYTES))
    else if (kind === END) {
      this.streams.get(id)?.end()
      this.streams.delete(id)
    } else if (kind === OPEN) this.accept(id)
    else if (kind === INSTANCE) this.events.instance?.(this, message.subarray(HEADER_BYTES))
    else if (kind === OTHER_INSTANCE) this.events.otherInstance?.(message.subarray(HEADER_BYTES))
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

interface PeerStreamDeps {
  readonly write: (bytes: Uint8Array) => void
  readonly finish: () => void
}

/** One of several streams that share a peer connection. */
class MultiplexedStream implements Stream {
  private readonly deps: PeerStreamDeps
  private readonly arrivals = new ReceiveQueue()
  private ended = false

  constructor(deps: PeerStreamDeps) {
    this.deps = deps
  }

  send(message: Uint8Array): void {
    if (!this.ended) this.deps.write(message)
  }

  receive(timeoutMs: number): Promise<Uint8Array | undefined> {
    return this.arrivals.take(timeoutMs)
  }

  close(): void {
    this.end()
    this.deps.finish()
  }

  arrive(message: Uint8Array): void {
    this.arrivals.put(message)
  }

  end(): void {
    this.ended = true
    this.arrivals.end()
  }
}

// The hyperswarm package has no type declarations, so the parts of its API that gyre uses are
// declared here.

/** An encrypted connection to another peer of the topic. */
export interface NoiseConnection {
  readonly remotePublicKey: Uint8Array
  write(bytes: Uint8Array): boolean
  /** Sends one encrypted datagram of up to about 1,100 bytes. Delivery is not guaranteed. */
  trySend(bytes: Uint8Array): unknown
  destroy(): void
  on(event: 'data' | 'message', listener: (bytes: Buffer) => void): unknown
  on(event: 'close' | 'error', listener: () => void): unknown
}

export interface TopicSession {
  flushed(): Promise<unknown>
  refresh(): Promise<unknown>
}

/** An instance of the hyperswarm package's main class. */
export interface Hyperswarm {
  readonly keyPair: { readonly publicKey: Uint8Array; readonly secretKey: Uint8Array }
  /** The peers that were found under the topic, whether they are connected or not. */
  readonly peers: { readonly size: number }
  /** The DHT client. Its `toArray` method lists the DHT nodes that have replied. */
  readonly dht: { toArray(): readonly unknown[] }
  join(topic: Uint8Array, options: { server: boolean; client: boolean }): TopicSession
  on(event: 'connection', listener: (connection: NoiseConnection) => void): unknown
  destroy(): Promise<void>
}

/** Options for the `Hyperswarm` constructor. */
interface HyperswarmOptions {
  /**
   * Maximum number of connections. gyre sets no limit, because each member talks to every other
   * member.
   */
  readonly maxPeers?: number
  readonly seed?: Uint8Array
  readonly dht?: unknown
  readonly relayThrough?: Uint8Array
}

type HyperswarmClass = new (options: HyperswarmOptions) => Hyperswarm

/**
 * Creates a `Hyperswarm` instance. The hyperswarm package is an optional peer dependency, so that
 * gyre can be installed without any native code.
 * @throws GyreError `PEER_MISSING`
 */
export function newHyperswarm(options: HyperswarmOptions, name = 'hyperswarm'): Hyperswarm {
  const require = createRequire(import.meta.url)
  let Class: HyperswarmClass
  try {
    Class = require(name) as HyperswarmClass
  } catch (cause) {
    const message = `gyre/hyperswarm requires the optional package "${name}"; run 'npm install ${name}'`
    throw new GyreError('PEER_MISSING', message, { cause })
  }
  return new Class(options)
}

/** Creates an error that explains why the topic lookup did not lead to any peer connections. */
export function noPeersError({ peers, dht }: Pick<Hyperswarm, 'peers' | 'dht'>): GyreError {
  const error = (cause: string): GyreError =>
    new GyreError('SEED_UNRESOLVED', `hyperswarm: ${cause}`)
  if (peers.size > 0) {
    const advice = 'if this persists, check the NATs between the members or set relayThrough'
    return error(`peers are announced under the topic, but none is connected; ${advice}`)
  }
  if (dht.toArray().length === 0) {
    return error(
      'the DHT is not responding; check its bootstrap nodes, and make sure that outbound UDP is allowed',
    )
  }
  return error('no peers are announced under the topic')
}
