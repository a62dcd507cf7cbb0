import { clearInterval, setInterval } from 'node:timers'
import type { ServerResponse } from 'node:http'
import type { Cluster, Member, RingStatus } from '../index.js'
import { MembershipHistory } from './membership-history.js'

/**
 * Maximum number of concurrent readers. When the limit is reached, a new reader evicts an existing
 * one.
 */
const MAX_READERS = 64
/** A reader is disconnected if more than this many bytes are buffered for it. */
const MAX_UNREAD_BYTES = 1_048_576
/**
 * Interval between polls of the rings for slot moves. Each poll also sends a keep-alive comment to
 * the readers.
 */
const POLL_MS = 1_000

/**
 * Streams cluster events to HTTP clients as server-sent events, and records recent membership
 * changes.
 */
export class ClusterEventStream {
  readonly recent: MembershipHistory
  private readonly cluster: Cluster
  private readonly readers = new Set<ServerResponse>()
  /** The readers that have also subscribed to individual packets. */
  private readonly packetReaders = new Set<ServerResponse>()
  private unwatch: () => void = () => {}
  private readonly onMember = (member: Member, was: string): void => {
    this.recent.recordMember(member, was)
    this.publish('member', { member: member.id, state: member.state, was })
  }
  private readonly onForgotten = (member: Member): void => this.recent.forget(member)
  private readonly onAlone = (): void => this.publishOwnEvent('alone', {})
  private readonly onSuperseded = (by: string): void => this.publishOwnEvent('superseded', { by })
  private readonly onClosed = (): void => this.publishOwnEvent('closed', {})
  private closed = false
  private timer: NodeJS.Timeout | undefined
  private rings = new Map<string, RingStatus>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.recent = new MembershipHistory(cluster.members)
    cluster.on('member', this.onMember)
    cluster.on('forgotten', this.onForgotten)
    cluster.on('alone', this.onAlone)
    cluster.on('superseded', this.onSuperseded)
    cluster.on('closed', this.onClosed)
  }

  /**
   * Starts streaming events, and optionally packets, to a response. Returns false if the stream is
   * closed.
   */
  serve(response: ServerResponse, wantsPackets: boolean): boolean {
    if (this.closed) return false
    if (this.readers.size >= MAX_READERS) this.evictReader()
    response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    response.write(': open\n\n')
    this.readers.add(response)
    if (wantsPackets) this.showPackets(response)
    response.on('close', () => this.remove(response))
    if (this.timer === undefined) {
      this.rings = this.ringsNow()
      this.timer = setInterval(() => this.poll(), POLL_MS).unref()
    }
    return true
  }

  close(): void {
    this.closed = true
    this.stopPolling()
    this.unwatch()
    const { cluster } = this
    cluster.off('member', this.onMember)
    cluster.off('forgotten', this.onForgotten)
    cluster.off('alone', this.onAlone)
    cluster.off('superseded', this.onSuperseded)
    cluster.off('closed', this.onClosed)
    for (const reader of this.readers) reader.end()
    this.readers.clear()
  }

  /**
   * Disconnects the oldest reader from the IP address with the most readers. This way, a client
   * that opens many streams cannot evict other clients.
   */
  private evictReader(): void {
    const byAddress = Map.groupBy(this.readers, (reader) => reader.socket?.remoteAddress)
    const [[oldest]] = [...byAddress.values()].toSorted((a, b) => b.length - a.length)
    oldest.end()
    this.remove(oldest)
  }

  private remove(reader: ServerResponse): void {
    this.readers.delete(reader)
    this.packetReaders.delete(reader)
    if (this.packetReaders.size === 0) this.unwatch()
    if (this.readers.size === 0) this.stopPolling()
  }

  private showPackets(response: ServerResponse): void {
    this.packetReaders.add(response)
    if (this.packetReaders.size > 1) return
    this.unwatch = this.cluster.watchPackets((packet) => {
      this.publish('packet', packet, this.packetReaders)
    })
  }

  private poll(): void {
    const rings = this.ringsNow()
    for (const ring of rings.values()) {
      const before = this.rings.get(ring.name)
      this.publishMoves(ring, 'acquired', before?.moves.acquired)
      this.publishMoves(ring, 'released', before?.moves.released)
    }
    this.rings = rings
    this.write(': still here\n\n')
  }

  /** Stops polling the rings. Called when no readers remain. */
  private stopPolling(): void {
    clearInterval(this.timer)
    this.timer = undefined
  }

  private publishMoves(
    { name: ring, moves, unowned }: RingStatus,
    what: 'acquired' | 'released',
    before: Readonly<Record<string, number>> = {},
  ): void {
    for (const [reason, count] of Object.entries(moves[what])) {
      const slots = count - (before[reason] ?? 0)
      if (slots > 0) this.publish('ring', { ring, what, slots, reason, unowned })
    }
  }

  private ringsNow(): Map<string, RingStatus> {
    return new Map(this.cluster.status().rings.map((ring) => [ring.name, ring]))
  }

  private publishOwnEvent(event: 'alone' | 'superseded' | 'closed', data: object): void {
    this.recent.add(event, this.cluster.id)
    this.publish(event, data)
  }

  private publish(
    event: string,
    data: object,
    to: ReadonlySet<ServerResponse> = this.readers,
  ): void {
    const json = JSON.stringify({ at: new Date().toISOString(), by: this.cluster.id, ...data })
    this.write(`event: ${event}\ndata: ${json}\n\n`, to)
  }

  private write(text: string, to: ReadonlySet<ServerResponse> = this.readers): void {
    for (const reader of to) {
      reader.write(text)
      if (reader.writableLength > MAX_UNREAD_BYTES) reader.destroy()
    }
  }
}
