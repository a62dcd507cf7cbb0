import type { Reverse } from '../membership/conversations/index.js'
import type { Fact, Facts } from '../state/index.js'
import { gyre } from '#proto/gyre'
import { fromWireRing, toWireRing, type RingPacket } from './ring-packet-codec.js'
import { safeDecode } from './safe-decode.js'

/** An application message addressed to all members. See `Broadcast` in proto/gyre.proto. */
export interface Broadcast {
  readonly origin: string
  readonly run: number
  readonly sequence: number
  /**
   * For an ordered broadcast, the sequence number of the broadcast that must be delivered before
   * this one. The default is 0, which means that the broadcast is unordered.
   */
  readonly after?: number
  readonly topic: string
  readonly body: Uint8Array
}

/** An application message for one member. See `Datagram` in proto/gyre.proto. */
export interface Datagram {
  readonly topic: string
  readonly body: Uint8Array
}

/** The application payload of a datagram. See `UserPacket` in proto/gyre.proto. */
export interface UserPacket {
  readonly datagram?: Datagram
  readonly broadcasts?: readonly Broadcast[]
  readonly facts?: readonly Facts[]
  readonly stateLow?: number
  readonly stateHigh?: number
  readonly ring?: RingPacket
  /** Asks the receiver to open a TCP connection to the sender. */
  readonly reverse?: Reverse
  /** Reports that the sender keeps failing to reach the receiver. See `OutlierRule`. */
  readonly complaint?: number
  /** Whether the complaint concerns only large messages. */
  readonly isStall?: boolean
}

/**
 * A decoded `UserPacket`. Omitted fields have their default values, except `ring`, `reverse`,
 * `complaint` and `isStall`, which stay undefined.
 */
export type ReceivedPacket = Required<
  Omit<UserPacket, 'ring' | 'reverse' | 'complaint' | 'isStall'>
> &
  Pick<UserPacket, 'ring' | 'reverse' | 'complaint' | 'isStall'>

/** A batch of shared state updates. See `FactsPage` in proto/gyre.proto. */
export interface FactsPage {
  readonly facts: readonly Facts[]
  readonly all: boolean
}

const MAX_TOPIC_BYTES = 128

/** Returns true if the value is a valid topic name, which is a string of 1 to 128 bytes. */
export function isValidTopic(topic: unknown): topic is string {
  if (typeof topic !== 'string' || topic.length === 0) return false
  return Buffer.byteLength(topic) <= MAX_TOPIC_BYTES
}

export function encodeUserPacket(packet: UserPacket): Uint8Array {
  const { datagram, broadcasts = [], facts = [], stateLow = 0, stateHigh = 0 } = packet
  const { ring, reverse, complaint, isStall } = packet
  return gyre.UserPacket.encode({
    datagram,
    broadcasts: broadcasts.map(toWireBroadcast),
    facts: facts.map(toWireFacts),
    stateLow: stateLow >>> 0,
    stateHigh: stateHigh >>> 0,
    ring: ring && toWireRing(ring),
    reverse,
    complaint,
    isStall,
  }).finish()
}

/** Decodes the application payload of a datagram. Returns undefined if it is malformed. */
export function decodeUserPacket(bytes: Uint8Array): ReceivedPacket | undefined {
  const packet = safeDecode(bytes, gyre.UserPacket.decode)
  if (!packet?.facts.every((one) => hasValidVersions(one as WireFacts))) return undefined
  const { datagram, broadcasts, facts, stateLow, stateHigh, ring, reverse } = packet
  return {
    datagram: (datagram ?? NO_DATAGRAM) as typeof NO_DATAGRAM,
    broadcasts: broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast)),
    facts: facts.map((one) => fromWireFacts(one as WireFacts)),
    stateLow: stateLow | 0,
    stateHigh: stateHigh | 0,
    ring: ring ? fromWireRing(ring) : undefined,
    reverse: (reverse ?? undefined) as ReceivedPacket['reverse'],
    ...(packet.complaint > 0 && { complaint: packet.complaint }),
    ...(packet.isStall && { isStall: true }),
  }
}

/** A datagram payload that is sent over TCP instead of UDP. See `Posted` in proto/gyre.proto. */
export interface Posted {
  readonly packet: Uint8Array
  readonly receiverIncarnation: number
}

export function encodePosted(posted: Posted): Uint8Array {
  return gyre.Posted.encode(posted).finish()
}

/** Decodes a `Posted` message. Returns undefined if it is malformed. */
export function decodePosted(bytes: Uint8Array): Posted | undefined {
  return safeDecode(bytes, gyre.Posted.decode, false) as Posted | undefined
}

export function encodeDatagrams(datagrams: Datagram[]): Uint8Array {
  return gyre.Datagrams.encode({ datagrams }).finish()
}

/** Decodes a batch of messages. Returns undefined if it is malformed. */
export function decodeDatagrams(bytes: Uint8Array): Datagram[] | undefined {
  return safeDecode(bytes, gyre.Datagrams.decode)?.datagrams as Datagram[] | undefined
}

export function encodeBroadcasts(broadcasts: readonly Broadcast[]): Uint8Array {
  return gyre.Broadcasts.encode({ broadcasts: broadcasts.map(toWireBroadcast) }).finish()
}

export function decodeBroadcasts(bytes: Uint8Array): Broadcast[] {
  const { broadcasts } = safeDecode(bytes, gyre.Broadcasts.decode) ?? NOTHING
  return broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast))
}

/**
 * A batch of broadcasts on its way down the broadcast tree. It also specifies the members to which
 * the receiver must forward the batch.
 */
export interface Branch {
  readonly broadcasts: readonly Broadcast[]
  /**
   * The members to forward to, as a range of id hashes. The range is empty if `low` is greater than
   * `high`.
   */
  readonly part: readonly [low: number, high: number]
  readonly budgetMs: number
}

/**
 * Appends a forwarding range to the output of `encodeBroadcasts`. Pass undefined for `part` if the
 * receiver should not forward the broadcasts.
 */
export function encodeBranch(
  encoded: Uint8Array,
  part: Branch['part'] | undefined,
  budgetMs: number,
): Uint8Array {
  if (part === undefined) return encoded
  const [low, high] = part
  // Protobuf merges concatenated messages of the same type, so the broadcasts need not be encoded
  // again.
  const branch = gyre.Broadcasts.encode({ low, high, budgetMs: Math.ceil(budgetMs) }).finish()
  return Buffer.concat([encoded, branch])
}

export function decodeBranch(bytes: Uint8Array): Branch {
  const { broadcasts, low, high, budgetMs } = safeDecode(bytes, gyre.Broadcasts.decode) ?? NO_BRANCH
  const part = budgetMs === 0 ? NO_PART : ([low, high] as const)
  return {
    broadcasts: broadcasts.map((one) => fromWireBroadcast(one as WireBroadcast)),
    part,
    budgetMs,
  }
}

export function encodeFactsPage({ facts, all }: FactsPage): Uint8Array {
  return gyre.FactsPage.encode({ facts: facts.map(toWireFacts), all }).finish()
}

export function decodeFactsPage(bytes: Uint8Array): FactsPage {
  const { facts, all } = safeDecode(bytes, gyre.FactsPage.decode) ?? NOTHING
  const own = (facts as WireFacts[]).filter(hasValidVersions).map(fromWireFacts)
  return { facts: own, all }
}

/** Returns an upper bound on the encoded size of a broadcast. */
export function broadcastBytes({ origin, topic, body, after }: Broadcast): number {
  const frame = after ? FRAME_BYTES + AFTER_BYTES : FRAME_BYTES
  return Buffer.byteLength(origin) + Buffer.byteLength(topic) + body.length + frame
}

/** Maximum size of the tags, length prefixes and numeric fields of an encoded broadcast. */
const FRAME_BYTES = 28
const AFTER_BYTES = 6
const NO_DATAGRAM = { topic: '', body: new Uint8Array(0) }
const NO_PART = [1, 0] as const
const NO_BRANCH = { broadcasts: [], low: 0, high: 0, budgetMs: 0 }
const NOTHING = { broadcasts: [], facts: [], all: false }

/** A broadcast as the generated decoder returns it, with default values for omitted fields. */
type WireBroadcast = Omit<Broadcast, 'origin'> & { readonly origin: Uint8Array }
type WireFacts = Omit<Facts, 'owner'> & { readonly owner: Uint8Array; readonly facts: Fact[] }

function toWireBroadcast({ origin, ...rest }: Broadcast): gyre.Broadcast.$Properties {
  return { origin: Buffer.from(origin), ...rest }
}

function fromWireBroadcast({
  origin,
  run,
  sequence,
  after,
  topic,
  body,
}: WireBroadcast): Broadcast {
  return { origin: Buffer.from(origin).toString(), run, sequence, after, topic, body }
}

function toWireFacts({ owner, ...rest }: Facts): gyre.Facts.$Properties {
  return { owner: Buffer.from(owner), ...rest, facts: [...rest.facts] }
}

/**
 * Returns true if `since` does not exceed `upto`, and every entry's version lies between 1 and
 * `upto`.
 */
function hasValidVersions({ since, upto, facts }: WireFacts): boolean {
  return since <= upto && facts.every(({ version }) => version >= 1 && version <= upto)
}

function fromWireFacts({ owner, run, since, upto, facts }: WireFacts): Facts {
  return { owner: Buffer.from(owner).toString(), run, since, upto, facts }
}
