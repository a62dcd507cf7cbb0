import { incarnationOf, STATE_NAMES, stateOf, type StateName } from '../membership/core/index.js'
import { gyre } from '#proto/gyre'
import { safeDecode } from './safe-decode.js'
import { decodeUserPacket } from './user-packet-codec.js'

/** A human-readable summary of a datagram, for debugging. */
export interface PacketDigest {
  /**
   * The packet type. A `gossip` packet carries only membership updates, and a `broken` packet could
   * not be decoded.
   */
  readonly kind: 'ping' | 'ack' | 'ping-req' | 'nack' | 'message' | 'gossip' | 'broken'
  /** The id of the member being probed, if the packet is a ping or a ping-req. */
  readonly target?: string
  /** The sequence number that matches a ping with its ack or nack. */
  readonly sequence?: number
  /**
   * What an application message is about. The value is a topic name, `broadcasts` or `state`. For a
   * ring message, it is the ring's name and the message type.
   */
  readonly about?: string
  /** The membership updates that are piggybacked on the packet. */
  readonly news: readonly {
    readonly member: string
    readonly state: StateName
    readonly incarnation: number
  }[]
}

/** Summarises an unencrypted datagram of the membership protocol. */
export function digestOf(bytes: Uint8Array): PacketDigest {
  const packet = safeDecode(bytes, gyre.Packet.decode)
  if (packet === undefined) return { kind: 'broken', news: [] }
  const news = packet.updates.map(({ id, word }) => {
    return {
      member: textOf(id),
      state: STATE_NAMES[stateOf(word!)],
      incarnation: incarnationOf(word!),
    }
  })
  const { ping, ack, pingReq, nack, message } = packet
  if (ping) return { kind: 'ping', target: textOf(ping.target), sequence: ping.sequence!, news }
  if (pingReq) {
    const { target, sequence } = pingReq
    return { kind: 'ping-req', target: textOf(target), sequence: sequence!, news }
  }
  if (ack) return { kind: 'ack', sequence: ack.sequence!, news }
  if (nack) return { kind: 'nack', sequence: nack.sequence!, news }
  if (message) return { kind: 'message', about: aboutOf(message), news }
  return { kind: 'gossip', news }
}

function aboutOf(message: Uint8Array): string {
  const packet = decodeUserPacket(message)
  if (packet === undefined) return 'malformed payload'
  const { datagram, broadcasts, facts, ring } = packet
  if (datagram.topic !== '') return `topic ${datagram.topic}`
  // Strip the hash of the ring's options, which is appended to the ring's name on the wire.
  if (ring !== undefined)
    return `ring ${ring.name.replace(/#[0-9a-f]{8}$/, '')}: ${ring.message.kind}`
  return broadcasts.length > 0 ? 'broadcasts' : facts.length > 0 ? 'state' : 'shared state hash'
}

function textOf(id: Uint8Array | null | undefined): string {
  return Buffer.from(id as Uint8Array).toString()
}
