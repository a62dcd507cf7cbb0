import type { Endpoint } from '../../core/index.js'
import type { Runtime, EventNotifier } from '../../runtime/index.js'
import { digestOf, type PacketDigest } from '../../wire/index.js'
import type { Driver } from '../driver/network-driver.js'

/** A datagram that a member has sent or received. */
export interface SeenPacket extends PacketDigest {
  readonly sent: boolean
  /** Where it went, or came from. */
  readonly peer: Endpoint
  readonly bytes: number
  /** How many there were since the last one that was shown. */
  readonly skipped: number
}

export type PacketListener = (packet: SeenPacket) => unknown

/** Most packets shown a second: more would cost the member more than its own work. */
const SHOWN_MAX = 100

interface WatchParts {
  readonly driver: Driver
  readonly runtime: Runtime
  readonly notifier: EventNotifier
}

/** Shows a member's datagrams, decoded, to those who ask for them. */
export class PacketWatch {
  private readonly parts: WatchParts
  private readonly listeners = new Set<PacketListener>()
  private second = 0
  private shown = 0
  private skipped = 0

  constructor(parts: WatchParts) {
    this.parts = parts
  }

  /** Returns a function that ends it. */
  add(listener: PacketListener): () => void {
    const own: PacketListener = (packet) => listener(packet)
    this.listeners.add(own)
    this.parts.driver.tap = (sent, peer, bytes) => this.see(sent, peer, bytes)
    return () => {
      this.listeners.delete(own)
      if (this.listeners.size === 0) this.parts.driver.tap = undefined
    }
  }

  private see(sent: boolean, peer: Endpoint, bytes: Uint8Array): void {
    const second = Math.floor(this.parts.runtime.now() / 1_000)
    if (second !== this.second) this.shown = 0
    this.second = second
    if (this.shown === SHOWN_MAX) {
      this.skipped++
      return
    }
    this.shown++
    const { skipped } = this
    this.skipped = 0
    const packet = { sent, peer, bytes: bytes.length, ...digestOf(bytes), skipped }
    // The engine is at work, and must not be called now.
    for (const listener of this.listeners)
      this.parts.notifier.enqueue(() => this.tell(listener, packet))
  }

  private tell(listener: PacketListener, packet: SeenPacket): void {
    try {
      listener(packet)
    } catch (error) {
      this.parts.notifier.fault(error, 'a listener for packets')
    }
  }
}
