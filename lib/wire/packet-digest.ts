import { incarnationOf, STATE_NAMES, stateOf, type StateName } from '../core/index.js'
import { gyre } from '#proto/gyre'
import { safeDecode } from './safe-decode.js'
import { decodeUserPacket } from './user-packet-codec.js'

/** Contents of a datagram, for people. */
export interface PacketDigest {
  /** `gossip` has nothing but news; `broken`: it cannot be read. */
  readonly kind: 'ping' | 'ack' | 'ping-req' | 'nack' | 'message' | 'gossip' | 'broken'
  /** The id of the member that a ping or ping-req is about. */
  readonly target?: string
  /** Sequence number of a ping, and of all that answers it. */
  readonly sequence?: number
  /** The subject of a message: a topic, `broadcasts`, `state`, or a ring with the kind of its message. */
  readonly about?: string
  /** News of members that it carries. */
  readonly news: readonly {
    readonly member: string
    readonly state: StateName
    readonly incarnation: number
  }[]
}

/** Reads a datagram of the membership protocol, as it was before it was encrypted. */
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
  if (packet === undefined) return 'nothing that can be read'
  const { datagram, broadcasts, facts, ring } = packet
  if (datagram.topic !== '') return `topic ${datagram.topic}`
  // On the wire the name of a ring ends with a hash of its options.
  if (ring !== undefined)
    return `ring ${ring.name.replace(/#[0-9a-f]{8}$/, '')}: ${ring.message.kind}`
  return broadcasts.length > 0 ? 'broadcasts' : facts.length > 0 ? 'state' : 'hashes of state'
}

function textOf(id: Uint8Array | null | undefined): string {
  return Buffer.from(id as Uint8Array).toString()
}
