import type { Member, RingPeers } from '../../index.js'

/** The time that each host adds between two deliveries to one peer, so that traffic does not grow quadratically. */
const SPACING_PER_HOST_MS = 100

/** A list of values by name. */
type Entries<T> = readonly (readonly [name: string, value: T])[]

interface Message<T> {
  readonly instance: string | undefined
  readonly revision: number
  readonly entries: Entries<T>
  /** Whether the sender lacks the receiver's document. */
  readonly wants: boolean
}

/** What this host knows about another host's process. */
interface Peer<T> {
  readonly instance: string | undefined
  document: ReadonlyMap<string, T> | undefined
  revision: number
  /** The revision of this host's document that the peer has confirmed. */
  confirmed: number
  /** The earliest time of the next delivery. It is Infinity while a delivery is in flight. */
  sendAt: number
}

interface HostDocumentsDeps<T> {
  readonly peers: RingPeers
  readonly topic: string
  readonly isValid: (value: unknown) => value is T
  /** Called when another host's document has arrived or is gone. */
  readonly changed: () => void
}

/**
 * Gives every host of a ring a copy of each other host's document, which maps names to values. Shared
 * state would do the same, but it belongs to the application, whose listeners and limits it would affect.
 *
 * Equal documents share one map, so the memory grows with the versions of a service, not with its hosts.
 */
export class HostDocuments<T> {
  private readonly deps: HostDocumentsDeps<T>
  private document = new Map<string, T>()
  private readonly others = new Map<string, Peer<T>>()
  private revision = 0
  /** Stops receiving documents. */
  readonly close: () => void

  constructor(deps: HostDocumentsDeps<T>) {
    this.deps = deps
    this.close = deps.peers.handle(deps.topic, (body, from) => {
      const message = this.receive(from, body)
      return message?.wants ? this.encode(false) : undefined
    })
  }

  get own(): ReadonlyMap<string, T> {
    return this.document
  }

  /** The distinct documents of all hosts, starting with that of this host. */
  get all(): ReadonlyMap<string, T>[] {
    return [...new Set([this.document, ...this.received])]
  }

  /** Whether the documents of all live hosts have arrived. */
  get isComplete(): boolean {
    return this.deps.peers.members.every(({ id, instance }) => {
      const peer = this.others.get(id)
      return peer?.document !== undefined && peer.instance === instance
    })
  }

  of(id: string): ReadonlyMap<string, T> | undefined {
    return id === this.deps.peers.self.id ? this.document : this.others.get(id)?.document
  }

  /** Changes this host's document. Pass undefined to remove the name. */
  set(name: string, value: T | undefined): void {
    if (isEqual(value, this.document.get(name))) return
    if (this.received.includes(this.document)) this.document = new Map(this.document)
    if (value === undefined) this.document.delete(name)
    else this.document.set(name, value)
    this.revision++
  }

  /** Must be called about once per second with the other live hosts. */
  tick(hosts: readonly Member[]): void {
    const { others, deps } = this
    const instances = new Map(hosts.map(({ id, instance }) => [id, instance]))
    for (const [id, { instance }] of others) {
      if (instances.has(id) && instances.get(id) === instance) continue
      others.delete(id)
      deps.changed()
    }
    for (const { id, instance } of hosts) {
      const peer = this.peerOf(id, instance)
      const isCurrent = peer.document !== undefined && peer.confirmed === this.revision
      if (!isCurrent && deps.peers.clock.now() >= peer.sendAt) void this.deliver(id, peer)
    }
  }

  private get received(): ReadonlyMap<string, T>[] {
    return [...this.others.values()].flatMap(({ document }) => document ?? [])
  }

  private peerOf(id: string, instance: string | undefined): Peer<T> {
    const known = this.others.get(id)
    if (known !== undefined && known.instance === instance) return known
    const peer = { instance, document: undefined, revision: -1, confirmed: -1, sendAt: 0 }
    this.others.set(id, peer)
    return peer
  }

  private async deliver(id: string, peer: Peer<T>): Promise<void> {
    const { peers, topic } = this.deps
    const { revision } = this
    const wants = peer.document === undefined
    peer.sendAt = Infinity
    try {
      const response = await peers.request(id, topic, this.encode(wants))
      peer.confirmed = revision
      if (wants) this.receive(id, response)
    } catch {
      // A later tick repeats the delivery, and the membership reports a host that stays unreachable.
    }
    peer.sendAt = peers.clock.now() + SPACING_PER_HOST_MS * this.others.size
  }

  private encode(wants: boolean): Uint8Array {
    const { instance } = this.deps.peers.self
    const { revision } = this
    const message: Message<T> = { instance, revision, entries: [...this.document], wants }
    return Buffer.from(JSON.stringify(message))
  }

  private receive(from: string, body: Uint8Array): Message<T> | undefined {
    const message = this.decode(body)
    if (message === undefined) return void this.deps.peers.countMalformed()
    const peer = this.peerOf(from, message.instance)
    if (message.revision > peer.revision) {
      peer.revision = message.revision
      peer.document =
        this.all.find((one) => consistsOf(one, message.entries)) ?? new Map(message.entries)
      this.deps.changed()
    }
    return message
  }

  private decode(body: Uint8Array): Message<T> | undefined {
    const isEntry = ([name, value]: Entries<T>[number]): boolean =>
      typeof name === 'string' && this.deps.isValid(value)
    try {
      const message: Message<T> = JSON.parse(String(Buffer.from(body)))
      const isValid = Number.isSafeInteger(message.revision) && message.entries.every(isEntry)
      return isValid ? message : undefined
    } catch {
      return undefined
    }
  }
}

function isEqual(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}

function consistsOf<T>(document: ReadonlyMap<string, T>, entries: Entries<T>): boolean {
  if (document.size !== entries.length) return false
  return entries.every(([name, value]) => isEqual(value, document.get(name)))
}
