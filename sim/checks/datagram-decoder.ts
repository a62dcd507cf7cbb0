import * as core from '../../lib/membership/core/index.js'
import type { Datagram } from '../world/observer.js'

/**
 * Decodes datagrams for the checks, and caches the result so that each datagram is decoded only
 * once.
 */
export class DatagramDecoder {
  readonly packet: core.PacketReader = new core.PacketReader()
  /** True if the last datagram was decoded successfully. */
  ok = false
  private last: Datagram | undefined

  read(datagram: Datagram): boolean {
    if (datagram !== this.last) {
      this.last = datagram
      this.ok = this.packet.read(datagram.bytes, datagram.length)
    }
    return this.ok
  }

  /**
   * Clears the cached result. Call this before each new datagram, because the simulator reuses the
   * same object for different datagrams.
   */
  reset(): void {
    this.last = undefined
  }

  /**
   * Returns the update that the decoded packet contains for the given member id, or undefined if
   * there is none.
   */
  updateOf(id: string, bytes: Uint8Array): { readonly word: number } | undefined {
    for (let i = 0; i < this.packet.updateCount; i++) {
      const { idOffset, idLength, word } = this.packet.updates[i]
      if (textAt(bytes, idOffset, idLength) === id) return { word: word >>> 0 }
    }
    return undefined
  }
}

export function textAt(bytes: Uint8Array, offset: number, length: number): string {
  return new TextDecoder().decode(bytes.subarray(offset, offset + length))
}
