import type { ClusterRing, LinkListener, PeerLink } from '../../index.js'
import { type Outcome, isKey, ringRefusal } from '../calls/call.js'
import { encodeOutcome } from '../calls/call-codec.js'
import { failureOf } from '../calls/failure.js'
import type { ValueCodec } from '../records/value-codec.js'
import { CLOSE_CODE } from '../sockets/connection.js'
import { messageOf } from '../sockets/message.js'
import type { SocketTurns } from '../sockets/socket-turns.js'
import {
  type OutgoingFrame,
  type StreamFrame,
  decodeFrame,
  encodeFrame,
} from '../sockets/stream-frame.js'
import { WatcherConnection, type WatcherLink } from './watcher-connection.js'

/** The most watchers of one type that an owner accepts from one member. */
const MAX_WATCHERS = 100_000
/** New watchers must retry above this backlog, which is half of the backlog that breaks a link. */
const MAX_BACKLOG_BYTES = 64 * 2 ** 20
export const MAX_BUFFERED_BYTES: number = 2 ** 30

interface WatcherSessionDeps {
  readonly ring: ClusterRing
  readonly turns: SocketTurns
  readonly codec: ValueCodec
}

/** Serves the watchers of one member on the owner. A broadcast to all of them takes one frame. */
export class WatcherSession implements LinkListener, WatcherLink {
  private readonly link: PeerLink
  private readonly deps: WatcherSessionDeps
  private readonly connections = new Map<number, WatcherConnection>()
  /** The latest message, whose receivers are still being collected. */
  private draft: { bytes: Uint8Array; isBinary: boolean; ids: number[] } | undefined
  private readonly flushSoon: () => void
  private isCongested = false
  /** The bytes that were sent since the link last had room. */
  private backlogBytes = 0
  /** The replays that wait until the link has drained. */
  private readonly paused = new Set<() => void>()

  constructor(link: PeerLink, deps: WatcherSessionDeps) {
    this.link = link
    this.deps = deps
    this.flushSoon = deps.ring.peers.flushJob('replicate', () => this.flush())
  }

  get isFull(): boolean {
    return this.backlogBytes > MAX_BACKLOG_BYTES
  }

  receive(bytes: Uint8Array): void {
    const frame = decodeFrame(bytes)
    const connection = frame && this.connections.get(frame.ids[0])
    if (frame?.kind === 'close') connection?.close(frame.code, '')
    else if (frame?.kind === 'pageTaken') connection?.pageTaken()
    else if (frame !== undefined && connection === undefined && isRequest(frame))
      void this.open(frame)
    else this.deps.ring.peers.countMalformed()
  }

  drained(): void {
    this.isCongested = false
    this.backlogBytes = 0
    for (const resume of this.paused) {
      if (this.isCongested) return
      this.paused.delete(resume)
      resume()
    }
  }

  closed(): void {
    for (const connection of this.connections.values()) connection.close(CLOSE_CODE.abnormal, '')
  }

  send(frame: OutgoingFrame): void {
    this.flush()
    const bytes = encodeFrame(frame)
    const hasRoom = this.link.send(bytes)
    this.backlogBytes = hasRoom ? 0 : this.backlogBytes + bytes.length
    if (!hasRoom) this.isCongested = true
  }

  refuse(stream: number, outcome: Outcome): void {
    this.send({ kind: 'refused', ids: [stream], messages: [encodeOutcome(stream, outcome)] })
  }

  write(stream: number, bytes: Uint8Array, isBinary: boolean): void {
    if (this.draft?.bytes === bytes) return void this.draft.ids.push(stream)
    this.flush()
    this.draft = { bytes, isBinary, ids: [stream] }
    this.flushSoon()
  }

  hasRoom(resume: () => void): boolean {
    if (this.isCongested) this.paused.add(resume)
    return !this.isCongested
  }

  private flush(): void {
    if (this.draft === undefined) return
    const { bytes, isBinary, ids } = this.draft
    this.draft = undefined
    this.send({ kind: 'messages', ids, messages: [messageOf(bytes, isBinary)] })
  }

  private async open(request: StreamFrame): Promise<void> {
    const [id] = request.ids
    const outcome = await this.serve(request).catch(failureOf)
    this.connections.delete(id)
    if (typeof outcome !== 'string') this.refuse(id, outcome)
  }

  /** The connection is a run of the ring, so that a handoff waits for `onClose`. */
  private async serve(request: StreamFrame): Promise<Outcome> {
    const { ring, turns, codec } = this.deps
    const { subject: key } = request
    if (this.connections.size >= MAX_WATCHERS) {
      return {
        retry: `the owner already has ${MAX_WATCHERS} watchers of this member`,
        isLasting: true,
      }
    }
    const connection = new WatcherConnection(this, request, codec.decode(request.data))
    this.connections.set(request.ids[0], connection)
    try {
      return await ring.peers.runLeaf(key, (own) => connection.run(turns, own))
    } catch (error) {
      return { retry: ringRefusal(error), owner: ring.owner(key)?.member.id }
    }
  }
}

function isRequest({ kind, subject, maxBytes }: StreamFrame): boolean {
  return kind === 'open' && isKey(subject) && maxBytes <= MAX_BUFFERED_BYTES
}
