import { clearInterval, setInterval } from 'node:timers'
import type { ServerResponse } from 'node:http'
import type { Cluster, Member, RingStatus } from '../../index.js'
import { RecentChanges } from './recent-changes.js'

/** Upper bound on readers at one time: one more takes the place of another. */
const READERS_MAX = 64
/** Upper bound on the unread bytes of a reader: with more it is cut off. */
const UNREAD_BYTES_MAX = 1_048_576
/** Interval at which rings are read, and a line goes out that keeps connections open. */
const POLL_MS = 1_000

/** Sends what happens in a cluster to its readers, as server-sent events, and keeps the last changes. */
export class EventStream {
  readonly recent: RecentChanges
  private readonly cluster: Cluster
  private readonly readers = new Set<ServerResponse>()
  /** Readers that want to see each packet, too. */
  private readonly packetReaders = new Set<ServerResponse>()
  private unwatch: () => void = () => {}
  private readonly onMember = (member: Member, was: string): void => {
    this.recent.see(member, was)
    this.tell('member', { member: member.id, state: member.state, was })
  }
  private readonly onForgotten = (member: Member): void => this.recent.forget(member)
  private readonly onAlone = (): void => this.tellOwn('alone', {})
  private readonly onSuperseded = (by: string): void => this.tellOwn('superseded', { by })
  private readonly onClosed = (): void => this.tellOwn('closed', {})
  private closed = false
  private timer: NodeJS.Timeout | undefined
  private rings = new Map<string, RingStatus>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.recent = new RecentChanges(cluster.members)
    cluster.on('member', this.onMember)
    cluster.on('forgotten', this.onForgotten)
    cluster.on('alone', this.onAlone)
    cluster.on('superseded', this.onSuperseded)
    cluster.on('closed', this.onClosed)
  }

  /** Adds a reader, also of packets if it wants to. Returns false once the stream has been closed. */
  serve(response: ServerResponse, wantsPackets: boolean): boolean {
    if (this.closed) return false
    if (this.readers.size >= READERS_MAX) this.makeRoom()
    response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    response.write(': open\n\n')
    this.readers.add(response)
    if (wantsPackets) this.showPackets(response)
    response.on('close', () => this.remove(response))
    if (this.timer === undefined) {
      this.rings = this.ringsNow()
      this.timer = setInterval(() => this.look(), POLL_MS).unref()
    }
    return true
  }

  close(): void {
    this.closed = true
    this.rest()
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
   * Ends the oldest reader of the address that has the most. So a client that opens many streams takes places
   * from itself, not from others.
   */
  private makeRoom(): void {
    const byAddress = new Map<string | undefined, ServerResponse[]>()
    for (const reader of this.readers) {
      const address = reader.socket?.remoteAddress
      byAddress.set(address, [...(byAddress.get(address) ?? []), reader])
    }
    const [[oldest]] = [...byAddress.values()].toSorted((a, b) => b.length - a.length)
    oldest.end()
    this.remove(oldest)
  }

  private remove(reader: ServerResponse): void {
    this.readers.delete(reader)
    this.packetReaders.delete(reader)
    if (this.packetReaders.size === 0) this.unwatch()
    if (this.readers.size === 0) this.rest()
  }

  private showPackets(response: ServerResponse): void {
    this.packetReaders.add(response)
    if (this.packetReaders.size > 1) return
    this.unwatch = this.cluster.watchPackets((packet) => {
      this.tell('packet', packet, this.packetReaders)
    })
  }

  private look(): void {
    const rings = this.ringsNow()
    for (const ring of rings.values()) {
      const before = this.rings.get(ring.name)
      this.tellMoves(ring, 'acquired', before?.moves.acquired)
      this.tellMoves(ring, 'released', before?.moves.released)
    }
    this.rings = rings
    this.write(': still here\n\n')
  }

  /** Stops reading the rings: no client is left. */
  private rest(): void {
    clearInterval(this.timer)
    this.timer = undefined
  }

  private tellMoves(
    { name: ring, moves, unowned }: RingStatus,
    what: 'acquired' | 'released',
    before: Readonly<Record<string, number>> = {},
  ): void {
    for (const [reason, count] of Object.entries(moves[what])) {
      const slots = count - (before[reason] ?? 0)
      if (slots > 0) this.tell('ring', { ring, what, slots, reason, unowned })
    }
  }

  private ringsNow(): Map<string, RingStatus> {
    return new Map(this.cluster.status().rings.map((ring) => [ring.name, ring]))
  }

  private tellOwn(event: 'alone' | 'superseded' | 'closed', data: object): void {
    this.recent.add(event, this.cluster.id)
    this.tell(event, data)
  }

  private tell(event: string, data: object, to: ReadonlySet<ServerResponse> = this.readers): void {
    const told = JSON.stringify({ at: new Date().toISOString(), by: this.cluster.id, ...data })
    this.write(`event: ${event}\ndata: ${told}\n\n`, to)
  }

  private write(text: string, to: ReadonlySet<ServerResponse> = this.readers): void {
    for (const reader of to) {
      reader.write(text)
      if (reader.writableLength > UNREAD_BYTES_MAX) reader.destroy()
    }
  }
}
