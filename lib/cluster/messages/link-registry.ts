import type { LinkPart } from '../../membership/conversations/index.js'
import type { Stream } from '../../network/transport/index.js'
import { decodeLinks } from '../../wire/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { ChannelPool } from './channel-pool.js'
import { Link, type LinkServices } from './link.js'
import { LinkMultiplexer, type LinkMultiplexerDeps, type LinkSwitch } from './link-multiplexer.js'
import type { LinkListener, PeerLink } from './peer-link.js'
import { NEVER_BLOCKED, type PeerSilence } from './peer-silence.js'
import { ServedLinks } from './served-links.js'

type Accept = (link: PeerLink) => LinkListener

interface LinkRegistryDeps extends LinkServices {
  readonly id: string
  readonly runtime: Runtime
  /** Returns the instance id of a live member. */
  readonly instanceOf: (id: string) => string | undefined
  readonly silenceOf?: (peer: string) => PeerSilence
  readonly channels: () => Pick<ChannelPool, 'openLink' | 'hasLinks' | 'probe'>
}

/** Opens this member's links, and passes the links of other members to the acceptor of their topic. */
export class LinkRegistry {
  readonly services: LinkSwitch
  private readonly deps: LinkRegistryDeps
  private readonly acceptors = new Map<string, Accept>()
  /** The latest channel that each peer has opened. */
  private readonly served = new Map<string, ServedLinks>()
  private loopback: LinkMultiplexer | undefined
  private isStopped = false

  constructor(deps: LinkRegistryDeps) {
    const { flush, fault } = deps
    const accept = (link: Link): LinkListener | undefined => this.acceptors.get(link.topic)?.(link)
    this.deps = deps
    this.services = { flush, fault, accept, multiplexers: new Set() }
  }

  open(peer: string, topic: string, listener: LinkListener): PeerLink {
    const link = new Link(this.services, peer, topic)
    link.listen(listener)
    if (this.isStopped) link.finish('unreachable', 'this member has shut down')
    else if (peer === this.deps.id) (this.loopback ??= this.openLoopback()).open(link)
    else if (!this.share(link)) this.deps.channels().openLink(link, () => this.share(link))
    return link
  }

  /** Returns a function that removes the acceptor, and closes the accepted links of the topic. */
  accept(topic: string, accept: Accept): () => void {
    this.acceptors.set(topic, accept)
    return () => {
      if (this.acceptors.get(topic) !== accept) return
      this.acceptors.delete(topic)
      for (const { links } of this.services.multiplexers) {
        for (const link of links.values()) if (link.topic === topic && !link.isOpener) link.close()
      }
    }
  }

  /** Serves the links on a channel that a peer has opened. Pass the result to `release` afterwards. */
  serve(peer: string, instance: string | undefined, stream: Stream): ServedLinks {
    const { runtime, channels, silenceOf } = this.deps
    const probe = (): Promise<boolean> => channels().probe(peer)
    const links = new ServedLinks({
      services: this.services,
      peer,
      instance,
      stream,
      runtime,
      probe,
      silence: silenceOf?.(peer) ?? NEVER_BLOCKED,
    })
    // A channel that names no process cannot be shared, so it must not displace one that can.
    if (instance !== undefined || !this.served.has(peer)) this.served.set(peer, links)
    return links
  }

  /** Returns the instance id of the process that has opened a peer's latest channel. */
  instanceOfCaller(peer: string): string | undefined {
    return this.served.get(peer)?.multiplexer.instance
  }

  release(links: ServedLinks): void {
    const { peer } = links.multiplexer
    if (this.served.get(peer) === links) this.served.delete(peer)
    links.close()
  }

  /** Ends the links with a process that is gone, because a crashed host closes no connections. */
  drop(field: 'peer' | 'instance', value: string): void {
    // If the member returns, it has probably closed this channel in the meantime.
    if (field === 'peer') this.served.delete(value)
    for (const one of this.services.multiplexers) {
      if (one[field] !== value) continue
      for (const link of one.links.values()) link.abort(`member "${one.peer}" is no longer alive`)
    }
  }

  stop(): void {
    this.isStopped = true
    for (const links of this.served.values()) this.release(links)
    for (const one of this.services.multiplexers) one.close()
  }

  /**
   * Attaches a link to the channel that its peer has opened, or returns false. If the links of both
   * members share a connection, each flush needs one write instead of two. Both members therefore prefer
   * the only channel that already carries links, and otherwise the channel of the lower id.
   */
  private share(link: Link): boolean {
    const { id, instanceOf, channels } = this.deps
    const served = this.served.get(link.peer)
    if (!served?.reaches(instanceOf(link.peer))) return false
    const hasLinks = served.multiplexer.links.size > 0
    const isPreferred = hasLinks === channels().hasLinks(link.peer) ? link.peer < id : hasLinks
    if (isPreferred) served.multiplexer.open(link)
    return isPreferred
  }

  private openLoopback(): LinkMultiplexer {
    const { id: peer, instanceOf } = this.deps
    const self = { peer, instance: instanceOf(peer), services: this.services }
    const ends: LinkMultiplexer[] = [true, false].map((isInitiator, index) => {
      return new LinkMultiplexer({ ...self, isInitiator, stream: streamTo(() => ends[1 - index]) })
    })
    return ends[0]
  }
}

/** The delivery is deferred, because a listener must not run while the sender is writing. */
function streamTo(receiver: () => LinkMultiplexer): LinkMultiplexerDeps['stream'] {
  const deliver = (bytes: Uint8Array): boolean =>
    receiver().receive(decodeLinks(bytes) as LinkPart[])
  return { send: (bytes) => void Promise.resolve(bytes).then(deliver) }
}
