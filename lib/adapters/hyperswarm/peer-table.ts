import type { Endpoint } from '../../base/endpoint.js'
import { keepNewest } from '../../base/keep-newest.js'
import type { Hyperswarm } from './hyperswarm-package.js'
import type { PeerConnection } from './peer-connection.js'
import { addressOf } from './swarm-address.js'

/** Maximum number of disconnected peers whose keys are retained. The oldest is dropped first. */
const MAX_ABSENT_PEERS = 4_096
/** The pause after a connection that never worked, in which the peer's own dial can succeed. */
const UNPROVEN_PAUSE_MS = 500
/** The shortest interval between two dials to a peer that does not connect. */
const DIAL_INTERVAL_MS = 2_000
/**
 * The `MAX_REDIALLED_PEERS` most recently lost peers are redialled for `REDIAL_FOR_MS`. A few peers
 * are enough to heal a partition, because the first peer that connects introduces the rest.
 */
const MAX_REDIALLED_PEERS = 4
const REDIAL_FOR_MS = 15 * 60_000

type Dialer = Pick<Hyperswarm, 'joinPeer' | 'leavePeer'>

interface AbsentPeer {
  readonly key: Uint8Array
  /** When the connection was lost, or -Infinity if the peer has only been introduced. */
  readonly lostAt: number
  nextDialAt: number
}

/**
 * Tracks the connected peers, and dials known peers by their public keys. hyperswarm itself gives up
 * on a peer after four attempts, and then depends on a topic lookup, which returns only a sample of
 * the announcements.
 */
export class PeerTable {
  readonly connected: Map<Endpoint, PeerConnection> = new Map()
  private readonly absent = new Map<Endpoint, AbsentPeer>()
  private readonly dialer: Dialer
  private readonly now: () => number

  constructor(dialer: Dialer, now: () => number) {
    this.dialer = dialer
    this.now = now
  }

  add(peer: PeerConnection): void {
    this.connected.set(peer.address, peer)
    this.absent.delete(peer.address)
  }

  remove(peer: PeerConnection): void {
    // A newer connection to the same peer may already have replaced this connection.
    if (this.connected.get(peer.address) !== peer) return
    this.connected.delete(peer.address)
    if (peer.hasLeft) return
    this.remember(peer.address, peer.key, this.now(), peer.isProven ? 0 : UNPROVEN_PAUSE_MS)
  }

  /** Dials a peer to which another peer is connected. */
  introduce(key: Uint8Array): void {
    const address = addressOf(key)
    if (this.connected.has(address)) return
    if (!this.absent.has(address)) this.remember(address, key, -Infinity, 0)
    this.dial(address)
  }

  /** Returns the connection to a peer. If there is none, dials the peer for the next attempt. */
  reach(address: Endpoint): PeerConnection | undefined {
    const peer = this.connected.get(address)
    if (peer === undefined) this.dial(address)
    return peer
  }

  /** Dials the most recently lost peers, to which the cluster itself rarely sends anything. */
  redialLost(): void {
    const since = this.now() - REDIAL_FOR_MS
    const lost = [...this.absent].filter(([, { lostAt }]) => lostAt > since)
    for (const [address] of lost.slice(-MAX_REDIALLED_PEERS)) this.dial(address)
  }

  private remember(address: Endpoint, key: Uint8Array, lostAt: number, pauseMs: number): void {
    this.absent.set(address, { key: Buffer.from(key), lostAt, nextDialAt: this.now() + pauseMs })
    keepNewest(this.absent, MAX_ABSENT_PEERS)
  }

  private dial(address: Endpoint): void {
    const peer = this.absent.get(address)
    if (peer === undefined || this.now() < peer.nextDialAt) return
    peer.nextDialAt = this.now() + DIAL_INTERVAL_MS
    // `joinPeer` starts an attempt unless one is in flight. `leavePeer` lets that attempt continue,
    // but keeps hyperswarm from retrying the key for ever.
    this.dialer.joinPeer(peer.key)
    this.dialer.leavePeer(peer.key)
  }
}
