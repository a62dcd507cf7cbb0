import type { Endpoint } from '../../membership/core/index.js'
import type { Runtime, EventNotifier } from '../../runtime/index.js'
import { digestOf, type PacketDigest } from '../../wire/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'

/** A datagram that a member has sent or received. */
export interface SeenPacket extends PacketDigest {
  readonly sent: boolean
  /** The destination of a sent datagram, or the source of a received one. */
  readonly peer: Endpoint
  readonly bytes: number
  /**
   * The number of datagrams that were skipped since the previous report because of the rate limit.
   */
  readonly skipped: number
}

export type PacketListener = (packet: SeenPacket) => unknown

/**
 * Maximum number of packets reported per second. Decoding more packets would use more CPU time than
 * the member's normal work.
 */
const MAX_PACKETS_PER_SECOND = 100

interface PacketWatcherDeps {
  readonly driver: SwimNetworkAdapter
  readonly runtime: Runtime
  readonly notifier: EventNotifier
}

/**
 * Decodes the datagrams that a member sends and receives, and passes them to the listeners of
 * `Cluster.watchPackets`.
 */
export class PacketWatcher {
  private readonly deps: PacketWatcherDeps
  private readonly listeners = new Set<PacketListener>()
  private second = 0
  private shown = 0
  private skipped = 0

  constructor(deps: PacketWatcherDeps) {
    this.deps = deps
  }

  /** Adds a listener and returns a function that removes it. */
  add(listener: PacketListener): () => void {
    const own: PacketListener = (packet) => listener(packet)
    this.listeners.add(own)
    this.deps.driver.tap = (sent, peer, bytes) => this.onPacket(sent, peer, bytes)
    return () => {
      this.listeners.delete(own)
      if (this.listeners.size === 0) this.deps.driver.tap = undefined
    }
  }

  private onPacket(sent: boolean, peer: Endpoint, bytes: Uint8Array): void {
    const second = Math.floor(this.deps.runtime.now() / 1_000)
    if (second !== this.second) this.shown = 0
    this.second = second
    if (this.shown === MAX_PACKETS_PER_SECOND) {
      this.skipped++
      return
    }
    this.shown++
    const { skipped } = this
    this.skipped = 0
    const packet = { sent, peer, bytes: bytes.length, ...digestOf(bytes), skipped }
    // Defer the listeners, because the engine is still running and is not re-entrant.
    for (const listener of this.listeners)
      this.deps.notifier.enqueue(() => this.callListener(listener, packet))
  }

  private callListener(listener: PacketListener, packet: SeenPacket): void {
    try {
      listener(packet)
    } catch (error) {
      this.deps.notifier.fault(error, 'a packet listener')
    }
  }
}
