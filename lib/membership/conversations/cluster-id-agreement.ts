import type { SwimNode } from '../core/index.js'

/** The ids of a starting cluster change in bursts, so a change is passed on after this delay. */
const DELAY_MS = 1_000
/** Maximum number of peers that are contacted in `DELAY_MS`. */
const MAX_PEERS = 16
const MAX_REMEMBERED_PEERS = 1_024

/**
 * Gives the members that have each founded a cluster at the same time one cluster id. A member takes
 * the id of an established peer, or else the lower id. It then syncs again with its earlier peers,
 * because members with equal lists have no other reason to sync.
 */
export class ClusterIdAgreement {
  private readonly node: SwimNode
  /** An id from a snapshot never changes, because a snapshot does not record the cluster's age. */
  readonly isRestored: boolean
  /** The cluster id that each peer has, or has last been offered. */
  private readonly peers = new Map<string, number>()
  /** When `takeOutdatedPeers` should be called next. */
  dueAt: number = Infinity

  constructor(node: SwimNode) {
    this.node = node
    this.isRestored = node.genesis !== 0
  }

  /** Applies a sync of a young cluster. `genesis` is 0 if the peer has no id that may be taken. */
  synced(now: number, peer: string, genesis: number, isPeerEstablished: boolean): void {
    const { node, peers } = this
    if (this.isRestored) return
    if (genesis !== 0 && (isPeerEstablished || genesis < node.genesis)) node.replaceGenesis(genesis)
    // A peer that has ignored an offer does not receive that offer again.
    const isNews = peers.has(peer) ? genesis === node.genesis : peers.size < MAX_REMEMBERED_PEERS
    if (isNews) peers.set(peer, genesis || node.genesis)
    this.dueAt = Math.min(this.dueAt, now + DELAY_MS)
  }

  /** Returns the ids of the peers to which the current cluster id should be offered now. */
  takeOutdatedPeers(now: number): readonly string[] {
    const { genesis } = this.node
    const outdated = [...this.peers.keys()].filter((peer) => this.peers.get(peer) !== genesis)
    this.dueAt = outdated.length > MAX_PEERS ? now + DELAY_MS : Infinity
    const taken = outdated.slice(0, MAX_PEERS)
    for (const peer of taken) this.peers.set(peer, genesis)
    return taken
  }
}
