import { IntegerMap } from '../../base/integer-map.js'
import type { LinkEnd, LinkListener, PeerLink, RingPeers } from '../../index.js'

/** What one end of a link sends and receives. */
export interface LinkProtocol<Item> {
  /** Whether requests in flight finish during a key rotation, which otherwise ends the link. */
  readonly finishesRequests?: boolean
  /** Returns undefined if the item is no longer needed. `id` is the number of earlier frames. */
  encode(item: Item, id: number): Uint8Array | undefined
  /** Handles a frame, and returns false if the frame is malformed. */
  receive(frame: Uint8Array): boolean
  /**
   * Reports that no response will arrive. If this method exists, every item is a request, which is
   * pending until `take` removes it.
   */
  interrupt?(request: Item, end: LinkEnd, mayHaveArrived: boolean): void
  /** Called when an item must wait for room. Returns the item that waits instead. */
  hold?(item: Item): Item
  /** Called when an item that `hold` has returned is written or dropped. */
  release?(item: Item): void
  /** Called when the link has ended, unless `close` has ended it. */
  closed?(end: LinkEnd): void
}

type ProtocolFactory<Item extends {}> = (link: BufferedLink<Item>) => LinkProtocol<Item>

/**
 * One end of a link. It holds items back while the link is congested, because a burst of large frames
 * would end the link. A malformed frame also ends the link, because a request could otherwise wait
 * forever, or a stream could have a gap.
 */
export class BufferedLink<Item extends {}> implements LinkListener {
  /** See `LinkListener.retire`. */
  readonly retire?: (isRemoved: boolean) => void
  private readonly peers: RingPeers
  private readonly link: PeerLink
  private readonly protocol: LinkProtocol<Item>
  private readonly forget: (() => void) | undefined
  /** The requests that have been written and have no response, by id. */
  private readonly pending = new IntegerMap<Item>()
  private readonly backlog: Item[] = []
  private written = 0
  private hasRoom = true
  private isOpen = true
  /** Whether this end has opened the link, and sends its further requests on a new link. */
  private isReplaced = false
  /** Whether this end has accepted the link, and the key of its connection has been removed. */
  private isRefusing = false

  constructor(
    peers: RingPeers,
    connect: (listener: LinkListener) => PeerLink,
    protocolOf: ProtocolFactory<Item>,
    forget?: () => void,
  ) {
    this.peers = peers
    this.forget = forget
    this.link = connect(this)
    this.protocol = protocolOf(this)
    if (this.protocol.finishesRequests) this.retire = (isRemoved) => this.finishRequests(isRemoved)
  }

  get peer(): string {
    return this.link.peer
  }

  get instance(): string | undefined {
    return this.link.instance
  }

  get isIdle(): boolean {
    return this.pending.size === 0 && this.backlog.length === 0
  }

  /** Has the peer's responsiveness checked for as long as a link without requests is open. */
  keepAwaiting(): void {
    this.link.isAwaiting = true
  }

  /** Does nothing once the link has ended. */
  send(item: Item): void {
    if (!this.isOpen) return
    if (this.hasRoom) this.write(item)
    else this.backlog.push(this.protocol.hold?.(item) ?? item)
  }

  /** Removes the request to which a response refers. Returns undefined if that request is not pending. */
  take(id: number): Item | undefined {
    const request = this.pending.get(id)
    if (this.pending.delete(id) && this.pending.size === 0) this.link.isAwaiting = false
    return request
  }

  /** Interrupts the requests. Any other items are still sent. */
  close(): void {
    if (!this.protocol.interrupt)
      for (const item of this.backlog.splice(0)) this.write(this.release(item))
    this.end({ reason: 'closed', message: 'this member has closed the link', unsent: 0 })
  }

  receive(frame: Uint8Array): void {
    if (this.isRefusing) return this.close()
    if (this.protocol.receive(frame)) return this.closeIfReplaced()
    this.peers.countMalformed()
    const message = `member "${this.peer}" sent a malformed frame`
    this.closed({ reason: 'closed', message, unsent: 0 })
  }

  drained(): void {
    const { backlog } = this
    let count = 0
    this.hasRoom = true
    while (this.hasRoom && count < backlog.length) this.write(this.release(backlog[count++]))
    backlog.splice(0, count)
  }

  closed(end: LinkEnd): void {
    this.end(end)
    this.protocol.closed?.(end)
  }

  private finishRequests(isKeyRemoved: boolean): void {
    if (this.forget === undefined) this.isRefusing ||= isKeyRemoved
    else if (!this.isReplaced) {
      this.forget()
      this.isReplaced = true
      this.closeIfReplaced()
    }
  }

  private closeIfReplaced(): void {
    if (this.isReplaced && this.isIdle) this.close()
  }

  private release(item: Item): Item {
    this.protocol.release?.(item)
    return item
  }

  private write(item: Item): void {
    const { link, protocol, pending, written: id } = this
    const frame = protocol.encode(item, id)
    if (frame === undefined) return
    this.hasRoom = link.send(frame)
    this.written++
    if (protocol.interrupt === undefined) return
    pending.add(id, item)
    if (pending.size === 1) link.isAwaiting = true
  }

  private end(end: LinkEnd): void {
    if (!this.isOpen) return
    const { protocol } = this
    this.isOpen = false
    this.link.close()
    if (!this.isReplaced) this.forget?.()
    for (const id of this.pending.keys().sort((a, b) => a - b)) {
      protocol.interrupt?.(this.take(id) as Item, end, id < this.written - end.unsent)
    }
    for (const item of this.backlog.splice(0)) {
      this.release(item)
      protocol.interrupt?.(item, end, false)
    }
  }
}

/** Keeps at most one link of a topic to each member, and opens the link when it is needed. */
export class LinkClient<Item extends {}> {
  private readonly peers: RingPeers
  private readonly topic: string
  private readonly protocolOf: ProtocolFactory<Item>
  private readonly links = new Map<string, BufferedLink<Item>>()

  constructor(peers: RingPeers, topic: string, protocolOf: ProtocolFactory<Item>) {
    this.peers = peers
    this.topic = topic
    this.protocolOf = protocolOf
  }

  to(member: string): BufferedLink<Item> {
    return this.links.get(member) ?? this.open(member)
  }

  /** Closes the selected links, or all links. */
  close(isSelected: (link: BufferedLink<Item>) => boolean = () => true): void {
    for (const link of [...this.links.values()].filter(isSelected)) link.close()
  }

  private open(member: string): BufferedLink<Item> {
    const { peers, topic, links } = this
    const connect = (listener: LinkListener): PeerLink => peers.openLink(member, topic, listener)
    const link = new BufferedLink(peers, connect, this.protocolOf, () => links.delete(member))
    links.set(member, link)
    return link
  }
}

/** Accepts the links of a topic. Returns a function that rejects further links, and closes the others. */
export function serveLinks<Item extends {}>(
  peers: RingPeers,
  topic: string,
  protocolOf: ProtocolFactory<Item>,
): () => void {
  return peers.acceptLinks(topic, (link) => new BufferedLink(peers, () => link, protocolOf))
}
