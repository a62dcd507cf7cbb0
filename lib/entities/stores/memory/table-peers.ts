import { GyreError } from '../../../base/error.js'
import type { ClusterRing, RingPeers } from '../../../index.js'
import { FrameReader } from './frame.js'

/** The timeout of a request is this time, plus one millisecond for each kilobyte. */
const REQUEST_TIMEOUT_MS = 2_000
const EMPTY = new Uint8Array(0)

type Decode<T> = (reader: FrameReader, from: string) => T

/** Exchanges frames with the other members. Malformed frames are counted and have no effect. */
export class TablePeers {
  private readonly peers: RingPeers
  private readonly slots: number
  private readonly removers: (() => void)[] = []

  constructor(ring: ClusterRing) {
    this.peers = ring.peers
    this.slots = ring.slots
  }

  handle<T>(
    topic: string,
    decode: Decode<T>,
    respond: (request: T, from: string) => Uint8Array | Promise<Uint8Array>,
  ): void {
    const remove = this.peers.handle(topic, (frame, from) => {
      const request = this.read(frame, from, decode)
      return request === undefined ? EMPTY : respond(request, from)
    })
    this.removers.push(remove)
  }

  /** @throws GyreError the errors of `RingPeers.request`, or `BAD_BODY` */
  request<T>(id: string, topic: string, frame: Uint8Array, decode: Decode<T>): Promise<T> {
    const timeoutMs = REQUEST_TIMEOUT_MS + Math.floor(frame.length / 1_000)
    return this.peers.request(id, topic, frame, { timeoutMs }).then((bytes) => {
      const response = this.read(bytes, id, decode)
      if (response !== undefined) return response
      throw new GyreError('BAD_BODY', `member "${id}" sent a malformed response to "${topic}"`)
    })
  }

  close(): void {
    for (const remove of this.removers) remove()
  }

  private read<T>(frame: Uint8Array, from: string, decode: Decode<T>): T | undefined {
    try {
      return decode(new FrameReader(frame, this.slots), from)
    } catch {
      this.peers.countMalformed()
      return undefined
    }
  }
}
