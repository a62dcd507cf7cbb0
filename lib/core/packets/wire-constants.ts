import { hash32String } from '../../base/hash.js'

/** Versions of the wire (proto/gyre.proto), from the lowest to the highest: see docs/reference/compatibility.md. */
export interface WireVersions {
  readonly least: number
  readonly most: number
}

/** Versions of the wire that this release speaks. */
export const WIRE_VERSIONS: WireVersions = { least: 1, most: 1 }

/** The most updates that a packet may have. */
export const MAX_UPDATES = 127

/** The longest datagram that can arrive: the most that UDP over IPv4 can carry. */
export const MAX_DATAGRAM_BYTES = 65_507

/** The bits of an accuser's name that hold its evidence: see `EVIDENCE`. */
export const EVIDENCE_BITS = 3

/** Tags, that is field number << 3 | wire type, of proto/gyre.proto. All fit in one byte. */
export const FIELD = {
  packetLabel: 13,
  packetFrom: 18,
  packetViewLow: 29,
  packetViewHigh: 37,
  packetPing: 42,
  packetAck: 50,
  packetPingReq: 58,
  packetNack: 66,
  packetUpdates: 74,
  packetMessage: 82,
  packetReceiver: 93,
  packetReceiverIncarnation: 101,
  sequence: 8,
  target: 18,
  budgetMs: 24,
  word: 13,
  id: 18,
  endpoint: 26,
  meta: 34,
  accuser: 45,
  degraded: 48,
  proof: 58,
} as const

/** The label of a cluster name. Packets carry it, so that clusters that share addresses stay apart. */
export function labelOf(cluster: string): number {
  // Never 0: a 0 is left out of the packet, and a packet without a label belongs to no cluster.
  return hash32String(`gyre1:${cluster}`, 0) | 1
}
